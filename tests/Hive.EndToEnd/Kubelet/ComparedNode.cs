using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Kubelet;

/// <summary>Runs cases on a kubelet or a drone, through the API alone.</summary>
internal static class ComparedNode
{
    public const string Space = "/api/v1/namespaces/default";
    private const int AtOnce = 16;

    /// <summary>Runs the cases on a new cluster with one drone.</summary>
    /// <param name="containerd">The engine's socket. Null for the process runtime.</param>
    /// <param name="patience">How long a pod may differ from its expected lines after its last step.</param>
    public static async Task<Answers> RunOnHiveAsync(
        string program, string? containerd, IReadOnlyList<PodCase> cases, Answers expected, TimeSpan patience)
    {
        Needs.Root();
        Needs.Installed("runc", "/bin/busybox");
        var settings = new JsonObject { ["serviceRange"] = "10.43.0.0/16" };
        var variables = containerd is null ? null : new Dictionary<string, string> { ["CONTAINERD_ADDRESS"] = containerd };
        string runtime = containerd is null ? "process" : "containerd";
        await using TestCluster cluster = await TestCluster.CreateAsync(program, settings, queens: 1, drones: 1, runtime, variables);
        await cluster.StartAllAsync();
        await cluster.Client.UntilNamespaceIsFilledAsync("default");
        string node = cluster.Drones[0];
        ApiAnswer pushed = await cluster.Client.UploadAsync(
            $"/hive/v1/nodes/{node}/image?name={ComparedImage.Name}", () => new ByteArrayContent(ComparedImage.Archive()), default);
        Assert.True(pushed.Ok, pushed.Message);
        return await RunAsync(cluster.Client, node, cases, expected, patience);
    }

    /// <param name="expected">Null if the node is the judge.</param>
    public static async Task<Answers> RunAsync(
        KubernetesClient client, string node, IReadOnlyList<PodCase> cases, Answers? expected, TimeSpan patience)
    {
        foreach (JsonNode? item in PodCase.Read("objects.yaml"))
        {
            ApiAnswer created = await client.CreateAsync($"{Space}/{item!["kind"]}s".ToLowerInvariant(), item.AsObject(), default);
            Assert.True(created.Ok || created.Reason == "AlreadyExists", created.Message);
        }
        await using var watcher = new PodWatcher(client, Space);
        var seen = new ConcurrentDictionary<string, string[]>();
        await Parallel.ForEachAsync(cases, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (subject, _) =>
        {
            var run = new PodRun(client, watcher, subject);
            seen[subject.Key] = await run.RunAsync(node, expected?.TestOf(subject), patience);
        });
        return new Answers(seen);
    }
}
