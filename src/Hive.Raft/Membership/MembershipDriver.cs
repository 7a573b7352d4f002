namespace Hive.Raft;

/// <summary>
/// Membership work that a leader does by itself: it ends joint memberships and moves, promotes learners that
/// have caught up, and notices its own removal.
/// </summary>
internal sealed class MembershipDriver(RaftCore core, Replicator replicator)
{
    private readonly SortedDictionary<MemberId, CatchUp> _rounds = [];
    private long _ticks;

    /// <summary>True if the newest membership entry is not committed, or if it begins a joint change or a move.</summary>
    public bool ChangePending => !IsCommitted || core.Membership.IsJoint || core.Addresses.IsMovePending;

    /// <summary>
    /// True if a committed membership gives this leader no vote. A leader that is moved steps down
    /// too, because it may not be the machine at the new address.
    /// </summary>
    public bool IsRemoved => IsCommitted
        && (core.Addresses.IsSuspended(core.Self) || (!ChangePending && !core.Membership.IsVoter(core.Self)));

    private bool IsCommitted => core.Log.Memberships.CurrentIndex <= core.Log.Commit;

    /// <summary>True if the membership moves a voter, and too few of the others answer to commit anything without it.</summary>
    public bool WouldBlock(Membership next)
    {
        if (!next.Members.Any(core.Moves.IsMoving) || core.Moves.QuorumOfStaying(next) is not { } staying) return false;
        bool Answers(MemberId id) => id == core.Self || replicator.Find(id) is { RecentlyActive: true, IsRebuilding: false };
        return staying.Tally(id => Answers(id)) != VoteOutcome.Won;
    }

    /// <summary>Counts ticks, to measure the length of catch-up rounds.</summary>
    public void Tick() => _ticks++;

    /// <summary>
    /// The next membership to append, or null. Called only after an entry of the leader's own term
    /// is committed.
    /// </summary>
    public Membership? NextStep()
    {
        if (!IsCommitted || core.Addresses.IsSuspended(core.Self)) return null;
        if (core.Addresses.Relocation is { } addresses) return core.Moves.Relocate(core.Membership, addresses);
        if (core.Addresses.IsMovePending) return core.Moves.Finish(core.Membership);
        if (core.Membership.IsJoint) return core.Membership.LeaveJoint();
        foreach (var member in core.Membership.Members)
        {
            if (member.Kind != MemberKind.JoiningVoter || !HasCaughtUp(member.Id)) continue;
            var error = MembershipChange.Of(new SetMember(member.Id, MemberKind.Voter, null)).Apply(core.Membership, out var next);
            Invariant.Check(error == MembershipError.None, $"{error}");
            _rounds.Remove(member.Id);
            return next;
        }
        return null;
    }

    /// <summary>
    /// True once a learner has nearly caught up. Replication to it is divided into rounds (thesis
    /// §4.2.1). A round ends when the learner has all entries that existed when the round began. If
    /// a round took less than an election time-out, the remaining entries take no longer than that.
    /// </summary>
    private bool HasCaughtUp(MemberId learner)
    {
        if (replicator.Find(learner) is not { State: ReplicationState.Replicate, IsRebuilding: false } peer) return false;
        if (!_rounds.TryGetValue(learner, out var round))
        {
            _rounds.Add(learner, new CatchUp(core.Log.LastIndex, _ticks));
            return false;
        }
        if (peer.Match < round.Target) return false;
        if (_ticks - round.StartedAt < core.Timer.TimeoutTicks) return true;
        _rounds[learner] = new CatchUp(core.Log.LastIndex, _ticks);
        return false;
    }

    private readonly record struct CatchUp(LogIndex Target, long StartedAt);
}
