using System.Text.Json.Nodes;
using Hive.TestKit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Samples;

/// <summary>
/// Makes a sample with any program. It has two parts. The early one lies in the queen's snapshot
/// and in the base of the archive; the late one lies only in their logs.
/// </summary>
internal static class SampleMaker
{
    /// <summary>Each test that starts a drone of the sample first waits this long for the end of its stored session.</summary>
    private const string NodeTimeout = ClusterApi.ShortNodeTimeout;

    /// <summary>Runs a program as on a machine of its own: it has another boot id, and its containers end with it.</summary>
    private static readonly string[] OwnMachine =
    [
        "unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
        "mount --bind \"$0\" /proc/sys/kernel/random/boot_id && exec \"$@\"",
    ];

    /// <param name="isRecovered">The recovery comes first, because it drops the history that a sample must have.</param>
    /// <returns>The path of the sample.</returns>
    public static async Task<string> MakeAsync(string program, string name, bool isRecovered)
    {
        await using TestCluster cluster = await Sample.CreateClusterAsync(program, drones: 2);
        await StartQueenAsync(cluster);
        await cluster.Client.SetNodeTimeoutAsync(NodeTimeout);
        await StartDroneAsync(cluster, Sample.Drone);
        if (isRecovered) await RecoverAsync(cluster);
        try
        {
            JsonObject answers = await FillAsync(cluster);
            await File.WriteAllTextAsync(Path.Combine(cluster.Folder, Sample.AnswersFile), answers.ToJsonString());
            await PowerOffDronesAsync(cluster);
            await cluster.StopAsync(Sample.Queen);
            return await Sample.PackAsync(cluster, name);
        }
        finally
        {
            // A drone that stops in order removes the control groups of its pods.
            await PowerOffDronesAsync(cluster);
            await cluster.StopAsync(Sample.Queen);
            await cluster.StartAllAsync();
        }
    }

    private static Task StartQueenAsync(TestCluster cluster)
    {
        cluster.Start(Sample.Queen);
        return cluster.UntilServingAsync(Sample.Queen);
    }

    private static async Task StartDroneAsync(TestCluster cluster, string drone)
    {
        string boot = Path.Combine(cluster.Folder, $"boot-id-{drone}"), file = Path.Combine(cluster.Folder, "cluster.json");
        await File.WriteAllTextAsync(boot, $"{Guid.NewGuid()}\n");
        cluster.Start(drone, [.. OwnMachine, boot, cluster.Program, "drone", "--cluster", file, "--name", drone]);
        await cluster.UntilReadyAsync(drone);
    }

    private static async Task RecoverAsync(TestCluster cluster)
    {
        string file = Path.Combine(cluster.Folder, "cluster.json");
        await cluster.StopAsync(Sample.Queen);
        (await Tool.RunAsync(cluster.Program, ["recover", "--cluster", file, "--name", Sample.Queen, "--yes"])).Must();
        await StartQueenAsync(cluster);
    }

    private static async Task PowerOffDronesAsync(TestCluster cluster)
    {
        string[] running = [.. cluster.Drones.Where(cluster.IsRunning)];
        await cluster.KillAsync(running);
        foreach (string drone in running) await cluster.StopAsync(drone);

        // The kernel writes to an image of btrfs until it has unmounted that image.
        static IEnumerable<string> Images() => Directory.EnumerateDirectories("/sys/block", "loop*")
            .Select(device => Path.Combine(device, "loop", "backing_file")).Select(ReadOrEmpty);
        await Poll.UntilAsync(() => !Images().Any(image => image.Contains(cluster.Folder, StringComparison.Ordinal)), "no image is in use");
    }

    private static string ReadOrEmpty(string file)
    {
        try
        {
            return File.ReadAllText(file);
        }
        catch (IOException)
        {
            // A loop device without an image lacks the file.
            return "";
        }
    }

    private static async Task<JsonObject> FillAsync(TestCluster cluster)
    {
        using var queen = new QueenClient(cluster, Sample.Queen);
        SampleContent early = new(cluster, queen, "early", lease: 1001), late = new(cluster, queen, "late", lease: 1002);
        string archive = Path.Combine(cluster.Folder, Sample.Archive), snapshot = Path.Combine(cluster.Folder, Sample.Snapshot);
        (await cluster.HiveAsync("kv", "retention", "--age", "36500d")).Must();
        await early.WriteAsync();
        await UntilSnapshotAsync(cluster);
        (await cluster.HiveAsync("archive", "--to", archive, "--once")).Must();
        await late.WriteAsync();
        bool hasWorkloads = await SampleWorkloads.AreServedAsync(queen);
        if (hasWorkloads) await SampleWorkloads.WriteAsync(cluster, queen);
        await SampleVolumes.WriteAsync(cluster, queen);
        JsonObject? records = await SampleRecords.WriteAsync(cluster, queen);
        if (hasWorkloads) await SampleWorkloads.WriteStandbyAsync(cluster, queen, () => StartDroneAsync(cluster, Sample.SecondDrone));
        (await cluster.HiveAsync("snapshot", "save", snapshot)).Must();
        (await cluster.HiveAsync("archive", "--to", archive, "--once")).Must();
        ToolResult verified = await cluster.HiveAsync("snapshot", "verify", snapshot, "-o", "json");
        long saved = Number(JsonNode.Parse(verified.Must().Output)!["revision"]);
        ToolResult chains = await cluster.HiveAsync("snapshot", "verify", archive, "-o", "json");
        long archived = Number(JsonNode.Parse(chains.Must().Output)!["chains"]!.AsArray().Single()!["toRevision"]);
        var states = new JsonObject();
        foreach (long revision in early.Revisions.Concat(late.Revisions).Union([saved, archived]))
        {
            states[$"{revision}"] = Answers.Pairs(await queen.AskAsync("/v3/kv/range", Everything(revision)));
        }
        return new JsonObject
        {
            ["program"] = (await Tool.RunAsync(cluster.Program, ["--version"])).Must().Output.Trim(),
            ["parts"] = new JsonArray("early", "late"),
            ["revisions"] = new JsonObject { [Sample.Snapshot] = saved, [Sample.Archive] = archived, [Sample.InLog] = late.Revisions[0] },
            ["states"] = states,
            ["records"] = records,
            ["store"] = await RecordAsync(queen, [.. early.OfStore, .. late.OfStore, new("/v3/auth/user/list", [])]),
            ["drone"] = await RecordAsync(queen, [.. early.OfDrone, .. late.OfDrone]),
        };
    }

    /// <summary>Writes until the queen has a snapshot of everything before.</summary>
    private static async Task UntilSnapshotAsync(TestCluster cluster)
    {
        string[] Snapshots() => Directory.GetFiles(Path.Combine(cluster.Folder, Sample.Queen, "snapshots"), "*.snap");
        string[] before = Snapshots();
        await cluster.WriteUntilAsync(() => Snapshots().Except(before).Any(), "the queen takes a snapshot");
    }

    private static async Task<JsonArray> RecordAsync(QueenClient queen, Question[] questions)
    {
        var recorded = new JsonArray();
        foreach (Question question in questions)
        {
            JsonNode answer = await queen.AskAsync(question.Path, question.Body);
            if (answer is JsonObject fields) RemoveWhatChanges(fields);
            recorded.Add((JsonNode)new JsonObject { ["path"] = question.Path, ["body"] = question.Body, ["answer"] = answer });
        }
        return recorded;
    }

    /// <summary>Time and controllers change these fields. The stored states contain them.</summary>
    private static void RemoveWhatChanges(JsonObject answer)
    {
        foreach (string field in (string[])["header", "TTL", "status"]) answer.Remove(field);
        foreach (string field in (string[])["resourceVersion", "managedFields"]) (answer["metadata"] as JsonObject)?.Remove(field);
    }
}
