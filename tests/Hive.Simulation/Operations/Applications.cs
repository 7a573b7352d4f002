using Hive.Control;
using Hive.Objects;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Operations;

/// <summary>Three applications that write rows. Each has a claim of its own name.</summary>
internal sealed class Applications(PodsWorld world, SimRandom random)
{
    public const string Space = "default";

    /// <summary>A Deployment.</summary>
    private const string Managed = "managed";

    /// <summary>A pod without a controller.</summary>
    private const string Bare = "bare";

    /// <summary>A pod without a controller whose PriorityClass is deleted, so that admission refuses a successor.</summary>
    private const string Outdated = "outdated";

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(700);

    public PersistentVolume[] Volumes => [.. world.Witness.View.All<PersistentVolume>().Select(stored => stored.Value)];

    public bool AreRunning => new[] { Managed, Bare }.All(name => Containers.Any(one => one.Container.Name == name));

    private IEnumerable<(SimDrone Drone, SimContainer Container)> Containers =>
        world.Drones.SelectMany(drone => drone.Runtime.Running.Select(container => (drone, container)));

    public async Task CreateAsync()
    {
        foreach (string name in new[] { Managed, Bare, Outdated }) await EnsureAsync(ClaimOf(name));
        await EnsureAsync(new PriorityClass { Metadata = new() { Name = Outdated } });
        await EnsureAsync(PodOf(Outdated) with { Spec = SpecOf(Outdated) with { PriorityClassName = Outdated } });
        await EnsureAsync(PodOf(Bare));
        await EnsureAsync(DeploymentOf(Managed));
        while (world.Witness.View.Find<PriorityClass>("", Outdated) is not null) await world.Api.DeleteAsync<PriorityClass>("", Outdated);
        Write();
    }

    /// <summary>The owner brings back a pod whose loss it has allowed.</summary>
    public async Task ReviveAsync(OperationChecker checker)
    {
        if (checker.Owes(Bare)) return;
        Pod? present = world.Witness.View.Find<Pod>(Space, Bare)?.Value;
        if (present is null) await world.Api.CreateAsync(PodOf(Bare));
        else if (PodStatuses.HasEnded(present)) await world.Api.DeleteAsync<Pod>(Space, Bare);
    }

    private static PersistentVolumeClaim ClaimOf(string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = Space },
        Spec = new PersistentVolumeClaimSpec
        {
            AccessModes = ["ReadWriteOnce"],
            Resources = new() { Requests = OrdinalMap<Quantity>.Empty.With("storage", Quantity.Parse("1Gi")) },
        },
    };

    private void Write() => world.Timeline.After(Period, () =>
    {
        if (world.IsHealed) return;
        foreach ((SimDrone drone, SimContainer container) in Containers) world.Data.Started(drone, container);
        Write();
    });

    private PodSpec SpecOf(string name) => new()
    {
        Containers = [new() { Name = name, Image = "db:1" }],
        Volumes = [new Volume { Name = "data", PersistentVolumeClaim = new() { ClaimName = name } }],
        TerminationGracePeriodSeconds = random.Pick([1, 5, 20]),
    };

    private Pod PodOf(string name) => new() { Metadata = new() { Name = name, Namespace = Space }, Spec = SpecOf(name) };

    private Deployment DeploymentOf(string name)
    {
        var labels = StringMap.Of(("app", name));
        var spec = new DeploymentSpec
        {
            Replicas = 1,
            Selector = new() { MatchLabels = labels },
            Template = new() { Metadata = new() { Labels = labels }, Spec = SpecOf(name) },
        };
        return new Deployment { Metadata = new() { Name = name, Namespace = Space }, Spec = spec };
    }

    private async Task EnsureAsync<T>(T value) where T : HiveObject
    {
        while (world.Witness.View.Find<T>(value.Namespace, value.Name) is null)
        {
            world.Note($"user: creates {value.Name} {await world.Api.CreateAsync(value)}");
            await world.Time.After(Period / 10);
        }
    }
}
