namespace Hive.Operations;

/// <summary>A claim with its volume, which is one of Hive's own.</summary>
public sealed record BoundClaim(PersistentVolumeClaim Claim, PersistentVolume Volume)
{
    public string Folder => LocalStorage.FolderOf(Volume)!;

    public string Node => LocalStorage.NodeOf(Volume)!;

    /// <summary>Null unless the claim has the class <c>standby</c>.</summary>
    public StandbyRecord? Standby => StandbyStorage.RecordOf(Volume);

    /// <exception cref="OperationRefusal">The claim has no such volume.</exception>
    public static BoundClaim Get(Facts facts, string space, string name) =>
        Find(facts, facts.Get<PersistentVolumeClaim>(space, name)) ?? throw new OperationRefusal($"the claim {name} has no volume yet");

    /// <summary>Returns null if the claim has no volume yet.</summary>
    public static BoundClaim? Find(Facts facts, PersistentVolumeClaim claim)
    {
        if (claim.Status.Phase == PersistentVolumeClaimPhase.Pending) return null;
        PersistentVolume volume = facts.Get<PersistentVolume>("", claim.Spec.VolumeName);
        return FindMismatch(claim, volume) is { } problem ? throw new OperationRefusal(problem) : new BoundClaim(claim, volume);
    }

    /// <summary>Returns null if the volume is this claim's, and one of Hive's own.</summary>
    public static string? FindMismatch(PersistentVolumeClaim claim, PersistentVolume volume)
    {
        if (volume.Spec.ClaimRef?.Uid != claim.Metadata.Uid) return $"another claim has the volume of {claim.Name}";
        return LocalStorage.Owns(volume) && LocalStorage.NodeOf(volume) is not null ? null : DescribeForeign(claim);
    }

    public static string DescribeForeign(PersistentVolumeClaim claim) =>
        $"the claim {claim.Name} is not of the class local, so Hive cannot reach its data. Use the tools of its storage";

    /// <exception cref="OperationRefusal">The claim has another class.</exception>
    public StandbyRecord DemandStandby()
    {
        string change = ShellCommand.Cite($"hive volume class {Claim.Name} standby -n {Claim.Namespace}");
        return Standby ?? throw new OperationRefusal($"the claim {Claim.Name} is not of the class standby; {change} changes that");
    }

    /// <summary>Returns the record, unless other work on the volume is unfinished.</summary>
    public StandbyRecord DemandSettled()
    {
        StandbyRecord record = DemandStandby();
        string? obstacle = record.Problem is { StopsPods: true } problem ? $"waits: {problem.Text}" : record.ObstacleOn(record.Primary);
        return obstacle is null ? record : throw new OperationRefusal($"the claim {Claim.Name} {obstacle}");
    }

    /// <summary>Returns the step that gives the leader an order for a volume of the class <c>standby</c>.</summary>
    public Step Order(StandbyRecord next) => Step.AnnotateUnchanged(Volume, (StandbyStorage.Annotation, StandbyJson.Write(next)));

    /// <summary>Finds the claims that share their moments with this one.</summary>
    public BoundClaim[] FindPartners(Facts facts)
    {
        if (Standby is not { Partners: [_, ..] partners }) return [];
        bool IsPartner(PersistentVolume volume) =>
            partners.Contains(LocalStorage.FolderOf(volume) ?? "") && volume.Status.Phase == PersistentVolumePhase.Bound;

        IEnumerable<string> names = facts.List<PersistentVolume>().Where(IsPartner).Select(volume => volume.Spec.ClaimRef!.Name);
        return [.. names.Select(name => Get(facts, Claim.Namespace, name))];
    }

    /// <summary>Checks that a restart of the claim's pods deletes no data and no pod for good.</summary>
    public void CheckPods(Facts facts)
    {
        bool goesWithPod = Claim.Metadata.DeletionTimestamp is not null || Claim.Metadata.OwnerReferences.Any(owner => owner.Kind == "Pod");
        if (goesWithPod)
        {
            throw new OperationRefusal($"the claim {Claim.Name} would be deleted with its pod; `hive volume save` can keep its data");
        }
        PodRestart.CheckOwnedClaims(facts, Claim);
        foreach (Pod pod in facts.UsersOf(Claim).Where(pod => PodRestart.IsBare(pod) && pod.Spec.NodeName.Length > 0))
        {
            PodRestart.CheckSuccessor(facts, pod);
        }
    }
}
