using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Decides whether this member advances. It counts ticks, so a pause of the process is no stall.
/// A follower asks its leader for the commit index now and then, because heartbeats carry only the
/// part that the follower has acknowledged. The time to apply that index begins with the question.
/// So short times without a leader, without an answer and without entries add up.
/// A late member is stalled only if another one is better, or if it does not hear a majority.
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
    private readonly Backlog _store = new(limits.StallTicks);
    private readonly RecentDelay _diskDelay = new(limits);
    private readonly RecentDelay _storeDelay = new(limits);
    private ulong _ordered;
    private ulong _persisted;
    private ulong _leaderCommit;
    private ulong _firstEntryAsLeader;
    private long _sinceAnswer;
    private long _leaderless;
    private long _fadingLag;
    private bool _hasHadLeader;
    private bool _isExcused;

    public QueenStall Stall { get; private set; }

    public PeerLags Peers { get; } = new(raft, limits, new ClusterLevel(raft));

    public WakeDelay Wakes { get; } = new(limits);

    /// <summary>Ticks for which this member's state may have been behind the commit index.</summary>
    public long Lag => Math.Max(_applies.Age, _leaderless);

    /// <summary>Ticks that the longest recent write has waited for the disk.</summary>
    public long LongestWrite => _diskDelay.Longest;

    public bool IsDiskSlow => _diskDelay.IsSlow;

    private long OldestWork => Math.Max(Lag, Math.Max(_writes.Age, _commits.Age));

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
        if (!leads) _firstEntryAsLeader = 0;
        else if (_firstEntryAsLeader == 0) _firstEntryAsLeader = raft.LastIndex.Value;
        _writes.Tick(_ordered, _persisted);
        _commits.Tick(leads ? raft.LastIndex.Value : 0, raft.CommitIndex.Value);
        _applies.Tick(Unanswered >= 0 ? Backlog.Unknown : Math.Max(_leaderCommit, raft.CommitIndex.Value), raft.AppliedIndex.Value);
        _store.Tick(Math.Min(raft.CommitIndex.Value, raft.PersistedIndex.Value), raft.AppliedIndex.Value);
        ReportLag();
        Stall = Judge();
    }

    private void ReportLag()
    {
        _diskDelay.Tick(_writes.Age);
        _storeDelay.Tick(_store.Age);
        // After a common delay, such as an election, the first member to catch up must not look better.
        // For the followers, an election lasts until the new leader's first commit.
        bool awaitsFirstCommit = raft.CommitIndex.Value < _firstEntryAsLeader;
        long carried = awaitsFirstCommit ? _fadingLag + 1 : _fadingLag - 1;
        _fadingLag = Math.Max(OldestWork, Math.Min(carried, limits.LagMemoryTicks));
        long lag = Math.Max(_fadingLag, _diskDelay.Longest + _storeDelay.Longest);
        lag = Math.Max(lag, Wakes.Longest);
        bool isLate = Math.Max(OldestWork, Wakes.Lasting) >= limits.NotableLagTicks;
        Peers.Tick(raft.Leader.IsNone ? PeerLags.Endless : lag, isLate);
    }

    private QueenStall Judge()
    {
        StallCause cause = FindCause();
        if (cause == StallCause.None || raft.Membership.Members.Length <= 1) return new QueenStall(cause, IsOutdated: false);
        bool isBehind = _applies.IsLate || _leaderless >= _limit;
        if (!Peers.KnowsQuorum || limits.Mutant == QueenMutant.ShedsWithoutComparing) return new QueenStall(cause, isBehind);
        // An outdated member must halve the difference, so that the verdict does not flap.
        if (isBehind && Peers.IsAnyBetter(Stall.IsOutdated ? 2 * Lag : Lag)) return new QueenStall(cause, IsOutdated: true);
        if (_leaderless >= _limit && _writes.Age < limits.CommonStallTicks) return new QueenStall(StallCause.NoLeader, IsOutdated: false);
        return OldestWork >= limits.CommonStallTicks ? new QueenStall(cause, IsOutdated: false) : default;
    }

    private void AskWhenDue()
    {
        _sinceAnswer++;
        // In an idle cluster, a caller's own write is the first sign of a stalled disk. That caller must not wait for the next question.
        if (_writes.Age == limits.SlowWriteTicks) _sinceAnswer = Math.Max(_sinceAnswer, _limit / 2);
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
