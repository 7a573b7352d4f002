using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// Sends a leader's log to the other members. Decides which entries each one gets and when it needs
/// a snapshot, and computes how far a quorum has come.
/// </summary>
internal sealed class Replicator
{
    private readonly RaftCore _core;
    private readonly SortedDictionary<MemberId, Progress> _peers = [];
    private readonly List<Entry> _read = [];

    public Replicator(RaftCore core)
    {
        _core = core;
        FollowMembership();
    }

    /// <summary>The state of all other members, by id.</summary>
    public IReadOnlyCollection<Progress> Peers => _peers.Values;

    public Progress? Find(MemberId id) => _peers.GetValueOrDefault(id);

    /// <summary>
    /// Keeps one <see cref="Progress"/> for each member of the current membership. Removed members
    /// continue to receive entries for a while: see <see cref="RetireLeft"/>.
    /// </summary>
    public void FollowMembership()
    {
        foreach (var member in _core.Membership.Members)
        {
            if (member.Id == _core.Self || _peers.ContainsKey(member.Id)) continue;
            _peers.Add(member.Id, new Progress(member.Id, _core.Log.LastIndex.Next, _core.Options.Limits));
        }
    }

    /// <summary>
    /// Forgets removed members. A removed member is kept until it has the entry that removed it and
    /// knows that it is committed, or until it was silent for a whole period. So it usually learns
    /// of its removal and does not start elections for ever. Removed members do not count in any
    /// quorum.
    /// </summary>
    public void RetireLeft()
    {
        var removal = _core.Log.Memberships.CurrentIndex;
        if (removal > _core.Log.Commit) return;
        foreach (var peer in _peers.Values.Where(p => _core.Membership.Find(p.Member) is null).ToList())
            if (!peer.RecentlyActive || (peer.Match >= removal && peer.SentCommit >= removal)) _peers.Remove(peer.Member);
    }

    /// <summary>
    /// The highest index that a quorum holds durably. The leader counts its own copy only after its
    /// own disk has it (thesis §10.2.1).
    /// </summary>
    public LogIndex QuorumMatch()
    {
        var quorum = _core.Quorum;
        if (_core.Is(RaftMutant.JointNeedsOneHalfOnly)) return new(quorum.Incoming.Reached(MatchOf));
        if (_core.Is(RaftMutant.LearnerCounts))
        {
            return new(new MajorityQuorum([.. _core.Membership.Members.Select(m => m.Id)]).Reached(MatchOf));
        }
        return new(quorum.Reached(MatchOf));
    }

    /// <summary>True if a quorum has answered since the last call. Clears the marks.</summary>
    public bool QuorumActive()
    {
        var outcome = _core.Quorum.Tally(id => id == _core.Self || Find(id) is { RecentlyActive: true });
        foreach (var peer in _peers.Values) peer.RecentlyActive = false;
        return outcome == VoteOutcome.Won;
    }

    /// <summary>
    /// Sends everything that the windows allow to all members. Also sends the commit index to
    /// members that would otherwise learn it late.
    /// </summary>
    public void SendToAll()
    {
        foreach (var peer in _peers.Values) SendTo(peer);
    }

    /// <summary>Like <see cref="SendToAll"/>, for one member.</summary>
    public void SendTo(Progress peer)
    {
        while (peer.Next <= _core.Log.LastIndex && TrySend(peer, evenEmpty: false)) { }
        if (peer.State != ReplicationState.Replicate || peer.SentCommit >= _core.Log.Commit) return;
        if (peer.Match >= _core.Log.Commit) SendCommit(peer);
        else if (peer.Proposed > peer.SentCommit && peer.Proposed <= _core.Log.Commit) TrySend(peer, evenEmpty: true);
    }

    /// <summary>
    /// Sends only the commit index. Needs no answer, unlike an append. A member that has not yet
    /// acknowledged the committed entries is told afterwards, unless its clients wait for them.
    /// </summary>
    private void SendCommit(Progress peer)
    {
        _core.Outbox.Send(new Heartbeat(_core.Self, peer.Member, _core.Term, _core.Log.Commit, Heartbeat.NoRound));
        peer.SentCommit = _core.Log.Commit;
    }

    /// <summary>
    /// Checks a member that is alive but behind, because messages to it may be lost. Sends an
    /// append just after the entries in flight, even if the window is full. The answer tells what
    /// is missing.
    /// </summary>
    public void Nudge(Progress peer)
    {
        if (peer.State != ReplicationState.Replicate || !peer.IsPaused)
        {
            TrySend(peer, evenEmpty: true);
            return;
        }
        var previous = peer.Next.Previous;
        if (_core.Log.TermAt(previous) is { } term)
            _core.Outbox.Send(new AppendRequest(_core.Self, peer.Member, _core.Term, previous, term, [], _core.Log.Commit));
        else
            TrySendSnapshot(peer);
    }

    /// <summary>
    /// Sends one append, or the snapshot if the entries are compacted. False if the member is
    /// paused or there is nothing to send.
    /// </summary>
    public bool TrySend(Progress peer, bool evenEmpty)
    {
        if (peer.IsPaused) return false;
        var previous = peer.Next.Previous;
        _read.Clear();
        if (_core.Log.TermAt(previous) is not { } previousTerm ||
            (peer.Next <= _core.Log.LastIndex && !_core.Log.TryRead(peer.Next, _core.Log.LastIndex.Next,
                _core.Options.Limits.AppendBytes, _read)))
            return TrySendSnapshot(peer);
        if (_read.Count == 0 && !evenEmpty) return false;
        long bytes = 0;
        foreach (var entry in _read) bytes += entry.ChargedBytes;
        ImmutableArray<Entry> entries = [.. _read];
        _core.Outbox.Send(new AppendRequest(_core.Self, peer.Member, _core.Term, previous, previousTerm, entries, _core.Log.Commit));
        peer.SentCommit = _core.Log.Commit;
        peer.Sent(previous + (ulong)entries.Length, entries.Length, bytes);
        return true;
    }

    private bool TrySendSnapshot(Progress peer)
    {
        var snapshot = _core.SnapshotFor(peer.Member);
        if (!peer.RecentlyActive) return false;
        Invariant.Check(snapshot.Index.Value > 0 && snapshot.Index > peer.Match, $"snapshot {snapshot} for {peer.Member} at {peer.Match}");
        _core.Outbox.Send(new InstallSnapshot(_core.Self, peer.Member, _core.Term, snapshot));
        peer.SentSnapshot(snapshot.Index);
        return true;
    }

    private LogIndex OwnMatch => _core.Is(RaftMutant.LeaderCountsUnwrittenEntries) ? _core.Log.LastIndex : _core.Log.Persisted;

    private ulong MatchOf(MemberId id) => id == _core.Self ? OwnMatch.Value : Find(id)?.Match.Value ?? 0;
}
