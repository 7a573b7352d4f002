namespace Hive.Drone.Shell;

/// <summary>What the queens know of pushed images, for one node.</summary>
/// <param name="Digests">The current versions, by the names of their records.</param>
/// <param name="Unused">
/// The records that no workload names, and that are not the newest of their repository. The one that
/// was pushed first comes first. Queens of an earlier release name none.
/// </param>
public sealed record PushedRecords(IReadOnlyDictionary<string, string> Digests, IReadOnlyList<string> Unused)
{
    /// <summary>
    /// The versions that only an undo could need: first those that a push has replaced, and then those of
    /// unused tags. A version without a record is left out, because restored queens may have forgotten it.
    /// </summary>
    internal IEnumerable<ImageVersion> UnusedOf(IEnumerable<ImageVersion> versions)
    {
        ImageVersion[] recorded = [.. versions.Where(version => Digests.ContainsKey(version.Record))];
        ImageVersion[] replaced = [.. recorded.Where(version => Digests[version.Record] != version.Digest.ToString())];
        ILookup<string, ImageVersion> current = recorded.Except(replaced).ToLookup(version => version.Record);
        return replaced.Concat(Unused.SelectMany(record => current[record]));
    }
}
