using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Versions of one image under one name. Each prints its number.</summary>
public sealed class RecordedPushTests : IAsyncLifetime
{
    /// <summary>Its registry is a closed port, and its tag has the pull policy Always.</summary>
    private const string Image = "localhost:1/shop:latest";
    private const int LayerBytes = 1_000_000;

    private TestCluster _cluster = null!;
    private byte[] _base = [];
    private int _pods;

    public async Task InitializeAsync()
    {
        Needs.Root();
        Needs.Installed("runc", "/bin/busybox");
        _base = TestLayers.Of([TestLayers.File("busybox", await File.ReadAllBytesAsync("/bin/busybox"), 0b111_101_101)]);
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
        await _cluster.Client.UntilNodesAreReadyAsync(2);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Every_node_runs_the_recorded_version_through_a_push_and_its_undo()
    {
        await PushAsync(1);
        string before = (await _cluster.Client.GetAsync("/api/v1/nodes", default)).ResourceVersion;
        long stored = StoredBytes("drone-2");

        await PushAsync(2);
        await AssertRunsEverywhereAsync(2);
        Assert.InRange(StoredBytes("drone-2") - stored, LayerBytes, LayerBytes + 20_000);
        string record = $"pushedimage/{PushedImages.RecordName(Image)}";
        Assert.Contains(".spec.digests", await HiveAsync("history"), StringComparison.Ordinal);

        await HiveAsync("rollback", record, "--to", before, "--yes");
        await AssertRunsEverywhereAsync(1);
        await PushAsync(2);
        await AssertRunsEverywhereAsync(2);

        await RemovalWaitsForThePodsAsync();
    }

    [Fact]
    public async Task Push_to_one_node_leaves_the_others_their_version()
    {
        // The second node has no version, so it gets the newest.
        await PushAsync(1, "--node", "drone-1");
        await PushAsync(2, "--node", "drone-1");
        await AssertRunsEverywhereAsync(2);

        await PushAsync(3, "--node", "drone-1");
        await AssertRunsAsync("drone-2", 2);
        await AssertRunsAsync("drone-1", 3);

        await PushAsync(2);
        await AssertRunsEverywhereAsync(2);
    }

    [Fact]
    public async Task Push_to_one_node_spares_a_version_that_has_no_record()
    {
        const string Records = "/apis/images.hive.io/v1/pushedimages";
        await PushAsync(1);
        Assert.True((await _cluster.Client.DeleteAsync(Records, null, default)).Ok);

        await PushAsync(2, "--node", "drone-1");

        await AssertRunsAsync("drone-2", 1, "IfNotPresent");
        await AssertRunsAsync("drone-1", 2, "IfNotPresent");
    }

    [Fact]
    public async Task Push_is_recorded_while_a_new_queen_has_not_run_yet()
    {
        var added = await _cluster.Store.AddMemberAsync(["https://127.0.0.1:1"], learner: true, default);
        Assert.Equal(2, added.Members.Count);

        await PushAsync(1);

        Assert.Single((await _cluster.Client.GetAsync("/apis/images.hive.io/v1/pushedimages", default)).Body!.Items());
    }

    [Fact]
    public async Task Image_of_an_earlier_revision_is_listed_and_removed_with_a_warning()
    {
        const string Web = ClusterApi.Apps + "/deployments/web";
        await PushAsync(1);
        JsonNode deployment = JsonNode.Parse($$"""
            {"metadata": {"name": "web"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "web"} },
             "template": {"metadata": {"labels": {"app": "web"} }, "spec": {"containers": [{"name": "c", "image": "{{Image}}"}]} } } }
            """)!;
        Assert.True((await _cluster.Client.CreateAsync($"{ClusterApi.Apps}/deployments", deployment.AsObject(), default)).Ok);
        await _cluster.Client.UntilSaysAsync($"{ClusterApi.Apps}/replicasets", Image);
        JsonNode patch = JsonNode.Parse("""[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "next:1"}]""")!;
        Assert.True((await _cluster.Client.PatchAsync(Web, patch, "application/json-patch+json", default)).Ok);

        Assert.Contains("default/deployment/web(rollback)", await HiveAsync("image", "list"), StringComparison.Ordinal);
        string removal = (await _cluster.HiveAsync("image", "remove", Image)).Must().All;
        Assert.Contains("an earlier revision of default/deployment/web", removal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Image_of_a_suspended_Job_is_not_removed()
    {
        await PushAsync(1);
        JsonNode job = JsonNode.Parse($$"""
            {"metadata": {"name": "later"}, "spec": {"suspend": true,
             "template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "{{Image}}"}]} } } }
            """)!;
        Assert.True((await _cluster.Client.CreateAsync("/apis/batch/v1/namespaces/default/jobs", job.AsObject(), default)).Ok);

        (await _cluster.HiveAsync("image", "remove", Image)).MustFail("is used by default/job/later");
    }

    private async Task RemovalWaitsForThePodsAsync()
    {
        Assert.Matches($"{Image} .* hive-admin +default/pod/run-1", await HiveAsync("image", "list"));
        (await _cluster.HiveAsync("image", "remove", Image)).MustFail("is used by default/pod/run-1");
        await _cluster.Client.DeleteAsync($"{ClusterApi.Core}/pods", null, default);
        await _cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", pods => !pods.Items().Any(), "the pods are gone");

        await HiveAsync("image", "remove", Image);

        Assert.All(_cluster.Drones, node => Assert.Equal(0, StoredBytes(node)));
        Assert.Empty((await _cluster.Client.GetAsync("/apis/images.hive.io/v1/pushedimages", default)).Body!.Items());
    }

    private async Task PushAsync(int version, params string[] options)
    {
        byte[] top = TestLayers.Of([TestLayers.File("version", $"version {version}\n"), TestLayers.File("ballast", new byte[LayerBytes])]);
        string archive = Path.Combine(_cluster.Folder, "shop.tar");
        await using (FileStream file = File.Create(archive)) await TestLayers.Archive(Image, [], _base, top).CopyToAsync(file);
        await HiveAsync(["image", "push", archive, .. options]);
    }

    private async Task AssertRunsEverywhereAsync(int version)
    {
        foreach (string node in _cluster.Drones) await AssertRunsAsync(node, version);
    }

    private async Task AssertRunsAsync(string node, int version, string policy = "Always")
    {
        string name = $"run-{++_pods}";
        JsonNode pod = JsonNode.Parse($$"""
            {"metadata": {"name": "{{name}}"}, "spec": {"nodeName": "{{node}}", "restartPolicy": "Never", "hostNetwork": true,
             "containers": [{"name": "c", "image": "{{Image}}", "imagePullPolicy": "{{policy}}",
                             "command": ["/busybox", "cat", "/version"]}]} }
            """)!;
        Assert.True((await _cluster.Client.CreateAsync($"{ClusterApi.Core}/pods", pod.AsObject(), default)).Ok);
        await _cluster.Client.UntilPrintsAsync(name, $"version {version}");
    }

    /// <summary>The size of the node's blobs and whole archives.</summary>
    private long StoredBytes(string node) => ((string[])["pushed/blobs", "process/store/archives"])
        .SelectMany(folder => new DirectoryInfo(Path.Combine(_cluster.Folder, node, folder)).GetFiles())
        .Sum(file => file.Length);

    private async Task<string> HiveAsync(params string[] words) => (await _cluster.HiveAsync(words)).Must().Output;
}
