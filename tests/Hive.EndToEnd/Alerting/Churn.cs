using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Alerting;

/// <summary>Everyday work on a cluster. Each step begins when the Deployments are whole again.</summary>
internal sealed class Churn(TestCluster cluster)
{
    private const string Deployments = $"{ClusterApi.Apps}/deployments", Services = $"{ClusterApi.Core}/services";
    private static readonly TimeSpan Pace = TimeSpan.FromSeconds(3);

    public static async Task DeployAsync(KubernetesClient client, string name, int replicas)
    {
        await CreateAsync(client, Deployments, name, $$"""
            "replicas": {{replicas}}, "selector": {"matchLabels": {"app": "{{name}}"} }, "template": {{Template(name, "Always", 999999)}}
            """);
        await UntilWholeAsync(client, name);
    }

    /// <returns>The number of steps.</returns>
    public async Task<int> RunAsync(TimeSpan length)
    {
        var random = new Random(1);
        await DeployAsync(cluster.Client, "churn", 2);
        using var end = new CancellationTokenSource(length);
        int steps = 0;
        while (!end.IsCancellationRequested)
        {
            await StepAsync(++steps, random);
            await UntilWholeAsync(cluster.Client, "churn");
            await Task.Delay(Pace, CancellationToken.None);
        }
        Must(await cluster.Client.DeleteAsync($"{Deployments}/churn", null, CancellationToken.None));
        return steps;
    }

    private Task StepAsync(int step, Random random) => (step % 40, step % 5) switch
    {
        (0, _) => RestartLeaderAsync(),
        (_, 0) => PatchAsync($"\"replicas\": {random.Next(5)}"),
        (_, 1) => PatchAsync($"\"template\": {Template("churn", "Always", 999999 + step)}"),
        (_, 2) => CreateAsync(cluster.Client, "/apis/batch/v1/namespaces/default/jobs", $"job-{step}",
            $"\"ttlSecondsAfterFinished\": 5, \"template\": {Template("job", "Never", 1)}"),
        (_, 3) => DeleteAsync($"{ClusterApi.Core}/pods?labelSelector=app%3Dchurn"),
        _ => ComeAndGoAsync($"guest-{step}"),
    };

    private async Task RestartLeaderAsync()
    {
        string leader = await cluster.LeaderAsync();
        await cluster.StopAsync(leader);
        cluster.Start(leader);
        await cluster.UntilServingAsync(leader);
    }

    private async Task ComeAndGoAsync(string name)
    {
        await CreateAsync(cluster.Client, Services, name, $"\"clusterIP\": \"None\", \"selector\": {{\"app\": \"{name}\"}}");
        await DeployAsync(cluster.Client, name, 1);
        await DeleteAsync($"{Deployments}/{name}");
        await DeleteAsync($"{Services}/{name}");
    }

    private async Task DeleteAsync(string path) => Must(await cluster.Client.DeleteAsync(path, null, CancellationToken.None));

    private async Task PatchAsync(string spec) => Must(await cluster.Client.PatchAsync(
        $"{Deployments}/churn", ObjectOf("churn", spec), KubernetesClient.MergePatch, CancellationToken.None));

    private static async Task CreateAsync(KubernetesClient client, string collection, string name, string spec) =>
        Must(await client.CreateAsync(collection, ObjectOf(name, spec), CancellationToken.None));

    private static async Task UntilWholeAsync(KubernetesClient client, string name) => await client.UntilAsync($"{Deployments}/{name}",
        one => ((int?)one["status"]?["readyReplicas"] ?? 0) == (int?)one["spec"]!["replicas"], $"{name} is whole", Tool.Timeout);

    private static JsonObject ObjectOf(string name, string spec) =>
        new() { ["metadata"] = new JsonObject { ["name"] = name }, ["spec"] = JsonNode.Parse($"{{{spec}}}") };

    private static string Template(string app, string restart, int seconds) => $$"""
        {"metadata": {"labels": {"app": "{{app}}"} }, "spec": {"restartPolicy": "{{restart}}", "terminationGracePeriodSeconds": 1,
         "containers": [{"name": "main", "image": "hive.io/host:1", "command": ["sleep", "{{seconds}}"]}]} }
        """;

    private static void Must(ApiAnswer answer) => Assert.True(answer.Ok, answer.Message);
}
