using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>The result of comparing digests.</summary>
/// <param name="At">The entry after which the states differ.</param>
/// <param name="SelfDiffers">True if a majority agrees on a state that differs from this member's.</param>
public readonly record struct DigestVerdict(LogIndex At, MemberId Other, bool SelfDiffers);

/// <summary>
/// Compares this member's applied state with that of the others, at the same log entries. Any
/// difference is reported. If this member differs from the majority, it must stop. Not thread-safe.
/// </summary>
internal sealed class DigestWatch
{
    /// <summary>
    /// Number of checkpoints to remember. Members that are further apart than this cannot be
    /// compared.
    /// </summary>
    private const int Remembered = 256;
    private readonly SortedDictionary<LogIndex, SortedDictionary<MemberId, ulong>> _seen = [];
    private readonly SortedDictionary<MemberId, (LogIndex At, bool Differs)> _latest = [];
    private readonly MemberId _self;

    public DigestWatch(MemberId self) => _self = self;

    /// <summary>
    /// The last entry at which the states were equal, the number of members that agreed, and the
    /// number of differences found.
    /// </summary>
    public DigestAgreement Agreement { get; private set; }

    /// <summary>The members whose state differed from this member's at their latest comparison, and after which entry.</summary>
    public IEnumerable<(MemberId Member, LogIndex At)> Differing =>
        _latest.Where(pair => pair.Value.Differs).Select(pair => (pair.Key, pair.Value.At));

    /// <summary>The number of other members whose state has been compared with this member's.</summary>
    public int Compared => _latest.Count;

    /// <summary>
    /// True if all members compare their states after this entry. The first entry of a term is one, because
    /// a member that resumed with its memory may have filled an earlier term with other entries.
    /// </summary>
    public static bool IsCheckpoint(Raft.Entry entry, QueenLimits limits) =>
        entry.Kind == Raft.EntryKind.Empty || entry.Index.Value % (ulong)limits.DigestEveryEntries == 0;

    /// <summary>A member's digest after an entry. Null if it is not known.</summary>
    public ulong? Find(MemberId member, LogIndex index) =>
        _seen.TryGetValue(index, out var at) && at.TryGetValue(member, out ulong value) ? value : null;

    /// <summary>
    /// Records a member's digest after an entry. Returns a difference if it shows one that was not
    /// reported before.
    /// </summary>
    public DigestVerdict? Seen(MemberId member, StateDigest digest, int voters)
    {
        if (!_seen.TryGetValue(digest.Index, out SortedDictionary<MemberId, ulong>? at))
        {
            if (_seen.Count == Remembered && First() is { } oldest)
            {
                if (digest.Index < oldest) return null;
                _seen.Remove(oldest);
            }
            _seen.Add(digest.Index, at = []);
        }
        // A member that has rebuilt itself sends another digest of the same entry.
        bool isNew = !at.TryGetValue(member, out ulong before) || before != digest.Value;
        at[member] = digest.Value;
        if (!isNew || !at.TryGetValue(_self, out ulong own)) return null;
        MemberId other = MemberId.None;
        var votes = new SortedDictionary<ulong, int>();
        foreach (var (peer, value) in at)
        {
            votes[value] = votes.GetValueOrDefault(value) + 1;
            if (value != own) other = peer;
            if (peer != _self && digest.Index >= _latest.GetValueOrDefault(peer).At) _latest[peer] = (digest.Index, value != own);
        }
        if (other.IsNone)
        {
            if (at.Count > 1 && digest.Index >= Agreement.At) Agreement = Agreement with { At = digest.Index, Members = at.Count };
            return null;
        }
        Agreement = Agreement with { Differences = Agreement.Differences + 1 };
        foreach (var (value, count) in votes)
        {
            if (value != own && count > voters / 2) return new DigestVerdict(digest.Index, other, SelfDiffers: true);
        }
        return new DigestVerdict(digest.Index, other, SelfDiffers: false);
    }

    private LogIndex? First()
    {
        foreach (LogIndex index in _seen.Keys) return index;
        return null;
    }
}
