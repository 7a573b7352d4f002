using Hive.Journal;
using Hive.Queen;
using Hive.Queen.Core;
using Hive.Queen.Shell;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Machines;

/// <summary>The parts of the simulated world that a member uses.</summary>
internal sealed record MemberWorld(
    Timeline Timeline, Trace Trace, Action<SimMember, RaftMessage> Send, IMemberWatcher Watcher, QueenLimits Limits,
    JournalLimits JournalLimits, RaftLimits RaftLimits, Mutant Mutant);

/// <summary>Observes everything that a member does, without changing it.</summary>
internal interface IMemberWatcher
{
    /// <summary>True if machines go back in time, so that a member may find its history replaced.</summary>
    bool AllowsForks { get; }

    void Started(SimMember member);
    void Crashed(SimMember member);
    void MembershipChanges(SimMember member, Membership next);
    void Ready(SimMember member, Ready ready);
    void Applied(SimMember member, Entry entry, ProposalHeader header, ReadOnlyMemory<byte> command, ApplyResult result);
    void Installed(SimMember member, LogIndex index);

    /// <summary>It made one proposal of several.</summary>
    void Batched(ProposalHeader batch, IReadOnlyList<ProposalHeader> proposals);
}

/// <summary>
/// A simulated machine with a queen. It uses production's storage, journal, store, consensus and
/// queen core on a simulated disk and clock. This class replaces the shell of the queen: it
/// executes the same orders in the same sequence, with simulated time in between, and without
/// threads.
/// </summary>
internal sealed class SimMember : IFaultPoints
{
    private static readonly TimeSpan LongestHeldUp = TimeSpan.FromMilliseconds(400);

    private static readonly System.Net.IPEndPoint AnyPort = new(0, 0);

    private readonly MemberWorld _world;
    private readonly Membership _genesis;
    private readonly SimRandom _random;
    private readonly Action _wake;
    private List<QueenInput> _inbox = [];
    private List<QueenInput> _turn = [];
    private readonly Dictionary<ulong, Action<CoreAnswer>> _callers = [];
    private readonly HashSet<(int Life, LeaseId)> _revoked = [];
    private QueenStorage? _storage;
    private JournalPart? _journal;
    private ApplyPart? _apply;
    private SnapshotPart? _snapshots;
    private TimeSpan _nextTick;
    private TimeSpan _pausedUntil;
    private bool _wakePlanned;
    private bool _inTurn;
    private bool _repairOrdered;
    private bool _everLed;
    private ulong _lastNumber;

    public SimMember(MemberWorld world, MemberId id, Membership genesis, SimRandom random, int clockPerMille)
    {
        (_world, Id, _genesis, Membership, _random) = (world, id, genesis, genesis, random);
        Disk = new SimDisk(random.Fork()) { Mutant = world.Mutant };
        Clock = new MemberClock(world.Timeline, clockPerMille);
        _wake = Wake;
    }

    public MemberId Id { get; }
    public SimAddress Address { get; } = new();
    public Membership Genesis => _genesis;
    public SimDisk Disk { get; }
    public MemberClock Clock { get; }
    public bool IsUp { get; private set; }

    /// <summary>The member was removed from the cluster or cannot start any more, so it stays down.</summary>
    public bool IsRetired { get; set; }

    /// <summary>Set if it has stopped because the cluster went on without it.</summary>
    public Dismissal? Dismissal { get; private set; }

    /// <summary>The reason why it could not start.</summary>
    public string? BrokenBecause { get; private set; }

    /// <summary>The number of starts. Actions that were planned before a restart are skipped.</summary>
    public int Life { get; private set; }

    public ulong Incarnation { get; private set; }
    public QueenCore? Core { get; private set; }
    public KeyValueStore? Store => _storage?.Store;
    /// <summary>The membership that it uses, or that it used when it stopped.</summary>
    public Membership Membership { get; private set; }

    public bool HasDamage => _storage?.Journal.Damage is not null || Core?.Raft.IsRebuilding == true;

    /// <summary>Whether a queen would answer reads without a barrier, and give out snapshots.</summary>
    public bool ServesItsStore => Mutations.Barrier(_world.Mutant, _storage!).IsPassedBy(Store!);

    /// <summary>A description of the damage in its journal.</summary>
    public string Damage => _storage?.Journal.Damage is { } damage ? $" damaged {damage.From}-{damage.To} ({damage.Where})" : "";

    /// <summary>Whether the journal, or a snapshot that replaced it, contains the entry.</summary>
    public bool HoldsDurably(Entry entry) =>
        entry.Index <= _storage!.Journal.LogStart.Index || _storage.Journal.TermAt(entry.Index) == entry.Term;

    /// <summary>Duration of one write with its sync.</summary>
    public (TimeSpan Shortest, TimeSpan Longest) DiskLatency { get; set; } =
        (TimeSpan.FromMicroseconds(80), TimeSpan.FromMicroseconds(800));

    public TimeSpan DiskStalledUntil { get; set; }

    public TimeSpan ApplyStuckUntil { get; set; }

    /// <summary>The last time at which this member was outdated. A queen then ends all its watches.</summary>
    public TimeSpan? EndedWatchesAt { get; private set; }

    public bool IsPaused => _world.Timeline.Now < _pausedUntil;

    /// <summary>Probability of a crash at each of production's fault points, in thousandths.</summary>
    public int CrashPointsPerMille { get; set; }

    /// <summary>
    /// Whether it answers reads by lease (<see cref="QueenOptions.ReadsByLease"/>). With "some",
    /// each start decides again.
    /// </summary>
    public Leases Leases { get; init; }

    /// <summary>The format level of its version.</summary>
    public FormatLevel Level { get; set; }

    /// <summary>Its first start creates an intact, empty state, as that of a queen without a peer port does.</summary>
    public bool IsKnownToBeNew { get; set; }

    /// <summary>
    /// False from its birth, and from each fault that takes data away, until it has stored that it is
    /// intact. The faults take data only from one member at a time.
    /// </summary>
    public bool Remembers { get; set; }

    /// <summary>Comes up with a newer version some day.</summary>
    public bool IsUpgraded { get; init; }

    /// <summary>What the membership is to say of it.</summary>
    public ReadOnlyMemory<byte> Attributes =>
        (MemberAttributes.None with
        {
            PeerUrls = Address.Reached is { } address ? [address] : [],
            Entries = _world.Mutant == Mutant.OldMembersClaimBatches ? MemberAttributes.NewestEntries
                : Level == FormatLevel.First ? (byte)0 : (byte)Level,
        }).Encode();

    /// <summary>
    /// The process is paused between reading the clock and acting on it, once in this many
    /// iterations; 0 means never.
    /// </summary>
    public int HeldUpOnceIn { get; set; }

    public bool IsLeader => IsUp && Core!.Raft.Role == RaftRole.Leader;

    public void Start()
    {
        if (IsUp || IsRetired) return;
        if (IsUpgraded && Life > 0 && _random.OneIn(3)) Level = (FormatLevel)_random.Between((int)Level, (int)FormatTable.Newest + 1);
        Life++;
        Clock.Restart();
        Incarnation = _random.Next() | 1;
        IsUp = true;
        Guarded(Open);
        if (!IsUp) return;
        _world.Trace.Event("start", Id.Value, Core!.Raft.Term.Value, Core.Raft.LastIndex.Value);
        _world.Watcher.Started(this);
        Guarded(() => PlanTick(Life));
    }

    /// <summary>The power fails.</summary>
    public void Crash()
    {
        if (!IsUp) return;
        _world.Trace.Event("crash", Id.Value, (ulong)Life, 0);
        Life++;
        IsUp = false;
        _storage?.Dispose();
        (_storage, Core, _journal, _apply, _snapshots) = (null, null, null, null, null);
        _inbox.Clear();
        _callers.Clear();
        _turn.Clear();
        (_wakePlanned, _inTurn) = (false, false);
        _pausedUntil = default;
        Disk.Crash();
        _world.Watcher.Crashed(this);
    }

    /// <summary>Does what a queen does when its state must not be used again.</summary>
    public void Condemn(StateDivergedException difference) => Guarded(() => EndCondemned(difference));

    /// <summary>
    /// Pauses the process while the time continues. A second pause does not shorten the first, because
    /// the member's timers already wait for its end.
    /// </summary>
    public void Pause(TimeSpan length)
    {
        TimeSpan end = _world.Timeline.Now + length;
        if (end > _pausedUntil) _pausedUntil = end;
    }

    public void Put(QueenInput input)
    {
        if (!IsUp) return;
        _inbox.Add(input);
        PlanWake();
    }

    public void Receive(RaftMessage message, string? origin)
    {
        Address.LinkIfUnknown(message.From, origin);
        Put(new QueenInput.Message(message, origin));
    }

    /// <summary>Runs <paramref name="act"/> after a delay, unless the member has restarted.</summary>
    public void Later(TimeSpan delay, Action act)
    {
        int life = Life;
        _world.Timeline.After(delay, () => RunWhenAwake(life, act));
    }

    /// <summary>Sends a client's request. The answer may never come.</summary>
    public void Ask(Func<ulong, QueenInput> request, Action<CoreAnswer> answered)
    {
        ulong number = ++_lastNumber;
        QueenInput call = request(number);
        if (Core?.Stall.Refuses(call) == true)
        {
            Later(_world.Limits.Tick, () => answered(new CoreAnswer(number, QueenCode.NoLeader)));
            return;
        }
        _callers.Add(number, answered);
        Put(call);
    }

    /// <summary>Proposes a command with its header through this member.</summary>
    public void Propose(Command command, Action<CoreAnswer> answered) => Ask(number =>
    {
        var payload = new System.Buffers.ArrayBufferWriter<byte>(256);
        new ProposalHeader(Id, Incarnation, number).Write(payload);
        CommandCodec.Encode(command, payload);
        return new QueenInput.Propose(number, payload.WrittenMemory, false);
    }, answered);

    /// <summary>The number of the next request.</summary>
    public ulong NextNumber => _lastNumber + 1;

    public List<byte[]>? ReadSnapshot(InstallSnapshot install) => _snapshots?.Read(install);

    public bool ReceiveSnapshot(InstallSnapshot install, List<byte[]> chunks, string? origin)
    {
        bool arrives = false;
        Guarded(() => arrives = _snapshots!.Receive(install, chunks));
        if (arrives) Receive(install, origin);
        return arrives;
    }

    public TimeSpan DrawDiskLatency() => _random.Between(DiskLatency.Shortest, DiskLatency.Longest) + Until(DiskStalledUntil);

    public TimeSpan DrawApplyLatency() => TimeSpan.FromMicroseconds(_random.Between(5, 200)) + Until(ApplyStuckUntil);

    private TimeSpan Until(TimeSpan moment) => moment > _world.Timeline.Now ? moment - _world.Timeline.Now : TimeSpan.Zero;

    public void Send(RaftMessage message) => _world.Send(this, message);

    public MemberWorld World => _world;

    public SimRandom Random => _random;

    void IFaultPoints.Reach(string point)
    {
        if (_random.PerMille(CrashPointsPerMille)) throw new SimulatedCrash(point);
    }

    public QueenOptions Options => new()
    {
        Disk = Disk,
        Mark = new MarkPlace(Disk, SimDisk.MarkFile, SimDisk.MarkFile),
        NextRandom = () => Incarnation,
        PeerListen = IsKnownToBeNew ? null : AnyPort,
        Cluster = new ClusterId(0x51),
        Self = Id,
        Limits = _world.Limits,
        JournalLimits = _world.JournalLimits,
        Faults = this,
        Log = (_, line) => _world.Trace.Note(Id.Value, line),
    };

    private void Open()
    {
        Dismissal = null;
        try
        {
            _storage = QueenStorage.Open(Options, _genesis);
        }
        catch (QueenDismissedException dismissed)
        {
            (Dismissal, IsUp) = (dismissed.Dismissal, false);
            return;
        }
        catch (QueenStartException refused)
        {
            Refuse(refused);
            return;
        }
        IsKnownToBeNew = false;
        Remembers = _storage.Memory == MemberMemory.Intact;
        _storage.Store.Mutant = Mutations.InStore(_world.Mutant);
        var log = new LogView(_storage.Journal, _storage.Metadata);
        var hard = Mutations.HardStateAtStart(_world.Mutant,
            new Raft.HardState(_storage.Journal.HardState.Term, _storage.Journal.HardState.Vote));
        bool readsByLease = Leases == Leases.Everywhere || (Leases == Leases.Some && _random.OneIn(2));
        var raftOptions = new RaftOptions
        {
            Self = Id,
            Incarnation = Incarnation,
            ElectionTimeoutTicks = _world.Limits.ElectionTicks,
            HeartbeatTicks = _world.Limits.HeartbeatTicks,
            FoundingWaitTicks = _world.Limits.FoundingWaitTicks,
            Limits = _world.RaftLimits,
            Addresses = PeerAddressCodec.Instance,
            VoterLease = readsByLease ? _world.Limits.VoterLease : TimeSpan.Zero,
            VoterLeaseBefore = _world.Limits.VoterLease,
            Mutant = Mutations.InConsensus(_world.Mutant),
        };
        var jitter = new SeededJitter(_random.Next());
        if (_world.Mutant != Mutant.VoteAfterLosingLog) raftOptions = _storage.WithDamage(raftOptions);
        var raft = new RaftNode(raftOptions, hard, log, jitter);
        Core = new QueenCore(raft, log, _world.Limits, Incarnation, _storage.Store.NextDeadline, jitter, Address.ClusterFile);
        Address.CloseLinks();
        Address.UpdateLinks(raft);
        Core.Batches.Made = (batch, numbers) =>
            _world.Watcher.Batched(new ProposalHeader(Id, Incarnation, batch),
                [.. numbers.Select(number => new ProposalHeader(Id, Incarnation, number))]);
        Membership = raft.Membership;
        Core.Observe(Clock.Read());
        Core.Start();
        _journal = new JournalPart(this, _storage);
        _apply = new ApplyPart(this, _storage);
        _snapshots = new SnapshotPart(this, _storage.Snapshots);
        _repairOrdered = _storage.Journal.Damage is null && _storage.Memory == MemberMemory.Intact;
        _everLed = false;
        _nextTick = default;
    }

    private void Refuse(QueenStartException refused)
    {
        BrokenBecause = refused.Message;
        IsUp = false;
        IsRetired = !refused.IsForNow;
        _world.Trace.Event("cannot-start", Id.Value, 0, 0);
    }

    /// <summary>
    /// Plans ticks until the member stops. They are a third of all events, so they share one
    /// delegate.
    /// </summary>
    private void PlanTick(int life)
    {
        var timeline = _world.Timeline;
        var delay = Clock.ToReal(_world.Limits.Tick);
        void Tick()
        {
            if (life != Life || !IsUp) return;
            if (timeline.Now < _pausedUntil)
            {
                timeline.After(_pausedUntil - timeline.Now, Tick);
                return;
            }
            Guarded(_wake);
            if (Life == life) timeline.After(Core is { IsAtRest: true } ? delay * _world.Limits.TicksAtOnce : delay, Tick);
        }
        timeline.After(delay, Tick);
    }

    private void PlanWake()
    {
        if (_wakePlanned) return;
        _wakePlanned = true;
        Later(TimeSpan.FromMicroseconds(_random.Between(2, 60)), _wake);
    }

    private void RunWhenAwake(int life, Action act)
    {
        if (life != Life || !IsUp) return;
        var now = _world.Timeline.Now;
        if (now < _pausedUntil) _world.Timeline.After(_pausedUntil - now, () => RunWhenAwake(life, act));
        else Guarded(act);
    }

    private void Guarded(Action act)
    {
        try
        {
            act();
        }
        catch (SimulatedCrash point)
        {
            _world.Trace.Note(Id.Value, $"crash at {point.Message}");
            Crash();
        }
    }

    private void Wake()
    {
        _wakePlanned = false;
        if (_inTurn) FinishTurn();
        (_inbox, _turn) = (_turn, _inbox);
        Core!.Observe(Clock.Read());
        _inTurn = true;
        if (HeldUpOnceIn > 0 && _random.OneIn(HeldUpOnceIn))
        {
            Pause(_random.Between(TimeSpan.FromMilliseconds(20), LongestHeldUp));
            PlanWake();
        }
        else
        {
            FinishTurn();
        }
    }

    /// <summary>
    /// The part of an iteration after the clock was read. The process may have been paused in
    /// between.
    /// </summary>
    private void FinishTurn()
    {
        _inTurn = false;
        var core = Core!;
        foreach (var input in _turn) core.Take(input);
        _turn.Clear();
        if (core.Raft.Contradicted is not null) ReportContradiction();
        if (core.Raft.Dismissal is { } dismissal) EndDismissed(dismissal);
        PassTime(core);
        if (!_repairOrdered) Address.UpdateLinks(core.Raft);
        if (_world.Mutant == Mutant.DeposedLeaderRevokesLeases) RevokeWhatSeemsOver(core);
        OrderRepairMark(core);
        while (core.TakeReady() is { } ready) CarryOut(ready);
        if (core.Stall.IsOutdated) EndedWatchesAt = _world.Timeline.Now;
    }

    /// <summary>
    /// A known bug: leases end when a leader says so, and not by the log's time. A deposed leader
    /// continues to end them.
    /// </summary>
    private void RevokeWhatSeemsOver(QueenCore core)
    {
        _everLed |= IsLeader;
        if (!_everLed) return;
        var state = Store!.Snapshot();
        foreach (var lease in state.Leases())
        {
            if (state.FindLease(lease) is not { } view || core.Raft.Now.Log < view.Deadline || !_revoked.Add((Life, lease))) continue;
            ulong number = ++_lastNumber;
            var payload = new System.Buffers.ArrayBufferWriter<byte>();
            new ProposalHeader(Id, Incarnation, number).Write(payload);
            CommandCodec.Encode(new LeaseRevokeCommand(lease), payload);
            core.Take(new QueenInput.Propose(number, payload.WrittenMemory, false));
        }
    }

    private void ReportContradiction()
    {
        RaftNode raft = Core!.Raft;
        Violation.Unless(_world.Watcher.AllowsForks, "leader-completeness", () => $"the leader of member {Id} lacks {raft.Contradicted}");
        EndCondemned(StateDivergedException.Contradicted(raft));
    }

    private void EndCondemned(StateDivergedException difference)
    {
        string writes = HistoryText.KeptWrites(difference, Store!.LastStamp.Wall);
        string[] times = [.. writes.Split([" from ", " to "], StringSplitOptions.None).Skip(1)];
        bool runsBackwards = times is [var from, var to] && string.CompareOrdinal(from, to) > 0;
        Violation.Unless(!runsBackwards, "stated-loss-is-not-too-small", () => writes);
        DivergedFiles.Condemn(Disk, _storage!.Mark, writes);
        throw new SimulatedCrash("a replaced history");
    }

    private void EndDismissed(Dismissal dismissal)
    {
        while (Core!.TakeReady() is { } ready) CarryOut(ready);
        DismissalFile.Write(Disk, dismissal);
        Dismissal = dismissal;
        throw new SimulatedCrash($"{dismissal}");
    }

    private void PassTime(QueenCore core)
    {
        var now = Clock.Monotonic;
        for (int ticks = 0; _nextTick <= now; ticks++)
        {
            if (ticks == _world.Limits.TicksAtOnce)
            {
                _nextTick = now + _world.Limits.Tick;
                return;
            }
            core.Tick();
            _nextTick += _world.Limits.Tick;
        }
    }

    private void CarryOut(CoreReady ready)
    {
        if (ready.Raft is { } raft) CarryOut(raft);
        if (ready.CompactThrough is { } through) _journal!.Compact(through);
        if (ready.CaptureState) _apply!.Put(new ApplyPart.Order(Capture: true));
        if (ready.WriteSnapshot is { } metadata) _snapshots!.Write(metadata, _apply!.TakeCaptured());
        foreach (var answer in ready.Answers)
            if (_callers.Remove(answer.Number, out var answered)) answered(answer);
    }

    private void CarryOut(Ready ready)
    {
        if (ready.Membership is { } membership)
        {
            _world.Watcher.MembershipChanges(this, membership);
            Membership = membership;
            Address.UpdateLinks(Core!.Raft);
        }
        _world.Watcher.Ready(this, ready);
        foreach (var message in ready.SendNow) Send(message);
        var received = ready.Snapshot is { } snapshot ? _snapshots!.TakeReceived(snapshot) : null;
        if (ready.Ticket is not null) _journal!.Put(ready, received);
        if (received is not null) _apply!.Put(new ApplyPart.Order(Install: received));
        if (!ready.Committed.IsEmpty) _apply!.Put(new ApplyPart.Order(Entries: ready.Committed));
    }

    private void OrderRepairMark(QueenCore core)
    {
        if (_repairOrdered || !core.Raft.IsWhole) return;
        _repairOrdered = true;
        _journal!.MarkRepaired();
    }
}
