using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Backups;

/// <summary>Hive's backups in a restic repository. Reading takes no lock, so it needs no right to write.</summary>
internal sealed class BackupRepository(Restic restic)
{
    /// <summary>The last list.</summary>
    private BackupCatalog _catalog = new([]);

    public RepositoryAddress Address => restic.Address;

    /// <summary>A private folder, which is deleted after the work. The state of a backup lies there.</summary>
    public string Folder => restic.Folder;

    public string StateFile => Path.Combine(Folder, BackupManifest.StateName);

    /// <summary>The value of <see cref="BackupPart.Cluster"/>. Names cannot tell clusters apart, because most are called hive.</summary>
    public static string ClusterOf(string authorityPem)
    {
        using var authority = X509Certificate2.CreateFromPem(authorityPem);
        return Convert.ToHexStringLower(SHA256.HashData(authority.PublicKey.ExportSubjectPublicKeyInfo()))[..12];
    }

    public async Task<BackupCatalog> ListAsync(CancellationToken cancellation) =>
        _catalog = BackupCatalog.Read(await restic.RunAsync(["snapshots", "--json", "--no-lock"], BackupLimits.Silence, cancellation));

    /// <summary>Returns a warning if restic is too old, or null.</summary>
    public async Task<string?> JudgeResticAsync(CancellationToken cancellation) =>
        ResticWords.AgeWarning(await restic.RunAsync(["version"], BackupLimits.Silence, cancellation));

    /// <summary>The hash of restic's file <c>config</c>, which has a random id. Reading it needs neither restic nor a password.</summary>
    public static string IdOfFolder(string folder) =>
        Convert.ToHexStringLower(SHA256.HashData(SystemFile.ReadBytes(Path.Combine(folder, "config"))));

    /// <summary>Tells this repository from another one at the same address.</summary>
    public async Task<string> IdentifyAsync(CancellationToken cancellation)
    {
        if (Address.Kind == RepositoryKind.Folder)
        {
            return await Task.Run(() => IdOfFolder(Address.Text), cancellation).WaitAsync(cancellation);
        }
        string config = await restic.RunAsync(["cat", "config", "--no-lock", "--quiet"], BackupLimits.Silence, cancellation);
        return $"{DeepJson.Parse(config)?["id"]}";
    }

    /// <summary>Removes the locks of processes that have died, and lists the backups.</summary>
    /// <param name="mayCreate">False makes a missing repository an error, because its disk may only be away.</param>
    public async Task<BackupCatalog> PrepareAsync(bool mayCreate, CancellationToken cancellation)
    {
        try
        {
            await restic.RunAsync(["unlock"], BackupLimits.Silence, cancellation);
        }
        catch (BackupException failure) when (ResticWords.FindsNoRepository(failure.Message))
        {
            string reason = Address.Kind == RepositoryKind.Folder ? "" : $" ({failure.Message})";
            if (!mayCreate) throw new BackupException($"no repository is found at {Address}{reason}. {KnownRepository.Advice}");
            // restic never initialises a repository twice, and this command tells at once why a server refuses.
            await restic.RunAsync(["init"], BackupLimits.Silence, cancellation);
        }
        return await ListAsync(cancellation);
    }

    public async Task<BackupManifest> ReadManifestAsync(string id, CancellationToken cancellation) => BackupManifest.Read(
        await restic.RunAsync(["dump", "--no-lock", id, "/" + BackupManifest.FileName], BackupLimits.Silence, cancellation));

    /// <summary>Returns null if the last list has no such backup. The id may be a user's text, so other clusters do not count.</summary>
    /// <param name="sameClusterAs">The id of another backup.</param>
    public async Task<BackupManifest?> FindManifestAsync(string id, string sameClusterAs, CancellationToken cancellation)
    {
        string cluster = _catalog.Backups.First(backup => backup.Id == sameClusterAs).Cluster;
        BackupPart? found = _catalog.Of(cluster).FirstOrDefault(backup => backup.Ids.Contains(id));
        return found is null ? null : await ReadManifestAsync(found.Id, cancellation);
    }

    /// <summary>Writes the state of a backup to <see cref="StateFile"/>.</summary>
    public Task FetchStateAsync(string id, Action<long> moved, CancellationToken cancellation) =>
        restic.ReadAsync(["dump", "--no-lock", id, "/" + BackupManifest.StateName], null, async (from, token) =>
        {
            await using FileStream to = PrivateFiles.Open(StateFile, FileMode.Create);
            await from.CopyToAsync(to, token);
        }, moved, cancellation);

    public Task ReadVolumeAsync(
        VolumeCopy copy, Func<Stream, CancellationToken, Task> read, Action<long> moved, CancellationToken cancellation) =>
        restic.ReadAsync(
            ["dump", "--no-lock", _catalog.PresentId(copy.Part), "/" + VolumeCopy.FileOf(copy.Namespace, copy.Claim)],
            copy.Bytes, read, moved, cancellation);

    public Task ReadImageAsync(ImageCopy copy, Func<Stream, CancellationToken, Task> read, CancellationToken cancellation) =>
        restic.ReadAsync(
            ["dump", "--no-lock", _catalog.PresentId(copy.Part), "/" + ImageCopy.File], copy.Bytes, read, _ => { }, cancellation);

    /// <summary>Stores a stream, and returns the id of the new part with its length.</summary>
    public async Task<(string Id, long Bytes)> WriteVolumeAsync(
        string file, string[] tags, Func<Stream, CancellationToken, Task> write, Action<long> moved, CancellationToken cancellation) =>
        Summary(await restic.WriteAsync(
            [.. Backup(tags), "--stdin", "--stdin-filename", file], write, moved, BackupLimits.Silence, cancellation));

    /// <summary>Stores <see cref="StateFile"/> with the manifest, and returns the id of the backup.</summary>
    public async Task<string> WriteStateAsync(BackupManifest manifest, string[] tags, CancellationToken cancellation)
    {
        WholeFiles.Write(Path.Combine(Folder, BackupManifest.FileName), manifest.ToJson());
        return Summary(await restic.RunAsync(
            [.. Backup(tags), BackupManifest.FileName, BackupManifest.StateName], BackupLimits.LongStep, cancellation)).Id;
    }

    /// <summary>Reads the whole structure, and data. restic assigns each of its files to a part by the file's name.</summary>
    /// <param name="part">From 1 to <see cref="BackupLimits.CheckParts"/>. Null for all data.</param>
    public Task CheckAsync(int? part, CancellationToken cancellation) => restic.RunAsync(
        ["check", "--quiet", part is null ? "--read-data" : $"--read-data-subset={part}/{BackupLimits.CheckParts}"],
        BackupLimits.LongStep * (part is null ? BackupLimits.CheckParts : 1), cancellation);

    /// <summary>Writes one of <see cref="BackupCatalog.DamageMarks"/>, unless there is one. Returns why that has failed, or null.</summary>
    public async Task<string?> TryMarkDamageAsync(string problem, CancellationToken cancellation)
    {
        try
        {
            if ((await ListAsync(cancellation)).DamageMarks.Count > 0) return null;
            await WriteMarkAsync(BackupPart.DamageFile, BackupPart.DamageTag, problem, cancellation);
            return null;
        }
        catch (BackupException refused)
        {
            return $"the repository cannot be marked as damaged: {refused.Message}";
        }
    }

    public async Task ClearDamageAsync(CancellationToken cancellation) =>
        await ForgetMarksAsync((await ListAsync(cancellation)).DamageMarks, cancellation);

    /// <summary>Writes a mark that keeps a backup. A tag on the backup itself would change its id.</summary>
    public Task KeepAsync(BackupPart backup, CancellationToken cancellation) =>
        WriteMarkAsync("keep.txt", $"{BackupPart.KeepName}={backup.Ids[^1]}", $"Keeps the backup {backup.Id}.", cancellation);

    public async Task ForgetMarksAsync(IReadOnlyList<string> marks, CancellationToken cancellation)
    {
        if (marks.Count > 0) await restic.RunAsync(["forget", "--quiet", .. marks], BackupLimits.Silence, cancellation);
    }

    /// <summary>Deletes parts, and frees their room.</summary>
    public Task ForgetAsync(string[] ids, CancellationToken cancellation) =>
        restic.RunAsync(["forget", "--quiet", "--prune", .. ids], BackupLimits.LongStep, cancellation);

    private async Task WriteMarkAsync(string file, string tag, string line, CancellationToken cancellation)
    {
        byte[] content = Encoding.UTF8.GetBytes(line + "\n");
        await WriteVolumeAsync(file, [BackupPart.Mark, tag], (to, token) => to.WriteAsync(content, token).AsTask(), _ => { }, cancellation);
    }

    /// <summary>With <c>--force</c>, restic does not trust the times of files, which a wrong clock may repeat.</summary>
    private static string[] Backup(string[] tags) => ["backup", "--json", "--quiet", "--force", .. tags.Select(tag => $"--tag={tag}")];

    private static (string Id, long Bytes) Summary(string output)
    {
        string? line = output.Split('\n').LastOrDefault(one => one.Contains("\"snapshot_id\"", StringComparison.Ordinal));
        JsonNode summary = DeepJson.Parse(line ?? throw new BackupException("restic backup has not named its snapshot"))!;
        // Later releases of restic print the whole id.
        return ($"{summary["snapshot_id"]}"[..8], (long)summary["total_bytes_processed"]!);
    }
}
