using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>What the cluster file says about a drone's machine reaches its node.</summary>
public sealed class DroneEntryTests
{
    [Fact]
    public async Task Node_is_created_with_its_taints_and_admits_its_kernel_parameters()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        cluster.Description["drones"]![0]!["taints"] = new JsonArray("dedicated=db:NoSchedule");
        cluster.Description["drones"]![0]!["allowedSysctls"] = new JsonArray("net.core.*");
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "cluster.json"), cluster.Description.ToJsonString());
        await cluster.StartAllAsync();
        async Task<string> KubectlAsync(params string[] words) => (await cluster.KubectlAsync(words)).Must().Output;

        await KubectlAsync("run", "tuned", "--image=hive.io/pause:1", "--overrides",
            """{"spec":{"nodeName":"drone-1","securityContext":{"sysctls":[{"name":"net.core.somaxconn","value":"99"}]}}}""");

        Assert.Equal("db", await KubectlAsync("get", "node", "drone-1", "-o", "jsonpath={.spec.taints[?(@.key=='dedicated')].value}"));
        // The process runtime gets the pod, and then says that it has no kernel parameters.
        await cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/events", "asks for kernel parameters");
    }
}
