namespace Hive.Raft;

/// <summary>
/// On a slow disk, grants pre-votes to one member at a time. Otherwise three of five members could
/// become candidates together, and each split vote would cost several writes.
/// </summary>
internal sealed class PreVoteTurns(RaftCore core)
{
    /// <summary>Nothing is granted in the second half of a turn, because a pre-candidate keeps its answers for two time-outs.</summary>
    private const int TimeoutsPerTurn = 4;

    /// <summary>With at most this many voters, <see cref="PreCandidateRole.YieldTo"/> is enough.</summary>
    private const int FewVoters = 3;

    private (LogIndex Index, HardState State) _durable;
    private int _openWriteTicks;
    private int _lastWriteTicks;
    private MemberId _holder;
    private int _ticksLeft;

    public void Tick()
    {
        if (_ticksLeft > 0) _ticksLeft--;
        (LogIndex, HardState) durable = (core.Log.Persisted, core.DurableHardState);
        if (durable != _durable) (_durable, _lastWriteTicks, _openWriteTicks) = (durable, _openWriteTicks, 0);
        bool isWriting = core.Log.Persisted < core.Log.LastIndex || core.IsStoringVote;
        if (isWriting && _openWriteTicks < TimeoutsPerTurn * core.Timer.TimeoutTicks) _openWriteTicks++;
    }

    /// <summary>Returns false during the turn of another member. A turn is no longer than the last write took.</summary>
    public bool TryTake(MemberId member)
    {
        if (core.Membership.Voters.Length <= FewVoters) return true;
        if (_ticksLeft == 0) (_holder, _ticksLeft) = (member, _lastWriteTicks);
        return member == _holder && 2 * _ticksLeft >= _lastWriteTicks;
    }
}
