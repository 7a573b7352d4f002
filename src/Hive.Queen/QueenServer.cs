using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography;
using Hive.Journal;
using Hive.Platform;
using Hive.Platform.Loops;
using Hive.Primitives;
using Hive.Queen.Archive;
using Hive.Queen.Core;
using Hive.Queen.Moves;
using Hive.Queen.Peers;
using Hive.Queen.Shell;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen;

/// <summary>
/// A running member: the core on its loop thread, connected by queues with the journal, apply,
/// snapshots and the links to other members. They stop in this order: loop, journal, apply, links,
/// callers, files.
/// </summary>
public sealed class QueenServer : IQueen, IAsyncDisposable
{
    private readonly QueenOptions _options;
    private readonly QueenStorage _storage;
    private readonly ulong _incarnation;
    private readonly CancellationTokenSource _stopping = new();
    private readonly PendingCalls _callers;
    private readonly Leadership _leadership = new();
    private readonly PeerNetwork _peers;
    private readonly JournalWorker _journal;
    private readonly ApplyWorker _apply;
    private readonly WatchThread _watches;
    private readonly SnapshotTask _snapshots;
    private readonly LoopWorker _loop;
    private readonly StateComparison _comparison;
    private readonly SpaceGuard _space;
    private readonly Watchdog _watchdog;
    private readonly List<Task> _threads = [];
    private readonly Lock _stopGate = new();
    private readonly MemberList _members = new();
    private Task? _stopped;
    private LoopGroup? _upkeep;
    private readonly Action _runForCallers;
    private int _failed;

    private QueenServer(QueenOptions options, QueenStorage storage)
    {
        (_options, _storage) = (options, storage);
        storage.Store.Tap = options.Tap;
        _runForCallers = () => TakeTurns(LoopRunner.Caller);
        _watchdog = new Watchdog(options);
        Metrics = new QueenMetrics();
        _callers = new PendingCalls(Hand, Metrics);
        _incarnation = BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8));
        _snapshots = new SnapshotTask(storage.Snapshots, options, Report, Fail, _stopping.Token);
        _peers = new PeerNetwork(options, Metrics.Peers, storage.Snapshots, FileOf, Report, Add, TakeTurns) { Serve = ChangeHereAsync };
        _comparison = new StateComparison(options, storage.Store, MembershipToCompare, _peers.SendDigest, Condemn, TimeProvider.System);
        _peers.Epoch = () => _loop?.View.Epoch ?? default;
        _peers.TakeDigest = _comparison.Take;
        _space = new SpaceGuard(options, storage.Store, () => _members.Of(_loop!.View.Membership), () => _callers.Count,
            (command, isBrief, cancellation) => ProposeAsync(command, leaderOnly: false, isBrief, cancellation));
        _journal = new JournalWorker(storage, options, Metrics, _peers, Add, () => TakeTurns(LoopRunner.Loop), _stopping.Token);
        _apply = new ApplyWorker(storage.Store, storage.Snapshots, options, _incarnation, _comparison, Add,
            () => TakeTurns(LoopRunner.Loop), _stopping.Token);
        _watches = new WatchThread(storage.Store.Watches);
        var log = new LogView(storage.Journal, storage.Metadata);
        var jitter = new SeededJitter(BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(8)));
        Journal.HardState hard = storage.Journal.HardState;
        var raft = new RaftNode(RaftOptions(), new Raft.HardState(hard.Term, hard.Vote), log, jitter);
        var core = new QueenCore(raft, log, options.Limits, _incarnation, storage.Store.NextDeadline, jitter, options.PeerAddresses);
        core.Take(new QueenInput.ApiChanged(IsOpen: !options.AwaitsApi));
        _loop = new LoopWorker(core, storage.Journal, options, _peers, _journal, _apply, _snapshots, _callers, _leadership, _watchdog);
    }

    /// <summary>
    /// Opens the state on the disk or creates a new one, and starts the member. Returns when it
    /// runs, even if there is no leader yet.
    /// </summary>
    /// <exception cref="QueenStartException">It cannot be started; the message explains why.</exception>
    /// <exception cref="QueenDismissedException">The cluster has gone on without this member.</exception>
    public static async Task<QueenServer> StartAsync(QueenOptions options, CancellationToken cancellation = default)
    {
        options = options.FitToDisk();
        Raft.Membership genesis = options.Genesis();
        QueenStorage storage = await Task.Run(() => QueenStorage.Open(options, genesis), cancellation);
        try
        {
            var queen = new QueenServer(options, storage);
            // A thread may fail at once. The stop then waits until all parts have started.
            lock (queen._stopGate) queen.Run();
            return queen;
        }
        catch
        {
            storage.Dispose();
            throw;
        }
    }

    public KeyValueStore Store => _storage.Store;

    public QueenMetrics Metrics { get; }

    public Stamp Now => _loop.View.Now;

    public bool IsRebuilding => _loop.View.Rebuild is not null;

    public bool IsBehindLastRun => !_storage.Restart.IsPassedBy(Store);

    public bool HasSlowDisk => _loop.View.SlowWrite > TimeSpan.Zero;

    public StallAlarm Alarm => _watchdog.Alarm;

    public QueenStatus Status
    {
        get
        {
            LoopView view = _loop.View;
            KeyValueStore store = _storage.Store;
            var errors = ImmutableArray.CreateBuilder<string>();
            QueenStall stall = Alarm.Stall;
            if (stall.IsFault) errors.Add(stall.Text);
            // A blocked loop may hold the journal's lock.
            if (stall.Cause != StallCause.Loop && _storage.Journal.Damage is { } damage)
            {
                errors.Add($"journal entries {damage.From} to {damage.To} are damaged and not yet repaired. {RebuildText.WithoutCopy}");
            }
            ImmutableArray<QueenMember> members = _members.Of(view.Membership);
            if (view.Rebuild is { } rebuild)
            {
                errors.Add(RebuildText.Progress(rebuild, !view.Leader.IsNone, _options, wasReplaced: _comparison.KeepsDivergedFiles));
            }
            string[] differences = _comparison.Differences;
            errors.AddRange(differences);
            if (_space.IsLow) errors.Add("the disk is nearly full: writes that need more space are rejected");
            return new QueenStatus(
                _options.Self, _options.Cluster, view.Leader, view.Term, view.Committed, store.AppliedIndex, store.Revision,
                view.Membership.IsLearner(_options.Self), store.Bytes.TotalBytes, members, errors.ToImmutable())
            {
                Warnings = MoveText.Describe(view.Moves, members).AddRange(_comparison.Warnings)
                    .AddRange(view.RefusedPeers.Select(peer => HistoryText.Describe(peer, members, _options))),
                Epoch = view.Epoch,
                RefusesPeer = !view.RefusedPeers.IsEmpty,
                SeesRivalHistory = view.RefusedPeers.Any(peer => peer.Standing is PeerStanding.Forked or PeerStanding.Rival),
                IsStalled = stall.IsFault,
                SeesCopy = view.Moves.Copies is [_, ..],
                KeepsDivergedFiles = _comparison.KeepsDivergedFiles,
                Elections = view.Elections,
                LeaseReads = view.LeaseReads,
                Digest = _comparison.Agreement,
                DifferingMembers = differences.Length,
                Level = view.Level,
                ReachedLevel = _storage.Level > view.Level ? _storage.Level : view.Level,
                IsRebuilding = view.Rebuild is not null,
                IsSpaceLow = _space.IsLow,
                Space = _space.Space,
                SlowWrite = view.SlowWrite,
            };
        }
    }

    public ValueTask<ProposalResult> ProposeAsync(Command command, CancellationToken cancellation, bool isBrief = false) =>
        _space.Passes(command)
            ? ProposeAsync(command, leaderOnly: false, isBrief, cancellation)
            : _space.ProposeAsync(command, isBrief, cancellation);

    public ValueTask<ProposalResult> ProposeControlAsync(ControlBatchCommand batch, CancellationToken cancellation) =>
#if HIVE_FAULTS
        ProposeAsync(batch.Within(_loop.View.Level), leaderOnly: !KnownFault.Is(KnownFault.ControlWithoutFence),
            isBrief: false, cancellation);
#else
        ProposeAsync(batch.Within(_loop.View.Level), leaderOnly: true, isBrief: false, cancellation);
#endif

    public async ValueTask<ReadResult> ReadAsync(CancellationToken cancellation, bool isBrief = false)
    {
        var read = new QueenInput.Read(_callers.NextNumber());
        if (Alarm.Stall.Refuses(read)) return new ReadResult(QueenCode.NoLeader, null);
        CoreAnswer answer = await _callers.Ask(read.Number, read, isBrief, cancellation);
        return answer.Code == QueenCode.Ok ? new ReadResult(QueenCode.Ok, _storage.Store.Snapshot()) : new ReadResult(answer.Code, null);
    }

    /// <summary>Ends the wait of <see cref="QueenOptions.AwaitsApi"/>.</summary>
    public void ApiOpened() => Report(new QueenInput.ApiChanged(IsOpen: true));

    public bool OpensSessions => _loop.View.Level >= FormatLevel.Sessions;

    public ValueTask<(QueenCode Code, long TimeToLiveSeconds)> RenewLeaseAsync(LeaseId lease, CancellationToken cancellation) =>
        RenewAsync(lease, isSession: false, cancellation);

    public ValueTask<(QueenCode Code, long TimeToLiveSeconds)> RenewSessionAsync(LeaseId lease, CancellationToken cancellation) =>
        RenewAsync(lease, isSession: true, cancellation);

    public bool OpensClientSessions => _loop.View.Level >= ClientSession.Level;

    public async ValueTask<(QueenCode Code, long Seconds)> TimeLeftAsync(LeaseId session, CancellationToken cancellation)
    {
        var question = new QueenInput.TimeLeft(_callers.NextNumber(), session);
        CoreAnswer answer = await _callers.Ask(question.Number, question, isBrief: false, cancellation);
        return (answer.Code, answer.TimeToLiveSeconds);
    }

    private async ValueTask<(QueenCode, long)> RenewAsync(LeaseId lease, bool isSession, CancellationToken cancellation)
    {
        var renew = new QueenInput.Renew(_callers.NextNumber(), lease, isSession);
        if (Alarm.Stall.Refuses(renew)) return (QueenCode.NoLeader, 0);
        CoreAnswer answer = await _callers.Ask(renew.Number, renew, isBrief: false, cancellation);
        return (answer.Code, answer.TimeToLiveSeconds);
    }

    public LogReading ReadLog(LogPosition after, long maxBytes) =>
        AppliedLog.Read(_storage.Journal, _storage.Store.AppliedIndex, after, maxBytes);

    public async ValueTask<LeadershipScope> WaitForLeadershipAsync(CancellationToken cancellation) =>
        await _leadership.WaitAsync(cancellation);

    public async ValueTask<QueenCode> TransferLeadershipAsync(MemberId target, CancellationToken cancellation)
    {
        ulong number = _callers.NextNumber();
        CoreAnswer answer = await _callers.Ask(number, new QueenInput.Transfer(number, target), isBrief: false, cancellation);
        return answer.Code;
    }

    public async ValueTask<(QueenCode Code, MembershipOutcome Outcome)> ChangeMembershipAsync(
        MembershipChange change, CancellationToken cancellation)
    {
        long deadline = Environment.TickCount64 + (long)_options.Limits.RequestTimeout.TotalMilliseconds;
        while (true)
        {
            // Only one change at a time is possible. Wait if another one is in progress or there is no leader.
            var (code, outcome) = await ChangeAtLeaderAsync(change, cancellation);
            bool waits = code == QueenCode.NoLeader || outcome is MembershipOutcome.ChangePending or MembershipOutcome.NotLeader;
            if (!waits || Environment.TickCount64 >= deadline) return (code, outcome);
            await Task.Delay(_options.Limits.MembershipTurn, cancellation);
        }
    }

    private async ValueTask<(QueenCode Code, MembershipOutcome Outcome)> ChangeAtLeaderAsync(
        MembershipChange change, CancellationToken cancellation)
    {
        var (code, outcome) = await ChangeHereAsync(change, cancellation);
        if (outcome != MembershipOutcome.NotLeader) return (code, outcome);
        MemberId leader = _loop.View.Leader;
        if (leader.IsNone || leader == _options.Self) return (QueenCode.NoLeader, outcome);
        (code, outcome) = await _peers.CallAsync(leader, change, cancellation);
        bool isDone = code == QueenCode.Ok && outcome == MembershipOutcome.Ok;
        if (isDone && !change.Steps.Contains(new RemoveMember(_options.Self))) await TryCatchUpAsync(cancellation);
        return (code, outcome);
    }

    /// <summary>
    /// Waits for an entry that the leader's answer has overtaken. The wait is short, because a client
    /// must learn of its committed change also from a member that lags.
    /// </summary>
    private async Task TryCatchUpAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(_options.Limits.RequestTimeout / 4);
        try
        {
            await ReadAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            // The change stands.
        }
    }

    private async ValueTask<(QueenCode Code, MembershipOutcome Outcome)> ChangeHereAsync(
        MembershipChange change, CancellationToken cancellation)
    {
        ulong number = _callers.NextNumber();
        CoreAnswer answer = await _callers.Ask(number, new QueenInput.ChangeMembership(number, change),
            isBrief: false, cancellation);
        return (answer.Code, answer.Membership);
    }

    /// <summary>
    /// Prepares a stop: transfers leadership and continues as a follower, so that current calls can
    /// finish. Returns when another member leads, or after <see cref="QueenLimits.HandOver"/>. Does
    /// nothing on a member that does not lead.
    /// </summary>
    public async Task HandOverAsync(CancellationToken cancellation = default)
    {
        LoopView view = _loop.View;
        if (view.Role != RaftRole.Leader || view.Membership.Voters.Length <= 1 || _stopping.IsCancellationRequested) return;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(_options.Limits.HandOver);
        try
        {
            await TransferLeadershipAsync(MemberId.None, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            _options.Log(QueenLogLevel.Warning, "no other member took over the leadership in time: the others will elect a new leader");
        }
    }

    /// <summary>
    /// Stops in an orderly way. Transfers leadership first, so that there is no time without a
    /// leader.
    /// </summary>
    public async Task StopAsync(CancellationToken cancellation = default)
    {
        await HandOverAsync(cancellation);
        await KillAsync();
    }

    /// <summary>Stops at once, as in a crash. Does not transfer leadership and writes nothing more.</summary>
    public Task KillAsync()
    {
        lock (_stopGate) return _stopped ??= EndAsync();
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    private RaftOptions RaftOptions() => _storage.WithDamage(new RaftOptions
    {
        Self = _options.Self,
        Incarnation = _incarnation,
        ElectionTimeoutTicks = _options.Limits.ElectionTicks,
        HeartbeatTicks = _options.Limits.HeartbeatTicks,
        VoterLease = _options.ReadsByLease ? _options.Limits.VoterLease : TimeSpan.Zero,
        // This member may have used read leases before the restart.
        VoterLeaseBefore = _options.Limits.VoterLease,
        FoundingWaitTicks = _options.Limits.FoundingWaitTicks,
        Limits = _options.RaftLimits,
        Addresses = PeerAddressCodec.Instance,
    });

    private void Run()
    {
        Start("hive-queen-journal", _journal.Run);
        Start("hive-queen-apply", _apply.Run);
        Start("hive-queen-watch", () => _watches.Run(_watchdog.Period, () => _watchdog.Look(_loop.View)));
        Start("hive-queen-loop", _loop.Run);
        _upkeep = _options.Loops.Start(
            new BackgroundLoop("member-attributes", run => Publication.RunAsync(this, _options, run)),
            new BackgroundLoop("state-comparison", _comparison.RunAsync),
            new BackgroundLoop("store-space", _space.RunAsync));
    }

    private void Start(string name, Action body)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _threads.Add(ended.Task);
        var thread = new Thread(() =>
        {
            try
            {
                // Otherwise a busy machine delays heartbeats until the followers replace their leader.
                ThreadUrgency.Raise();
                body();
            }
            catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
            {
                _options.Log(QueenLogLevel.Information, $"the stop interrupted {name}");
            }
            catch (StateDivergedException difference)
            {
                Condemn(difference);
            }
            catch (Exception error)
            {
                Fail(error);
            }
            finally
            {
                ended.SetResult();
            }
        })
        {
            Name = name,
            IsBackground = true,
        };
        thread.Start();
    }

    private ValueTask<ProposalResult> ProposeAsync(Command command, bool leaderOnly, bool isBrief, CancellationToken cancellation)
    {
        ulong number = _callers.NextNumber();
        byte[] payload = new ProposalHeader(_options.Self, _incarnation, number).Encode(command);
        var propose = new QueenInput.Propose(number, payload, leaderOnly);
        if (Alarm.Stall.Refuses(propose)) return new(new ProposalResult(QueenCode.NoLeader, null));
        return payload.Length > _options.Limits.CommandBytes
            ? new(new ProposalResult(QueenCode.TooLarge, null))
            : _callers.Propose(propose, isBrief, cancellation);
    }

    private SnapshotInfo? FileOf(InstallSnapshot order)
    {
        var wanted = new LogPosition(order.Snapshot.Index, order.Snapshot.Term);
        if (_snapshots.Newest is { } newest && newest.Position == wanted) return newest;
        return _storage.Snapshots.Find(wanted);
    }

    // Another member may connect before the loop exists. Its messages are then dropped, which consensus tolerates.
    private void Report(QueenInput input) => _loop?.Put(input);

    private void Add(QueenInput input) => _loop?.Add(input);

    private void TakeTurns(LoopRunner taker) => _loop?.TakeTurns(taker);

    /// <summary>
    /// Gives the loop an input of a caller. A <see cref="CallerLoop"/> runs the loop once for all
    /// requests that it read together. Other callers run the loop themselves if there are few, and
    /// need not wait for another thread. With many, the loop thread handles their inputs together.
    /// </summary>
    private bool Hand(QueenInput input)
    {
        if (CallerLoop.Current is { } callers)
        {
            if (!_loop.Add(input)) return false;
            callers.AfterTurn(_runForCallers);
            return true;
        }
        if (_callers.Count > _options.Limits.CallersInTurn) return _loop.Put(input);
        if (!_loop.Add(input)) return false;
        _loop.TakeTurns(LoopRunner.Caller);
        return true;
    }

    /// <summary>
    /// Stops this member because it cannot continue. The others can then take over at once, instead
    /// of waiting for a member that half works.
    /// </summary>
    private void Fail(Exception error)
    {
        if (_stopping.IsCancellationRequested && error is OperationCanceledException) return;
        if (Interlocked.Exchange(ref _failed, 1) != 0) return;
        bool isExpected = error is UnknownFormatException or StateDivergedException;
        _options.Log(QueenLogLevel.Error, $"this member cannot continue: {(isExpected ? error.Message : error)}");
        _ = Task.Run(async () =>
        {
            await KillAsync();
            _options.Failed(error);
        });
    }

    /// <summary>Null while the member replays old memberships, whose majorities say nothing about today's.</summary>
    private Raft.Membership? MembershipToCompare() => _loop?.View is { Rebuild: null } view ? view.Membership : null;

    private void Condemn(StateDivergedException difference)
    {
        try
        {
            string writes = HistoryText.KeptWrites(difference, _storage.Store.LastStamp.Wall);
            if (DivergedFiles.Condemn(_options.Disk, _storage.Mark, writes) != DiskStatus.Ok) throw new IOException("the disk is full");
        }
        catch (IOException error)
        {
            _options.Log(QueenLogLevel.Error,
                $"the mark cannot be written ({error.Message}): move this member's folder elsewhere before it starts, and keep it");
        }
        Fail(difference);
    }

    private async Task EndAsync()
    {
        // A step that waits for a proposal ends only when the callers are stopped.
        Task upkeep = _upkeep?.DisposeAsync().AsTask() ?? Task.CompletedTask;
        await _stopping.CancelAsync();
        _loop.Close();
        _journal.Close();
        _apply.Close();
        _watches.Close();
        await Task.WhenAll(_threads);
        _leadership.Dispose();
        await _peers.DisposeAsync();
        await _snapshots.Running;
        await _loop.StoringDismissal;
        _callers.Stop();
        await upkeep;
        _storage.Dispose();
        _stopping.Dispose();
    }
}
