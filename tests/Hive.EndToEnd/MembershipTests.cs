using System.Text.Json.Nodes;
using Hive.EndToEnd.World;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Changes of the membership with real processes during writes.</summary>
public sealed class MembershipTests
{
    [Fact]
    [Trait(TestRun.Length, TestRun.Minutes)]
    public async Task Queens_can_be_added_replaced_and_removed_during_writes()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "k/", pause: TimeSpan.FromMilliseconds(5));
        await writer.MoreAsync(50, "at first");

        cluster.Start("queen-4", await AddAsync(cluster, "queen-4"));
        await MustAsync(cluster, ["member", "add", "queen-4", .. Addresses(cluster, "queen-4"), "--wait"]);
        Assert.Equal(4, (await MembersAsync(cluster)).Count(m => (bool)m["votes"]!));
        await writer.MoreAsync(50, "with a fourth voter");

        string leader = await cluster.LeaderAsync();
        await MustAsync(cluster, "member", "remove", leader);
        Assert.Equal(0, await cluster.ExitCodeAsync(leader));
        Assert.Contains($"{leader} was removed from the cluster", cluster.Printed(leader, "log"), StringComparison.Ordinal);
        await cluster.LookAgainAsync();
        await writer.MoreAsync(50, "after the leader was removed");

        // A dead member can be replaced by a new one with any name.
        string dead = await cluster.LeaderAsync();
        await cluster.KillAsync(dead);
        cluster.Start("queen-5", await AddAsync(cluster, "queen-5"));
        await MustAsync(cluster, ["member", "replace", dead, "queen-5", .. Addresses(cluster, "queen-5")]);
        await cluster.LookAgainAsync();
        Assert.Equal(cluster.Queens.Order(), (await MembersAsync(cluster)).Select(m => (string)m["name"]!).Order());
        await writer.MoreAsync(50, "after a replacement");
        await writer.MustAllBeThereAsync(cluster);
    }

    [Fact]
    public async Task Drone_learns_the_successor_before_the_only_queen_is_replaced()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        string[] start = await AddAsync(cluster, "queen-2");

        Task replaced = MustAsync(cluster, ["member", "replace", "queen-1", "queen-2", .. Addresses(cluster, "queen-2")]);
        cluster.Start("queen-2", start);
        await replaced;

        Assert.Equal(0, await cluster.ExitCodeAsync("queen-1"));
        await UntilKnownAsync(cluster, cluster.Drones[0], "queen-2");
    }

    [Fact]
    public async Task Drone_that_was_off_finds_the_successor_of_the_only_queen()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1, nodeTimeout: "4s");
        string ownFile = await SwitchDroneOffAsync(cluster);

        cluster.Start("queen-2", await AddAsync(cluster, "queen-2"));
        await MustAsync(cluster, ["member", "replace", "queen-1", "queen-2", .. Addresses(cluster, "queen-2")]);
        Assert.Equal(0, await cluster.ExitCodeAsync("queen-1"));

        await AssertDroneReturnsAsync(cluster, ownFile);
    }

    [Fact]
    public async Task Drone_that_was_off_finds_the_new_queens_while_its_own_is_dead()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1, nodeTimeout: "4s");
        string ownFile = await SwitchDroneOffAsync(cluster);

        foreach (string queen in (string[])["queen-2", "queen-3"])
        {
            cluster.Start(queen, await AddAsync(cluster, queen));
            await MustAsync(cluster, ["member", "add", queen, .. Addresses(cluster, queen), "--wait"]);
        }
        await cluster.KillAsync("queen-1");

        await AssertDroneReturnsAsync(cluster, ownFile);
    }

    [Fact]
    public async Task Learner_votes_after_its_promotion_and_invalid_changes_are_rejected_with_advice()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string[] start = await AddAsync(cluster, "queen-2", "--learner");
        JsonNode unstarted = (await MembersAsync(cluster)).Single(m => !(bool)m["votes"]!);
        Assert.Equal(("queen-2", "not started"), ((string)unstarted["name"]!, (string)unstarted["state"]!));
        cluster.Start("queen-2", start);
        await MustAsync(cluster, ["member", "add", "queen-2", .. Addresses(cluster, "queen-2"), "--learner", "--wait"]);
        Assert.Equal("learner", (string)(await MembersAsync(cluster)).Single(m => (string)m["name"]! == "queen-2")["state"]!);
        await MustAsync(cluster, "member", "promote", "queen-2");
        (string leader, List<JsonNode> members) = await Leadership.ObserveAsync(cluster, _ => MembersAsync(cluster));
        JsonNode promoted = members.Single(m => (string)m["name"]! == "queen-2");
        Assert.True((bool)promoted["votes"]!);
        Assert.Equal(leader == "queen-2" ? "leader" : "follower", (string)promoted["state"]!);

        Assert.Contains("votes already", await RefusedAsync(cluster, "member", "promote", "queen-2"), StringComparison.Ordinal);
        Assert.Contains("there are: queen-1", await RefusedAsync(cluster, "member", "remove", "queen-9"), StringComparison.Ordinal);
        Assert.Contains("is used twice", await RefusedAsync(cluster, ["member", "add", "queen-3", .. Addresses(cluster, "queen-2")], 2),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Etcdctl_can_change_the_membership_through_any_member_during_writes()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "k/", pause: TimeSpan.FromMilliseconds(5));
        await writer.MoreAsync(50, "at first");
        foreach (string queen in cluster.Queens)
        {
            Etcdctl etcdctl = Etcdctl.Of(cluster, queen);
            string[] urls = [.. TestCluster.FreeAddresses(2).Select(a => "https://" + a)];
            string added = await etcdctl.MustAsync("member", "add", "new", $"--peer-urls={urls[0]}", "--learner");
            string id = added.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1];
            Assert.Contains("updated in cluster", await etcdctl.MustAsync("member", "update", id, $"--peer-urls={urls[1]}"),
                StringComparison.Ordinal);
            Assert.Contains($"{id}, unstarted, , {urls[1]}, , true", await etcdctl.MustAsync("member", "list"), StringComparison.Ordinal);
            (await etcdctl.RunAsync(["member", "promote", id])).MustFail("can only promote a learner member which is in sync with leader");
            Assert.Contains("removed from cluster", await etcdctl.MustAsync("member", "remove", id), StringComparison.Ordinal);
        }
        Assert.Equal(3, (await MembersAsync(cluster)).Count);
        await writer.MoreAsync(50, "after the changes");
        await writer.MustAllBeThereAsync(cluster);
    }

    [Fact]
    public async Task Queen_joins_with_a_cluster_file_from_before_a_restore()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string file = Path.Combine(cluster.Folder, "cluster.json"), saved = Path.Combine(cluster.Folder, "saved.snap");
        string beforeRestore = await File.ReadAllTextAsync(file);
        await MustAsync(cluster, "snapshot", "save", saved);
        await cluster.StopAsync("queen-1");
        Directory.Move(Path.Combine(cluster.Folder, "queen-1"), Path.Combine(cluster.Folder, "queen-1.old"));
        await MustAsync(cluster, "snapshot", "restore", saved, "--cluster", file);
        await cluster.LookAgainAsync();
        cluster.Start("queen-1");
        await cluster.UntilServingAsync("queen-1");

        // Another machine still has this file.
        await File.WriteAllTextAsync(file, beforeRestore);
        cluster.Start("queen-2", await AddAsync(cluster, "queen-2"));

        await cluster.UntilServingAsync("queen-2");
    }

    /// <returns>The words of the printed command that starts the new queen.</returns>
    private static async Task<string[]> AddAsync(TestCluster cluster, string name, params string[] more)
    {
        IReadOnlyList<string> free = TestCluster.FreeAddresses(3);
        ToolResult added = await MustAsync(cluster,
            ["member", "add", name, "--peer", free[0], "--etcd", free[1], "--api", free[2], .. more]);
        await cluster.LookAgainAsync();
        string printed = Assert.Single(added.Output.Split('\n'), line => line.Contains(" queen --cluster ", StringComparison.Ordinal));
        return printed.Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }

    /// <summary>Kills the only drone. Returns a copy of the cluster file, which later changes of the membership do not reach.</summary>
    private static async Task<string> SwitchDroneOffAsync(TestCluster cluster)
    {
        string ownFile = Path.Combine(cluster.Folder, "of-the-drone.json");
        File.Copy(Path.Combine(cluster.Folder, "cluster.json"), ownFile);
        string history = Path.Combine(cluster.Folder, cluster.Drones[0], "history");
        bool KnowsABranch() => File.Exists(history) && HistoryMark.Parse(File.ReadAllText(history)) is { HasPosition: true };
        await Poll.UntilAsync(KnowsABranch, () => "the drone has stored the branch of the first queen");
        await cluster.KillAsync(cluster.Drones[0]);
        return ownFile;
    }

    private static async Task AssertDroneReturnsAsync(TestCluster cluster, string ownFile)
    {
        string drone = cluster.Drones[0];
        await cluster.LookAgainAsync();
        await Poll.UntilAsync(
            async () => await cluster.Client.GetAsync($"/api/v1/nodes/{drone}", default) is { Ok: true, Body: { } node } && !node.IsReady(),
            () => "the node is not ready");

        cluster.Start(drone, [cluster.Program, "drone", "--cluster", ownFile, "--name", drone, "--remove-pods-at-exit"]);

        await cluster.UntilReadyAsync(drone);
        await UntilKnownAsync(cluster, drone, "queen-2");
    }

    /// <summary>Waits until the drone has stored the queen's address for its next start.</summary>
    private static Task UntilKnownAsync(TestCluster cluster, string drone, string queen)
    {
        string file = Path.Combine(cluster.Folder, drone, "queens"), address = cluster.Api(queen).Authority;
        bool IsKnown() => File.Exists(file) && File.ReadAllText(file).Contains(address, StringComparison.Ordinal);
        return Poll.UntilAsync(IsKnown, () => $"{drone} knows {queen}");
    }

    /// <summary>The options that were given when it was added.</summary>
    private static string[] Addresses(TestCluster cluster, string name)
    {
        JsonNode entry = cluster.Description["queens"]!.AsArray().Single(q => (string)q!["name"]! == name)!;
        return ["--peer", (string)entry["peer"]!, "--etcd", (string)entry["etcd"]!, "--api", (string)entry["api"]!];
    }

    private static async Task<List<JsonNode>> MembersAsync(TestCluster cluster) =>
        [.. JsonNode.Parse((await MustAsync(cluster, "member", "list", "-o", "json")).Output)!["members"]!.AsArray().Select(m => m!)];

    private static async Task<ToolResult> MustAsync(TestCluster cluster, params string[] arguments)
    {
        ToolResult result = await cluster.HiveAsync(arguments);
        Assert.True(result.ExitCode == 0, result.All);
        return result;
    }

    private static Task<string> RefusedAsync(TestCluster cluster, params string[] arguments) => RefusedAsync(cluster, arguments, 1);

    private static async Task<string> RefusedAsync(TestCluster cluster, string[] arguments, int exitCode)
    {
        ToolResult result = await cluster.HiveAsync(arguments);
        Assert.True(result.ExitCode == exitCode, result.All);
        return result.Error;
    }
}
