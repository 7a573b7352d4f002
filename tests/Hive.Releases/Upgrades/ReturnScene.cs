using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Releases.Upgrades;

/// <summary>
/// In a cluster that is partly upgraded, a queen of each release goes back to an earlier copy of its
/// files, under each kind of leader. Then an upgraded queen is recovered, and one of the release joins.
/// </summary>
internal sealed class ReturnScene(TestCluster cluster)
{
    private const string NewQueen = "queen-1", OtherNewQueen = "queen-2", OldQueen = "queen-3", NewDrone = "drone-1";
    private const int WritesOfOneStep = 200;

    private readonly string _release = cluster.Program;
    private int _names;

    public static async Task RunAsync(TestCluster cluster)
    {
        var scene = new ReturnScene(cluster);
        await scene.UpgradeAsync();
        await using (SteadyWriter writer = SteadyWriter.Start(cluster, "written/", pause: TimeSpan.FromMilliseconds(5)))
        {
            foreach (bool withMarks in (bool[])[false, true])
            {
                await scene.GoBackAsync(writer, NewQueen, leader: OldQueen, withMarks);
                await scene.GoBackAsync(writer, NewQueen, leader: OtherNewQueen, withMarks);
                await scene.GoBackAsync(writer, OldQueen, leader: OtherNewQueen, withMarks);
            }
            await writer.MustAllBeThereAsync(cluster);
        }
        await scene.RunPodsAsync();

        await scene.RecoverAsync();
        await scene.RunPodsAsync();
        await scene.JoinAsync("queen-4");
        await scene.RunPodsAsync();
        await Steps.MustAgreeAsync(cluster);
    }

    private async Task UpgradeAsync()
    {
        await Steps.RestartAsync(cluster, NewQueen);
        await Steps.RestartAsync(cluster, OtherNewQueen);
        await cluster.StopAsync(NewDrone);
        cluster.Start(NewDrone);
        await RunPodsAsync();
    }

    /// <param name="withMarks">If true, the queen's files in <c>pki/</c> go back too, as with a whole machine.</param>
    private async Task GoBackAsync(SteadyWriter writer, string queen, string leader, bool withMarks)
    {
        Console.WriteLine($"{leader} leads; {queen} goes back {(withMarks ? "with" : "without")} its marks");
        string copy = $"copy-{++_names}.tar";
        string marks = withMarks ? $"pki/{queen}.*" : "";
        await Steps.MakeLeaderAsync(cluster, leader);
        await RestartAsync(queen, $"tar -cf {copy} {queen} {marks}");
        await writer.MoreAsync(WritesOfOneStep, "after the copy");
        await Steps.MustAgreeAsync(cluster);

        await RestartAsync(queen, $"rm -r {queen}; tar -xf {copy}");

        await writer.MoreAsync(WritesOfOneStep, $"after {queen} went back");
        await Steps.MustAgreeAsync(cluster);
        await Steps.MakeLeaderAsync(cluster, queen);
    }

    /// <summary>Cuts a queen's power, runs a script in the cluster's folder, and starts the queen with its own release.</summary>
    private async Task RestartAsync(string queen, string script)
    {
        await cluster.KillAsync(queen);
        (await Tool.RunAsync("sh", ["-ec", script], folder: cluster.Folder)).Must();
        await StartAsync(queen, queen == OldQueen ? _release : Tool.Hive);
    }

    private async Task StartAsync(string queen, string program)
    {
        cluster.Program = program;
        cluster.Start(queen);
        cluster.Program = Tool.Hive;
        await cluster.UntilServingAsync(queen);
    }

    private async Task RecoverAsync()
    {
        Console.WriteLine($"{NewQueen} is recovered");
        await cluster.KillAsync([.. cluster.Queens]);
        (await cluster.HiveAsync("recover", "--name", NewQueen, "--cluster", Path.Combine(cluster.Folder, "cluster.json"), "--yes")).Must();
        await cluster.LookAgainAsync();
        await StartAsync(NewQueen, Tool.Hive);
    }

    private async Task JoinAsync(string queen)
    {
        Console.WriteLine($"{queen} of the release joins, and leads");
        IReadOnlyList<string> free = TestCluster.FreeAddresses(3);
        (await cluster.HiveAsync("member", "add", queen, "--peer", free[0], "--etcd", free[1], "--api", free[2])).Must();
        await cluster.LookAgainAsync();
        await StartAsync(queen, _release);
        await Steps.MakeLeaderAsync(cluster, queen);
    }

    /// <summary>Each drone must still be the same process, and run a new pod.</summary>
    private async Task RunPodsAsync()
    {
        const string Pods = "/api/v1/namespaces/default/pods";
        using var queen = new QueenClient(cluster, NewQueen);
        foreach (string drone in cluster.Drones)
        {
            string name = $"probe-{++_names}";
            await queen.AskAsync(Pods, JsonNode.Parse($$"""
                {"metadata": {"name": "{{name}}"},
                 "spec": {"nodeName": "{{drone}}", "containers": [{"name": "c", "image": "hive.io/sample-web:1"}] } }
                """));
            await queen.UntilAsync($"{Pods}/{name}", pod => $"{pod["status"]?["phase"]}" == "Running", $"{name} runs on {drone}");
            Assert.True(cluster.IsRunning(drone), $"{drone} has ended by itself");
        }
    }
}
