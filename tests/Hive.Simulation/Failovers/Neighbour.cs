using Hive.Control;
using Hive.Objects;
using Hive.Simulation.Pods;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>
/// Another application on one node, beside which the scheduler does not place the database. It takes
/// most of the node's CPU, or refuses the database by an anti-affinity.
/// </summary>
internal sealed class Neighbour(PodsWorld world, SimRandom random)
{
    public const string Name = "neighbour";

    private const string Space = "default", HostName = "kubernetes.io/hostname";

    /// <summary>Two pods with this request do not fit on one node.</summary>
    public ResourceRequirements Resources =>
        new() { Requests = OrdinalMap<Quantity>.Empty.With("cpu", Quantity.Parse($"{world.Plan.MilliCpu * 3 / 5}m")) };

    public bool IsPresent => world.Witness.View.Find<Pod>(Space, Name) is not null;

    public Task<string> ArriveAsync(string node, string database)
    {
        var apart = new PodAffinityTerm { TopologyKey = HostName, LabelSelector = new() { MatchLabels = StringMap.Of(("app", database)) } };
        bool takesCpu = random.OneIn(2);
        var spec = new PodSpec
        {
            Containers = [new() { Name = Name, Image = "neighbour:1", Resources = takesCpu ? Resources : new() }],
            NodeSelector = StringMap.Of((HostName, node)),
            Affinity = takesCpu ? null : new() { PodAntiAffinity = new() { RequiredDuringSchedulingIgnoredDuringExecution = [apart] } },
        };
        world.Note($"user: starts a neighbour on {node}");
        return world.Api.CreateAsync(new Pod { Metadata = new() { Namespace = Space, Name = Name }, Spec = spec });
    }

    public async Task LeaveAsync()
    {
        if (IsPresent) await world.Api.DeleteAsync<Pod>(Space, Name);
    }
}
