namespace Hive.Raft;

/// <summary>What <see cref="PeerGate"/> knows about one peer. Times are in ticks.</summary>
internal sealed class PeerRecord(MemberId id)
{
    private long _nextQuestion;
    private long _questionPause;

    public MemberId Id => id;

    public long LastHeard { get; set; }

    public string? Origin { get; set; }

    /// <summary>The peer's last report.</summary>
    public LogSummary? Log { get; private set; }

    public PeerStanding Standing { get; private set; }

    /// <inheritdoc cref="RefusedPeer.PartedAt"/>
    public WallTime PartedAt { get; private set; }

    /// <summary>The last request that waits for the peer's report.</summary>
    public RaftMessage? Held { get; set; }

    /// <summary>The first of the questions that have no answer yet.</summary>
    public long? UnansweredSince { get; private set; }

    /// <summary>The first and the last request of the present series of refused ones.</summary>
    public (long First, long Last)? Refused { get; set; }

    /// <summary>A candidate reports before it enters the next term, so a report counts for two terms.</summary>
    public PeerStanding StandingIn(Term term) =>
        Log is { } log && (term == log.Term || term == log.Term.Next) ? Standing : PeerStanding.Untold;

    public void Take(LogSummary log, PeerStanding standing, WallTime partedAt)
    {
        (Log, Standing, PartedAt) = (log, standing, partedAt);
        UnansweredSince = null;
        if (standing != PeerStanding.Compatible) return;
        Refused = null;
        (_nextQuestion, _questionPause) = (0, 0);
    }

    /// <summary>Returns true if a question is due. The pause doubles, because an older release closes the connection at each one.</summary>
    public bool TryAsk(long now, int shortestPause, int longestPause)
    {
        if (now < _nextQuestion) return false;
        _questionPause = Math.Clamp(2 * _questionPause, shortestPause, longestPause);
        _nextQuestion = now + _questionPause;
        UnansweredSince ??= now;
        return true;
    }
}
