namespace Hive.Backups;

/// <summary>What one backup has of one claim.</summary>
/// <param name="Bytes">The size of the copy. 0 if the volume was empty, or there is no copy.</param>
/// <param name="HasFailed">True if this backup could not copy the claim. It may have taken over an earlier copy.</param>
internal sealed record CopyFacts(string Namespace, string Claim, long Bytes, bool HasFailed = false)
{
    /// <inheritdoc cref="VolumeCopy.ClaimUid"/>
    public string? Uid { get; init; }

    /// <inheritdoc cref="VolumeCopy.Folder"/>
    public string? Folder { get; init; }
}

/// <summary>What the expiry needs to know of one backup.</summary>
/// <param name="IsPinned">True if the backup stays in any case.</param>
internal sealed record BackupFacts(string Id, bool IsComplete, IReadOnlyList<CopyFacts> Copies, bool IsPinned = false)
{
    public DateTime Time { get; init; }
}

/// <summary>Decides which backups of one cluster are deleted. All lists have the oldest backup first.</summary>
internal static class BackupExpiry
{
    /// <summary>A copy that is this many times smaller counts as empty, because programs create some files in an empty folder.</summary>
    public const int ShrinkFactor = 100;

    /// <summary>
    /// Returns the ids to delete. The newest <paramref name="count"/> backups stay, and as many complete ones. Each namespace also
    /// keeps as many in which none of its copies has failed, because another namespace may make all backups incomplete.
    /// </summary>
    /// <param name="isDamaged">True from a failed check until a check of all data has passed.</param>
    public static string[] Expired(IReadOnlyList<BackupFacts> backups, int count, bool isDamaged, KeptPeriods? periods = null)
    {
        Invariant.Check(count >= 1);
        if (isDamaged || backups.Count == 0) return [];
        HashSet<string> kept = [.. LastWithData(backups).Select(last => last.Id)];
        void Keep(IEnumerable<BackupFacts> some) => kept.UnionWith(some.Select(backup => backup.Id));
        void KeepWhole(BackupFacts[] whole) => Keep([.. whole.TakeLast(count), .. periods?.Choose(whole) ?? []]);

        Keep(backups.Where(backup => backup.IsPinned));
        Keep(backups.TakeLast(count));
        KeepWhole([.. backups.Where(backup => backup.IsComplete)]);
        foreach (string space in backups[^1].Copies.Select(copy => copy.Namespace).Distinct())
        {
            KeepWhole([.. backups.Where(backup => IsWholeFor(backup, space))]);
        }
        return [.. backups.Select(backup => backup.Id).Where(id => !kept.Contains(id))];
    }

    /// <summary>Finds each copy after which a claim of the newest backup has stayed empty, or nearly so. Newer copies come first.</summary>
    public static List<(string Id, CopyFacts Copy)> LastWithData(IReadOnlyList<BackupFacts> backups)
    {
        List<(string, CopyFacts)> found = [];
        if (backups.Count == 0) return found;
        var largestLater = backups[^1].Copies.ToDictionary(copy => (copy.Namespace, copy.Claim), copy => copy.Bytes);
        foreach (BackupFacts backup in backups.Reverse())
        {
            foreach (CopyFacts copy in backup.Copies)
            {
                if (!largestLater.TryGetValue((copy.Namespace, copy.Claim), out long later)) continue;
                if (copy.Bytes > ShrinkFactor * later) found.Add((backup.Id, copy));
                largestLater[(copy.Namespace, copy.Claim)] = Math.Max(later, copy.Bytes);
            }
        }
        return found;
    }

    private static bool IsWholeFor(BackupFacts backup, string space)
    {
        CopyFacts[] copies = [.. backup.Copies.Where(copy => copy.Namespace == space)];
        return copies.Length > 0 && !copies.Any(copy => copy.HasFailed);
    }
}
