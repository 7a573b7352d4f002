using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive config</c> changes a running cluster.</summary>
public sealed class ConfigTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private TestCluster Cluster => small.Cluster;

    [Fact]
    public async Task New_cluster_does_not_fence_and_lists_every_setting()
    {
        Assert.Equal("false", (await HiveAsync("config", "get", "fenceStatefulSets")).Trim());
        string all = await HiveAsync("config", "get");
        Assert.All(SettingTable.All, setting => Assert.Contains(setting.Name, all, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("evictAftre", "1m", "did you mean \"evictAfter\"?")]
    [InlineData("nodeTimeout", "1s", "from 3s to 5m")]
    [InlineData("nodePortRange", "9-8", "such as 20000-32767")]
    [InlineData("certificateNames", "k8s.example,10.0.0.256", "cannot have the entry \"10.0.0.256\"")]
    public async Task Mistake_is_refused_by_command_and_server_and_changes_nothing(string name, string value, string problem)
    {
        ToolResult refused = await Cluster.HiveAsync("config", "set", name, value);
        using KubernetesClient client = Cluster.Kubernetes();
        ApiAnswer answer = await client.PatchAsync(
            "/hive/v1/settings", new JsonObject { ["standInAfter"] = "9s", [name] = value }, KubernetesClient.MergePatch, default);

        Assert.Equal((2, 400), (refused.ExitCode, answer.Code));
        Assert.Contains(problem, refused.Error, StringComparison.Ordinal);
        Assert.Contains(problem, answer.Message, StringComparison.Ordinal);
        Assert.Equal("0s", (await HiveAsync("config", "get", "standInAfter")).Trim());
    }

    [Fact]
    public async Task Domain_that_would_hide_a_record_is_refused()
    {
        await HiveAsync("config", "set", "dnsRecords", "nas.lan=192.168.1.5");

        (await Cluster.HiveAsync("config", "set", "clusterDomain", "lan")).MustFail("nas.lan in dnsRecords is in the cluster's domain lan");

        Assert.Equal("cluster.local", (await HiveAsync("config", "get", "clusterDomain")).Trim());
    }

    [Fact]
    public async Task Drone_of_a_release_without_settings_is_named()
    {
        using KubernetesClient client = Cluster.Kubernetes();
        const string Old = """{"metadata":{"name":"old"},"status":{"nodeInfo":{"kubeletVersion":"v1.33.0+hive0.1.0"}}}""";
        Assert.True((await client.CreateAsync("/api/v1/nodes", JsonNode.Parse(Old)!.AsObject(), default)).Ok);

        ToolResult set = (await Cluster.HiveAsync("config", "set", "dnsForwarders", "corp.test=127.0.0.1:5353")).Must();

        Assert.EndsWith("until they are upgraded: old", set.Error.Trim(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Service_gets_its_node_port_from_the_range_and_keeps_it_when_the_range_changes()
    {
        await HiveAsync("config", "set", "nodePortRange", "8100-8100");
        await KubectlAsync("create", "service", "nodeport", "low", "--tcp=80");
        await HiveAsync("config", "unset", "nodePortRange");

        await KubectlAsync("patch", "service", "low", "-p", """{"spec":{"ports":[{"name":"second","port":81}]}}""");

        string[] ports = (await KubectlAsync("get", "service", "low", "-o", "jsonpath={.spec.ports[*].nodePort}")).Split(' ');
        Assert.Equal((2, 1), (ports.Length, ports.Count(port => port == "8100")));
    }

    [Fact]
    public async Task Node_follows_the_settings_for_pods_and_memory()
    {
        await HiveAsync("config", "set", "reservedMemory", "300Mi");
        await HiveAsync("config", "set", "maxPods", "40");

        await Cluster.Client.UntilAsync("/api/v1/nodes/drone-1", node => $"{node["status"]?["allocatable"]?["pods"]}" == "40", "40 pods");
        Quantity reserved = Quantity.Parse(await OfNodeAsync("capacity.memory")) - Quantity.Parse(await OfNodeAsync("allocatable.memory"));
        Assert.True(reserved >= Quantity.Parse("300Mi"), reserved.ToString());
    }

    [Fact]
    public async Task New_session_lasts_as_long_as_the_node_timeout()
    {
        await HiveAsync("config", "set", "nodeTimeout", "1m");
        using KubernetesClient client = Cluster.Kubernetes();
        ApiAnswer node = await client.CreateAsync("/api/v1/nodes",
            JsonNode.Parse("""{"apiVersion":"v1","kind":"Node","metadata":{"name":"other"}}""")!.AsObject(), default);

        ApiAnswer session = await client.CreateAsync("/hive/v1/drones/other/session",
            new JsonObject { ["nodeUid"] = (string?)node.Body?["metadata"]?["uid"], ["bootId"] = "boot" }, default);

        Assert.Equal(60, (int?)session.Body?["ttlSeconds"]);
    }

    private Task<string> OfNodeAsync(string field) => KubectlAsync("get", "node", "drone-1", "-o", $"jsonpath={{.status.{field}}}");

    private async Task<string> HiveAsync(params string[] words) => (await Cluster.HiveAsync(words)).Must().Output;

    private async Task<string> KubectlAsync(params string[] words) => (await Cluster.KubectlAsync(words)).Must().Output;
}
