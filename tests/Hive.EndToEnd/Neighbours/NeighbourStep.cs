using Hive.Client.Kubernetes;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Neighbours;

/// <summary>One thing that the editor does. In the mixed suite, the editor and its neighbour exist only during the step.</summary>
internal sealed record NeighbourStep(string Name, Func<NeighbourRun, int[], Task> RunAsync) : MixableStep(Name)
{
    private const int MixedSeeds = 10;

    public override bool MayFailOrders => false;

    /// <summary>The neighbour calls from its pods' network namespaces, which it finds in the folder of this runtime.</summary>
    public override bool Fits(Runtime runtime) => runtime == Runtime.Process;

    public override async Task MixAsync(Turn turn)
    {
        Machine first = turn.Rack.Machines[0];
        using KubernetesClient client = turn.Rack.Connect();
        var cluster = new ClusterAccess(turn.Rack.Site, client, turn.Rack.Profile);
        string drone = Path.Join(first.Root, first.Disk, first.Node);
        await using (var run = new NeighbourRun(cluster, drone, [Rack.PeerPort, Rack.ApiPort, Rack.DronePort], Poll.Limit))
        {
            await run.StartAsync();
            await RunAsync(run, [.. Enumerable.Range(turn.Seed, MixedSeeds)]);
        }
        await RemoveAsync(turn);
    }

    protected override Task HealAsync(Turn turn) => RemoveAsync(turn);

    private static async Task RemoveAsync(Turn turn)
    {
        (await turn.Rack.KubectlAsync(null, "delete", "namespace", EditorObjects.Namespace, "--ignore-not-found")).Must();
        (await turn.Rack.KubectlAsync(null, "delete", "pods,services,ingresses,networkpolicies", "--selector", "app")).Must();
    }
}
