using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Rollbacks;

/// <summary>The only queen is restored from a snapshot of its machine, while its drone runs on.</summary>
public sealed class RestoredQueenTests
{
    private const string Pods = $"{ClusterApi.Core}/pods";

    [Fact]
    public async Task Drone_follows_a_queen_that_went_back_and_one_trouble_names_the_stopped_pod()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        string snapshot = Directory.CreateDirectory(Path.Combine(cluster.Folder, "snapshot")).FullName;
        await RunAsync(cluster, "old");
        await RestartQueenAsync(cluster, () => CopyQueenAsync(cluster.Folder, snapshot));
        (await cluster.HiveAsync("delete", "pod", "old")).Must();
        await cluster.Client.UntilGoneAsync($"{Pods}/old");
        await RunAsync(cluster, "db");
        Assert.DoesNotContain("went back", (await cluster.HiveAsync("why")).Output, StringComparison.Ordinal);

        await RestartQueenAsync(cluster, () => CopyQueenAsync(snapshot, cluster.Folder));

        await RunAsync(cluster, "probe");
        await Poll.UntilAsync(() => IsRunning(cluster, "old") && !IsRunning(cluster, "db"), "the node runs the pods of the API");
        ToolResult why = await cluster.HiveAsync("why", "cluster/store");
        Assert.Matches(@"(?s)their\s+state\s+of\s+\d{4}-.*drone-1.*stopped:\s+default/db.*cluster-went-back", why.Output);
        Assert.Contains("went back", (await cluster.HiveAsync("status")).Output, StringComparison.Ordinal);

        (await cluster.HiveAsync("delete", "configmap", "cluster-went-back", "-n", "kube-system")).Must();
        Assert.DoesNotContain("went back", (await cluster.HiveAsync("status")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Printed_recovery_wins_back_a_drone_that_follows_an_earlier_recovery()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        string snapshot = Directory.CreateDirectory(Path.Combine(cluster.Folder, "snapshot")).FullName;
        string file = Path.Combine(cluster.Folder, "cluster.json");
        await RestartQueenAsync(cluster, async () =>
        {
            await CopyQueenAsync(cluster.Folder, snapshot);
            (await Tool.RunAsync(Tool.Hive, ["recover", "--cluster", file, "--name", "queen-1", "--yes"])).Must();
        });
        await RunAsync(cluster, "db");
        await RestartQueenAsync(cluster, () => CopyQueenAsync(snapshot, cluster.Folder));
        string remedy = await cluster.UntilAdvisedAsync("nodes-follow-recovery", "drone-1");
        Assert.True(IsRunning(cluster, "db"));

        string command = PrintedCommand.Find(remedy, "hive recover", ("FILE", file), ("QUEEN", "queen-1"));
        await RestartQueenAsync(cluster, () => PrintedCommand.RunAsync(cluster, command));

        await RunAsync(cluster, "probe");
        await Poll.UntilAsync(() => !IsRunning(cluster, "db"), "the node runs only the pods of the API");
        await cluster.UntilMendedAsync("nodes-follow-recovery");
    }

    /// <summary>Starts a pod whose file exists while its program runs.</summary>
    private static async Task RunAsync(TestCluster cluster, string name)
    {
        string file = FileOf(cluster, name);
        await cluster.ApplyAsync("default", $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}} }
            spec:
              containers:
              - name: main
                image: hive.io/host:1
                command: [sh, -c, "trap 'rm {{file}}; exit' TERM; touch {{file}}; sleep 600 & wait"]
            """);
        await cluster.Client.UntilAsync($"{Pods}/{name}", pod => pod.IsReady() && IsRunning(cluster, name), $"{name} runs");
    }

    private static bool IsRunning(TestCluster cluster, string pod) => File.Exists(FileOf(cluster, pod));

    private static string FileOf(TestCluster cluster, string pod) => Path.Combine(cluster.Folder, $"{pod}.runs");

    private static async Task RestartQueenAsync(TestCluster cluster, Func<Task> whileStopped)
    {
        await cluster.KillAsync("queen-1");
        await whileStopped();
        cluster.Start("queen-1");
        await cluster.UntilServingAsync("queen-1");
    }

    /// <summary>Copies the queen's folder, and its mark beside the certificates.</summary>
    private static async Task CopyQueenAsync(string from, string to)
    {
        string folder = Path.Combine(to, "queen-1"), certificates = Directory.CreateDirectory(Path.Combine(to, "pki")).FullName;
        if (Directory.Exists(folder)) Directory.Delete(folder, recursive: true);
        (await Tool.RunAsync("cp", ["-a", Path.Combine(from, "queen-1"), folder])).Must();
        (await Tool.RunAsync("cp", ["-a", Path.Combine(from, "pki", "queen-1.founded"), certificates])).Must();
    }
}
