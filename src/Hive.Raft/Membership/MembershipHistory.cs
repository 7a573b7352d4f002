namespace Hive.Raft;

/// <summary>
/// The memberships in the part of the log that is still held. Each one is in force from the index
/// of its entry on, committed or not. If that entry is cut off, the previous membership is in force
/// again (thesis §4.1).
/// </summary>
internal sealed class MembershipHistory
{
    private readonly List<(LogIndex Index, Membership Membership)> _known = [];

    public MembershipHistory(SnapshotMetadata snapshot) => Reset(snapshot);

    /// <summary>The membership in force at the end of the log.</summary>
    public Membership Current => _known[^1].Membership;

    /// <summary>Index from which it is in force.</summary>
    public LogIndex CurrentIndex => _known[^1].Index;

    /// <summary>
    /// The current membership. Until it is committed, the voters that it removes are listed as
    /// learners, because they can still elect a leader that replaces it. No earlier membership can
    /// return, because a leader proposes a change only after the last one is committed.
    /// </summary>
    public Membership CurrentWithFormerVoters(LogIndex commit)
    {
        if (CurrentIndex <= commit || _known.Count < 2) return Current;
        IEnumerable<Member> former = _known[^2].Membership.Members.Where(member => member.Votes && Current.Find(member.Id) is null)
            .Select(member => member with { Kind = MemberKind.Learner, Outgoing = false });
        if (!Membership.TryCreate(Current.Members.Concat(former), out Membership all)) throw Invariant.Fail("too many members");
        return all.InEpoch(Current.Epoch);
    }

    /// <summary>True if the member was removed up to this index, and has not been added again.</summary>
    public bool WasRemovedBy(LogIndex index, MemberId member)
    {
        int last = _known.Count - 1;
        while (last >= 0 && _known[last].Membership.Find(member) is null) last--;
        return last >= 0 && last < _known.Count - 1 && _known[last + 1].Index <= index;
    }

    /// <summary>The first index that is known to be of the current epoch.</summary>
    public LogIndex EpochSince => _known.First(known => known.Membership.Epoch == Current.Epoch).Index;

    /// <summary>The first index that is known to have the members and votes that are in force at <paramref name="index"/>.</summary>
    public LogIndex SameMembersSince(LogIndex index)
    {
        int at = _known.FindLastIndex(known => known.Index <= index);
        while (at > 0 && _known[at - 1].Membership.HasSameMembers(_known[at].Membership)) at--;
        return _known[at].Index;
    }

    /// <summary>A membership entry was appended.</summary>
    public void Append(LogIndex index, Membership membership)
    {
        Invariant.Check(index > CurrentIndex, $"{index} {CurrentIndex}");
        _known.Add((index, membership));
    }

    /// <summary>The log was cut off before <paramref name="from"/>.</summary>
    public void CutFrom(LogIndex from)
    {
        while (_known[^1].Index >= from)
        {
            Invariant.Check(_known.Count > 1, $"entries from {from} on were removed, but the snapshot's membership is newer");
            _known.RemoveAt(_known.Count - 1);
        }
    }

    /// <summary>The log was replaced by a snapshot.</summary>
    public void Reset(SnapshotMetadata snapshot)
    {
        _known.Clear();
        _known.Add((snapshot.Index, snapshot.Membership));
    }

    /// <summary>The membership in force at an index that is still held.</summary>
    public Membership At(LogIndex index)
    {
        for (int i = _known.Count - 1; i >= 0; i--)
            if (_known[i].Index <= index) return _known[i].Membership;
        throw Invariant.Fail($"the membership at {index} is unknown; the oldest known one is at {_known[0].Index}");
    }

    /// <summary>Whether the member votes in the membership in force at <paramref name="index"/> or in any later one.</summary>
    public bool IsVoterSince(LogIndex index, MemberId member)
    {
        for (int i = _known.Count - 1; i >= 0; i--)
        {
            if (_known[i].Membership.IsVoter(member)) return true;
            if (_known[i].Index <= index) return false;
        }
        return false;
    }

    /// <summary>Whether the membership in force at <paramref name="index"/> and all later ones meet a condition.</summary>
    public bool AllSince(LogIndex index, Predicate<Membership> condition)
    {
        for (int i = _known.Count - 1; i >= 0; i--)
        {
            if (!condition(_known[i].Membership)) return false;
            if (_known[i].Index <= index) break;
        }
        return true;
    }

    /// <summary>
    /// Forgets memberships that are no longer needed once the log begins after
    /// <paramref name="index"/>.
    /// </summary>
    public void ForgetBefore(LogIndex index)
    {
        int keep = _known.Count - 1;
        while (keep > 0 && _known[keep].Index > index) keep--;
        _known.RemoveRange(0, keep);
    }
}
