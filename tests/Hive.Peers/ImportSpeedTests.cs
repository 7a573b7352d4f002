using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Peers;

[CollectionDefinition(nameof(ImportSpeedTests), DisableParallelization = true)]
public sealed class Alone;

/// <summary>The time of a large import. <c>HIVE_PEER_PROGRAM</c> names another build than the managed one.</summary>
[Collection(nameof(ImportSpeedTests))]
public sealed class ImportSpeedTests(Servers servers, ITestOutputHelper output) : IClassFixture<Servers>
{
    private const int Namespaces = 100, ObjectsEach = 100;

    [Fact]
    public async Task Ten_thousand_objects_are_imported()
    {
        await Parallel.ForAsync(0, Namespaces, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (space, _) =>
        {
            await CreateAsync("/api/v1/namespaces", $"space-{space}", "{}");
            for (int at = 1; at < ObjectsEach; at++)
            {
                var (path, body) = ObjectAt(at, $"namespaces/space-{space}");
                await CreateAsync(path, $"object-{at}", body);
            }
        });
        await using TestCluster next = await TestCluster.CreateAsync(
            Environment.GetEnvironmentVariable("HIVE_PEER_PROGRAM") ?? Tool.Hive, [], queens: 1, drones: 0);
        await next.StartAllAsync();

        var watch = Stopwatch.StartNew();
        ToolResult result = await next.HiveAsync("import", "--from-kubeconfig", servers.KubeConfig);
        TimeSpan taken = watch.Elapsed;

        string summary = result.Must().Output.TrimEnd().Split('\n')[^1];
        using Process queen = Process.GetProcessById(next.ProcessId("queen-1"));
        output.WriteLine($"{summary} {taken.TotalSeconds:0.0} s; the queen computed {queen.TotalProcessorTime.TotalSeconds:0.0} s; "
            + $"load {await File.ReadAllTextAsync("/proc/loadavg")}");
        Assert.InRange(int.Parse(summary.Split(' ')[0]), Namespaces * ObjectsEach, int.MaxValue);
    }

    /// <summary>A tenth are Deployments, a tenth Services, a tenth custom resources, and the others hold a kilobyte of data.</summary>
    private static (string Path, string Body) ObjectAt(int at, string space) => (at % 10) switch
    {
        0 => ($"/apis/apps/v1/{space}/deployments", $$"""
            {"spec": {"selector": {"matchLabels": {"app": "{{at}}"} }, "template": {"metadata": {"labels": {"app": "{{at}}"} },
             "spec": {"containers": [{"name": "c", "image": "web:1"}]} } } }
            """),
        1 => ($"/api/v1/{space}/services", $$"""{"spec": {"selector": {"app": "{{at - 1}}"}, "ports": [{"port": 80}]} }"""),
        2 => ($"/apis/peers.test/v1/{space}/widgets", """{"apiVersion": "peers.test/v1", "kind": "Widget", "spec": {}}"""),
        _ => ($"/api/v1/{space}/{(at % 2 == 0 ? "secrets" : "configmaps")}", $$"""{"data": {"text": "{{new string('a', 1024)}}"} }"""),
    };

    private async Task CreateAsync(string path, string name, string body)
    {
        JsonObject item = JsonNode.Parse(body)!.AsObject();
        item["metadata"] = new JsonObject { ["name"] = name };
        ApiAnswer answer = await servers.Kube.CreateAsync(path, item, default);
        Assert.True(answer.Ok, answer.Message);
    }
}
