using System.Formats.Tar;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Holdings;

/// <summary>What owners and their programs do to a cluster over the years.</summary>
/// <param name="staying">The number of the first finished pods, which are never deleted.</param>
internal sealed class Chores(AgingMachine cluster, int staying)
{
    public const int Batch = 20;
    private const string Pods = ClusterApi.Core + "/pods", Image = "chores:1", Web = ClusterApi.Apps + "/deployments/web";

    /// <summary>The releases of a third of the usual run then fill the disk.</summary>
    private const int LayerBytes = 32 << 20;

    private static readonly byte[] Shell = TestLayers.Of(
    [
        TestLayers.File("bin/busybox", File.ReadAllBytes("/bin/busybox"), 0b111_101_101),
        .. "sh head sleep seq".Split(' ').Select(name => TestLayers.Link(TarEntryType.SymbolicLink, "bin/" + name, "busybox")),
    ]);

    private int _names;

    public int FinishedPods { get; private set; }

    public async Task SetUpAsync()
    {
        await PushAsync(Image, Shell);
        await cluster.CreateAsync(ClusterApi.Apps + "/deployments", $$$"""
            {"metadata": {"name": "web"}, "spec": {"revisionHistoryLimit": 2, "selector": {"matchLabels": {"app": "web"}},
             "template": {"metadata": {"labels": {"app": "web"}}, "spec": {{{SpecOf("exec sleep 100000", "Always")}}} }} }
            """);
        await UntilRolledOutAsync();
    }

    /// <summary>Each pod writes to its root, to an <c>emptyDir</c>, to memory and to its log.</summary>
    public async Task RunShortPodsAsync(int count)
    {
        const string Script = "for at in / /files /memory /dev/shm; do head -c 65536 /dev/zero >$at/scratch; done; echo done";
        const string Volumes = """[{"name": "files", "emptyDir": {}}, {"name": "memory", "emptyDir": {"medium": "Memory"}}]""";
        foreach (int[] batch in Enumerable.Range(0, count).Chunk(Batch))
        {
            string[] names = await RunPodsAsync(batch.Length, SpecOf(Script, "Never", Volumes), "Succeeded");
            await DeletePodsAsync(names.Skip(staying - FinishedPods));
            FinishedPods += names.Length;
        }
    }

    public async Task UseScratchVolumesAsync()
    {
        const string Volumes = """
            [{"name": "files", "ephemeral": {"volumeClaimTemplate": {"spec":
              {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}}}}]
            """;
        await DeletePodsAsync(await RunPodsAsync(2, SpecOf("head -c 1048576 /dev/zero >/files/scratch", "Never", Volumes), "Succeeded"));
        await cluster.Client.UntilAsync("/api/v1/persistentvolumes", list => !list.Items().Any(), "the scratch volumes are deleted");
    }

    /// <summary>Pushes a new tag with a new layer, and rolls it out.</summary>
    public async Task ReleaseAsync(Random random)
    {
        byte[] content = new byte[LayerBytes];
        random.NextBytes(content);
        string image = $"web:{++_names}";
        await PushAsync(image, Shell, TestLayers.Of(TestLayers.File("release", content)));
        var patch = JsonNode.Parse($$"""[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "{{image}}"}]""")!;
        await cluster.Client.PatchAsync(Web, patch, "application/json-patch+json", cluster.Cancellation);
        await cluster.Client.UntilSaysAsync(Web, image);
        await UntilRolledOutAsync();
        await cluster.Client.UntilAsync($"{Pods}?labelSelector=app%3Dweb", list => list.Items().Count() == 1, "the old pod is gone");
    }

    public async Task UseNamespaceAsync()
    {
        string name = $"team-{++_names}", space = $"/api/v1/namespaces/{name}";
        await cluster.CreateAsync("/api/v1/namespaces", $$$"""{"metadata": {"name": "{{{name}}}"}}""");
        await cluster.Client.UntilNamespaceIsFilledAsync(name);
        await cluster.CreateAsync($"{space}/services", """{"metadata": {"name": "site"}, "spec": {"ports": [{"port": 80}]}}""");
        await cluster.CreateAsync($"{space}/pods", $$"""{"metadata": {"name": "site"}, "spec": {{SpecOf("exec sleep 600", "Always")}}}""");
        await cluster.Client.UntilAsync($"{space}/pods/site", ClusterApi.IsReady, "the pod is ready");
        await cluster.DeleteAsync(space);
        await cluster.Client.UntilGoneAsync(space);
    }

    public async Task BackUpAsync()
    {
        string repository = Path.Combine(cluster.Machine.QueenDisk, "repository"), password = repository + ".password";
        bool isEnabled = File.Exists(password);
        await File.WriteAllTextAsync(password, "a password for the years");
        await cluster.HiveAsync(isEnabled ? ["backup", "now"] : ["backup", "enable", repository, "--password-file", password]);
    }

    public async Task RestartAsync(Trouble trouble)
    {
        await cluster.Machine.SufferAsync(trouble, () => Task.CompletedTask);
        await UntilPodsStartAsync();
    }

    /// <summary>The restarted drone must still find the container and the routes that it has made before.</summary>
    public async Task RenewAuthorityAsync()
    {
        async Task<string> RunningContainerAsync()
        {
            JsonNode pods = await cluster.Client.UntilAsync($"{Pods}?labelSelector=app%3Dweb", _ => true, "the pod is listed");
            return $"{pods.Items().Single().FirstContainer()!["containerID"]}";
        }

        string before = await RunningContainerAsync();
        await cluster.RunCertsAsync("--renew-authority");
        await RestartAsync(Trouble.DroneStopped);

        Assert.Equal(before, await RunningContainerAsync());
        string routes = (await cluster.Machine.RunAsync("ip route show type unreachable")).Must().Output;
        Assert.Single(routes.Split('\n'), route => route.Contains("/24", StringComparison.Ordinal));
    }

    /// <summary>The containers have many files, so that their removal takes long enough to be interrupted.</summary>
    public async Task KillDroneInRemovalAsync()
    {
        const string Script = "for name in $(seq 10000); do : >/$name; done; echo filled; exec sleep 600";
        string[] names = await RunPodsAsync(2, SpecOf(Script, "Always"), "Running");
        foreach (string name in names) await cluster.Client.UntilPrintsAsync(name, "filled");
        string records = Path.Combine(cluster.Holdings.DroneFolder, "process", "pods");
        string[] uids = await Task.WhenAll(names.Select(UidOfAsync));
        bool HasRemovalBegun() => uids.Any(uid => !File.Exists(Path.Combine(records, uid, "main-0", "container.json")));

        foreach (string name in names) await cluster.DeleteAsync($"{Pods}/{name}");
        await Poll.UntilAsync(HasRemovalBegun, "the drone removes a container");
        await RestartAsync(Trouble.DroneKilled);
        foreach (string name in names) await cluster.Client.UntilGoneAsync($"{Pods}/{name}");
    }

    public static string SpecOf(string script, string restart, string volumes = "[]")
    {
        IEnumerable<string> names = JsonNode.Parse(volumes)!.AsArray().Select(volume => $"{volume!["name"]}");
        string mounts = string.Join(',', names.Select(name => $$"""{"name": "{{name}}", "mountPath": "/{{name}}"}"""));
        return $$"""
            {"restartPolicy": "{{restart}}", "terminationGracePeriodSeconds": 1, "volumes": {{volumes}}, "containers":
             [{"name": "main", "image": "{{Image}}", "command": ["/bin/sh", "-c", "{{script}}"], "volumeMounts": [{{mounts}}]}]}
            """;
    }

    private async Task<string> UidOfAsync(string pod) =>
        $"{(await cluster.Client.UntilAsync($"{Pods}/{pod}", _ => true, "it exists"))["metadata"]!["uid"]}";

    private async Task UntilPodsStartAsync()
    {
        await cluster.Client.UntilNodesAreReadyAsync(1);
        await DeletePodsAsync(await RunPodsAsync(1, SpecOf("echo done", "Never"), "Succeeded"));
    }

    private async Task<string[]> RunPodsAsync(int count, string spec, string phase)
    {
        string[] names = [.. Enumerable.Range(0, count).Select(_ => $"chore-{++_names}")];
        foreach (string name in names) await cluster.CreateAsync(Pods, $$"""{"metadata": {"name": "{{name}}"}, "spec": {{spec}}}""");
        foreach (string name in names)
        {
            await cluster.Client.UntilAsync($"{Pods}/{name}", pod => $"{pod["status"]?["phase"]}" == phase, $"the pod is {phase}");
        }
        return names;
    }

    private async Task DeletePodsAsync(IEnumerable<string> names)
    {
        foreach (string name in names) await cluster.DeleteAsync($"{Pods}/{name}");
        foreach (string name in names) await cluster.Client.UntilGoneAsync($"{Pods}/{name}");
    }

    private async Task PushAsync(string image, params byte[][] layers)
    {
        string file = Path.Combine(cluster.Machine.QueenDisk, "image.tar");
        JsonObject config = new() { ["Env"] = new JsonArray("PATH=/bin") };
        await using (FileStream archive = File.Create(file)) await TestLayers.Archive(image, config, layers).CopyToAsync(archive);
        await cluster.HiveAsync("image", "push", file);
    }

    private Task<JsonNode> UntilRolledOutAsync() => cluster.Client.UntilAsync(Web, deployment =>
    {
        JsonNode? status = deployment["status"];
        bool isSeen = $"{status?["observedGeneration"]}" == $"{deployment["metadata"]!["generation"]}";
        return isSeen && $"{status?["replicas"]} {status?["updatedReplicas"]} {status?["availableReplicas"]}" == "1 1 1";
    }, "the rollout is complete");
}
