using Hive.Api.Tunnels;
using Hive.Features.Standby;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.Pods.Queens;
using Hive.Simulation.World;
using Hive.Standby;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Simulation.Failovers;

/// <summary>Runs a <see cref="StandbyKeeper"/> for each term, and carries the queens' calls to the drones.</summary>
internal sealed class StandbyLeaders(PodsWorld world, SimRandom random) : IStandbyDrones
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2), SnapshotTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(60);

    private readonly DronePorts _ports = new(world, random.Fork());
    private readonly SortedDictionary<string, ReplicaAnswer?> _lastAnswers = new(StringComparer.Ordinal);

    /// <summary>Queens that go back use a term again. Its former keeper has ended with their processes.</summary>
    private readonly Dictionary<Term, StandbyKeeper> _keepers = [];
    private ApiServer? _api;
    private Term? _led;

    /// <summary>The number of orders and reports in all calls.</summary>
    public long Messages { get; private set; }

    private StandbyServices Services =>
        new(world.Queen, world.Api.Storage, world.Api.Store, world.Api.Remover, this, world.Time, NullLogger.Instance)
        {
            Mutant = Mutations.Of<StandbyMutant>(world.Plan.Mutant),
        };

    public string DescribeAnswers() => string.Join('\n', _lastAnswers.Select(last => $"{last.Key}: {StandbyJson.Write(last.Value)}"));

    /// <summary>Starts the loop of a new leader.</summary>
    public void Tick()
    {
        if (_api != world.Api) StartApi();
        if (world.AreQueensAway) _led = null;
        if (world.AreQueensAway || world.Log.Leader is null || _led == world.Log.Term) return;
        _led = world.Log.Term;
        world.Own(LeadAsync(world.Log.Term));
    }

    public async Task<ReplicaAnswer?> TryAskAsync(
        DroneAddress drone, ReplicaOrder[] orders, bool wantsIdleCopies, CancellationToken cancellation)
    {
        if (world.Plan.Mutant == Mutant.PrimaryIsNotCompared) orders = [.. orders.Select(order => order with { AdmitsMounts = false })];
        Task<ReplicaAnswer?> CallAsync() => _ports.TryCallAsync<ReplicaAnswer>(
            drone.Host, IsReached, AskTimeout, async volumes => await volumes.FollowAsync(orders, wantsIdleCopies, cancellation));

        bool isRepeated = world.Has(Faults.LateOrders) && random.OneIn(20);
        if (isRepeated) world.Timeline.After(random.Between(AskTimeout, LongestDelay), () => world.Own(CallAsync()));
        ReplicaAnswer? answer = await CallAsync();
        Messages += orders.Length + (answer?.Replicas.Count ?? 0);
        _lastAnswers[drone.Node] = answer;
        if (world.Trace.Prints) world.Note($"{drone.Node} reports {Describe(answer)}");
        if (answer is null) return null;
        return answer with { Replicas = answer.Replicas.ToDictionary(pair => pair.Key, pair => Mutate(pair.Value)) };
    }

    public Task<SnapshotId?> TrySnapshotAsync(DroneAddress primary, string folder, CancellationToken cancellation) => _ports.TryCallAsync(
        primary.Host, IsReached, SnapshotTimeout,
        volumes => volumes.Find(folder)?.TrySnapshotAsync(cancellation) ?? Task.FromResult<SnapshotId?>(null));

    /// <summary>Shortens each record to its serial, because the trace has the records already.</summary>
    private static string Describe(ReplicaAnswer? answer) => answer is null ? "nothing" : string.Join("; ", answer.Replicas.Select(
        one => $"{one.Key} under {one.Value.Record?.Serial}: {StandbyJson.Write(one.Value with { Record = null })}"));

    /// <summary>A drone refuses the calls of another epoch.</summary>
    private bool IsReached(SimDrone drone) => !drone.IsCutOff && !drone.IsClosedToLeader && drone.Disk.History.Epoch == world.Log.Epoch;

    private void StartApi()
    {
        (_api, _led) = (world.Api, null);
        _api.PrepareWritesBy(new RolloutSnapshots(Services));
    }

    private ReplicaReport Mutate(ReplicaReport report) => world.Plan.Mutant switch
    {
        Mutant.PrimaryIsNotCompared => report with { Mount = null },
        Mutant.PromotedSnapshotIsNotCompared => report with { Protected = null },
        _ => report,
    };

    private async Task LeadAsync(Term term)
    {
        var keeper = new StandbyKeeper(Services, term, LoopRun.Unsupervised(world.Time, CancellationToken.None));
        int deposedRounds = world.Has(Faults.DeposedWrites) ? random.Between(1, 10) : 1;
        ApiServer api = world.Api;
        _keepers[term] = keeper;
        while (deposedRounds > 0 && !world.AreQueensAway && api == world.Api && _keepers[term] == keeper)
        {
            await keeper.TryRoundAsync();
            await world.Time.After(keeper.Pause);
            if (world.Log.Term != term) deposedRounds--;
        }
    }
}
