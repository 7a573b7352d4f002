using System.Globalization;
using Hive.Timeline;

namespace Hive.Operations;

/// <summary>
/// Deletes pods of a volume, and creates those without a controller again. The volume lists such a pod
/// before it is deleted. So any later operation finds its spec in the cluster's history.
/// </summary>
/// <param name="volume">Must have been read before the pods.</param>
/// <param name="uids">The pods to delete. With none, only the listed pods are created.</param>
public sealed class PodRestart(Facts facts, PersistentVolume volume, IReadOnlyList<string> uids)
{
    private readonly ListedPod[] _listed = ListedPod.AllOf(volume);

    /// <summary>True after a restore. The successors then run on other files, and need not wait for the end of these pods.</summary>
    public bool IsAfterRestore { get; init; }

    /// <summary>True if no drone will report the end of a pod.</summary>
    public bool IsNodeGone { get; init; }

    private string Namespace => volume.Spec.ClaimRef!.Namespace;

    public static bool IsBare(Pod pod) => OwnerFacts.ControllerOf(pod) is null && !PodStatuses.HasEnded(pod);

    public static Pod SuccessorOf(Pod former)
    {
        Pod next = ObjectText.Read<Pod>(ObjectContent.ToCreate(HiveJson.ToNode(former)).ToJsonString());
        return next with
        {
            Metadata = next.Metadata with { OwnerReferences = former.Metadata.OwnerReferences },
            Spec = next.Spec with { NodeName = "", EphemeralContainers = [] },
        };
    }

    /// <exception cref="OperationRefusal">A claim with lasting data would be collected with one of this claim's pods.</exception>
    public static void CheckOwnedClaims(Facts facts, PersistentVolumeClaim claim)
    {
        PersistentVolumeClaim[] claims = facts.List<PersistentVolumeClaim>(claim.Namespace);
        foreach (Pod pod in facts.UsersOf(claim))
        {
            bool IsOwned(PersistentVolumeClaim other) => other.Metadata.OwnerReferences.Any(owner => owner.Uid == pod.Metadata.Uid);
            bool IsScratch(PersistentVolumeClaim other) =>
                pod.Spec.Volumes.Any(one => one.Ephemeral is not null && PodClaims.NameOf(pod.Name, one) == other.Name);

            if (claims.FirstOrDefault(other => IsOwned(other) && !IsScratch(other)) is not { } owned) continue;
            string loss = $"the claim {owned.Name} would be deleted with the pod {pod.Name}";
            throw new OperationRefusal($"{loss}; remove its owner reference first");
        }
    }

    /// <summary>No other object has the spec of a pod without a controller. So it stays if its successor would be refused.</summary>
    public static void CheckSuccessor(Facts facts, Pod pod)
    {
        if (facts.IsAdopted) throw NeedsUser(pod.Name);
        if (facts.Mutant == OperationMutant.SuccessorIsNotTried) return;
        if (facts.TryCreation(SuccessorOf(pod)) is not { } refusal) return;

        bool isOverQuota = refusal.Message.Contains(MessageParts.ExceededQuota, StringComparison.Ordinal);
        bool endsWithDeletion = refusal.Code == OperationRefusal.Conflict || isOverQuota;
        if (endsWithDeletion) return;
        if (refusal.IsPassing) throw refusal;
        throw new OperationRefusal($"the pod {pod.Name} could not be created again: {refusal.Message}");
    }

    /// <summary>Anyone who may annotate a volume can make the cluster adopt a move. That must stop no pod.</summary>
    public static OperationRefusal StillRuns(Pod pod) => new($"the pod {pod.Name} runs, and the cluster stops no pod in its own name");

    /// <summary>Returns the decision to wait for a deleted pod.</summary>
    public static Decision AwaitEnd(Facts facts, Pod pod)
    {
        // The time of a deletion is the end of its grace period.
        Time? overdue = pod.Metadata.DeletionTimestamp?.AddSeconds((long)OperationLimits.Patience.TotalSeconds);
        if (overdue is null || facts.Now < overdue) return new Decision.Wait($"the pod {pod.Name} is stopping");
        string describe = ShellCommand.Cite($"hive describe pod {pod.Name} -n {pod.Namespace}");
        return new Decision.Hindered($"the pod {pod.Name} does not end; {describe} may say why");
    }

    /// <summary>Returns null when the pods have ended, and their successors exist.</summary>
    public Decision? Next()
    {
        if (uids.Count == 0 && _listed.Length == 0) return null;
        Pod[] all = facts.List<Pod>(Namespace);
        Pod[] left = [.. all.Where(pod => uids.Contains(pod.Metadata.Uid) && !PodStatuses.HasEnded(pod))];
        return ListBarePods(left) ?? CreateSuccessor(all) ?? DeleteOne(left) ?? AwaitEnds(all, left) ?? ClearList(all);
    }

    private static OperationRefusal NeedsUser(string pod) =>
        new($"the pod {pod} has no controller, and the cluster creates no pod in its own name; repeat the command")
        {
            Code = OperationRefusal.NeedsUser,
        };

    private static bool IsDeleted(Pod pod) => pod.Metadata.DeletionTimestamp is not null;

    private static long RevisionOf(HiveObject item) => long.Parse(item.Metadata.ResourceVersion, CultureInfo.InvariantCulture);

    private Decision.Run? ListBarePods(Pod[] left)
    {
        if (facts.Mutant == OperationMutant.BarePodIsNotListed) return null;
        Pod[] bare = [.. left.Where(pod => IsBare(pod) && !IsDeleted(pod))];

        // A pod may have changed since an earlier command has listed it.
        bool IsListed(Pod pod) => _listed.Any(entry => entry.Name == pod.Name && entry.Revision >= RevisionOf(pod));
        if (bare.All(IsListed)) return null;
        if (facts.IsAdopted) throw NeedsUser(bare[0].Name);

        // The pod's last change may be older than the history.
        IEnumerable<ListedPod> added = bare.Select(pod => new ListedPod(pod.Name, Math.Max(RevisionOf(pod), RevisionOf(volume))));
        string entries = string.Join(',', added.UnionBy(_listed, entry => entry.Name));
        return new Decision.Run(Step.AnnotateUnchanged(volume, (VolumeMove.StoppedPods, entries)));
    }

    private Decision.Run? CreateSuccessor(Pod[] all)
    {
        foreach (ListedPod entry in FindMissing(all))
        {
            if (facts.FindFormerPod(Namespace, entry.Name, entry.Revision) is not { } former) continue;
            if (facts.IsAdopted) throw NeedsUser(entry.Name);
            return new Decision.Run(new Step.Create(SuccessorOf(former)));
        }
        return null;
    }

    private Decision? DeleteOne(Pod[] left)
    {
        bool NeedsDeletion(Pod pod) => !IsDeleted(pod) || (IsNodeGone && pod.Metadata.DeletionGracePeriodSeconds != 0);

        if (left.FirstOrDefault(NeedsDeletion) is not { } next) return null;
        if (facts.IsAdopted && next.Status.Phase != PodPhase.Pending) throw StillRuns(next);
        if (IsBare(next) && !IsDeleted(next)) CheckSuccessor(facts, next);
        string line = IsAfterRestore ? $"{next.Namespace}/{next.Name}: replacing this pod" : $"stopping the pod {next.Name}";
        return new Decision.Run(new Step.Delete(next, AtOnce: IsNodeGone)).Say(line);
    }

    private Decision? AwaitEnds(Pod[] all, Pod[] left)
    {
        Pod? listed = all.FirstOrDefault(pod => IsDeleted(pod) && _listed.Any(entry => entry.Name == pod.Name));
        Pod? awaited = listed ?? (IsAfterRestore ? null : left.FirstOrDefault());
        return awaited is null ? null : AwaitEnd(facts, awaited);
    }

    private Decision? ClearList(Pod[] all)
    {
        if (_listed.Length == 0) return null;
        var clear = new Decision.Run(Step.AnnotateUnchanged(volume, (VolumeMove.StoppedPods, null)));
        return clear.Warn(FindMissing(all).Select(pod => $"the history no longer has the pod {pod.Name}; create it again yourself"));
    }

    private IEnumerable<ListedPod> FindMissing(Pod[] all) => _listed.Where(entry => !all.Any(pod => pod.Name == entry.Name));

    /// <summary>An entry of <see cref="VolumeMove.StoppedPods"/>.</summary>
    private sealed record ListedPod(string Name, long Revision)
    {
        public static ListedPod[] AllOf(PersistentVolume volume)
        {
            string[] entries = volume.Metadata.Annotations.Get(VolumeMove.StoppedPods)?.Split(',') ?? [];
            return [.. entries.Select(Parse).OfType<ListedPod>()];
        }

        public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Name}@{Revision}");

        private static ListedPod? Parse(string entry)
        {
            if (entry.Split('@') is not [var name, var number]) return null;
            return long.TryParse(number, CultureInfo.InvariantCulture, out long revision) ? new ListedPod(name, revision) : null;
        }
    }
}
