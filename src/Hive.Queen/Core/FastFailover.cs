using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Starts an election early when the connection to the leader breaks, because the leader has then
/// most likely died. Its followers need not wait for the election time-out. This cannot harm a live
/// leader: pre-vote keeps it in office if others still hear it, and any message from it cancels the
/// early election. If this member has promised to support the leader (reads by lease), it waits for
/// the end of that promise.
/// </summary>
internal sealed class FastFailover(RaftNode raft, QueenLimits limits, IElectionJitter jitter)
{
    private int _ticksLeft;
    private MemberId _suspect;

    /// <summary>True while an early election is due within some ticks.</summary>
    public bool IsCounting => _ticksLeft > 0;

    public void Lost(MemberId peer)
    {
        if (_ticksLeft > 0 || peer.IsNone || peer != raft.Leader || raft.Role != RaftRole.Follower) return;
        _suspect = peer;
        _ticksLeft = Spread();
    }

    public void Heard(MemberId from)
    {
        if (from == _suspect) _ticksLeft = 0;
    }

    public void Tick()
    {
        if (_ticksLeft == 0 || --_ticksLeft > 0) return;
        if (raft.StandsByLeader)
        {
            _ticksLeft = Spread();
            return;
        }
        if (raft.Leader == _suspect && raft.Role == RaftRole.Follower) raft.Campaign();
        _suspect = default;
    }

    /// <summary>
    /// All followers lose the leader at the same moment. A random delay prevents a split vote.
    /// </summary>
    private int Spread() => 1 + jitter.Next(limits.DeadLeaderSpreadTicks);
}
