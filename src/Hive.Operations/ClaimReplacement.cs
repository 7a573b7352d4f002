namespace Hive.Operations;

/// <summary>
/// Replaces a claim by one with the data of a copy. The copy is loaded into a new folder first, and its volume is reserved
/// for the claim's name. So the present claim goes only when its replacement is whole, and no new claim starts empty.
/// </summary>
/// <param name="FormerUid">The claim to delete. Null if an interrupted command has deleted it.</param>
/// <param name="NextClaim">The claim to create, as JSON.</param>
/// <param name="NextVolume">The volume to create, as JSON. It names the folder and its node.</param>
public sealed record ClaimReplacement(
    string Namespace, string Claim, BackupCopy Copy, string NextClaim, string NextVolume, string? FormerUid = null) : BackupWorkflow
{
    /// <summary>True from the moment at which the present claim may be deleted.</summary>
    public bool IsLoaded { get; init; }

    public static string DescribeUse(Pod pod, string claim) =>
        $"the pod {pod.Name} uses the claim {claim}; scale its workload to 0 first. The claim is unchanged";

    public override string Describe() => $"replace {Namespace}/{Claim} from the backup {Copy.Backup}";

    public override IEnumerable<string> ListClaims() => [$"{Namespace}/{Claim}"];

    public override string? FindCancelRefusal() => IsLoaded ? "the former claim is being deleted" : null;

    public override Decision Next(Facts facts)
    {
        if (OpenBackup(facts, Copy.Backup) is { } opening) return opening;
        PersistentVolume volume = ObjectText.Read<PersistentVolume>(NextVolume);
        PersistentVolumeClaim? present = facts.Find<PersistentVolumeClaim>(Namespace, Claim);
        if (!IsLoaded) return Load(facts, volume, present);
        if (present is null) return Create(volume);
        if (present.Metadata.Uid == FormerUid) return Delete(facts, present);
        return AwaitBinding(facts, present, volume);
    }

    public override Decision Cancel(Facts facts) => new Decision.Done().Say($"The claim {Claim} is unchanged");

    private Decision Load(Facts facts, PersistentVolume volume, PersistentVolumeClaim? present)
    {
        if (facts.Find<PersistentVolume>("", volume.Name) is not null) return new Decision.Advance(this with { IsLoaded = true });
        if (present?.Metadata.Uid != FormerUid) throw new OperationRefusal($"another command has replaced the claim {Claim}");

        // A folder gets its name only when it is whole.
        string folder = LocalStorage.FolderOf(volume) ?? "";
        var fill = new Step.FillFolder(folder, LocalStorage.NodeOf(volume) ?? "", FileSource.Of(Copy), $"{Namespace}/{Claim}");
        OperationRefusal? refusal = facts.RefusalOf(fill) ?? facts.RefusalOf(new Question.OneFolder(fill.Folder, fill.Node));
        if (refusal is { IsPassing: false })
        {
            return Decision.Fail($"{refusal.Message}. The claim {Claim} is unchanged; --node and --backup choose others");
        }
        if (!facts.Describe(fill.Folder, fill.Node).Exists) return new Decision.Run(fill);
        if (present is not null && facts.UsersOf(present) is [var pod, ..]) return Decision.Fail(DescribeUse(pod, Claim));
        return new Decision.Run(new Step.Create(volume));
    }

    private Decision Delete(Facts facts, PersistentVolumeClaim former)
    {
        if (former.Metadata.DeletionTimestamp is not null)
        {
            return new Decision.Hindered($"the claim {Claim} is still being deleted; delete the pods that name it");
        }
        if (facts.UsersOf(former) is [var pod, ..]) return Decision.Fail(DescribeUse(pod, Claim));
        string line = $"{Namespace}/{Claim}: the former claim is deleted. "
            + $"`hive volume list` shows how long its volume {former.Spec.VolumeName} is kept.";
        return new Decision.Run(new Step.Delete(former), Success: line);
    }

    private Decision Create(PersistentVolume volume)
    {
        PersistentVolumeClaim next = ObjectText.Read<PersistentVolumeClaim>(NextClaim);
        next = next with
        {
            Metadata = next.Metadata with { Annotations = next.Metadata.Annotations.Without(LocalStorage.AwaitingData) },
            Spec = next.Spec with { VolumeName = volume.Name },
        };
        string line = $"The copy is in the volume {volume.Name}. If the next step fails, repeating this command finishes it.";
        return new Decision.Run(new Step.Create(next)).Say(line);
    }

    private Decision AwaitBinding(Facts facts, PersistentVolumeClaim claim, PersistentVolume volume)
    {
        if (BoundClaim.Find(facts, claim) is not { } bound)
        {
            string describe = ShellCommand.Cite($"hive describe pvc {Claim} -n {Namespace}");
            return new Decision.Hindered($"the claim {Claim} is not bound yet; {describe} says why");
        }
        if (bound.Volume.Name != volume.Name) return Decision.Fail($"another claim {Claim} was created. The copy is in {volume.Name}");
        return new Decision.Done().Say($"{Namespace}/{Claim}: restored on {bound.Node}");
    }
}
