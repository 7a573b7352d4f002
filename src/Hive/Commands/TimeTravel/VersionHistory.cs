using Hive.Objects;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// Divides writes into versions. A version of a single object is one write. A version of a Compose
/// service has all writes of one apply or one rollback. Pure.
/// </summary>
internal sealed class VersionHistory
{
    /// <summary>The longest pause between two writes of one command.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(30);

    private readonly ObjectName _main;

    /// <summary>The versions and their writes, both newest first.</summary>
    private readonly List<List<PastWrite>> _versions = [];

    /// <param name="main">The object that the user has named.</param>
    public VersionHistory(ObjectName main, IEnumerable<PastWrite> writes)
    {
        _main = main;
        foreach (PastWrite write in writes.Where(one => !one.IsScaling && !one.AddsImageVolumes).OrderByDescending(one => one.Revision))
        {
            if (_versions is [.., var version] && BelongsTo(version, write)) version.Add(write);
            else _versions.Add([write]);
        }
    }

    /// <summary>Returns the revision before the newest version, or null if that version is the first.</summary>
    public long? FindPrevious()
    {
        if (_versions is not [var newest, ..]) return null;
        bool isFirst = newest.Any(write => write.Subject == _main && write.Type == EntryType.Created);
        return isFirst ? null : RevisionBefore(newest);
    }

    /// <summary>
    /// For a moment between two writes of one version, returns the nearest revision at which all
    /// objects fit the main one. Returns null for any other moment.
    /// </summary>
    public long? FindWhole(Moment moment)
    {
        List<PastWrite>? torn = _versions.Find(version => version[0].IsAfter(moment) && !version[^1].IsAfter(moment));
        if (torn is null) return null;
        bool hasMain = torn.Any(write => write.Subject == _main && !write.IsAfter(moment));
        return hasMain ? torn[0].Revision : RevisionBefore(torn);
    }

    private static long RevisionBefore(List<PastWrite> version) => version[^1].Revision - 1;

    private bool BelongsTo(List<PastWrite> version, PastWrite earlier)
    {
        PastWrite next = version[^1];
        Invariant.Check(earlier.Revision <= next.Revision);
        if (earlier.User != next.User || next.Time - earlier.Time > LongestPause) return false;
        int repeats = version.Count(write => write.Subject == earlier.Subject);
        // An apply deletes and creates a Service whose kind of address changes.
        if (repeats > 0) return repeats == 1 && earlier.Subject != _main && earlier is { Type: EntryType.Deleted, Subject.Kind: "Service" };
        if (earlier.Subject != _main) return true;
        // A command writes the workload last. Only deletions follow it, and never its creation.
        return earlier.Type != EntryType.Created && version.All(write => write.Type == EntryType.Deleted);
    }
}
