using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>What a drone's network gets of the nodes.</summary>
public sealed class NodeOutlineTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Nodes = "/api/v1/nodes";

    private static string Node(string name, string ready, int second) => $$"""
        {"metadata":{"name":"{{name}}","labels":{"hive.io/tunnel":"true","team":"a"} },"spec":{"podCIDR":"10.42.1.0/24"},
         "status":{"capacity":{"cpu":"2"},"addresses":[{"type":"InternalIP","address":"192.0.2.1"}],
          "conditions":[{"type":"Ready","status":"{{ready}}","lastHeartbeatTime":"2026-01-01T00:00:0{{second}}Z"}]} }
        """;

    private static string Describe(JsonNode? line) => $"{line!["type"]} {line["object"]!["status"]!["conditions"]![0]!["status"]}";

    [Fact]
    public async Task List_has_only_what_the_network_needs()
    {
        await api.PostAsync(Nodes, Node("listed", "True", 1));

        JsonNode list = await api.GetAsync(Nodes + "?fieldSelector=metadata.name%3Dlisted", accept: NodeOutline.Accept);

        JsonNode node = Assert.Single(list["items"]!.AsArray())!;
        Assert.Equal("""{"hive.io/tunnel":"true"}""", node["metadata"]!["labels"]!.ToJsonString());
        Assert.Equal("10.42.1.0/24 192.0.2.1", $"{node["spec"]!["podCIDR"]} {node["status"]!["addresses"]![0]!["address"]}");
        Assert.Null(node["status"]!["capacity"]);
    }

    [Fact]
    public async Task Second_list_shows_a_changed_node_as_it_is_now()
    {
        async Task<string[]> ListAsync() =>
        [
            .. (await api.GetAsync(Nodes, accept: NodeOutline.Accept))["items"]!.AsArray()
                .Select(node => $"{node!["metadata"]!["name"]} {node["status"]!["conditions"]![0]!["status"]}")
                .Where(line => line.StartsWith("twice", StringComparison.Ordinal)),
        ];
        await api.PostAsync(Nodes, Node("twice-a", "True", 1));
        await api.PostAsync(Nodes, Node("twice-b", "True", 1));
        Assert.Equal(["twice-a True", "twice-b True"], await ListAsync());

        await api.PutAsync(Nodes + "/twice-b/status", Node("twice-b", "False", 2));

        Assert.Equal(["twice-a True", "twice-b False"], await ListAsync());
    }

    [Fact]
    public async Task Other_requests_get_the_second_choice_of_the_header()
    {
        await api.PostAsync(Nodes, Node("single", "True", 1));

        Assert.NotNull((await api.GetAsync(Nodes + "/single", accept: NodeOutline.Accept))["status"]!["capacity"]);
        Assert.Equal("NamespaceList", $"{(await api.GetAsync("/api/v1/namespaces", accept: NodeOutline.Accept))["kind"]}");
    }

    [Fact]
    public async Task Watch_skips_heartbeats_also_when_it_is_resumed()
    {
        string from = $"{Nodes}?watch=true&resourceVersion=";
        JsonNode list = await api.GetAsync(Nodes, accept: NodeOutline.Accept);
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, $"{from}{list["metadata"]!["resourceVersion"]}",
            NodeOutline.Accept);

        JsonNode made = await api.PostAsync(Nodes, Node("watched", "True", 1));
        await api.PutAsync(Nodes + "/watched/status", Node("watched", "True", 2));
        await api.PutAsync(Nodes + "/watched/status", Node("watched", "False", 3));
        await api.PutAsync(Nodes + "/watched/status", Node("watched", "False", 4));
        await api.DeleteAsync(Nodes + "/watched");

        Assert.Equal("ADDED True", Describe(await watch.NextAsync()));
        await using WatchReader resumed = await WatchReader.OpenAsync(api.Admin, $"{from}{made["metadata"]!["resourceVersion"]}",
            NodeOutline.Accept);
        foreach (WatchReader each in new[] { watch, resumed })
        {
            Assert.Equal("MODIFIED False", Describe(await each.NextAsync()));
            Assert.Equal("DELETED False", Describe(await each.NextAsync()));
        }
    }
}
