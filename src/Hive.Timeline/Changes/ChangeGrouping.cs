namespace Hive.Timeline;

/// <summary>What <see cref="ChangeGrouping"/> needs to know of a write.</summary>
/// <param name="Key">Any text that identifies the object.</param>
public readonly record struct GroupedWrite(Writer Writer, long Revision, DateTimeOffset Time, string Key, bool IsDeletion);

/// <summary>Divides writes into changes. A change has the writes of one command.</summary>
public static class ChangeGrouping
{
    /// <summary>Maximum number of writes in a change. Those of a larger command stand alone.</summary>
    public const int MostWrites = 500;

    /// <summary>Returns the number of each write's change, which is the revision of the change's first write.</summary>
    /// <param name="writes">The oldest comes first.</param>
    public static long[] Number(IReadOnlyList<GroupedWrite> writes)
    {
        var open = new Dictionary<ulong, OpenChange>();
        long[] numbers = new long[writes.Count];
        foreach ((int at, GroupedWrite write) in writes.Index())
        {
            if (!open.TryGetValue(write.Writer.Identity, out OpenChange? change) || !change.Takes(write))
            {
                change = open[write.Writer.Identity] = new OpenChange(write);
            }
            change.Add(write);
            numbers[at] = change.Number;
        }
        return numbers;
    }

    private sealed class OpenChange(GroupedWrite first)
    {
        private readonly HashSet<string> _written = new(StringComparer.Ordinal);
        private GroupedWrite _last = first;

        public long Number { get; } = first.Revision;

        public bool Takes(GroupedWrite write)
        {
            if (write.Writer.Kind == WriterKind.Nobody) return false;
            if (write.Revision == _last.Revision) return true;
            if (write.Writer.Kind == WriterKind.ReleaseStart || write.Time - _last.Time > write.Writer.LongestPause) return false;
            // Without an id, only the second write of an object shows that the next command has begun.
            return write.Writer.Kind != WriterKind.Program || !_written.Contains(write.Key);
        }

        public void Add(GroupedWrite write)
        {
            _last = write;
            // A command may replace an object by a deletion and a creation.
            if (!write.IsDeletion) _written.Add(write.Key);
        }
    }
}
