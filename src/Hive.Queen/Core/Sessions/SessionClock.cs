using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Measures the time in which a leader could have received renewals. It stands still while the leader
/// hears no majority or has not opened its API, and counts only the beginning of a pause.
/// It never runs faster than the monotonic clock, and fencing relies on that.
/// </summary>
internal sealed class SessionClock(RaftNode raft, QueenLimits limits, TimeSpan start)
{
    private readonly TimeSpan _contact = limits.Tick * limits.HeartbeatTicks * SessionLimits.MissedHeartbeats;
    private readonly Dictionary<MemberId, TimeSpan> _heard = [];
    private TimeSpan _now = start;
    private TimeSpan _interrupted;
    private bool _hearsMajority = true;

    public TimeSpan Elapsed { get; private set; }

    /// <summary>True from a long interruption until the clock runs again.</summary>
    public bool IsInterrupted => _interrupted >= SessionLimits.LongInterruption;

    public void Heard(MemberId member) => _heard[member] = _now;

    public void Observe(TimeSpan now, bool isApiOpen)
    {
        if (now <= _now) return;
        TimeSpan step = now - _now;
        _now = now;
        bool isReachable = isApiOpen && _hearsMajority;
        bool counts = isReachable && step <= SessionLimits.LongestStep;
        if (counts || limits.Mutant == QueenMutant.PausesCountAgainstSessions)
        {
            Elapsed += step;
            _interrupted = TimeSpan.Zero;
        }
        else
        {
            // A starved leader has only long steps, and must still notice a dead node.
            if (isReachable) Elapsed += SessionLimits.LongestStep;
            _interrupted += step;
        }
    }

    /// <summary>Decides whether the clock runs until the next call.</summary>
    public void CheckContact()
    {
        VoteOutcome outcome = raft.Membership.Quorum.Tally(member => IsInContact(member));
        _hearsMajority = outcome == VoteOutcome.Won;
    }

    private bool IsInContact(MemberId member)
    {
        if (member == raft.Self) return true;
        return _heard.TryGetValue(member, out TimeSpan last) && _now - last <= _contact;
    }
}
