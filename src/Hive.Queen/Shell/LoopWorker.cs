using System.Collections.Immutable;
using System.Diagnostics;
using Hive.Histories;
using Hive.Journal;
using Hive.Queen.Core;
using Hive.Queen.Moves;
using Hive.Queen.Peers;
using Hive.Raft;

namespace Hive.Queen.Shell;

/// <summary>State of the loop for readers on other threads, as last published.</summary>
internal sealed record LoopView(
    MemberId Leader, Term Term, RaftRole Role, LogIndex Committed, Stamp Now, Raft.Membership Membership,
    ElectionCounts Elections, long LeaseReads, FormatLevel Level, RebuildProgress? Rebuild, MoveReport Moves,
    long Turns = 0, TimeSpan SlowWrite = default)
{
    public ClusterEpoch Epoch { get; init; }

    public ImmutableArray<RefusedPeer> RefusedPeers { get; init; } = [];
}

/// <summary>
/// The kind of thread that runs the loop. It determines what that thread may do afterwards.
/// </summary>
internal enum LoopRunner : byte
{
    /// <summary>
    /// The loop's own thread, or that of another worker. It neither blocks nor runs callers' code.
    /// </summary>
    Loop,

    /// <summary>The thread of a caller.</summary>
    Caller,

    /// <summary>
    /// A thread that receives urgent messages. It may continue a brief caller, but never blocks.
    /// </summary>
    UrgentPeer,

    /// <summary>A thread that receives entries. It may also block on the disk.</summary>
    BulkPeer,
}

/// <summary>
/// Runs the core's loop, one iteration at a time: process inputs, advance time, carry out the
/// results. A thread that adds an input runs the loop itself if no other thread does. So a message
/// is answered on the thread that received it. The loop's own thread handles the remaining inputs
/// and the ticks. An iteration never waits for the disk, another member or apply; such work follows
/// in <see cref="Follow"/>.
/// </summary>
internal sealed class LoopWorker(
    QueenCore core, Journal.Journal journal, QueenOptions options, PeerNetwork peers, JournalWorker journalWorker, ApplyWorker applyWorker,
    SnapshotTask snapshotTask, PendingCalls callers, Leadership leadership, Watchdog watchdog)
{
    private readonly Inbox<QueenInput> _inbox = new(held: true);
    private readonly long _started = Stopwatch.GetTimestamp();
    private TimeSpan _nextTick;
    private bool _repairOrdered = journal.Damage is null && !core.Raft.IsRebuilding;
    private LoopView _view = new(default, core.Raft.Term, core.Raft.Role, core.Raft.CommitIndex, core.Raft.Now,
        core.Raft.Membership, default, 0, core.Level, core.Raft.RebuildProgress, core.Moves)
    {
        Epoch = core.Raft.Epoch,
    };
    private readonly HistoryLog _histories = new(core.Raft, options);
    private readonly MoveLog _moves = new(options, core.Raft.Membership);
    private readonly RebuildWatch _rebuild = new(core.Raft, options);
    private (MemberId Leader, Term Term) _lastLeader;
    private ElectionCounts _elections;
    private int _handOversSaid;
    private static readonly List<CoreAnswer> NoAnswers = [];
    private List<CoreAnswer> _answers = [];

    public LoopView View => Volatile.Read(ref _view);

    /// <inheritdoc cref="HistoryLog.Storing"/>
    public Task StoringDismissal => _histories.Storing;

    /// <summary>Adds an input for the loop's own thread. False if stopped.</summary>
    public bool Put(QueenInput input) => _inbox.Put(input);

    /// <summary>Adds an input. The caller must then call <see cref="TakeTurns"/>. False if stopped.</summary>
    public bool Add(QueenInput input) => _inbox.Add(input);

    public void Close() => _inbox.Close();

    public void Run()
    {
        UpdatePeers();
        core.Observe(ReadClock());
        core.Start();
        _inbox.Release();
        for (bool rests = false; _inbox.Take(UntilNextTick(rests), out List<QueenInput> inputs);)
        {
            Turn(inputs);
            rests = inputs.Count == 0 && core.IsAtRest;
            List<CoreAnswer> answers = TakeAnswers();
            _inbox.Release();
            if (Follow(answers, LoopRunner.Loop)) TakeTurns(LoopRunner.Loop);
        }
    }

    /// <summary>
    /// Runs the loop on the current thread while there are inputs and no other thread runs it.
    /// Never throws; an error ends the loop.
    /// </summary>
    public void TakeTurns(LoopRunner taker)
    {
        while (true)
        {
            if (!_inbox.TryTake(out List<QueenInput> inputs)) return;
            List<CoreAnswer> answers;
            try
            {
                Turn(inputs);
                for (int turns = 1; turns < options.Limits.TurnsAtOnce && _inbox.TryTakeMore(out inputs); turns++)
                {
                    peers.Flush();
                    Turn(inputs);
                }
                answers = TakeAnswers();
                _inbox.Release();
            }
            catch (Exception error)
            {
                _inbox.Break(error);
                return;
            }
            if (!Follow(answers, taker)) return;
        }
    }

    private void Turn(List<QueenInput> inputs)
    {
        core.Observe(ReadClock());
        // Process messages before time. So a member that was suspended sees its leader's messages before it concludes that the
        // leader is silent.
        foreach (QueenInput input in inputs) core.Take(input);
        if (core.Raft.Contradicted is not null) throw StateDivergedException.Contradicted(core.Raft);
        PassTime();
        // The mark must be durable before anything that this member does as a full member.
        OrderRepairMark();
        while (core.TakeReady() is { } ready) CarryOut(ready);
        _moves.Look(core.Raft.Membership, core.Moves);
        if (_rebuild.Look(Stopwatch.GetElapsedTime(_started))) UpdatePeers();
        _histories.Look();
        SayHandOver();
        watchdog.Report(core.Stall);
        Publish();
    }

    private List<CoreAnswer> TakeAnswers()
    {
        if (_answers.Count == 0) return NoAnswers;
        List<CoreAnswer> taken = _answers;
        _answers = [];
        return taken;
    }

    /// <summary>
    /// Does the work that the loop produced, as far as this kind of thread may. The rest is left to
    /// the responsible threads. Work for which others wait longest comes first: a leader waits for
    /// a follower's acknowledgement, a caller for a commit. Returns whether there are new inputs.
    /// </summary>
    private bool Follow(List<CoreAnswer> answers, LoopRunner taker)
    {
        bool here = taker is LoopRunner.UrgentPeer or LoopRunner.BulkPeer && answers.Count <= options.Limits.AnsweredAtOnce;
        foreach (CoreAnswer answer in answers) callers.Answer(answer, here);
        if (taker == LoopRunner.BulkPeer)
        {
            peers.Flush();
            // Apply comes first. If its work is not small, this only wakes its thread, which then need not wait for the sync.
            return applyWorker.Help() | journalWorker.Help();
        }
        if (applyWorker.Help()) return true;
        peers.Flush();
        journalWorker.Wake();
        return false;
    }

    private ClockReading ReadClock() => new(Stopwatch.GetElapsedTime(_started), new WallTime(DateTime.UtcNow.Ticks));

    /// <param name="rests">True: waits for several ticks, because waking is most of an idle member's work.</param>
    private TimeSpan UntilNextTick(bool rests)
    {
        TimeSpan left = _nextTick - Stopwatch.GetElapsedTime(_started);
        if (rests) left += options.Limits.Tick * (options.Limits.TicksAtOnce - 1);
        // Rounded up to full milliseconds, so that the thread does not wake before the tick.
        return left <= TimeSpan.Zero ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds));
    }

    private void PassTime()
    {
        TimeSpan now = Stopwatch.GetElapsedTime(_started);
        for (int ticks = 0; _nextTick <= now; ticks++)
        {
            if (ticks == options.Limits.TicksAtOnce)
            {
                _nextTick = now + options.Limits.Tick;
                return;
            }
            core.Tick();
            _nextTick += options.Limits.Tick;
        }
    }

    private void CarryOut(CoreReady ready)
    {
        if (ready.Raft is { } raft) CarryOut(raft);
        if (ready.CompactThrough is { } through)
        {
            Term term = journal.TermAt(through) ?? throw Invariant.Fail($"compaction through {through}, which the journal does not hold");
            journalWorker.Add(new JournalWorker.Order(null, null, new LogPosition(through, term), false));
        }
        if (ready.CaptureState) applyWorker.Add(new ApplyWorker.Order.Capture());
        if (ready.WriteSnapshot is { } metadata)
        {
            snapshotTask.Begin(metadata, applyWorker.Captured ?? throw Invariant.Fail("no state captured"));
            applyWorker.Captured = null;
        }
        foreach (ScopeChange change in ready.Scopes) leadership.Change(change);
        _answers.AddRange(ready.Answers);
    }

    private void CarryOut(Ready ready)
    {
        if (ready.Membership is not null) UpdatePeers();
        foreach (RaftMessage message in ready.SendNow) peers.Send(message);
        ReceivedSnapshot? received = ready.Snapshot is { } snapshot ? peers.TakeReceived(snapshot) : null;
        if (ready.Ticket is not null) journalWorker.Add(new JournalWorker.Order(ready, received, null, false));
        if (received is not null) applyWorker.Add(new ApplyWorker.Order.Install(received));
        if (!ready.Committed.IsEmpty) applyWorker.Add(new ApplyWorker.Order.Apply(ready.Committed));
        if (ready.SoftState is { } soft) Say(soft);
    }

    /// <summary>The memberships in the log of a rebuilding member are old, so it keeps the links to members that they lack.</summary>
    private void UpdatePeers() => peers.Update(core.Raft.Reach, onlyAdds: core.Raft.IsRebuilding);

    private void SayHandOver()
    {
        if (core.HandedOver.Times == _handOversSaid) return;
        _handOversSaid = core.HandedOver.Times;
        options.Log(QueenLogLevel.Warning, $"member {options.Self} hands over its leadership: {core.HandedOver.Reason}");
    }

    private void Say(SoftState soft)
    {
        if (!soft.Leader.IsNone && (soft.Leader, soft.Term) != _lastLeader)
        {
            _lastLeader = (soft.Leader, soft.Term);
            _elections = _elections with { LeadersSeen = _elections.LeadersSeen + 1 };
        }
        if (soft.Role == RaftRole.PreCandidate) _elections = _elections with { Campaigns = _elections.Campaigns + 1 };
        string leader = soft.Leader.IsNone ? "no leader" : $"leader {soft.Leader}";
        options.Log(QueenLogLevel.Information, $"member {options.Self}: {soft.Role} in term {soft.Term}, {leader}");
    }

    /// <summary>
    /// Marks the damage in the journal as repaired, once all lost entries are restored or replaced.
    /// </summary>
    private void OrderRepairMark()
    {
        if (_repairOrdered || !core.Raft.IsWhole) return;
        _repairOrdered = true;
        UpdatePeers();
        JournalDamage? found = journal.Damage;
        journalWorker.Add(new JournalWorker.Order(null, null, null, true));
        if (found is not { } damage) return;
        options.Log(QueenLogLevel.Information,
            $"journal: entries {damage.From} to {damage.To} were repaired with copies from other members");
    }

    private void Publish()
    {
        RaftNode raft = core.Raft;
        Volatile.Write(ref _view, new LoopView(raft.Leader, raft.Term, raft.Role, raft.CommitIndex, raft.Now, raft.Membership, _elections
            with
        { TimeoutTicks = core.ElectionTicks }, raft.LeaseReads, core.Level, _rebuild.Progress, core.Moves, core.Turns, core.SlowWrite)
        {
            Epoch = raft.Epoch,
            RefusedPeers = raft.RefusedPeers,
        });
    }
}
