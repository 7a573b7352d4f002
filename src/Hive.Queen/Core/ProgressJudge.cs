using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Decides whether this member advances. It counts ticks, so a pause of the process is no stall.
/// A follower asks its leader for the commit index now and then, because heartbeats carry only the
/// part that the follower has acknowledged. The time to apply that index begins with the question.
/// So short times without a leader, without an answer and without entries add up.
/// </summary>
internal sealed class ProgressJudge(RaftNode raft, QueenLimits limits)
{
    /// <summary>The number of the judge's read. <see cref="ReadBarrier"/> counts up from one.</summary>
    public const ulong Question = ulong.MaxValue;

    private readonly int _limit = limits.StallTicks;
    private readonly int _retry = Math.Max(1, (int)(limits.ReadRetry / limits.Tick));
    private readonly Backlog _writes = new(limits.StallTicks);
    private readonly Backlog _commits = new(limits.StallTicks);
    private readonly Backlog _applies = new(limits.StallTicks);
    private ulong _ordered;
    private ulong _persisted;
    private ulong _leaderCommit;
    private long _sinceAnswer;
    private long _leaderless;
    private bool _hasHadLeader;
    private bool _isExcused;

    public QueenStall Stall { get; private set; }

    /// <summary>Ticks since the open question was first asked. Negative if there is none.</summary>
    private long Unanswered => _sinceAnswer - (_limit / 2);

    public void Ordered(PersistTicket write) => _ordered = write.Sequence;

    public void Persisted(PersistTicket write) => _persisted = Math.Max(_persisted, write.Sequence);

    public void Answered(ReadState answer)
    {
        if (answer.Refused) return;
        _leaderCommit = Math.Max(_leaderCommit, answer.Index.Value);
        CloseQuestion();
    }

    /// <summary>
    /// Ends the verdict of a missing leader before the next tick, because callers see the new leader at
    /// once. It does this at most once between two answers, because a flapping link delivers single heartbeats.
    /// </summary>
    public void LeaderFound()
    {
        bool asks = Unanswered >= 0 && raft.Role != RaftRole.Leader;
        bool endsVerdict = Stall.Cause == StallCause.NoLeader && (!_isExcused || raft.Role == RaftRole.Leader);
        if (endsVerdict || !_hasHadLeader) CloseQuestion();
        if (endsVerdict) (Stall, _isExcused) = (default, true);
        if (asks) raft.ReadIndex(Question);
        (_leaderless, _hasHadLeader) = (0, true);
    }

    public void Tick()
    {
        // A rebuilding member reports its own progress, and serves no state.
        if (raft.IsRebuilding || limits.Mutant == QueenMutant.StallGoesUnnoticed) return;
        bool leads = raft.Role == RaftRole.Leader;
        if (leads) CloseQuestion();
        else AskWhenDue();
        _writes.Tick(_ordered, _persisted);
        _commits.Tick(leads ? raft.LastIndex.Value : 0, raft.CommitIndex.Value);
        _applies.Tick(Unanswered >= 0 ? Backlog.Unknown : Math.Max(_leaderCommit, raft.CommitIndex.Value), raft.AppliedIndex.Value);
        bool isOutdated = _applies.IsLate || _leaderless >= _limit;
        Stall = new QueenStall(FindCause(), isOutdated && raft.Membership.Members.Length > 1);
    }

    private void AskWhenDue()
    {
        _sinceAnswer++;
        if (raft.Leader.IsNone) _leaderless++;
        else if (Unanswered >= 0 && Unanswered % _retry == 0) raft.ReadIndex(Question);
    }

    private void CloseQuestion()
    {
        if (Unanswered >= 0) _applies.Learn(_leaderCommit);
        (_sinceAnswer, _isExcused) = (0, false);
    }

    private StallCause FindCause()
    {
        if (_writes.IsLate) return StallCause.Disk;
        if (_leaderless >= _limit) return StallCause.NoLeader;
        // A member that cannot call its leader starts elections, and the next heartbeat ends each.
        if (Unanswered >= _limit) return _leaderless > _retry ? StallCause.NoLeader : StallCause.LeaderUnreachable;
        if (!_applies.IsLate) return _commits.IsLate ? StallCause.NoCommit : StallCause.None;
        // Entries pass through all steps, so the first finding stays. Otherwise the cause would change with each tick.
        if (Stall.Cause is StallCause.Disk or StallCause.Apply or StallCause.EntriesMissing) return Stall.Cause;
        if (raft.AppliedIndex < raft.CommitIndex && raft.AppliedIndex < raft.PersistedIndex) return StallCause.Apply;
        return _persisted < _ordered ? StallCause.Disk : StallCause.EntriesMissing;
    }
}
