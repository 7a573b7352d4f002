using System.Globalization;
using Hive.Configuration;
using Hive.Images.Volumes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Store;
using Hive.Transfer;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Restores each part of a backup to the repository's private folder, compares it, and deletes it again.</summary>
/// <param name="tell">Receives a line for each part.</param>
internal sealed class BackupTrial(ChosenBackup backup, Action<string> tell, CancellationToken cancellation)
{
    private readonly string _scratch = Path.Combine(backup.Repository.Folder, "trial");
    private readonly List<TrialPart> _parts = [];
    private readonly List<string> _lacks = [];
    private string? _damage;

    /// <summary>A part that fails does not stop the others.</summary>
    public async Task<TrialReport> RunAsync()
    {
        BackupCatalog catalog = await backup.Repository.ListAsync(cancellation);
        _lacks.AddRange(backup.Manifest.Problems);
        _lacks.AddRange(backup.Manifest.Account?.LeftOut.Where(entry => !entry.IsProblem).Select(entry => $"{entry}") ?? []);
        _lacks.AddRange(backup.Manifest.Volumes.Select(copy => copy.Doubt()).OfType<string>());
        await TryAsync("keys", () => Task.FromResult(TryKeys()));
        await TryAsync("state", TryStateAsync);
        foreach (VolumeCopy copy in backup.Manifest.Volumes) await TryAsync($"{copy}", () => TryVolumeAsync(copy, catalog));
        foreach (ImageCopy copy in backup.Manifest.Images ?? []) await TryAsync($"{copy}", () => TryImageAsync(copy, catalog));
        return new TrialReport(backup.Id, _parts, _lacks, _damage);
    }

    /// <param name="restore">Returns what it has found.</param>
    private async Task TryAsync(string name, Func<Task<string>> restore)
    {
        PrivateFiles.CreateFolder(_scratch);
        try
        {
            _parts.Add(new TrialPart(name, Passed: true, await restore()));
        }
        catch (Exception failure) when (failure is BackupException or UsageException or IOException or UnauthorizedAccessException)
        {
            cancellation.ThrowIfCancellationRequested();
            if (failure is BackupException { IsOfData: true }) _damage ??= failure.Message;
            _parts.Add(new TrialPart(name, Passed: false, failure.Message));
        }
        FileTree.Delete(_scratch);
        tell($"{name}: {(_parts[^1].Passed ? "ok" : "FAILED")}, {_parts[^1].Detail}");
    }

    private string TryKeys()
    {
        var folder = new CertificateFolder(_scratch);
        string[] names = [.. BackupManifest.KeyFiles.Where(backup.Manifest.Keys.ContainsKey)];
        foreach (string name in names) folder.WritePrivate(name, backup.Manifest.Keys[name]);
        if (!folder.HasAuthority) throw new BackupException("ca.key is missing, and a new cluster needs it");
        string? problem = folder.AuthorityProblem() ?? folder.Problem(ClusterCertificates.ServiceAccounts);
        return problem is null ? string.Join(", ", names) : throw new BackupException(problem);
    }

    /// <summary>Reading builds the store again, and compares its digest with the one that the queen had.</summary>
    private async Task<string> TryStateAsync()
    {
        KeyValueStore store = await backup.ReadStateAsync(cancellation);
        File.Delete(backup.Repository.StateFile);
        var state = new SavedState(store.Snapshot(), backup.Codec);
        KindDefinition secrets = KindOf<Secret>.Definition;
        KeyValue[] encrypted = [.. state.Pairs(secrets.StoragePrefix(""))];
        foreach (KeyValue pair in encrypted) state.Read(secrets, pair);
        foreach (ClaimFacts facts in ClaimFacts.Of(state))
        {
            (string space, string claim) = (facts.Claim.Namespace, facts.Claim.Name);
            if (backup.Manifest.Find(space, claim) is not null || backup.Manifest.Account?.Find(space, claim) is not null) continue;
            _lacks.Add($"{space}/{claim}: left out: {BackupChoice.ByObjects(facts)?.Entry.Reason ?? "the backup does not say why"}");
        }
        return string.Create(CultureInfo.InvariantCulture, $"{SnapshotFile.Describe(store)}; Secrets decrypted: {encrypted.Length}");
    }

    private async Task<string> TryVolumeAsync(VolumeCopy copy, BackupCatalog catalog)
    {
        if (!catalog.Contains(copy.Part)) throw new BackupException($"its copy {copy.Part} is no longer in the repository");
        var trial = new VolumeTrial(_scratch);
        try
        {
            using IProgressLine progress = backup.Reporter.Progress($"{copy}: restored");
            await backup.Repository.ReadVolumeAsync(copy, (from, token) => trial.UnpackAsync(from, FreeBytes, token),
                bytes => progress.Tell(bytes, copy.Bytes - bytes), cancellation);
        }
        catch (BackupException full) when (MessageParts.SaysDiskIsFull(full.Message))
        {
            throw new BackupException($"its copy {copy.Part} of {ByteSize.Text(copy.Bytes)} was not tried, because the scratch folder "
                + $"lacks room; name a larger disk with --scratch, or for queens with the setting {SettingTable.BackupVerifyFolder.Name}");
        }
        catch (BackupException failure)
        {
            throw new BackupException($"part {copy.Part}: {failure.Message}") { IsOfData = failure.IsOfData };
        }
        using (IProgressLine progress = backup.Reporter.Progress($"{copy}: compared"))
        {
            await trial.CompareAsync(bytes => progress.Tell(bytes, Math.Max(0, copy.Bytes - bytes)), cancellation);
        }
        return string.Create(CultureInfo.InvariantCulture, $"{ByteSize.Text(copy.Bytes)}; files and folders compared: {trial.Entries}");
    }

    private async Task<string> TryImageAsync(ImageCopy copy, BackupCatalog catalog)
    {
        if (!catalog.Contains(copy.Part)) throw new BackupException($"its copy {copy.Part} is no longer in the repository");
        await backup.Repository.ReadImageAsync(copy, ReadAsync, cancellation);
        return $"{ByteSize.Text(copy.Bytes)} in part {copy.Part}";

        Task ReadAsync(Stream from, CancellationToken stop) => copy.HasRecord()
            ? ImageBlobs.ReadAsync(copy, from, (blob, bytes) => ImageBlobs.CopyAsync(blob, bytes, Stream.Null, stop), stop)
            : from.CopyToAsync(Stream.Null, stop);
    }

    /// <summary>Leaves the same reserve as a snapshot, because a queen or drone may use the disk too.</summary>
    private long FreeBytes()
    {
        if (DiskCalls.SpaceAt(_scratch) is not { } disk || disk.FreeInodes < disk.Inodes / 100 * BackupLimits.FreePercent) return 0;
        return Math.Max(0, disk.AvailableBytes - VerifiedSnapshot.ReserveOf(disk));
    }
}
