using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Releases before 0.3.0 gave a pod its host port even if a program of the machine listened there.</summary>
public sealed class InheritedPortTests : IAsyncLifetime
{
    private const string Node = "drone-1";

    private readonly int _port = FreePorts.Take(1)[0];
    private TestCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        Needs.Root();
        Needs.Installed("nft");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Host_port_from_before_the_upgrade_stays_with_its_namespace()
    {
        await RunAsync("default", "old");
        await _cluster.KillAsync(Node);
        WriteRecordsAsEarlierRelease();
        using var program = new TcpListener(IPAddress.Any, _port);
        program.Start();
        _cluster.Start(Node);
        await DeleteAsync("default", "old");

        // The node's memory alone would not be enough.
        await _cluster.KillAsync(Node);
        _cluster.Start(Node);
        string heir = await RunAsync("default", "heir");
        Assert.Contains($"{heir} . 8080", await RulesAsync(), StringComparison.Ordinal);

        await DeleteAsync("default", "heir");
        string stranger = await RunAsync("kube-public", "stranger");
        Assert.DoesNotContain($"{stranger} . 8080", await RulesAsync(), StringComparison.Ordinal);
    }

    private static async Task<string> RulesAsync() => (await Tool.RunAsync("nft", ["list", "ruleset"])).Must().Output;

    private string[] Records() => Directory.GetFiles(Path.Combine(_cluster.Folder, Node, "network"), "*.json");

    private void WriteRecordsAsEarlierRelease()
    {
        foreach (string file in Records())
        {
            JsonObject record = JsonNode.Parse(File.ReadAllText(file))!.AsObject();
            Assert.True(record.Remove("Owner"));
            File.WriteAllText(file, record.ToJsonString());
        }
    }

    /// <summary>Returns the pod's address.</summary>
    private async Task<string> RunAsync(string space, string name)
    {
        JsonNode pod = JsonNode.Parse($$"""
            {"metadata": {"name": "{{name}}"}, "spec": {"terminationGracePeriodSeconds": 1, "containers": [{"name": "c",
             "image": "hive.io/host:1", "command": ["sleep", "600"], "ports": [{"containerPort": 8080, "hostPort": {{_port}} }]}]} }
            """)!;
        Assert.True((await _cluster.Client.CreateAsync($"/api/v1/namespaces/{space}/pods", pod.AsObject(), default)).Ok);
        JsonNode ready = await _cluster.Client.UntilAsync(PathOf(space, name), one => one.IsReady(), $"{name} is ready");
        return $"{ready["status"]!["podIP"]}";
    }

    private async Task DeleteAsync(string space, string name)
    {
        Assert.True((await _cluster.Client.DeleteAsync(PathOf(space, name), null, default)).Ok);
        await _cluster.Client.UntilGoneAsync(PathOf(space, name));
        await Poll.UntilAsync(() => Records().Length == 0, "the node has released the pod's port");
    }

    private static string PathOf(string space, string name) => $"/api/v1/namespaces/{space}/pods/{name}";
}
