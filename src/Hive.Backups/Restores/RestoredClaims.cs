using Hive.Objects;
using Hive.Transfer;

namespace Hive.Backups.Restores;

/// <summary>What becomes of a saved claim of the class <c>local</c>, whose folder is gone.</summary>
internal static class RestoredClaims
{
    public const string NoCopy = "no backup has it";

    /// <summary>Where the claim's data will come from. Null if it had none.</summary>
    /// <param name="volume">Its volume of the class <c>local</c>, if it had one.</param>
    public static string? OriginOf(PersistentVolumeClaim claim, PersistentVolume? volume, ChosenBackup backup)
    {
        if (backup.Manifest.Find(claim.Namespace, claim.Name) is not null) return backup.Origin;
        string? awaited = claim.Metadata.Annotations.Get(LocalStorage.AwaitingData);
        if (volume is null || VolumeBackup.IsScratch(claim)) return awaited;
        // A volume without the mark may have had data too.
        return LocalStorage.HasData(volume) ? NoCopy : awaited ?? NoCopy;
    }

    /// <summary>The claim before it had a volume, so that any node can take its data.</summary>
    /// <param name="origin">See <see cref="OriginOf"/>.</param>
    public static PersistentVolumeClaim Unbound(PersistentVolumeClaim claim, string? origin)
    {
        StringMap notes = claim.Metadata.Annotations.Without(VolumeAnnotations.BindCompleted).Without(VolumeAnnotations.BoundByController)
            .Without(VolumeAnnotations.SelectedNode);
        PersistentVolumeClaimSpec spec = claim.Spec with { VolumeName = "", Selector = null };
        return claim with
        {
            Metadata = claim.Metadata with { Annotations = origin is null ? notes : notes.With(LocalStorage.AwaitingData, origin) },
            // A clone gets its own data back, and not those of its original.
            Spec = origin is null ? spec : spec with { DataSource = null, DataSourceRef = null },
            Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Pending },
        };
    }

    /// <summary>Says which claims still wait, and for what.</summary>
    public static void TellWaiting(IReporter reporter, IEnumerable<PersistentVolumeClaim> claims)
    {
        foreach (PersistentVolumeClaim claim in claims.Where(claim => claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) == NoCopy))
        {
            reporter.Warn($"the backup has no data of {claim.Namespace}/{claim.Name}, so its pods wait. "
                + $"`hive volume load {claim.Name} -n {claim.Namespace} --empty` starts them without");
        }
    }
}
