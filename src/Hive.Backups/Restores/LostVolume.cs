using Hive.Objects;
using Hive.Operations;

namespace Hive.Backups.Restores;

/// <summary>A volume whose node or folder is gone, with the decision what it gets. Pure.</summary>
internal sealed record LostVolume(PersistentVolumeClaim Claim, PersistentVolume Volume)
{
    /// <summary>Null for an empty folder.</summary>
    public VolumeCopy? Copy { get; init; }

    /// <summary>Why it is not restored. Null if it is.</summary>
    public string? Obstacle { get; init; }

    public ClaimName Name => ClaimName.Of(Claim);

    public string Folder => LocalStorage.FolderOf(Volume)!;

    /// <summary>The value of <see cref="VolumeRecovery.Part"/>.</summary>
    public string Part => Copy?.Part ?? "empty";

    /// <param name="isNamed">True if the user has chosen the backup by its id.</param>
    /// <param name="allowsEmpty">True if the user gives up the data of claims without a copy.</param>
    public LostVolume Decide(BackupManifest manifest, string backupId, bool isNamed, bool allowsEmpty)
    {
        if (Claim.Metadata.DeletionTimestamp is not null)
        {
            return Refused("it is being deleted; `hive backup restore claim --as` keeps its data");
        }
        if (VolumeMove.TargetOf(Volume) is { } target && VolumeRecovery.Of(Volume)?.To != target)
        {
            var cancel = ShellCommand.Cite($"hive volume move {Claim.Name} -n {Claim.Namespace} --cancel");
            return Refused($"it was being moved to {target}, which may have newer data; run {cancel} first");
        }
        if (!isNamed && FindNewerCopy(manifest.Find(Claim.Namespace, Claim.Name)) is { } newer)
        {
            return Refused($"{newer}. --backup {backupId} loads the backup instead");
        }
        string? awaited = Claim.Metadata.Annotations.Get(LocalStorage.AwaitingData);
        bool awaitsBackup = RestoredClaim.BackupOf(Claim) is not null;
        if (awaited is not null && !awaitsBackup && LocalStorage.IsNew(Volume)) return WithoutData();
        if (manifest.Find(Claim.Namespace, Claim.Name) is not { } copy)
        {
            string reason = manifest.Account?.Find(Claim.Namespace, Claim.Name)?.Reason is { Length: > 0 } told ? $" ({told})" : "";
            return allowsEmpty || LocalStorage.IsNew(Volume)
                ? WithoutData()
                : Refused($"this backup has no copy of it{reason}; --backup chooses another one, and --empty starts it without data");
        }
        if (isNamed) return this with { Copy = copy };
        if (copy.HadDataIn is { } former)
        {
            return Refused($"its volume had become empty; --backup {former} loads its last data, and --backup {backupId} the empty volume");
        }
        bool isOlderThanClaim = copy.Time < Claim.Metadata.CreationTimestamp?.ToDateTimeOffset().UtcDateTime;
        if (!isOlderThanClaim || awaitsBackup) return this with { Copy = copy };

        // A restored claim is younger than its copy too. So --empty must not discard such a copy.
        return Refused($"its copy is that of an earlier claim with this name, as after a restore; --backup {backupId} loads it");
    }

    public LostClaim ToWorkflow(ChosenBackup backup)
    {
        FileSource source = Copy is null ? FileSource.Nothing : FileSource.Of(backup.NameOf(Copy));
        ClaimEntry entry = Copy is null ? ClaimEntry.Empty(Claim) : RestoredClaim.Loaded(Claim, Copy);
        bool awaitsBackup = Copy is not null && RestoredClaim.BackupOf(Claim) is not null;
        return new LostClaim(Claim.Metadata.Uid, Volume.Name, Volume.Metadata.Uid, source, Part, entry, awaitsBackup);
    }

    public LostVolume Refused(string obstacle) => this with { Obstacle = obstacle };

    /// <summary>Describes a standby's copy that may be newer than the backup. Returns null if none is known.</summary>
    private string? FindNewerCopy(VolumeCopy? saved)
    {
        if (StandbyStorage.RecordOf(Volume) is not { IsUnconfirmed: false } record || VolumeRecovery.Of(Volume) is not null) return null;
        if (record is { Problem: not { StopsPods: true }, HasCopy: true, Standby: { } standby })
        {
            string when = record.MaxLossSeconds > 0 ? "by itself" : "once you accept the loss that `hive why` will name";
            return $"its standby {standby} has a copy, and takes over {when}";
        }
        if (record.Problem is not { Offer: { } node } offer) return null;

        bool isOlder = offer.Moment is { } moment && saved?.Time > DateTime.UnixEpoch.AddSeconds(moment);
        string failover = ShellCommand.Cite($"hive volume failover {Claim.Name} -n {Claim.Namespace}");
        return isOlder ? null : $"{node} has a copy that may be newer than the backup, and {failover} starts on it";
    }

    private LostVolume WithoutData() => this with { Copy = null };
}
