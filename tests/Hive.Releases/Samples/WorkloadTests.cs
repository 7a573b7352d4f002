using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.Samples.SampleWorkloads;

namespace Hive.Releases.Samples;

/// <summary>
/// This build goes on with the pushed images, the Compose project and the volume with a standby of a
/// sample. Older kernels mount only one copy of a btrfs image at a time, so these tests share a collection.
/// </summary>
[Collection(nameof(SampleHost))]
public sealed class WorkloadTests
{
    [Theory]
    [InlineData("75ec1ccf")]
    public async Task Images_project_and_standby_volume_are_used_again(string sample)
    {
        await using TestCluster cluster = await OpenAsync(sample);
        using var queen = new QueenClient(cluster, Sample.Queen);

        await cluster.StartAllAsync();
        foreach (string drone in cluster.Drones) await UntilNodeIsBackAsync(cluster, queen, drone);

        await Task.WhenAll(MustRunImageAsync(queen), MustContinueProjectAsync(cluster, queen), MustMoveVolumeAsync(cluster, queen));
    }

    [Theory]
    [InlineData("75ec1ccf")]
    [Trait(TestRun.Length, TestRun.Minutes)]
    public async Task Stored_copy_of_the_standby_takes_over_if_the_primary_stays_off(string sample)
    {
        await using TestCluster cluster = await OpenAsync(sample);
        using var queen = new QueenClient(cluster, Sample.Queen);
        cluster.Start(Sample.Queen);
        await cluster.UntilServingAsync(Sample.Queen);
        cluster.Start(Sample.SecondDrone);

        // After a power cut of all machines, the queens would wait for the primary for minutes.
        (await cluster.KubectlAsync("taint", "node", Sample.Drone, "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute")).Must();

        // Whether the failover needs a consent depends on the age of the sample.
        bool isOffered = false;
        await Poll.UntilAsync(async () =>
        {
            Objects.StandbyRecord? record = await RecordAsync(queen);
            isOffered = record?.Problem?.Offer is not null;
            return isOffered || record?.Primary == Sample.SecondDrone;
        }, "the failover is offered or done");
        if (isOffered) (await cluster.HiveAsync("volume", "failover", "data", "-n", Guarded, "--to", Sample.SecondDrone, "--yes")).Must();

        await UntilStartedOnAsync(queen, Sample.Drone, Sample.SecondDrone);
    }

    private static async Task<TestCluster> OpenAsync(string sample)
    {
        Needs.Root();
        Needs.Installed("btrfs", "runc", "/bin/busybox");
        TestCluster cluster = await Sample.CreateClusterAsync(Tool.Hive, drones: 2);
        await Sample.UnpackAsync(sample, cluster);
        return cluster;
    }

    /// <summary>
    /// A sample stores its nodes as Ready. A node can be tainted for a moment when its stored session
    /// expires, and its drone registers after that. An apply finds no node during this moment.
    /// </summary>
    private static async Task UntilNodeIsBackAsync(TestCluster cluster, QueenClient queen, string drone)
    {
        bool IsRegistered() => cluster.Printed(drone, "log").Contains($"Node {drone} is registered", StringComparison.Ordinal);
        static bool TakesPods(JsonNode node) => node.IsReady() && node["spec"]?["taints"] is not JsonArray { Count: > 0 };

        await Poll.UntilAsync(IsRegistered, $"{drone} has registered");
        await queen.UntilAsync($"/api/v1/nodes/{drone}", TakesPods, $"{drone} takes new pods");
    }

    /// <summary>The second drone came after the push, so it must fetch the stored image from the first.</summary>
    private static async Task MustRunImageAsync(QueenClient queen)
    {
        JsonNode stored = await queen.AskAsync(SampleContent.Pod(Project, "reader"));
        foreach (string node in (string[])[Sample.Drone, Sample.SecondDrone])
        {
            JsonNode spec = stored["spec"]!.DeepClone();
            spec["nodeName"] = node;
            var pod = new JsonObject { ["metadata"] = new JsonObject { ["name"] = $"on-{node}" }, ["spec"] = spec };
            await queen.AskAsync($"/api/v1/namespaces/{Project}/pods", pod);
            await UntilPageIsReadAsync(queen, $"on-{node}", LastPage);
        }
    }

    /// <summary>The first apply starts one rollout for the lasting addresses. Later, only a change does. The volume stays.</summary>
    private static async Task MustContinueProjectAsync(TestCluster cluster, QueenClient queen)
    {
        await UntilProjectPrintsAsync(queen, $"{FirstWord}\n{FirstWord}\n");

        await ApplyProjectAsync(cluster, FirstWord);
        await ApplyProjectAsync(cluster, FirstWord);
        JsonNode sets = await queen.AskAsync($"/apis/apps/v1/namespaces/{Project}/replicasets");
        Assert.Equal(4, sets.Items().Count());

        await ApplyProjectAsync(cluster, "second");
        await UntilProjectPrintsAsync(queen, $"{FirstWord}\n{FirstWord}\n{FirstWord}\nsecond\n");
    }

    /// <summary>The move sends the new line on top of the stored snapshots.</summary>
    private static async Task MustMoveVolumeAsync(TestCluster cluster, QueenClient queen)
    {
        await UntilStartedOnAsync(queen, Sample.Drone, Sample.Drone);

        (await cluster.HiveAsync("volume", "move", "data", "-n", Guarded, "--to", Sample.SecondDrone)).Must();

        await UntilStartedOnAsync(queen, Sample.Drone, Sample.Drone, Sample.SecondDrone);
        await UntilProtectedAsync(queen, Sample.SecondDrone);
    }

    private static Task<JsonNode> UntilStartedOnAsync(QueenClient queen, params string[] nodes) =>
        queen.UntilAsync(GuardedLog, log => $"{log}" == string.Join('\n', nodes) + "\n", "the pod has found the lines of all its starts");
}
