using System.Numerics;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Simulation.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Checkers;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.Pods.Queens;
using Hive.Simulation.WholeMachines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Failovers;

/// <summary>
/// Runs one seed of the scenario "standby", "rollbacks" or "machines". After the faults, the database must serve with a current
/// standby, a rollout must get its snapshot, and the idle volumes must cause no work.
/// </summary>
internal sealed class StandbyRun : IRun
{
    private const int SeedsPerLongAbsence = 4;

    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    /// <summary>Longer than the time after which a volume is idle, or its standby late.</summary>
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(30);

    /// <summary>Longer than the back-off of a container, and an announced absence.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromMinutes(9);

    /// <summary>Longer than a run.</summary>
    private static readonly TimeSpan ClockError = TimeSpan.FromHours(2);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly PodsWorld _world;
    private readonly PodsNemesis _nodeFaults;
    private readonly StandbyNemesis _volumeFaults;
    private readonly StandbyLeaders _leaders;
    private readonly DatabaseOwner _owner;
    private readonly bool _wasClockAhead;

    /// <summary>Null unless the queens are real members.</summary>
    private readonly MachineQueens? _queens;

    public StandbyRun(RunOptions options)
    {
        _options = options;
        var random = new SimRandom(options.Seed);
        PodsPlan plan = DrawPlan(random.Fork(), options);
        _world = new PodsWorld(_timeline, new Trace(_timeline, options.Trace), random.Fork(), plan);
        ControlMember[] members = [.. Enumerable.Range(1, 2).Select(
            number => new ControlMember(number, _world.Log, _timeline, random.Fork(), plan, _world.Coverage))];
        for (int number = 0; number < plan.Drones; number++) SimDrone.Add($"n{number}", new DroneDisk(), _world, random.Fork());
        _nodeFaults = new PodsNemesis(_world, random.Fork(), members);
        _volumeFaults = new StandbyNemesis(_world, random.Fork());
        _leaders = new StandbyLeaders(_world, random.Fork());
        _owner = new DatabaseOwner(_world, random.Fork())
        {
            Operators = options.Scenario == Scenario.Rollbacks ? StartOperators(random) : null,
            Neighbour = options.Scenario == Scenario.Rollbacks && random.OneIn(2) ? new Neighbour(_world, random.Fork()) : null,
        };
        if (options.Scenario == Scenario.Machines) _queens = new MachineQueens(_world, random.Fork(), options, members, RunFor);
        _wasClockAhead = _queens is null && random.OneIn(2);
    }

    private ReplicaChecker Checker => _world.Replicas!;

    private OperationChecker? Operations => _owner.Operators?.Checker;

    private bool IsLeftAlone => (Operations?.Running is null or []) && _owner.Neighbour is not { IsPresent: true };

    private bool IsWell => Checker.IsServing && IsLeftAlone && _owner.Records.All(
        record => record is { IsSettled: true, HasCopy: true, LateSince: null, Problem: null, Target: null, Retired: [] });

    /// <summary>True if the only copy is lost, and Hive says so.</summary>
    private bool NeedsBackup => (_volumeFaults.HasLostDisk || Checker.HasCopyTakenOver || Checker.Evidence.HasRestoredMachine)
        && _owner.Records.Any(record => record.Problem is { StopsPods: true, Offer: null });

    public void Go()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        Tick();
        _nodeFaults.Start();
        StoreSettings();
        if (_wasClockAhead) _world.Log.AppendWithClockAhead(ClockError);
        foreach (SimDrone drone in _world.Drones) drone.Start();
        new LeaderLoops(_world).Start();
        _volumeFaults.Start();
        _world.Own(_owner.RunAsync());
        if (_queens is not null) StartFaultsOf(_queens);
        RunFor(_world.Plan.Length);

        _nodeFaults.Heal();
        _volumeFaults.Heal();
        _queens?.Heal();
        if (_queens is { HasLostClaims: true }) return;
        Recover();
        if (NeedsBackup || Checker.HasCopyTakenOver) return;
        CheckRollout();
        CheckIdleness();
        CheckShownPods();
        if (_options.Scenario == Scenario.Standby && _options.Seed % SeedsPerLongAbsence == 0) CutOffPrimaryDuringAbsence();
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _world.Plan, broken, detail, _world.Trace.Digest, _timeline.Now, _timeline.Steps,
        [
            ("terms", _world.Log.Elections), ("faults", _nodeFaults.Strikes + _volumeFaults.Strikes), ("wishes", _owner.Wishes),
            ("failovers", Checker.Failovers), ("moves", Checker.Moves), ("rollbacks", Checker.Rollbacks),
            ("restored machines", Checker.Evidence.Restores), ("consents", Checker.Consents),
            ("setbacks", Checker.Setbacks), ("forks", Checker.Forks), ("containers started", _world.Running.Starts),
            .. _queens?.Counts ?? [], .. Operations?.Counts ?? [],
        ]);

    /// <summary>
    /// The primary's drone stops in order, and then its network fails. Its pods write until the absence ends.
    /// This takes longer than any pause between random faults, so it is a step of its own.
    /// </summary>
    private void CutOffPrimaryDuringAbsence()
    {
        string node = _owner.Records.First().Primary;
        SimDrone primary = _world.Drones.First(drone => drone.Name == node && drone.Process is not null);
        _world.Note($"nemesis: {primary} is cut off during an absence");
        primary.Process!.Stop(isShutdown: false, () =>
        {
            primary.IsCutOff = true;
            _timeline.After(Look, primary.Start);
        });
        TimeSpan end = _timeline.Now + TimeSpan.FromSeconds(NodeAbsence.Seconds) + Calm;
        while (_timeline.Now < end)
        {
            Checker.Write(volume: 0);
            RunFor(Look);
        }
    }

    private static PodsPlan DrawPlan(SimRandom random, RunOptions options)
    {
        PodsPlan plan = PodsPlan.Draw(random, options.Without, options.Length, options.Mutant);
        Faults own = StandbyNemesis.OwnFaults.Where(_ => !random.OneIn(3)).Aggregate(Faults.None, (all, fault) => all | fault);
        var length = TimeSpan.FromSeconds(random.Between(100, 300));
        Faults faults = plan.Faults | own;

        // Among many faults, a database seldom has a current standby that a restore could harm.
        bool isAboutRestores = random.OneIn(2);
        if (isAboutRestores) faults = (faults & FaultsBesideRestores(random)) | Faults.OldImages | Faults.LongOutage;
        bool hasRealQueens = options.Scenario == Scenario.Machines;
        if (hasRealQueens) faults &= ~MachineQueens.ReplacedFaults;
        return plan with
        {
            GoesBack = hasRealQueens,
            HasStandby = true,
            IsAboutNodes = false,
            Drones = random.Between(2, 5),
            Faults = faults & ~options.Without,
            Length = options.Length ?? length,
            BetweenFaults = TimeSpan.FromSeconds(random.Between(3, 30)),
            Think = TimeSpan.FromSeconds(random.Between(4, isAboutRestores ? 60 : 20)),
        };
    }

    private static Faults FaultsBesideRestores(SimRandom random) => Enum.GetValues<Faults>()
        .Where(fault => long.IsPow2((long)fault) && random.OneIn(5))
        .Aggregate(Faults.None, (all, one) => all | one);

    private StandbyOperators StartOperators(SimRandom random) =>
        new(_world, new OperationLeaders(_world, _nodeFaults, random.Fork()), random.Fork());

    private void StoreSettings()
    {
        ClusterSettings settings = ClusterSettings.Defaults.With(SettingTable.EvictAfter, _world.Plan.EvictAfter);
        var put = new MutateCommand(new PutOperation(StoredSettings.Key, settings.ToJson()));
        if (_world.Log.Consensus is not { } consensus)
        {
            _world.Log.Apply(put);
            return;
        }
        while (_world.Log.Store.Snapshot().Get(StoredSettings.Key) is null)
        {
            consensus.Propose(put, _ => { });
            RunFor(Look);
        }
    }

    /// <summary>The first snapshot of the machines has the claims. The scenario "pods" has queens that forget claims.</summary>
    private void StartFaultsOf(MachineQueens queens)
    {
        while (!_owner.HasVolumes && _timeline.Now < _world.Plan.Length) RunFor(Look);
        if (_owner.HasVolumes) queens.StartFaults();
    }

    private void Recover()
    {
        TimeSpan end = _timeline.Now + Recovery;
        RunFor(Calm);
        do
        {
            Violation.Unless(_timeline.Now < end, "volumes-recover", DescribeRecords);
            _nodeFaults.Settle();
            _queens?.Settle();
            _world.Own(_owner.SettleAsync());
            RunFor(Calm);
        }
        while (!IsWell && !NeedsBackup);
    }

    private void CheckRollout()
    {
        Dictionary<string, BigInteger> before = [];
        foreach ((PersistentVolume volume, StandbyRecord record) in _owner.Volumes.Zip(_owner.Records))
        {
            // An idle database may have resumed on older files, and has not used them since.
            string folder = LocalStorage.FolderOf(volume)!;
            SimDrone primary = _world.Names.HolderOf(record.Primary)!;
            before[folder] = primary.Disk.Claims.Images.LinkedFiles(folder)!.Writes;
            Checker.Uses(primary, folder, before[folder]);
            Checker.LedgerOf(folder).CheckStart(primary.Name, before[folder]);
        }
        _world.Own(_owner.RollOutAsync());
        _owner.BusyClaims = 0;
        RunFor(Calm);

        foreach ((PersistentVolume volume, StandbyRecord record) in _owner.Volumes.Zip(_owner.Records))
        {
            string folder = LocalStorage.FolderOf(volume)!;
            SimImage image = _world.Names.HolderOf(record.Primary)!.Disk.Claims.Images.ByFolder[folder];
            SimSnapshot? saved = record.UndoPoints is [.., var last] ? image.Snapshots.GetValueOrDefault(last.Snapshot) : null;
            Violation.Unless(saved?.Writes == before[folder], "rollout-has-its-snapshot", DescribeRecords);
        }
    }

    private void CheckIdleness()
    {
        (long, long) before = (_leaders.Messages, Checker.RecordWrites);
        RunFor(Calm);
        Violation.Unless(before == (_leaders.Messages, Checker.RecordWrites), "idle-volume-rests", DescribeRecords);
        Violation.Unless(IsWell, "volumes-recover", DescribeRecords);
    }

    private void CheckShownPods()
    {
        string[] wrong = [.. new RestChecker(_world).Containers(_world.Witness.View)];
        Violation.Unless(wrong.Length == 0, "shown-pods-run", () => string.Join('\n', wrong));
    }

    private string DescribeRecords() =>
        string.Join('\n', [.. _owner.Records.Select(StandbyJson.Write), _leaders.DescribeAnswers(), Operations?.DescribeRunning()]);

    private void Tick() => _timeline.After(Beat, () =>
    {
        _queens?.Look();
        _world.Log.Tick();
        _leaders.Tick();
        Operations?.Look();
        Tick();
    });

    private void RunFor(TimeSpan length)
    {
        TimeSpan end = _timeline.Now + length;
        while (_timeline.Now < end)
        {
            _timeline.RunUntil(_timeline.Now + Look < end ? _timeline.Now + Look : end);
            _world.ThrowFailures();
            Checker.Evidence.Look();
            Checker.CheckKept();
            _world.Rollbacks.Check();
        }
    }
}
