using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Volumes that go to one node together.</summary>
/// <param name="Warning">Why their pods may have to wait there.</param>
/// <param name="IsLoaded">True if an interrupted command has got as far as their pods.</param>
internal sealed record RestoreGroup(IReadOnlyList<LostVolume> Volumes, string Node, string? Warning = null, bool IsLoaded = false);

/// <summary>What <c>hive backup restore node</c> is going to do.</summary>
internal sealed class NodeRestorePlan(bool nodeAnswers)
{
    public bool NodeAnswers => nodeAnswers;

    public List<RestoreGroup> Groups { get; } = [];

    public List<LostVolume> Refused { get; } = [];

    /// <summary>The volumes that the node still has.</summary>
    public List<LostVolume> Intact { get; } = [];

    /// <summary>The volumes that an earlier command has restored.</summary>
    public List<LostVolume> Restored { get; } = [];

    /// <summary>Pods without a controller that were deleted with the node, as the backup has them.</summary>
    public List<Pod> SavedPods { get; } = [];

    /// <summary>The record names of the images that the cluster's workloads have.</summary>
    public HashSet<string?> Images { get; } = [];

    public ClaimUsers Users { get; set; } = new([]);

    /// <param name="patience">How long the pods may take to become ready.</param>
    public NodeRestore ToWorkflow(string node, ChosenBackup backup, TimeSpan patience)
    {
        IEnumerable<ClaimName> claims = Groups.SelectMany(group => group.Volumes).Concat(Restored).Select(lost => lost.Name);
        IEnumerable<ClaimName> awaited = claims.Where(claim => Users.Of(claim).Any(user => user.MustRun));
        IEnumerable<LostVolume> halfRestored = Intact.Where(lost => VolumeRecovery.Of(lost.Volume) is not null);
        return new NodeRestore(
            node,
            backup.Id,
            Groups: [.. Groups.Select(group => ToWorkflow(group, backup))],
            Intact: [.. halfRestored.Select(lost => lost.ToWorkflow(backup))],
            Refusals: [.. Refused.Select(lost => ClaimEntry.Failed(lost.Claim, lost.Obstacle!))],
            Images: [.. Images.OfType<string>()],
            Awaited: [.. awaited.Select(claim => $"{claim}")],
            TimeoutSeconds: (long)patience.TotalSeconds);
    }

    private GroupRestore ToWorkflow(RestoreGroup group, ChosenBackup backup)
    {
        LostClaim ClaimOf(LostVolume lost) => group.IsLoaded
            ? lost.ToWorkflow(backup) with { Entry = ClaimEntry.LeftOut(lost.Claim, $"an earlier command has restored it on {group.Node}") }
            : lost.ToWorkflow(backup);
        bool IsOfGroup(Pod pod) => ClaimName.AllOf(pod).Intersect(group.Volumes.Select(lost => lost.Name)).Any();

        string[] pods = [.. SavedPods.Where(IsOfGroup).Select(ObjectText.Write)];
        GroupPhase phase = group.IsLoaded ? GroupPhase.Starting : GroupPhase.Loading;
        return new GroupRestore(group.Node, [.. group.Volumes.Select(ClaimOf)], pods, phase);
    }
}

/// <summary>Decides which volumes of a node are restored, and where. It changes nothing.</summary>
internal sealed class NodeRestorePlanner(KubernetesClient client, ChosenBackup backup, LostNode node, CancellationToken cancellation)
{
    /// <summary>The node for all volumes. Null chooses one for each workload.</summary>
    public string? Target { get; init; }

    /// <summary>True if claims without a copy get an empty volume.</summary>
    public bool AllowsEmpty { get; init; }

    public async Task<NodeRestorePlan> PlanAsync()
    {
        var plan = new NodeRestorePlan(await node.AnswersAsync());
        List<LostVolume> open = [];
        foreach (LostVolume volume in await node.ListVolumesAsync()) await SortAsync(volume, plan, open);

        RestoreSite site = await RestoreSite.ReadAsync(client, cancellation);
        if (Target is not null && !site.FreeBytes.ContainsKey(Target))
        {
            throw new UsageException($"--to needs a Ready node, and {Target} is none");
        }
        plan.SavedPods.AddRange(await FindSavedPodsAsync([.. open, .. plan.Groups.SelectMany(group => group.Volumes)], site));
        site = site with { Objects = [.. site.Objects, .. plan.SavedPods] };
        plan.Users = new ClaimUsers(site.Objects);
        plan.Images.UnionWith(site.Objects.SelectMany(PushedImages.NamedBy));

        List<PlacementRequest> requests = [];
        foreach (LostVolume lost in open) requests.Add(await RequestOfAsync(lost, site));
        foreach (PlacedClaims placed in site.Place(requests))
        {
            List<LostVolume> members = open.FindAll(lost => placed.Claims.Contains(lost.Name));
            string obstacle = $"no node can take it: {placed.Problem}. Change that, or name a node with --to";
            if (placed.Node is null) plan.Refused.AddRange(members.Select(lost => lost.Refused(obstacle)));
            else plan.Groups.Add(new RestoreGroup(members, placed.Node, placed.Problem));
        }
        return plan;
    }

    /// <param name="open">Gets the volume if it needs a node.</param>
    private async Task SortAsync(LostVolume volume, NodeRestorePlan plan, List<LostVolume> open)
    {
        LostVolume lost = volume.Decide(backup.Manifest, backup.Id, backup.IsNamed, AllowsEmpty);
        if (await IsHandedOverAsync(lost, plan.NodeAnswers))
        {
            plan.Groups.Add(new RestoreGroup([lost], BegunOf(lost)!.To, IsLoaded: true));
        }
        else if (LocalStorage.NodeOf(lost.Volume) != node.Name) plan.Restored.Add(lost);
        else if (plan.NodeAnswers && (LocalStorage.IsNew(lost.Volume) || await node.HasFolderAsync(lost)))
        {
            plan.Intact.Add(lost);
            if (VolumeRecovery.FormerNodesOf(lost.Volume).Contains(node.Name)) plan.Restored.Add(lost);
        }
        else if (plan.NodeAnswers && await node.FindForgottenStandbyAsync(lost) is { } newer) plan.Refused.Add(lost.Refused(newer));
        else if ((lost.Obstacle ?? await FindOwnedClaimAsync(lost)) is { } obstacle) plan.Refused.Add(lost.Refused(obstacle));
        else open.Add(lost);
    }

    /// <summary>Says which claim would be collected with a replaced pod. Returns null if none would.</summary>
    private async Task<string?> FindOwnedClaimAsync(LostVolume lost)
    {
        string? Check(Facts facts)
        {
            PodRestart.CheckOwnedClaims(facts, lost.Claim);
            return null;
        }

        try
        {
            return await LocalOperation.AskAsync(client, Check, cancellation);
        }
        catch (VolumeFailure failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Returns the restore from this node that an earlier command has begun, or null.</summary>
    private VolumeRecovery? BegunOf(LostVolume lost) =>
        VolumeRecovery.Of(lost.Volume) is { } begun && begun.From == node.Name ? begun : null;

    /// <summary>True if an earlier command has filled a folder that pods may have used since.</summary>
    private async Task<bool> IsHandedOverAsync(LostVolume lost, bool nodeAnswers)
    {
        if (BegunOf(lost) is not { } begun || !LocalStorage.Needs(lost.Volume, lost.Folder, begun.To)) return false;
        return begun.To != node.Name || (nodeAnswers && await node.HasFolderAsync(lost));
    }

    /// <summary>Only a claim that nothing uses now gets its former pod back.</summary>
    private async Task<Pod[]> FindSavedPodsAsync(LostVolume[] volumes, RestoreSite site)
    {
        var users = new ClaimUsers(site.Objects);
        HashSet<ClaimName> unused =
            [.. volumes.Where(lost => lost.Copy is not null && users.Of(lost.Name).Length == 0).Select(lost => lost.Name)];
        if (unused.Count == 0) return [];
        var state = new SavedState((await backup.ReadStateAsync(cancellation)).Snapshot(), backup.Codec);
        return [.. state.All<Pod>()
            .Where(pod => PodRestart.IsBare(pod) && pod.Spec.NodeName == node.Name && pod.Spec.RestartPolicy == "Always")
            .Where(pod => unused.Overlaps(ClaimName.AllOf(pod)))];
    }

    private async Task<PlacementRequest> RequestOfAsync(LostVolume lost, RestoreSite site)
    {
        // An interrupted command may have filled a folder there, which then needs no more room.
        string? loadedOn = null;
        Dictionary<string, string> excluded = [];
        foreach (string other in site.FreeBytes.Keys)
        {
            FolderFacts facts = await new NodeFolder(client, other, lost.Folder).DescribeAsync(cancellation);
            if (!facts.Exists) continue;
            string remove = ShellCommand.Cite($"hive volume remove {lost.Folder} --node {other}");
            if (BegunOf(lost)?.To == other) loadedOn = other;
            else if (facts.IsImage) excluded[other] = $"{other} has an image of this volume that may be newer; `hive volume list` shows it";
            else excluded[other] = $"{other} has an earlier folder of this volume, which {remove} deletes";
        }
        bool goesElsewhere = Target is not null && Target != loadedOn;
        bool needsRoom = loadedOn is null || goesElsewhere;
        PlacementRequest request = lost.Copy is { } copy ? backup.RequestFor(lost.Claim, copy) : new(lost.Name, 0);
        return request with
        {
            Bytes = needsRoom ? request.Bytes : 0,
            Required = Target ?? loadedOn,
            Preferred = node.Name,
            Excluded = excluded,
        };
    }
}
