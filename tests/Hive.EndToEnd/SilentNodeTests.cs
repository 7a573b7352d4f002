using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Real queens and drones: which pods are stopped or replaced when a drone and the queens lose each other.</summary>
public sealed class SilentNodeTests
{
    private static string Workload(string kind, string name, string unique) => $$"""
        apiVersion: apps/v1
        kind: {{kind}}
        metadata: {name: {{name}} }
        spec:
          selector: {matchLabels: {app: {{name}} } }
          template:
            metadata: {labels: {app: {{name}} }, annotations: { {{unique}} } }
            spec:
              terminationGracePeriodSeconds: 1
              containers: [{name: main, image: hive.io/host:1, command: [sleep, "600"]}]
        ---

        """;

    [Fact]
    public async Task Only_a_pod_that_asked_for_fencing_is_stopped_without_queens_and_replaced_without_its_drone()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 2, nodeTimeout: ClusterApi.ShortNodeTimeout);
        (await cluster.KubectlAsync("cordon", "drone-2")).Must();
        string workloads = Workload("StatefulSet", "db", "") + Workload("StatefulSet", "fenced", "hive.io/unique: 'true'")
            + Workload("Deployment", "web", "");
        (await cluster.KubectlOfAsync("kubectl", workloads, "apply", "-f", "-")).Must();
        foreach (string app in (string[])["db", "fenced", "web"]) await UntilReadyAsync(cluster, app, "drone-1");
        (await cluster.KubectlAsync("uncordon", "drone-2")).Must();
        // The sessions may lapse while the queen starts. This test is not about that cold start.
        (await cluster.HiveAsync("config", "set", "coldStartGrace", "0s")).Must();
        (await cluster.HiveAsync("config", "set", "standInAfter", "1h")).Must();
        string before = await OfAsync(cluster, "db", "{.metadata.uid} {.status.containerStatuses[0].containerID}");

        await cluster.KillAsync("queen-1");
        await Poll.UntilAsync(
            () => cluster.Printed("drone-1", "log").Contains("default/fenced-0 must be unique", StringComparison.Ordinal),
            "the fenced pod is stopped");
        await cluster.KillAsync("drone-1");
        try
        {
            cluster.Start("queen-1");
            await cluster.UntilServingAsync("queen-1");
            await UntilReadyAsync(cluster, "fenced", "drone-2");
            (await cluster.HiveAsync("config", "unset", "standInAfter")).Must();
            await UntilReadyAsync(cluster, "web", "drone-2");
            Assert.Equal("drone-1 False", await OfAsync(cluster, "db", Place));
        }
        finally
        {
            // Only its own drone can remove a pod.
            cluster.Start("drone-1");
        }

        await UntilReadyAsync(cluster, "db", "drone-1");
        Assert.Equal(before, await OfAsync(cluster, "db", "{.metadata.uid} {.status.containerStatuses[0].containerID}"));
    }

    private const string Place = "{.spec.nodeName} {.status.conditions[?(@.type=='Ready')].status}";

    private static async Task UntilReadyAsync(TestCluster cluster, string app, string node) => await cluster.Client.UntilAsync(
        $"{ClusterApi.Core}/pods?labelSelector=app%3D{app}",
        pods => pods.Items().Any(pod => $"{pod["spec"]!["nodeName"]}" == node && pod.IsReady()), $"{app} is ready on {node}");

    private static async Task<string> OfAsync(TestCluster cluster, string app, string fields) =>
        (await cluster.KubectlAsync("get", "pods", "-l", $"app={app}", "-o", $"jsonpath={{range .items[*]}}{fields} {{end}}"))
            .Output.Trim();
}
