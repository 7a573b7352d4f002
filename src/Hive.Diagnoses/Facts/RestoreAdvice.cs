namespace Hive.Diagnoses;

/// <summary>Names the way back for the volumes of a lost node, for <c>why</c>, alerts and <c>node remove</c> alike.</summary>
public static class RestoreAdvice
{
    /// <summary>Returns a clause that begins with the command. Returns null if none of the claims has a copy.</summary>
    /// <param name="claims">As NAMESPACE/CLAIM.</param>
    public static string? For(string node, IReadOnlyList<string> claims, BackupHealth? backups, DateTimeOffset now)
    {
        if (backups is null || claims.Count == 0) return null;
        string way = $"{VolumeRecovery.CommandFor(node)} brings its volumes back";
        if (backups.Copies is not { } copies)
        {
            return backups.Age is { } age ? $"{way} from a backup that is {HumanTime.Short(age)} old" : $"{way} if a backup has them";
        }
        DateTime[] times = [.. claims.Where(copies.ContainsKey).Select(claim => copies[claim])];
        if (times.Length == 0) return null;
        long oldest = Math.Max(0, (long)(now.UtcDateTime - times.Min()).TotalSeconds);
        string lack = times.Length < claims.Count ? $" ({claims.Count - times.Length} of {claims.Count} have no copy)" : "";
        return $"{way} as they were {HumanTime.Short(oldest)} ago{lack}";
    }

    internal static string? For(ClusterView cluster, string node, IEnumerable<ObjectName> claims) =>
        cluster.Facts.Volumes.Backups is { } backups
            ? For(node, [.. claims.Select(claim => $"{claim.Namespace}/{claim.Name}")], backups, cluster.Now)
            : null;
}
