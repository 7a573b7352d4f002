namespace Hive.Operations;

public enum NodeRestorePhase { Discarding, Images, Volumes, Pods, Served }

/// <summary>
/// Brings back the volumes of a lost machine or disk, and starts their pods. A workload that fails does not
/// hold up the others.
/// </summary>
/// <param name="Intact">The volumes that the node still has. A copy that an earlier command has loaded for them is removed.</param>
/// <param name="Refusals">The claims that the plan leaves out.</param>
/// <param name="Awaited">The claims whose pods must run in the end, as NAMESPACE/NAME.</param>
public sealed record NodeRestore(
    string Node, string Backup, IReadOnlyList<GroupRestore> Groups, IReadOnlyList<LostClaim> Intact, IReadOnlyList<ClaimEntry> Refusals,
    IReadOnlyList<string> Images, IReadOnlyList<string> Awaited, long TimeoutSeconds) : BackupWorkflow
{
    /// <summary>A drone describes any name, so this shows whether it answers.</summary>
    private const string NoFolder = "no-such-volume";

    public NodeRestorePhase Phase { get; init; }

    /// <summary>Why an image is not restored. Null if all are.</summary>
    public string? ImageFailure { get; init; }

    /// <summary>The operation's age when it began to wait for the pods.</summary>
    public TimeSpan LoadedAt { get; init; }

    private GroupRestore? Present => Groups.FirstOrDefault(group => group.Phase != GroupPhase.Ended);

    /// <exception cref="OperationRefusal">The node is ready, and its drone does not answer.</exception>
    public static bool Answers(Facts facts, string name)
    {
        if (facts.Find<Node>("", name) is not { } node || NodeReadiness.IsSilent(node)) return false;
        OperationRefusal? refusal = facts.RefusalOf(new Question.OneFolder(NoFolder, name));
        if (refusal is null) return true;
        if (refusal.IsPassing) throw refusal;
        if (!NodeReadiness.IsReady(node)) return false;
        throw new OperationRefusal($"{name} is Ready, but its volumes cannot be read; `hive volume list` says why. "
            + "If it has just died, try again when it is NotReady");
    }

    public override string Describe() => $"restore the node {Node} from the backup {Backup}";

    public override IEnumerable<string> ListClaims() =>
        Groups.Where(group => group.Phase != GroupPhase.Ended).SelectMany(group => group.Claims).Select(lost => lost.Entry.Subject);

    public override Decision Next(Facts facts)
    {
        if (OpenBackup(facts, Backup) is { } opening) return opening;
        return Phase switch
        {
            NodeRestorePhase.Discarding => Discard(facts, Intact) ?? new Decision.Advance(this with { Phase = NodeRestorePhase.Images }),
            NodeRestorePhase.Images => RestoreImages(facts),
            NodeRestorePhase.Volumes => Present is { } group ? Restore(facts, group) : Account(facts),
            NodeRestorePhase.Pods => AwaitPods(facts),
            NodeRestorePhase.Served or _ => new Decision.Done(),
        };
    }

    /// <summary>A workload whose volumes have begun to change their node is finished, so that it does not lie on two.</summary>
    public override Decision Cancel(Facts facts)
    {
        if (Phase != NodeRestorePhase.Volumes || Present is not { } group) return new Decision.Done();
        if (group.Phase != GroupPhase.Loading) return Restore(facts, group);
        return Discard(facts, group.Claims) ?? new Decision.Done().Say($"{VolumeRecovery.CommandFor(Node)} restores the other claims");
    }

    public override Decision Refused(OperationRefusal refusal, Facts facts)
    {
        if (refusal.IsPassing || Phase != NodeRestorePhase.Volumes || Present is not { } group) return base.Refused(refusal, facts);
        string failure = refusal.Message + AdviceFor(facts, group.Node);
        return new Decision.Advance(With(group.In(GroupPhase.Ended) with { Failure = failure }));
    }

    /// <summary>Earlier drones refuse some copies, such as those with names that are not UTF-8.</summary>
    private static string AdviceFor(Facts facts, string target)
    {
        bool isReadable = facts.RefusalOf(new Question.OneObject(KindOf<Node>.Definition, "", target)) is null;
        bool isEarlier = isReadable && DroneReleases.IsBeforeVersion03(facts.Get<Node>("", target));
        return isEarlier ? $". {target} runs an earlier release; upgrade it, or choose another node with --to" : "";
    }

    private NodeRestore With(GroupRestore changed)
    {
        GroupRestore? present = Present;
        return this with { Groups = [.. Groups.Select(group => ReferenceEquals(group, present) ? changed : group)] };
    }

    private Decision? Discard(Facts facts, IEnumerable<LostClaim> claims) =>
        claims.Select(lost => new VolumeHandover(facts, Node, lost).Discard()).FirstOrDefault(next => next is not null);

    private Decision RestoreImages(Facts facts)
    {
        var step = new Step.RestoreImages(Backup, Images);
        NodeRestore next = this with { Phase = NodeRestorePhase.Volumes };
        if (facts.RefusalOf(step) is not { IsPassing: false } refusal) return new Decision.Run(step, next);
        return new Decision.Advance(next with { ImageFailure = refusal.Message });
    }

    private Decision Restore(Facts facts, GroupRestore group)
    {
        VolumeHandover[] handovers = [.. group.Claims.Select(lost => new VolumeHandover(facts, Node, lost))];
        return group.Phase switch
        {
            GroupPhase.Loading => Load(facts, group, handovers),
            GroupPhase.Switching => Switch(group, handovers),
            GroupPhase.Starting or GroupPhase.Ended or _ => Start(facts, group, handovers),
        };
    }

    /// <summary>No volume changes its node before all copies of the workload are whole.</summary>
    private Decision Load(Facts facts, GroupRestore group, VolumeHandover[] handovers)
    {
        if (group.Passed < handovers.Length)
        {
            return handovers[group.Passed].Load(group.Node) ?? new Decision.Advance(With(group.AfterClaim()));
        }
        bool mayBeBack = group.Node != Node && Answers(facts, Node);
        if (mayBeBack && handovers.Any(handover => facts.Describe(handover.Folder, Node).Exists))
        {
            throw new OperationRefusal($"{Node} is back with its data, which stays in use");
        }
        return new Decision.Advance(With(group.In(GroupPhase.Switching)));
    }

    private Decision Switch(GroupRestore group, VolumeHandover[] handovers)
    {
        if (group.Passed == handovers.Length) return new Decision.Advance(With(group.In(GroupPhase.Starting)));
        NodeRestore next = With(group.AfterClaim());
        return handovers[group.Passed].Switch(group.Node) is { } step ? new Decision.Run(step, next) : new Decision.Advance(next);
    }

    private Decision Start(Facts facts, GroupRestore group, VolumeHandover[] handovers)
    {
        Decision? next = handovers.Select(handover => handover.AwaitSwitch()).FirstOrDefault(wait => wait is not null)
            ?? ReplacePods(facts, group, handovers[0].Volume)
            ?? CreateSavedPods(facts, group)
            ?? handovers.Select(handover => handover.Finish()).FirstOrDefault(step => step is not null);
        IEnumerable<string> lines = group.Claims.Select(lost => $"{lost.Entry.Subject}: restored on {group.Node}");
        return next ?? new Decision.Advance(With(group.In(GroupPhase.Ended))).Say(lines);
    }

    private Decision? ReplacePods(Facts facts, GroupRestore group, PersistentVolume first)
    {
        string occasion = $"restore of {first.Name}";
        if (FindChosen(occasion) is { } chosen)
        {
            return new PodRestart(facts, first, chosen.Uids) { IsAfterRestore = true, IsNodeGone = !Answers(facts, Node) }.Next();
        }
        string[] claims = [.. group.Claims.Select(lost => lost.Entry.Claim)];
        bool IsStranded(Pod pod) => pod.Spec.NodeName == Node && PodClaims.Of(pod).Any(claims.Contains);

        return Choose(occasion, facts.List<Pod>(group.Claims[0].Entry.Namespace).Where(IsStranded));
    }

    private static Decision.Run? CreateSavedPods(Facts facts, GroupRestore group)
    {
        IEnumerable<Pod> saved = group.SavedPods.Select(ObjectText.Read<Pod>);
        Pod? missing = saved.FirstOrDefault(pod => facts.Find<Pod>(pod.Namespace, pod.Name) is null);
        return missing is null ? null : new Decision.Run(new Step.Create(PodRestart.SuccessorOf(missing)));
    }

    private Decision Account(Facts facts)
    {
        var account = new ClaimAccount([.. Refusals, .. Groups.SelectMany(group => group.ListEntries())]);
        int failures = account.Problems.Count();
        string? failure = failures > 0
            ? $"claims that were not restored: {failures}. Remove the cause, and run this command again"
            : ImageFailure;
        NodeRestore waiting = this with { Phase = NodeRestorePhase.Pods, LoadedAt = facts.Age };
        return (failure is null ? new Decision.Advance(waiting) : Decision.Fail(failure)).Say(account.Lines());
    }

    /// <summary>A program whose recovery fails is ready for a moment, so the verdict decides after that.</summary>
    private Decision AwaitPods(Facts facts)
    {
        Pod[] PodsOf(string claim) => claim.Split('/') is [var space, var name]
            ? [.. facts.List<Pod>(space).Where(pod => PodStatuses.IsActive(pod) && PodClaims.Of(pod).Contains(name))]
            : [];
        bool IsServed(string claim) => PodsOf(claim) is [_, ..] pods && pods.All(PodStatuses.IsReady);

        if (Awaited.Count == 0) return new Decision.Done();
        var timeout = TimeSpan.FromSeconds(TimeoutSeconds);
        string[] unready = [.. Awaited.Where(claim => !IsServed(claim))];
        Pod[] all = [.. Awaited.SelectMany(PodsOf).DistinctBy(pod => pod.Metadata.Uid)];
        var verdict = new Step.AwaitVerdict(all, timeout);
        if (facts.RefusalOf(verdict) is { IsPassing: false } refusal) return NotReady(Awaited, $" ({refusal.Message})");
        if (unready.Length == 0) return new Decision.Run(verdict, this with { Phase = NodeRestorePhase.Served });
        if (facts.Age - LoadedAt > timeout) return NotReady(unready, "");

        string line = $"Waiting for the pods of {Summary(unready)}";
        return new Decision.Wait($"the pods of {Summary(unready)} are not ready").Say(line);
    }

    private static Decision NotReady(IReadOnlyList<string> claims, string cause)
    {
        string why = ShellCommand.Cite($"hive why -n {claims[0].Split('/')[0]}");
        return Decision.Fail($"these claims are restored, but their pods are not ready: {Summary(claims)}{cause}. {why} says why");
    }

    private static string Summary(IReadOnlyList<string> names)
    {
        const int Shown = 3;
        string first = string.Join("; ", names.Take(Shown));
        return names.Count > Shown ? $"{first}; and {names.Count - Shown} more" : first;
    }
}
