namespace Hive.Operations;

/// <summary>Tells whether a drained node can be switched off without a loss in its volumes of the class <c>standby</c>.</summary>
public sealed class StandbyHandover
{
    /// <summary>A leader before 0.4.0 moves no volume without pods, so a drain waits only this long for that.</summary>
    private static readonly TimeSpan UnusedMovesWithin = TimeSpan.FromSeconds(15);

    private readonly Facts _facts;
    private readonly string _node;
    private readonly List<string> _unfinished = [];
    private readonly List<string> _warnings = [];
    private readonly List<string> _lastCopies = [];

    private StandbyHandover(Facts facts, string node) => (_facts, _node) = (facts, node);

    /// <summary>Describes each volume that still needs the node.</summary>
    public IReadOnlyList<string> Unfinished => _unfinished;

    /// <summary>The risks that waiting does not end.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The claims whose data no other node has.</summary>
    public IReadOnlyList<string> LastCopies => _lastCopies;

    private bool AwaitsUnused { get; init; }

    /// <param name="cordonedFor">How long the caller has waited since the cordon.</param>
    public static StandbyHandover Of(Facts facts, string node, TimeSpan cordonedFor)
    {
        var handover = new StandbyHandover(facts, node) { AwaitsUnused = cordonedFor < UnusedMovesWithin };
        foreach (PersistentVolume volume in handover.ListVolumes()) handover.Examine(volume);
        return handover;
    }

    /// <summary>Says for which copy the pod's successor would have to wait. Returns null if there is none.</summary>
    public static string? FindMissingCopy(Facts facts, Pod pod)
    {
        foreach ((string claim, StandbyRecord record) in ListRecords(facts, pod))
        {
            if (record.IsSettled && FindMissingCopy(facts, record, claim) is { } missing) return missing;
        }
        return null;
    }

    /// <summary>Finds the node that is the standby of all claims of a pod. Returns null if there is none.</summary>
    public static string? FindStandby(Facts facts, Pod pod)
    {
        string?[] standbys = [.. ListRecords(facts, pod).Select(pair => pair.Record.Standby)];
        bool coversAll = standbys.Length == PodClaims.Of(pod).Distinct().Count();
        return coversAll && standbys.Distinct().ToArray() is [var only] ? only : null;
    }

    private static IEnumerable<(string Claim, StandbyRecord Record)> ListRecords(Facts facts, Pod pod)
    {
        if (!PodClaims.Of(pod).Any()) yield break;
        foreach (PersistentVolume volume in new StandbyHandover(facts, pod.Spec.NodeName).ListVolumes())
        {
            if (volume.Spec.ClaimRef is not { } claim || claim.Namespace != pod.Namespace) continue;
            if (PodClaims.Of(pod).Contains(claim.Name) && StandbyStorage.RecordOf(volume) is { } record) yield return (claim.Name, record);
        }
    }

    private static string? FindMissingCopy(Facts facts, StandbyRecord record, string claim)
    {
        if (facts.Mutant == OperationMutant.DrainEvictsBeforeCopy || record.Standby is not { } standby) return null;
        if (record.Candidate is { } candidate) return $"{candidate} has no copy of its claim {claim} yet";
        if (!record.HasCopy) return $"{standby} has no copy of its claim {claim} yet";
        if (record.LateSince is not null) return $"the copy of its claim {claim} on {standby} is not current";

        // A role that may only drain need not list nodes.
        if (facts.RefusalOf(new Question.AllObjects(KindOf<Node>.Definition, "")) is { Code: OperationRefusal.Forbidden }) return null;
        string[] open = [.. facts.List<Node>().Where(IsOpen).Select(node => node.Name)];
        if (open.Contains(standby)) return null;

        // The leader is about to choose another node. If there is none, the owner stops all nodes on purpose.
        bool awaitsCandidate = open.Any(node => node != record.Primary);
        return awaitsCandidate ? $"{standby}, the standby of its claim {claim}, takes no pods; uncordon it or wait for another copy" : null;
    }

    private static bool IsOpen(Node node) => StandbyStorage.CanHold(node) && !node.Spec.Unschedulable && NodeReadiness.IsReady(node);

    /// <summary>True if the pods have let go of the volume, and the standby has their last write.</summary>
    public static bool IsDelivered(ReplicaReport? primary, ReplicaReport? standby) =>
        primary is { IsHeld: false, Current: { } last } && standby?.Snapshots.Contains(last) == true;

    private PersistentVolume[] ListVolumes()
    {
        try
        {
            Node present = _facts.Get<Node>("", _node);
            bool canSend = StandbyStorage.CanHold(present) && !NodeReadiness.IsSilent(present);
            return canSend ? _facts.List<PersistentVolume>() : [];
        }
        catch (OperationRefusal refusal)
            when (refusal.Code == OperationRefusal.Forbidden && _facts.Mutant != OperationMutant.DrainNeedsMoreRights)
        {
            // The rights to cordon and to evict are enough for a drain.
            _warnings.Add($"this command cannot wait for volumes of the class standby: {refusal.Message}. "
                + $"If {_node} has any, their last writes may be only on its disk");
            return [];
        }
    }

    private void Examine(PersistentVolume volume)
    {
        if (StandbyStorage.RecordOf(volume) is not { IsStarted: true } record || record.Primary != _node) return;
        if (volume is not { Status.Phase: PersistentVolumePhase.Bound, Spec.ClaimRef: { } claim }) return;
        if (FindWork(volume, claim, record) is { } work) _unfinished.Add($"the claim {claim.Namespace}/{claim.Name} {work}");
    }

    private string? FindWork(PersistentVolume volume, ObjectReference claim, StandbyRecord record)
    {
        string name = $"{claim.Namespace}/{claim.Name}";
        if (record.Standby is null || _facts.Find<Node>("", record.Standby) is null)
        {
            string cause = record.Problem?.Text ?? "none is chosen yet";
            _lastCopies.Add(name);
            _warnings.Add($"the claim {name} has no standby ({cause}), so its data stays on {_node} alone");
            return null;
        }
        if (record.Change is { } change) return change.Describe();
        Pod[] users = _facts.UsersOf(_facts.Get<PersistentVolumeClaim>(claim.Namespace, claim.Name));

        // A drain leaves the pods of DaemonSets, which go on writing.
        if (users.Any(pod => pod.Spec.NodeName == _node && pod.Metadata.DeletionTimestamp is null))
        {
            _warnings.Add($"a pod on {_node} still uses the claim {name}, so the standby may lack its last writes");
            return null;
        }
        bool isMoveExpected = users.Length > 0 || AwaitsUnused;
        if (isMoveExpected && record.Problem is null) return "is being moved";

        bool isDelivered = IsDelivered(TryAsk(volume, _node), TryAsk(volume, record.Standby));
        return isDelivered ? null : $"has writes that {record.Standby} has not confirmed";
    }

    private ReplicaReport? TryAsk(PersistentVolume volume, string holder)
    {
        string folder = LocalStorage.FolderOf(volume)!;
        bool isAnswered = _facts.RefusalOf(new Question.Replica(folder, holder)) is null;
        return isAnswered ? _facts.AskForReplica(folder, holder).Replica : null;
    }
}
