using Hive.Objects;
using Hive.Operations;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.Pods.Queens;
using Hive.Simulation.World;

namespace Hive.Simulation.Operations;

/// <summary>
/// Runs one seed of the scenario "operations". After the faults, the leader must finish the work alone.
/// The owner then follows the advice for what only a user may do, and all applications must run.
/// </summary>
internal sealed class OperationsRun : IRun
{
    /// <summary>The other faults of "pods" copy machines or restore the queens. They take data away by themselves.</summary>
    private const Faults PossibleFaults = Faults.DeposedWrites | Faults.SlowModel | Faults.SlowAnswers | Faults.LostAnswers
        | Faults.BrokenWatches | Faults.CutOff | Faults.DroneCrash | Faults.CrashInStep | Faults.Freeze | Faults.Reboot
        | Faults.RuntimeAway | Faults.SlowRuntime | Faults.LostOutcomes | Faults.AppCrash | Faults.Shutdown | Faults.LateLooks;

    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(5);

    /// <summary>Enough to adopt a move, to wait for an obstacle, and to give up.</summary>
    private static readonly TimeSpan Alone = TimeSpan.FromMinutes(5);

    /// <summary>Longer than the back-off of a container.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromMinutes(9);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly PodsWorld _world;
    private readonly PodsNemesis _nemesis;
    private readonly OperationLeaders _leaders;
    private readonly Applications _applications;
    private readonly Operators _operators;

    public OperationsRun(RunOptions options)
    {
        _options = options;
        var random = new SimRandom(options.Seed);
        PodsPlan plan = DrawPlan(random.Fork(), options);
        _world = new PodsWorld(_timeline, new Trace(_timeline, options.Trace), random.Fork(), plan);
        ControlMember[] members = [.. Enumerable.Range(1, 2).Select(
            number => new ControlMember(number, _world.Log, _timeline, random.Fork(), plan, _world.Coverage))];
        for (int number = 0; number < plan.Drones; number++) SimDrone.Add($"n{number}", new DroneDisk(), _world, random.Fork());
        _nemesis = new PodsNemesis(_world, random.Fork(), members);
        _leaders = new OperationLeaders(_world, _nemesis, random.Fork());
        _applications = new Applications(_world, random.Fork());
        _operators = new Operators(_world, _leaders, _applications, random.Fork());
    }

    private OperationChecker Checker => _leaders.Checker;

    private bool IsIdle => Checker.Running.Length == 0 && _applications.Volumes.All(volume => ClaimMove.FindUnfinished(volume) is null);

    public void Go()
    {
        SynchronizationContext.SetSynchronizationContext(null);
        Tick();
        _nemesis.Start();
        foreach (SimDrone drone in _world.Drones) drone.Start();
        new LeaderLoops(_world).Start();
        _world.Own(_operators.RunAsync());
        RunUntil(_world.Plan.Length, () => false);

        _nemesis.Heal();
        RunUntil(Look, () => false);
        _nemesis.Settle();
        RunUntil(Alone, () => IsIdle);
        Checker.CheckRest();
        CheckHolds();
        Recover();
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _world.Plan, broken, detail, _world.Trace.Digest, _timeline.Now, _timeline.Steps,
        [
            ("terms", _world.Log.Elections), ("faults", _nemesis.Strikes), ("wishes", _operators.Wishes),
            .. Checker.Counts, ("rows", _world.Data.Rows),
        ]);

    private static PodsPlan DrawPlan(SimRandom random, RunOptions options)
    {
        PodsPlan plan = PodsPlan.Draw(random, options.Without, options.Length, options.Mutant);
        var length = TimeSpan.FromSeconds(random.Between(60, 200));
        return plan with
        {
            IsAboutNodes = false,
            Drones = random.Between(2, 5),
            MilliCpu = 4000,
            EvictAfter = "5m",
            Faults = ((plan.Faults & PossibleFaults) | Faults.LeaderChange) & ~options.Without,
            Length = options.Length ?? length,
            BetweenFaults = TimeSpan.FromSeconds(random.Between(2, 20)),
            Think = TimeSpan.FromSeconds(random.Between(1, 6)),
        };
    }

    private void CheckHolds()
    {
        foreach (ClaimMove move in _applications.Volumes.Select(ClaimMove.FindUnfinished).OfType<ClaimMove>())
        {
            Violation.Unless(Checker.HasOperation(move.Claim), "no-claim-stays-held", move.Describe);
        }
    }

    private void Recover()
    {
        TimeSpan end = _timeline.Now + Recovery;
        do
        {
            _nemesis.Settle();
            _world.Own(_operators.FollowAdviceAsync());
            RunUntil(Look * 2, () => false);
        }
        while (_timeline.Now < end && !(IsIdle && _applications.AreRunning));
        Checker.CheckPods();
        Violation.Unless(IsIdle && _applications.AreRunning, "applications-recover", Checker.DescribeRunning);
    }

    private void Tick() => _timeline.After(Beat, () =>
    {
        _world.Log.Tick();
        Checker.Look();
        Tick();
    });

    private void RunUntil(TimeSpan longest, Func<bool> hasArrived)
    {
        TimeSpan end = _timeline.Now + longest;
        while (_timeline.Now < end && !hasArrived())
        {
            _timeline.RunUntil(_timeline.Now + Look / 5);
            _world.ThrowFailures();
            _world.Data.Check();
        }
    }
}
