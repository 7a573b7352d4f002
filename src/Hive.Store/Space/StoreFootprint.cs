using Hive.Store.Memory;
using Hive.Store.State;

namespace Hive.Store;

/// <summary>
/// The estimated memory of a state, including its trees. It is not part of the replicated state,
/// so the estimate may change between releases.
/// </summary>
/// <param name="Present">Bytes of keys, leases and hidden counters. Only deletions free them.</param>
/// <param name="History">Bytes that a compaction frees.</param>
/// <param name="CanShrink">True if history is being trimmed, or a compaction can free some.</param>
public readonly record struct StoreFootprint(long Present, long History, bool CanShrink)
{
    /// <summary>Bytes of a key in addition to its name and value.</summary>
    public const int KeyBytes = Record.HeaderBytes + IndexBytes;

    /// <summary>Bytes of a lease without keys.</summary>
    public const int LeaseBytes = 96;

    // Entries of the trees, whose nodes are about half full.
    private const int IndexBytes = 32, NamedBytes = 128, ChangeBytes = 64, StampBytes = 48;

    /// <summary>Reads only counters, so the roots need no protection against the writer.</summary>
    internal static StoreFootprint Of(in StoreRoots roots) => new(
        roots.LiveBytes + roots.Live.Count * IndexBytes + roots.Leases.Count * LeaseBytes
            + (roots.Attachments.Count + roots.Hidden.Count + roots.Records.Count) * NamedBytes,
        roots.HistoryBytes + roots.Changes.Count * ChangeBytes + roots.Stamps.Count * StampBytes,
        roots.CompactedAt < roots.Revision || roots.Stamps.Count > 1);

    /// <summary>
    /// The lowest revision whose compaction leaves at most this much history, or else the newest
    /// revision. Null if that revision is already compacted.
    /// </summary>
    public static Revision? CompactionFor(StoreSnapshot state, long historyBytes)
    {
        long excess = Of(state.Roots).History - historyBytes, last = 0;
        var cursor = state.Roots.Changes.Start();
        while (excess > 0 && cursor.TryNext(out Change change))
        {
            excess -= ChangeBytes + (change.At.Revision == last ? 0 : StampBytes);
            if (change.Previous != 0) excess -= RecordHeap.Open(state.Roots.Slabs, change.Previous).Weight;
            last = change.At.Revision;
        }
        long at = excess > 0 ? state.Revision.Value : Math.Min(last + 1, state.Revision.Value);
        return at > state.OldestKept.Value ? new Revision(at) : null;
    }
}
