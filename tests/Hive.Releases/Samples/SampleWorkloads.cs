using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.TestKit;

namespace Hive.Releases.Samples;

/// <summary>Gives a sample what came with 0.3.0: pushed images, a Compose project, and a volume with a standby.</summary>
internal static class SampleWorkloads
{
    public const string Image = "sample:1", Project = "project", Guarded = "guarded";
    public const string FirstPage = "the first push\n", LastPage = "the last push\n", FirstWord = "first";

    /// <summary>The pod on the volume with a standby. Its log names the node of each of its starts.</summary>
    public static string GuardedLog { get; } = SampleContent.Pod(Guarded, "keeper-0") + "/log";

    public static async Task<bool> AreServedAsync(QueenClient queen) =>
        $"{await queen.AskAsync("/apis")}".Contains("images.hive.io", StringComparison.Ordinal);

    public static async Task WriteAsync(TestCluster cluster, QueenClient queen)
    {
        await PushAsync(cluster, FirstPage);
        await PushAsync(cluster, LastPage);
        await ApplyProjectAsync(cluster, FirstWord);
        await UntilProjectPrintsAsync(queen, $"{FirstWord}\n");

        // The record of a tag expires if no workload names it.
        await SampleContent.ApplyAsync(cluster, "pushed.yaml", Project);
        await UntilPageIsReadAsync(queen, "reader", LastPage);
    }

    /// <summary>The first drone is the only one at first, so it becomes the primary.</summary>
    public static async Task WriteStandbyAsync(TestCluster cluster, QueenClient queen, Func<Task> startSecondDrone)
    {
        await SampleContent.ApplyAsync(cluster, "standby.yaml", Guarded);
        await queen.UntilAsync(GuardedLog, log => $"{log}" == $"{Sample.Drone}\n", "the pod has written");
        await startSecondDrone();
        await UntilProtectedAsync(queen, Sample.Drone);
    }

    /// <summary>Waits until a node is the primary, and the other one has a current copy.</summary>
    public static Task UntilProtectedAsync(QueenClient queen, string primary) => Poll.UntilAsync(
        async () => await RecordAsync(queen) is { IsSettled: true, HasCopy: true, LateSince: null, Problem: null } record
            && record.Primary == primary,
        "the standby has a copy");

    public static async Task<StandbyRecord?> RecordAsync(QueenClient queen)
    {
        JsonNode claim = await queen.AskAsync($"/api/v1/namespaces/{Guarded}/persistentvolumeclaims/data");
        JsonNode volume = await queen.AskAsync($"/api/v1/persistentvolumes/{claim["spec"]!["volumeName"]}");
        return StandbyJson.Read<StandbyRecord>($"{volume["metadata"]?["annotations"]?[StandbyStorage.Annotation]}");
    }

    public static async Task ApplyProjectAsync(TestCluster cluster, string word)
    {
        string folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, Project)).FullName;
        string file = Path.Combine(folder, "compose.yaml");
        File.Copy(Path.Combine(Programs.Project, "Samples", "compose.yaml"), file, overwrite: true);
        await File.WriteAllTextAsync(Path.Combine(folder, ".env"), $"WORD={word}\n");
        (await cluster.HiveAsync("apply", "-f", file, "--wait")).Must();
    }

    /// <summary>The project's service <c>keeper</c> prints one word for each of its starts.</summary>
    public static async Task UntilProjectPrintsAsync(QueenClient queen, string words)
    {
        static JsonNode[] Keepers(JsonNode pods) =>
            [.. pods.Items().Where(pod => $"{pod["metadata"]!["name"]}".StartsWith("keeper-", StringComparison.Ordinal))];

        JsonNode pods = await queen.UntilAsync($"/api/v1/namespaces/{Project}/pods", all => Keepers(all).Length == 1, "one keeper exists");
        string keeper = SampleContent.Pod(Project, $"{Keepers(pods)[0]["metadata"]!["name"]}");
        await queen.UntilAsync(keeper + "/log", log => $"{log}" == words, "the keeper has found its words");
    }

    public static Task UntilPageIsReadAsync(QueenClient queen, string pod, string page) =>
        queen.UntilAsync(SampleContent.Pod(Project, pod) + "/log", log => $"{log}" == page, $"{pod} has read its image");

    /// <summary>Pushes an image that has only the file <c>/page</c>. Without a program, it is small and suits each CPU.</summary>
    private static async Task PushAsync(TestCluster cluster, string page)
    {
        byte[] layer = Pack(("page", Encoding.UTF8.GetBytes(page)));
        string digest = Convert.ToHexStringLower(SHA256.HashData(layer));
        string config = $$"""{"os": "linux", "rootfs": {"type": "layers", "diff_ids": ["sha256:{{digest}}"]} }""";
        string manifest = $$"""[{"Config": "config.json", "RepoTags": ["{{Image}}"], "Layers": ["layer.tar"]}]""";
        byte[] archive = Pack(
            ("manifest.json", Encoding.UTF8.GetBytes(manifest)), ("config.json", Encoding.UTF8.GetBytes(config)), ("layer.tar", layer));

        string file = Path.Combine(cluster.Folder, "image.tar");
        await File.WriteAllBytesAsync(file, archive);
        (await cluster.HiveAsync("image", "push", file)).Must();
    }

    private static byte[] Pack(params (string Name, byte[] Content)[] files)
    {
        using var packed = new MemoryStream();
        using (var writer = new TarWriter(packed, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach ((string name, byte[] content) in files)
            {
                using var data = new MemoryStream(content);
                writer.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, name) { DataStream = data });
            }
        }
        return packed.ToArray();
    }
}
