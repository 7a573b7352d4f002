using System.IO.Pipelines;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

public sealed class TwoDrones : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public KubernetesClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Needs.Root();
        Cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
        Client = Cluster.Kubernetes();
    }

    public async Task DisposeAsync()
    {
        Client?.Dispose();
        if (Cluster is not null) await Cluster.DisposeAsync();
    }
}

/// <summary><c>hive volume</c>. Each test has a claim and a pod of one name.</summary>
public sealed partial class VolumeCommandTests(TwoDrones two) : IClassFixture<TwoDrones>
{
    private readonly VolumeObjects _objects = new(two.Client, CancellationToken.None);

    private TestCluster Cluster => two.Cluster;

    [Fact]
    public async Task Pod_waits_until_its_claim_is_loaded_and_the_data_can_be_saved()
    {
        await CreateClaimAsync("loaded");
        await CreatePodAsync("loaded");
        await UntilPodAsync("loaded",
            pod => pod.Status.Conditions.Any(condition => condition.Message.Contains("waits for its data (a test)")));
        string archive = await ArchiveAsync("--gzip"), saved = Path.Combine(Cluster.Folder, "saved.tar");

        (await VolumeAsync("load", "loaded", archive, "--node", "drone-2")).Must();

        await UntilLogAsync("loaded", "drone-2", "first\ndrone-2\n");
        (await VolumeAsync("load", "loaded", archive)).MustFail("has data already");
        // The copy is that of one moment, although a pod uses the claim.
        Assert.DoesNotContain("Warning", (await VolumeAsync("save", "loaded", saved)).Must().Error);
        Assert.Equal("first\ndrone-2\n", (await Tool.RunAsync("tar", ["-xOf", saved, "./log"])).Must().Output);
    }

    [Fact]
    public async Task Load_that_is_cut_off_leaves_nothing_and_the_claim_waits()
    {
        await CreateClaimAsync("cut");
        byte[] whole = await File.ReadAllBytesAsync(await ArchiveAsync());
        var data = new ClaimData(two.Client, "default", "cut", CancellationToken.None);

        VolumeFailure failure = await Assert.ThrowsAsync<VolumeFailure>(() => data.LoadAsync(new MemoryStream(whole[..1536]), "drone-1"));

        Assert.Contains("cut off", failure.Message);
        string folder = await FolderAsync("cut", "drone-1");
        Assert.Empty(Directory.GetDirectories(Path.GetDirectoryName(folder)!, "*" + Path.GetFileName(folder)));
        Assert.NotNull(LocalStorage.LackOfData(await ClaimAsync("cut")));
        await data.LoadNothingAsync();
        Assert.Null(LocalStorage.LackOfData(await ClaimAsync("cut")));
    }

    [Fact]
    public async Task Lost_folder_can_be_loaded_while_its_pod_exists()
    {
        await LoadAsync("lost");
        await CreatePodAsync("lost");
        await UntilLogAsync("lost", "drone-1", "first\ndrone-1\n");
        Directory.Move(await FolderAsync("lost", "drone-1"), Path.Combine(Cluster.Folder, "lost"));

        (await VolumeAsync("load", "lost", await ArchiveAsync())).Must();

        await UntilLogAsync("lost", "drone-1", "first\n");
    }

    [Fact]
    public async Task Load_replaces_one_whose_sender_is_silent()
    {
        var folder = new NodeFolder(two.Client, "drone-1", "stalled");
        byte[] whole = await File.ReadAllBytesAsync(await ArchiveAsync());
        var pipe = new Pipe();
        // Enough to pass the buffers on the way. The drone reads a request to its end.
        await pipe.Writer.WriteAsync(new byte[48 << 10]);
        Task stalled = folder.FillAsync(pipe.Reader.AsStream(), "", null, CancellationToken.None);
        string claims = Path.Combine(Cluster.Folder, "drone-1", "claims");
        await Poll.UntilAsync(() => Directory.Exists($"{claims}/.unfinished-stalled"), "the first load has begun");

        await folder.FillAsync(new MemoryStream(whole), "", null, CancellationToken.None).WaitAsync(Tool.Timeout);

        await pipe.Writer.CompleteAsync();
        Assert.Contains("another command has begun", (await Assert.ThrowsAsync<VolumeFailure>(() => stalled)).Message);
        Assert.Equal("first\n", await File.ReadAllTextAsync($"{claims}/stalled/log"));
    }

    private Task<ToolResult> VolumeAsync(params string[] words) => Cluster.HiveAsync(["volume", .. words]);

    private Task<PersistentVolumeClaim> ClaimAsync(string name) => _objects.GetAsync<PersistentVolumeClaim>("default", name);

    private async Task<string> FolderAsync(string claim, string node) =>
        Path.Combine(Cluster.Folder, node, "claims", (await ClaimAsync(claim)).Spec.VolumeName);

    /// <summary>It has the file <c>log</c> with one line.</summary>
    private async Task<string> ArchiveAsync(string option = "--format=gnu")
    {
        string folder = Directory.CreateDirectory(Path.Combine(Cluster.Folder, Path.GetRandomFileName())).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "log"), "first\n");
        (await Tool.RunAsync("tar", ["-C", folder, option, "-cf", folder + ".tar", "."])).Must();
        return folder + ".tar";
    }

    private Task<PersistentVolumeClaim> CreateClaimAsync(string name) => CreateAsync<PersistentVolumeClaim>($$"""
        {"metadata": {"name": "{{name}}", "namespace": "default", "annotations": {"hive.io/awaiting-data": "a test"} },
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"} } } }
        """);

    /// <summary>The pod adds the name of its node to <c>log</c>.</summary>
    private Task<Pod> CreatePodAsync(string name) => CreateAsync<Pod>($$"""
        {"metadata": {"name": "{{name}}", "namespace": "default"},
         "spec": {"terminationGracePeriodSeconds": 1,
          "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "{{name}}"} }],
          "containers": [{"name": "main", "image": "hive.io/host:1", "command": ["sh", "-c", "echo $NODE >> /data/log; exec sleep 900"],
           "env": [{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"} } }],
           "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]} }
        """);

    private Task<T> CreateAsync<T>(string json) where T : HiveObject, new() =>
        _objects.CreateAsync(VolumeObjects.Read<T>(JsonNode.Parse(json)));

    private Task UntilPodAsync(string name, Func<Pod, bool> condition) =>
        Poll.UntilAsync(async () => condition(await _objects.GetAsync<Pod>("default", name)), $"the state of the pod {name}");

    private async Task UntilLogAsync(string claim, string node, string text)
    {
        string file = Path.Combine(await FolderAsync(claim, node), "log");
        await Poll.UntilAsync(async () => await File.ReadAllTextAsync(file) == text, $"{file} has {text}");
    }
}
