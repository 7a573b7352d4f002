using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>
/// The settings of the garbage collector determine how long a large store pauses; see
/// Directory.Build.targets.
/// </summary>
public sealed class CollectorTests
{
    [Fact]
    public async Task The_binary_has_concurrent_garbage_collection()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, plain: true);
        using var http = new HttpClient(Probe.Handler());

        string variables = await http.GetStringAsync(new Uri($"http://{cluster.EtcdAddress("queen-1", plain: true)}/debug/vars"));

        JsonNode settings = JsonNode.Parse(variables)!["gc"]!;
        // Without the server collector, concurrent collection would end after 20 s of inactivity. One processor cannot have it.
        Assert.Equal(Environment.ProcessorCount > 1, (bool)settings["IsServerGC"]!);
        Assert.Equal(1, (int)settings["HeapCount"]!);
        Assert.True((bool)settings["NoAffinitize"]!, variables);
        Assert.Equal(4 << 20, (int)settings["GCGen0MaxBudget"]!);
        Assert.True((bool)settings["ConcurrentGC"]!, variables);
        Assert.Equal("SustainedLowLatency", (string?)settings["LatencyMode"]);
    }
}
