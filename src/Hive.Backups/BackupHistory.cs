using Hive.Operations;

namespace Hive.Backups;

/// <summary>Reads the facts for the expiry. It keeps them, because each read starts restic, and a backup never changes.</summary>
internal sealed class BackupHistory
{
    /// <summary>The archive of an empty folder: an extended header with its record, the folder's header, and the end.</summary>
    private const int EmptyArchiveBytes = 5 * 512;

    private readonly Dictionary<string, (CopyFacts Facts, string? Part)[]> _copies = [];

    /// <summary>Returns the backups of a cluster, oldest first. A copy that is gone from the repository counts as failed.</summary>
    /// <param name="pinned">The id of a backup that must stay.</param>
    public async Task<List<BackupFacts>> ReadAsync(
        BackupRepository repository, BackupCatalog catalog, string cluster, string? pinned, CancellationToken cancellation)
    {
        foreach (string gone in _copies.Keys.Where(id => !catalog.Contains(id)).ToArray()) _copies.Remove(gone);
        List<BackupFacts> history = [];
        foreach (BackupPart backup in catalog.Of(cluster))
        {
            if (!_copies.ContainsKey(backup.Id)) Add(backup.Id, await repository.ReadManifestAsync(backup.Id, cancellation));
            CopyFacts[] copies = [.. _copies[backup.Id].Select(copy => copy.Part is null || catalog.Contains(copy.Part)
                ? copy.Facts with { HasFailed = copy.Facts.HasFailed || backup.IsOfRepair }
                : copy.Facts with { HasFailed = true, Bytes = 0 })];
            bool isComplete = backup is { IsComplete: true, IsOfRepair: false } && !catalog.LacksParts(backup);
            bool isPinned = catalog.IsKept(backup) || (pinned is not null && backup.Ids.Contains(pinned));
            history.Add(new BackupFacts(backup.Id, isComplete, copies, isPinned) { Time = backup.Time });
        }
        return history;
    }

    public void Add(string id, BackupManifest manifest) => _copies[id] = [.. CopiesOf(manifest)];

    /// <summary>A backup of an earlier release has no account, so its sizes and problems stand in for one.</summary>
    public static IEnumerable<(CopyFacts Facts, string? Part)> CopiesOf(BackupManifest manifest)
    {
        var entries = (manifest.Claims ?? []).ToDictionary(entry => (entry.Namespace, entry.Claim));
        foreach (VolumeCopy copy in manifest.Volumes)
        {
            entries.Remove((copy.Namespace, copy.Claim), out ClaimEntry? entry);
            bool isEmpty = entry is null ? copy.Bytes <= EmptyArchiveBytes : copy.IsEmpty;
            bool hasFailed = entry?.IsProblem ?? manifest.Problems.Any(problem => problem.StartsWith($"{copy}:", StringComparison.Ordinal));
            var facts = new CopyFacts(copy.Namespace, copy.Claim, isEmpty ? 0 : copy.Bytes, hasFailed);
            yield return (facts with { Uid = copy.ClaimUid, Folder = copy.Folder }, copy.Part);
        }
        foreach (ClaimEntry entry in entries.Values.Where(entry => entry.IsProblem || entry.Outcome == ClaimOutcome.Empty))
        {
            yield return (new CopyFacts(entry.Namespace, entry.Claim, 0, entry.IsProblem), null);
        }
    }
}
