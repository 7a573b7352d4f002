using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// The only rule by which a leader hands over on its own: for seconds, it has taken several times as
/// long to wake or to apply entries as another voter needs for its work. The followers would not
/// replace such a leader, because it still sends heartbeats. But the controllers run with it.
/// </summary>
internal sealed class HandOverRule(RaftNode raft, QueenLimits limits, ProgressJudge progress)
{
    /// <summary>The successor stores the last entries and its vote, and then a voter stores its vote.</summary>
    public const int WritesPerTransfer = 3;

    /// <summary>Rises in each tick in which another member is better, and falls in the other ticks.</summary>
    private int _evidence;
    private Term _triedIn;
    private TimeSpan _pauseEnd;

    /// <summary>The number of attempts, and the reason for the last one.</summary>
    public (int Times, string Reason) Attempts { get; private set; }

    private long Lag => Math.Max(progress.Lag, progress.Wakes.Lasting);

    private bool LacksCpu => progress.Wakes.Lasting > progress.Lag;

    public void Tick(TimeSpan now)
    {
        if (raft.Role != RaftRole.Leader)
        {
            _evidence = 0;
            return;
        }
        MemberId successor = FindBetterVoter();
        _evidence = Math.Clamp(_evidence + (successor.IsNone ? -1 : 1), 0, limits.HandOverTicks);
        // A failed attempt is repeated in the same term.
        bool isPaused = raft.Term != _triedIn && now < _pauseEnd;
        if (_evidence == limits.HandOverTicks && !isPaused) HandOver(successor, now);
    }

    /// <summary>Returns the better voter with the longest log, or none.</summary>
    private MemberId FindBetterVoter()
    {
        bool isBlind = limits.Mutant == QueenMutant.HandsOverWithoutComparing;
        if (isBlind && raft.PersistedIndex < raft.LastIndex) return raft.Peers.MaxBy(peer => peer.Match).Member;
        if (Lag < limits.NotableLagTicks) return MemberId.None;
        PeerStatus best = default;
        foreach (PeerStatus peer in raft.Peers)
        {
            bool mayLead = !peer.IsRebuilding && raft.Membership.Voters.Contains(peer.Member);
            // A leader that lacks CPU delays the entries of the others too.
            bool isAhead = (LacksCpu || peer.Match > raft.AppliedIndex) && peer.Match > best.Match;
            if (mayLead && isAhead && progress.Peers.IsBetter(peer.Member, Lag)) best = peer;
        }
        return best.Member;
    }

    private void HandOver(MemberId successor, TimeSpan now)
    {
        Invariant.Check(!successor.IsNone);
        long lag = Math.Min(progress.Peers.LagOf(successor) ?? 0, limits.CommonStallTicks);
        int grace = (int)(WritesPerTransfer * lag) + limits.ElectionTicks;
        if (!raft.TransferLeadership(successor, grace)) return;
        (_evidence, _triedIn, _pauseEnd) = (0, raft.Term, now + limits.HandOverPause);
        string part = raft.AppliedIndex < raft.PersistedIndex ? "store" : "disk";
        if (LacksCpu) part = "CPU";
        long behind = (long)(limits.Tick * Lag).TotalMilliseconds;
        Attempts = (Attempts.Times + 1, $"its {part} is {behind} ms behind the majority, and member {successor} is faster");
    }
}
