namespace Hive.Raft;

/// <summary>
/// Describes a snapshot: the state after applying <see cref="Index"/>, and the membership in force
/// there.
/// </summary>
/// <param name="Index">Last entry that the snapshot contains. Zero for a new cluster.</param>
/// <param name="Term">Term of that entry.</param>
/// <param name="Stamp">Clocks of that entry. Log time continues from here if no entry follows the
/// snapshot.</param>
/// <param name="Membership">Membership in force at that entry. Empty on a member that joins an
/// existing cluster and has received nothing yet.</param>
public sealed record SnapshotMetadata(LogIndex Index, Term Term, Stamp Stamp, Membership Membership)
{
    /// <summary>Null in the snapshots of format levels below 6.</summary>
    public TermHistory? Terms { get; init; }

    /// <summary>
    /// The state before the first entry. It holds the initial members, which must be the same on
    /// each of them.
    /// </summary>
    public static SnapshotMetadata Genesis(Membership membership) => new(LogIndex.Zero, Term.Zero, default, membership);

    /// <summary>True if this snapshot is known to have another entry at that index.</summary>
    public bool Replaces(SettledEntry settled)
    {
        if (Terms?.HasOtherLeader(settled) == true) return true;
        EntryId entry = settled.Id;
        if (entry.Index >= Index) return entry.Index == Index && entry.Term != Term;
        return Terms?.TermAt(entry.Index) is { } term ? term != entry.Term : Term < entry.Term;
    }

    public override string ToString() => $"{Index}/{Term} {Membership}";
}

/// <summary>
/// The durable part of this member's log, as the core reads it: at start, and for entries that are
/// no longer in the core's cache. Called only on the thread that owns the <see cref="RaftNode"/>.
/// The view may lag behind what was handed out in <see cref="Ready"/>, but it must contain
/// everything reported by <see cref="RaftNode.Persisted"/>. After a snapshot was installed, the
/// view is empty after the snapshot's index.
/// </summary>
public interface ILogView
{
    /// <summary>
    /// The newest durable snapshot, or the genesis metadata if there is none. A follower that lags
    /// behind the log receives this snapshot.
    /// </summary>
    SnapshotMetadata Snapshot { get; }

    /// <summary>First entry still held. Never above <c>Snapshot.Index + 1</c>; equal to <c>LastIndex + 1</c> when the log is empty.</summary>
    LogIndex FirstIndex { get; }

    /// <summary>Last entry held; <c>FirstIndex - 1</c> when the log is empty.</summary>
    LogIndex LastIndex { get; }

    /// <summary>
    /// Term of the entry, or null if it is not held. Must be known from <c>FirstIndex - 1</c> to
    /// <see cref="LastIndex"/>. <c>FirstIndex - 1</c> is the last entry that a compaction or
    /// snapshot removed.
    /// </summary>
    Term? TermAt(LogIndex index);

    /// <summary>
    /// Appends the entries [<paramref name="from"/>, <paramref name="to"/>) to
    /// <paramref name="into"/>, in order. Stops before the entry that would make their
    /// <see cref="Entry.ChargedBytes"/> exceed <paramref name="maxBytes"/>, but always adds at
    /// least one. Returns false and adds nothing if <paramref name="from"/> is no longer held.
    /// </summary>
    bool TryRead(LogIndex from, LogIndex to, long maxBytes, List<Entry> into);

    /// <summary>
    /// For repair of a damaged disk: the term of the entry before <paramref name="entry"/>, read
    /// from any intact record of exactly that entry, even if the record is no longer part of the
    /// log. Null if there is no such record or no damage.
    /// </summary>
    Term? TermBefore(EntryId entry);

    /// <summary>
    /// For repair of a damaged disk: the entry itself, read from any intact record. Null if there
    /// is no such record or no damage.
    /// </summary>
    Entry? ReadCopy(EntryId entry);
}
