using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Samples;

/// <summary>This build opens what earlier programs stored, and answers as they did.</summary>
[InQuickRun]
[Collection(nameof(SampleHost))]
public sealed class SampleTests
{
    public static TheoryData<string> Samples => [.. Sample.Names];

    [Fact]
    public void Every_release_has_a_sample() => Assert.Empty(Programs.Releases.Except(Sample.Names));

    [Theory]
    [MemberData(nameof(Samples))]
    public async Task Data_folders_of_queen_and_drone_open_whole(string sample)
    {
        // The pods' image is an overlay of the machine's root, which a user namespace may not mount.
        Needs.Root();
        await using TestCluster cluster = await Sample.CreateClusterAsync(Tool.Hive);
        JsonNode stored = await Sample.UnpackAsync(sample, cluster);
        using var queen = new QueenClient(cluster, Sample.Queen);

        await cluster.StartAllAsync();

        await MustHaveHistoryAsync(queen, stored);
        await MustAnswerAsync(queen, stored["store"]!);
        foreach (string part in Parts(stored)) await MustContinuePodsAsync(queen, part);
        await MustAnswerAsync(queen, stored["drone"]!);

        // The folder now has records of both programs.
        long written = await queen.PutAsync("new", "by this build");
        await cluster.StopAsync(Sample.Drone);
        await cluster.KillAsync(Sample.Queen);
        await StartQueenAsync(cluster);
        await MustHaveHistoryAsync(queen, stored);
        Assert.Equal(written, Number((await PairsAsync(queen, 0))["new"]?["mod_revision"]));
        await MustAcceptPasswordsAsync(queen, stored);
    }

    [Theory]
    [MemberData(nameof(Samples))]
    public async Task Data_folder_of_the_queen_opens_whole(string sample)
    {
        await using TestCluster cluster = await Sample.CreateClusterAsync(Tool.Hive, SampleHost.RunAsync);
        JsonNode stored = await Sample.UnpackAsync(sample, cluster);

        await SampleHost.WithQueenAsync(cluster, async queen =>
        {
            await MustHaveHistoryAsync(queen, stored);
            await MustAnswerAsync(queen, stored["store"]!);
        });
    }

    [Theory]
    [MemberData(nameof(Samples))]
    public Task Snapshot_is_restored_whole(string sample) => MustRestoreAsync(sample, Sample.Snapshot);

    [Theory]
    [MemberData(nameof(Samples))]
    public Task Archive_is_restored_whole(string sample) => MustRestoreAsync(sample, Sample.Archive);

    [Theory]
    [MemberData(nameof(Samples))]
    public async Task Archive_is_restored_to_a_revision_in_its_log(string sample)
    {
        await using TestCluster cluster = await Sample.CreateClusterAsync(Tool.Hive, SampleHost.RunAsync);
        JsonNode stored = await Sample.UnpackAsync(sample, cluster);

        await RestoreAsync(cluster, Sample.Archive, "--to", $"{stored["revisions"]![Sample.InLog]}");

        await SampleHost.WithQueenAsync(cluster, queen => MustContinueStateAsync(queen, stored, Sample.InLog));
    }

    private static async Task MustRestoreAsync(string sample, string backup)
    {
        await using TestCluster cluster = await Sample.CreateClusterAsync(Tool.Hive, SampleHost.RunAsync);
        JsonNode stored = await Sample.UnpackAsync(sample, cluster);

        await RestoreAsync(cluster, backup);

        await SampleHost.WithQueenAsync(cluster, async queen =>
        {
            await MustContinueStateAsync(queen, stored, backup);
            await MustAnswerAsync(queen, stored["store"]!);
            await MustAcceptPasswordsAsync(queen, stored);
        });
    }

    private static async Task RestoreAsync(TestCluster cluster, string backup, params string[] options)
    {
        string path = Path.Combine(cluster.Folder, backup), file = Path.Combine(cluster.Folder, "cluster.json");
        Directory.Move(Path.Combine(cluster.Folder, Sample.Queen), Path.Combine(cluster.Folder, "moved-away"));
        (await SampleHost.RunAsync(["snapshot", "verify", path])).Must();
        (await SampleHost.RunAsync(["snapshot", "restore", path, "--cluster", file, .. options])).Must();
    }

    private static Task StartQueenAsync(TestCluster cluster)
    {
        cluster.Start(Sample.Queen);
        return cluster.UntilServingAsync(Sample.Queen);
    }

    /// <summary>Every key is exactly as it was, at every stored revision.</summary>
    private static async Task MustHaveHistoryAsync(QueenClient queen, JsonNode stored)
    {
        foreach ((string revision, JsonNode? pairs) in stored["states"]!.AsObject())
        {
            MustBeNone(Answers.DifferentPair(pairs!.AsObject(), await PairsAsync(queen, Number(revision))), $"at revision {revision}");
        }
    }

    /// <summary>
    /// A restored cluster has no history, and its controllers write at once. So the comparison is
    /// made at its first revision.
    /// </summary>
    private static async Task MustContinueStateAsync(QueenClient queen, JsonNode stored, string moment)
    {
        long first = Number((await queen.AskAsync("/v3/maintenance/hashkv", new JsonObject()))["compact_revision"]);
        JsonObject expected = stored["states"]![$"{stored["revisions"]![moment]}"]!.AsObject();
        // A restore must drop these records, because an old state must not order a deletion on a newer disk.
        const string DeletedVolumes = "/registry/configmaps/kube-system/deleted-volume-";
        string[] dropped = [.. expected.Select(pair => pair.Key).Where(key => key.StartsWith(DeletedVolumes, StringComparison.Ordinal))];
        foreach (string key in dropped) expected.Remove(key);
        JsonObject restored = await PairsAsync(queen, first);
        foreach (string key in expected.Select(pair => pair.Key).Where(key => StandbyOf(expected[key]) is not null).ToArray())
        {
            // A restore must mark this record, because another node may have become the primary since.
            StandbyRecord marked = StandbyOf(expected[key])! with { IsUnconfirmed = true };
            Assert.Equal(StandbyJson.Write(marked), StandbyJson.Write(StandbyOf(restored[key])));
            expected.Remove(key);
            restored.Remove(key);
        }
        MustBeNone(Answers.DifferentPair(expected, restored), "after the restore");
    }

    /// <summary>Returns the record of a stored volume with a standby. Returns null for any other pair.</summary>
    private static StandbyRecord? StandbyOf(JsonNode? pair)
    {
        if (!Text(pair?["key"]).StartsWith("/registry/persistentvolumes/", StringComparison.Ordinal)) return null;
        JsonNode volume = JsonNode.Parse(Text(pair!["value"]))!;
        return StandbyJson.Read<StandbyRecord>($"{volume["metadata"]?["annotations"]?[StandbyStorage.Annotation]}");
    }

    private static async Task MustAnswerAsync(QueenClient queen, JsonNode recorded)
    {
        foreach (JsonNode? one in recorded.AsArray())
        {
            string path = $"{one!["path"]}";
            MustBeNone(Answers.Difference(one["answer"], await queen.UntilAsync(path, _ => true, "an answer", one["body"])), path);
        }
    }

    /// <summary>The drone's machine was switched off. The running pod starts again with its volume; the ended pod does not.</summary>
    private static async Task MustContinuePodsAsync(QueenClient queen, string part)
    {
        string keeper = SampleContent.Pod(part, "keeper");
        static JsonNode? Container(JsonNode pod) => pod["status"]?["containerStatuses"]?[0];
        await queen.UntilAsync(keeper, pod => Number(Container(pod)?["restartCount"]) == 1, "keeper has restarted once");
        await queen.UntilAsync(keeper + "/log", log => $"{log}" == "started\nstarted\n", "keeper has found its file");
        Assert.Equal("started\n", $"{await queen.AskAsync(keeper + "/log?previous=true")}");
        Assert.Equal(3, Number(Container(await queen.AskAsync(SampleContent.Pod(part, "once")))?["state"]?["terminated"]?["exitCode"]));
    }

    /// <summary>Switches authentication on, because only then are passwords checked.</summary>
    private static async Task MustAcceptPasswordsAsync(QueenClient queen, JsonNode stored)
    {
        await queen.AskAsync("/v3/auth/user/add", new JsonObject { ["name"] = "root", ["password"] = "root" });
        await queen.AskAsync("/v3/auth/user/grant", new JsonObject { ["user"] = "root", ["role"] = "root" });
        await queen.AskAsync("/v3/auth/enable", new JsonObject());
        foreach (string user in Parts(stored))
        {
            Task<JsonNode> LogInAsync(string password) =>
                queen.AskAsync("/v3/auth/authenticate", new JsonObject { ["name"] = user, ["password"] = password });
            Assert.NotEmpty($"{(await LogInAsync(SampleContent.Password))["token"]}");
            await Assert.ThrowsAsync<HttpRequestException>(() => LogInAsync("wrong"));
        }
    }

    private static async Task<JsonObject> PairsAsync(QueenClient queen, long revision) =>
        Answers.Pairs(await queen.AskAsync("/v3/kv/range", Everything(revision)));

    private static IEnumerable<string> Parts(JsonNode stored) => stored["parts"]!.AsArray().Select(part => $"{part}");

    private static void MustBeNone(string? difference, string where) => Assert.True(difference is null, $"{where}: {difference}");
}
