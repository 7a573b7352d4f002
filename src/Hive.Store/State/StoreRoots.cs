using System.Collections.Immutable;
using Hive.Store.Memory;
using Hive.Store.Trees;

namespace Hive.Store.State;

/// <summary>
/// The whole replicated state: the roots of its trees, and its counters. A copy of this struct,
/// made under a new edit number, is a snapshot.
/// </summary>
internal struct StoreRoots
{
    public byte[]?[] Slabs;

    /// <summary>The newest version of every existing key.</summary>
    public Tree<ulong, VersionSeparator> Live;

    /// <summary>
    /// Entry points into the chains of superseded versions; see <see cref="VersionIndex"/>.
    /// </summary>
    public Tree<ulong, VersionSeparator> Past;

    /// <summary>
    /// All changes in order, back to <see cref="CompactedAt"/>. Older ones may still wait to be
    /// trimmed.
    /// </summary>
    public Tree<Change, ChangePosition> Changes;
    public Tree<RevisionStamp, RevisionStamp> Stamps;

    public Tree<Lease, long> Leases;
    public Tree<LeaseDeadline, LeaseDeadline> Deadlines;

    /// <summary>The TTL in seconds of each lease that is a session. Null before the first one.</summary>
    public ImmutableSortedDictionary<LeaseId, long>? Sessions;

    /// <summary>Null before the first one.</summary>
    public ImmutableSortedDictionary<LeaseId, ClientSession>? ClientSessions;
    public Tree<Attachment, Attachment> Attachments;
    public Tree<HiddenCounter, byte[]> Hidden;
    public Tree<SideRecord, byte[]> Records;
    public Tree<RememberedRequest, UInt128> Requests;
    public Tree<RequestTurn, long> RequestTurns;

    public LogIndex AppliedIndex;
    public Term AppliedTerm;
    public Stamp Stamp;
    public long Revision;

    /// <summary>Reads below this revision fail. -1 before the first compaction.</summary>
    public long CompactedAt;
    public Retention Retention;
    public long NextTurn;

    /// <summary>
    /// Steps of upkeep that have not been done yet. Many are done at once, because each run copies
    /// the tree paths that it changes.
    /// </summary>
    public int UpkeepOwed;

    public long LiveBytes;
    public long HistoryBytes;
    public long RequestBytes;

    // Sums of the hashes of all content. Adding or removing content only adds or subtracts its hash, so the order does not
    // matter.
    public ulong LiveDigest;
    public ulong LeaseDigest;
    public ulong HiddenDigest;
    public ulong RecordDigest;
    public ulong RequestDigest;

    public static StoreRoots Empty => new()
    {
        Slabs = [],
        Revision = Hive.Revision.Empty.Value,
        CompactedAt = -1,
        Retention = Retention.Default,
    };

    /// <summary>All kept versions of all keys.</summary>
    public readonly VersionIndex Versions => new(Slabs, Live, Past, Changes);

    /// <summary>A change of a kept revision. Its changes are numbered from 0, without gaps.</summary>
    public readonly Change ChangeAt(long revision, int position)
    {
        var found = Changes.TryFind(new ChangeOrder(), new ChangePosition(revision, position), out var change);
        Invariant.Check(found, $"change {position} of revision {revision}");
        return change;
    }

    /// <summary>True if history below <see cref="CompactedAt"/> still has to be trimmed.</summary>
    public readonly bool HasHistoryToTrim =>
        CompactedAt > 0
        && ((Changes.TryFirst(out var first) && first.At.Revision < CompactedAt)
            || (Stamps.TryFirst(out var stamp) && stamp.Revision < CompactedAt));

    public readonly StateDigest Digest
    {
        get
        {
            var value = StableHash.Mix(LiveDigest, LeaseDigest);
            value = StableHash.Mix(value, HiddenDigest);
            value = StableHash.Mix(value, RecordDigest);
            value = StableHash.Mix(value, RequestDigest);
            value = StableHash.Mix(value, (ulong)Revision);
            value = StableHash.Mix(value, (ulong)CompactedAt);
            value = StableHash.Mix(value, (ulong)Stamp.Log.Ticks);
            return new StateDigest(AppliedIndex, StableHash.Mix(value, (ulong)Stamp.Wall.Ticks));
        }
    }
}
