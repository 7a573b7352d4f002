using System.Text.Json.Nodes;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Attacks;

/// <summary>Pods that try to access the files, the root user or the memory of their node.</summary>
public sealed class PodTests
{
    private const string Link = """
        apiVersion: v1
        kind: Pod
        metadata: {name: link}
        spec:
          restartPolicy: Never
          initContainers:
            - {name: plant, image: local/box:1, command: [ln, -s, /, /v/out], volumeMounts: [{name: v, mountPath: /v}]}
          containers:
            - {name: read, image: local/box:1, command: [cat, "/stolen/MARK"], volumeMounts: [{name: v, mountPath: /stolen, subPath: out}]}
          volumes: [{name: v, emptyDir: {}}]
        """;

    private const string Root = """
        apiVersion: v1
        kind: Pod
        metadata: {name: root}
        spec:
          containers: [{name: a, image: local/box:1, command: [id], securityContext: {runAsNonRoot: true}}]
        """;

    private const string Writer = """
        apiVersion: v1
        kind: Secret
        metadata: {name: gold}
        stringData: {word: original}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: writer}
        spec:
          restartPolicy: Never
          containers: [{name: a, image: local/box:1, command: [sh, -c, "echo forged > /gold/word; cat /gold/word"], volumeMounts: [{name: gold, mountPath: /gold}]}]
          volumes: [{name: gold, secret: {secretName: gold}}]
        """;

    [Fact]
    public async Task Pods_cannot_access_files_root_or_memory_of_their_node()
    {
        await using ContainerEngine engine = await ContainerEngine.StartAsync();
        await engine.ImportBusyboxAsync();
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1, "docker", engine.Environment);
        string mark = Path.Combine(cluster.Folder, "mark");
        await File.WriteAllTextAsync(mark, "a file of the node");
        long before = AttackedCluster.Memory(cluster.ProcessId("drone-1"));
        string doubling = string.Join(", ", Enumerable.Range(1, 30).Select(i => $"{{name: E{i}, value: $(E{i - 1})$(E{i - 1})}}"));
        string greedy = $"""
            apiVersion: v1
            kind: Pod
            metadata: {"{name: greedy}"}
            spec:
              containers: [{"{"}name: a, image: local/box:1, command: [env], env: [{"{"}name: E0, value: "{new string('x', 1_000)}"{"}"}, {doubling}]{"}"}]
            """;
        string all = string.Join("\n---\n", Link.Replace("MARK", mark[1..], StringComparison.Ordinal), Root, Writer, greedy);
        (await cluster.KubectlOfAsync("kubectl", all, "apply", "-f", "-")).Must();

        await UntilWaitsAsync(cluster, "link", "failed to prepare subPath");
        await UntilWaitsAsync(cluster, "root", "container has runAsNonRoot and image will run as root");
        await cluster.Client.UntilAsync($"{ClusterApi.Core}/pods/writer", pod => $"{pod["status"]?["phase"]}" == "Succeeded", "it ends");
        await cluster.Client.UntilPrintsAsync("writer", "original");
        Assert.Contains("original", (await cluster.KubectlAsync("logs", "writer")).Output, StringComparison.Ordinal);
        await UntilWaitsAsync(cluster, "greedy", "variables and arguments are longer");
        Assert.DoesNotContain("a file of the node", (await cluster.KubectlAsync("logs", "link", "-c", "read")).All,
            StringComparison.Ordinal);
        long grown = AttackedCluster.Memory(cluster.ProcessId("drone-1")) - before;
        Assert.True(grown < AttackedCluster.MaxGrowth, $"the drone grew by {grown >> 20} MiB");
    }

    private static Task<JsonNode> UntilWaitsAsync(TestCluster cluster, string name, string message) => cluster.Client.UntilAsync(
        $"{ClusterApi.Core}/pods/{name}",
        pod => $"{pod.FirstContainer()?["state"]?["waiting"]?["message"]}".Contains(message, StringComparison.Ordinal), message);
}
