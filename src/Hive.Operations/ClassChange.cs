namespace Hive.Operations;

/// <summary>Changes a claim between the classes <c>local</c> and <c>standby</c>. Its pods stop while the node copies the files.</summary>
public sealed record ClassChange(string Namespace, string Claim, bool ToStandby) : StandbyWorkflow
{
    private static readonly StandbyChange ToLocal = new(StandbyChangeKind.ToLocal);

    public bool IsOrdered { get; init; }

    private string ClassName => ToStandby ? StandbyStorage.ClassName : LocalStorage.ClassName;

    public override string Describe() => $"give {Namespace}/{Claim} the class {ClassName}";

    public override IEnumerable<string> ListClaims() => [$"{Namespace}/{Claim}"];

    /// <summary>The opposite change is the way back from one that cannot finish.</summary>
    public override bool Supersedes(Workflow running) => running is ClassChange;

    public override string? FindCancelRefusal()
    {
        string former = ToStandby ? LocalStorage.ClassName : StandbyStorage.ClassName;
        return IsOrdered ? $"{ShellCommand.Cite($"hive volume class {Claim} {former} -n {Namespace}")} is the way back" : null;
    }

    public override Decision Next(Facts facts)
    {
        BoundClaim bound = BoundClaim.Get(facts, Namespace, Claim);
        if (IsOrdered) return ToStandby ? AwaitStandby(facts, bound) : AwaitLocal(facts, bound);

        StandbyRecord? order = ToStandby ? PlanStandby(facts, bound) : PlanLocal(facts, bound);
        ClassChange ordered = this with { IsOrdered = true };
        return order is null ? new Decision.Advance(ordered) : new Decision.Run(bound.Order(order), ordered);
    }

    private protected override (string Namespace, string Name)? NameClaim() => (Namespace, Claim);

    private static bool IsBecomingLocal(StandbyRecord? record) =>
        record is { Change.Kind: StandbyChangeKind.ToLocal, IsStarted: true, IsEnded: false, IsUnconfirmed: false };

    private Decision AwaitStandby(Facts facts, BoundClaim bound)
    {
        bool isCarriedOut = bound.Standby is null or { Change: null, IsUnconfirmed: false };
        if (AwaitOrder(facts, bound, isCarriedOut) is { } waiting) return waiting;
        if (bound.Standby is null) return Decision.Fail($"another command has given {Claim} the class local");
        return new Decision.Done().Say($"{Claim} has the class standby. `hive volume list` shows when another node has its copy");
    }

    private Decision AwaitLocal(Facts facts, BoundClaim bound)
    {
        if (AwaitOrder(facts, bound, isCarriedOut: bound.Standby?.Change != ToLocal) is { } waiting) return waiting;
        if (bound.Standby is not null) return Decision.Fail($"another command or a failover has ended the change of {Claim}");
        return new Decision.Done().Say($"{Claim} has the class local, with no standby and no snapshots");
    }

    /// <summary>Returns null if the record needs no order.</summary>
    private StandbyRecord? PlanLocal(Facts facts, BoundClaim bound)
    {
        if (bound.Standby is not { } record || record.Change == ToLocal) return null;
        bound.CheckPods(facts);
        DemandQuota(facts, bound.Claim);
        if (record.IsStarted) DemandRoom(facts.Describe(bound.Folder, bound.Node));

        bool isUnfinished = record is { IsStarted: false, Base: null, IsUnconfirmed: false };
        return (isUnfinished ? record : bound.DemandSettled()).Next() with { Change = ToLocal, Target = null };
    }

    /// <summary>Returns null if the record needs no order.</summary>
    private StandbyRecord? PlanStandby(Facts facts, BoundClaim bound)
    {
        if (bound.Standby is not { } record) return PlanFirstRecord(facts, bound);
        if (!IsBecomingLocal(record)) return null;

        ReplicaReport? report = facts.AskForReplica(bound.Folder, record.Primary).Replica;
        bool isFailing = report is { Problem: not null, HasFolder: false } && IsBecomingLocal(report.Record);
        return isFailing ? record.Next() with { Change = null } : null;
    }

    private StandbyRecord PlanFirstRecord(Facts facts, BoundClaim bound)
    {
        if (VolumeMove.Obstacle(bound.Volume) is { } move) throw new OperationRefusal(move);
        (ReplicaReport? known, string? lack) = facts.AskForReplica(bound.Folder, bound.Node);
        if (lack is not null) throw new OperationRefusal($"{bound.Node} cannot hold a volume of the class standby, because {lack}");

        // The cluster was restored to a time before the volume had this class. An ended record would end the class again.
        bool hasLeftClass = known is { Record.IsEnded: true, HasImage: false };
        if (!hasLeftClass && known is { HasFolder: false, Record: { } remembered })
        {
            return remembered with { IsUnconfirmed = true, Accepted = null };
        }

        bound.CheckPods(facts);
        DemandQuota(facts, bound.Claim);
        FolderFacts folder = facts.Describe(bound.Folder, bound.Node);

        // The former image would keep its subvolume, and link it under this volume's name again.
        if (folder.RoomForCopy is not null)
        {
            throw new OperationRefusal($"the files of {Claim} are still in the image of their former volume; "
                + "start a pod on the claim once, or move it to another node, and repeat this command");
        }
        DemandFit(folder, bound);

        StorageClass kind = facts.Find<StorageClass>("", StandbyStorage.ClassName) ?? BuiltInClasses.Create(ClassName);
        if (!StandbyStorage.IsClass(kind))
        {
            throw new OperationRefusal("the cluster has its own class with the name standby; delete it first");
        }
        var record = StandbyRecord.New(bound.Node, StandbyStorage.MaxLossOf(kind) ?? 0, facts.Now);
        long serial = Math.Max(record.Serial, (known?.Record?.Serial ?? 0) + 1);
        return record with { Serial = serial, Epoch = serial, Origin = serial, Change = new(StandbyChangeKind.FromLocal) };
    }

    private void DemandFit(FolderFacts folder, BoundClaim bound)
    {
        if (!folder.Exists) throw new OperationRefusal($"{Claim} has no folder on {bound.Node}; start a pod with it, or load it, first");
        if (folder.Bytes > VolumeFit.SizeOf(bound.Volume.Spec.Capacity) / 10 * 9)
        {
            string size = ByteSize.Text(folder.Bytes);
            throw new OperationRefusal($"{Claim} holds {size}, and the class standby enforces its size; raise its request first");
        }
        DemandRoom(folder);
    }

    private void DemandRoom(FolderFacts folder)
    {
        if (folder.Bytes <= folder.FreeBytes) return;
        throw new OperationRefusal($"a copy of {Claim} needs {folder.Bytes >> 20} MiB, and its node has {folder.FreeBytes >> 20} MiB free");
    }

    /// <summary>The leader changes the claim without admission, so the quotas of the new class are checked here.</summary>
    private void DemandQuota(Facts facts, PersistentVolumeClaim claim)
    {
        if (StorageClasses.Of(claim) == ClassName) return;
        string prefix = $"{ClassName}.storageclass.storage.k8s.io/";
        bool LimitsClass(ResourceQuota quota) => quota.Spec.Hard.Keys.Any(key => key.StartsWith(prefix, StringComparison.Ordinal));

        ResourceQuota[] quotas = [.. facts.List<ResourceQuota>(Namespace).Where(LimitsClass)];
        if (quotas.Length == 0) return;

        // The quota does not count the claims that are still on their way into the class.
        PersistentVolumeClaim[] added = [claim, .. ListChangingClaims(facts).Where(other => other.Name != Claim)];
        long bytes = added.Sum(one => VolumeFit.SizeOf(one.Spec.Resources.Requests));
        foreach (ResourceQuota quota in quotas)
        {
            DemandLeft(quota, prefix + "requests.storage", bytes);
            DemandLeft(quota, prefix + "persistentvolumeclaims", added.Length);
        }
    }

    private IEnumerable<PersistentVolumeClaim> ListChangingClaims(Facts facts)
    {
        StandbyChangeKind kind = ToStandby ? StandbyChangeKind.FromLocal : StandbyChangeKind.ToLocal;
        bool IsChanging(PersistentVolume volume) => StandbyStorage.RecordOf(volume)?.Change?.Kind == kind;

        HashSet<string> names = [.. facts.List<PersistentVolume>().Where(IsChanging).Select(volume => volume.Name)];
        return facts.List<PersistentVolumeClaim>(Namespace).Where(claim => names.Contains(claim.Spec.VolumeName));
    }

    private void DemandLeft(ResourceQuota quota, string key, long amount)
    {
        if (!quota.Spec.Hard.ContainsKey(key)) return;
        long left = quota.Spec.Hard.GetValueOrDefault(key).Value - quota.Status.Used.GetValueOrDefault(key).Value;
        if (amount > left) throw new OperationRefusal($"{Claim} would exceed the quota {quota.Name}; raise its {key} first");
    }
}
