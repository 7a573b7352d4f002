using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Upgrades;

/// <summary>
/// The example Deployment serves while a client writes. The queens are upgraded one by one, and
/// then each in turn loses its folder. No request to the Service may fail, and no write be lost.
/// </summary>
internal static class ServiceScene
{
    private const int WritesOfOneStep = 300;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static async Task RunAsync(TestCluster cluster)
    {
        // A new connection for each request, so that each one is routed anew.
        using var http = new HttpClient(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.Zero, UseProxy = false });
        http.BaseAddress = await DeployAsync(cluster);
        await Poll.UntilAsync(async () => await FailureAsync(http) is null, "the Service answers");
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "written/", pause: Pause / 4);
        Task steps = UpgradeAndEmptyAsync(cluster, writer);
        var failures = new List<string>();
        int requests = 0;
        for (; !steps.IsCompleted; requests++, await Task.Delay(Pause))
        {
            if (await FailureAsync(http) is { } failure) failures.Add($"{DateTime.UtcNow:HH:mm:ss.fff} {failure}");
        }
        await steps;
        Assert.True(failures.Count == 0, $"{failures.Count} of {requests} requests failed, first {failures.FirstOrDefault()}");
        await writer.MustAllBeThereAsync(cluster);
        await Steps.MustAgreeAsync(cluster);
        (await cluster.HiveAsync("status")).Must();
        Console.WriteLine($"the Service answered all {requests} requests, and all queens have the {writer.Count} acknowledged writes");
    }

    private static async Task UpgradeAndEmptyAsync(TestCluster cluster, SteadyWriter writer)
    {
        await writer.MoreAsync(WritesOfOneStep, "before the upgrade");
        foreach (string queen in cluster.Queens)
        {
            Console.WriteLine($"upgrading {queen}");
            await Steps.RestartAsync(cluster, queen);
            await writer.MoreAsync(WritesOfOneStep, $"after the upgrade of {queen}");
        }
        foreach (string queen in cluster.Queens)
        {
            Console.WriteLine($"emptying the folder of {queen}");
            await Steps.RestartAsync(cluster, queen, () => Directory.Delete(Path.Combine(cluster.Folder, queen), recursive: true));
            // A queen can lead only after it has rebuilt itself.
            await Steps.MakeLeaderAsync(cluster, queen);
            await writer.MoreAsync(WritesOfOneStep, $"after {queen} has lost its folder");
        }
    }

    /// <summary>Applies the example with a free node port in place of its fixed one.</summary>
    /// <returns>The address of the Service.</returns>
    private static async Task<Uri> DeployAsync(TestCluster cluster)
    {
        string manifest = Path.Combine(cluster.Folder, "example.yaml");
        string[] example = await File.ReadAllLinesAsync(Path.Combine(Tool.Repository, "examples", "example-deployment.yaml"));
        await File.WriteAllLinesAsync(manifest, example.Where(line => !line.Contains("nodePort:", StringComparison.Ordinal)));
        (await cluster.HiveAsync("apply", "-f", manifest)).Must();
        using var queen = new QueenClient(cluster, cluster.Queens[0]);
        await queen.UntilAsync("/apis/apps/v1/namespaces/default/deployments/web",
            web => Number(web["status"]?["readyReplicas"]) == Number(web["spec"]?["replicas"]), "the pods are ready");
        JsonNode service = await queen.AskAsync("/api/v1/namespaces/default/services/web");
        return new Uri($"http://127.0.0.1:{service["spec"]!["ports"]![0]!["nodePort"]}");
    }

    /// <summary>Null if a pod of the Deployment has answered.</summary>
    private static async Task<string?> FailureAsync(HttpClient http)
    {
        try
        {
            string page = await http.GetStringAsync(http.BaseAddress);
            return page.Contains("web-", StringComparison.Ordinal) ? null : $"no pod's name in \"{page}\"";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return failure.Message;
        }
    }
}
