using Hive.TestKit.Racks;

namespace Hive.Benchmarks.Rivals;

/// <summary>Docker Swarm with three managers.</summary>
internal sealed class SwarmCluster(string logs) : DockerMachines(logs)
{
    /// <summary>With a name in place of this id, each start would first try a registry.</summary>
    private string _imageId = "";

    public override Task AddServiceAsync(string name, string seconds, bool isOnEachMachine)
    {
        string mode = isOnEachMachine ? "global" : "replicated";
        return RunAsync($"docker service create --detach --no-resolve-image --name {name} --mode {mode} {_imageId} sleep {seconds}");
    }

    protected override async Task FormClusterAsync()
    {
        _imageId = await RunAsync($"docker images --quiet --no-trunc {IOrchestrator.Image}");
        await RunAsync($"docker swarm init --advertise-addr {Site.Address(1)}");
        string token = await RunAsync("docker swarm join-token --quiet manager");
        foreach (Machine machine in Machines.Skip(1))
        {
            (await machine.RunAsync($"docker swarm join --token {token} {Site.Address(1)}:2377")).Must();
        }
    }
}
