using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Hive.Backups.Archives;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Terminal;
using Hive.TestKit;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests;

/// <summary>A cluster of one queen and no drone, which needs no root.</summary>
public sealed class LoneQueen : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public KubernetesClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(queens: 1);
        Client = Cluster.Kubernetes();
    }

    public async Task DisposeAsync()
    {
        Client?.Dispose();
        if (Cluster is not null) await Cluster.DisposeAsync();
    }
}

/// <summary>Options of <c>hive snapshot restore</c>, <c>hive archive</c> and <c>hive rollback</c>.</summary>
public sealed class RecoveryOptionTests(LoneQueen queen) : IClassFixture<LoneQueen>
{
    private readonly VolumeObjects _api = new(queen.Client, default);

    private TestCluster Cluster => queen.Cluster;

    [Fact]
    public async Task Restore_continues_above_the_given_revision_and_can_leave_out_secrets_whose_key_is_lost()
    {
        const long Above = 5_000_000;
        await _api.CreateAsync(new Secret { Metadata = new() { Namespace = "default", Name = "lost" } });
        await _api.CreateAsync(new ConfigMap { Metadata = new() { Namespace = "default", Name = "kept" } });
        string snapshot = Path.Combine(Cluster.Folder, "saved.snapshot");
        (await Cluster.HiveAsync("snapshot", "save", snapshot)).Must();
        await using TestCluster fresh = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);

        (await RestoreAsync(fresh, snapshot)).MustFail("--without-secrets restores everything else");
        (await RestoreAsync(fresh, snapshot, "--without-secrets", "--above", "1")).MustFail("--above 1 is not between");
        (await RestoreAsync(fresh, snapshot, "--without-secrets", "--above", Above.ToString(CultureInfo.InvariantCulture))).Must();

        await fresh.StartAllAsync();
        using KubernetesClient client = fresh.Kubernetes();
        var restored = new VolumeObjects(client, default);
        Assert.Null(await restored.FindAsync<Secret>("default", "lost"));
        Assert.NotNull(await restored.FindAsync<ConfigMap>("default", "kept"));
        Secret made = await restored.CreateAsync(new Secret { Metadata = new() { Namespace = "default", Name = "lost" } });
        Assert.InRange(long.Parse(made.Metadata.ResourceVersion, CultureInfo.InvariantCulture), Above + 1, 2 * Above);
    }

    [Fact]
    public async Task Archive_deletes_only_chains_that_the_kept_days_do_not_need()
    {
        var archive = new ArchiveFolder(Path.Combine(Cluster.Folder, "archive"));
        async Task<string> ChainsAfterAsync(string days)
        {
            (await Cluster.HiveAsync("archive", "--to", archive.Path, "--once", "--base-after", "1", "--keep", days)).Must();
            return string.Join(' ', archive.Chains.Select(chain => chain.Name));
        }
        const string Instant = "0.000000001";
        Assert.Equal("000001", await ChainsAfterAsync(Instant));
        // A log of more than 1 MiB begins the second chain.
        using EtcdClient etcd = Cluster.Etcd();
        byte[] key = Encoding.UTF8.GetBytes("filler"), value = RandomNumberGenerator.GetBytes(400_000);
        for (int put = 0; put < 3; put++) Assert.Null((await etcd.PutAsync(key, value, default)).Error);

        Assert.Equal("000001 000002", await ChainsAfterAsync("0"));
        Assert.Equal("000001 000002", await ChainsAfterAsync("1"));
        Assert.Equal("000002", await ChainsAfterAsync(Instant));

        Assert.Equal(value, ArchiveReplay.Read(archive, null, ConsoleReporter.Instance).Snapshot().Get(key)!.Value.ToArray());
    }

    [Fact]
    public async Task Rollback_without_content_restores_a_namespace_and_leaves_its_objects()
    {
        StringMap before = StringMap.Of(("state", "before"));
        Namespace space = await _api.CreateAsync(new Namespace { Metadata = new() { Name = "shop", Annotations = before } });
        ConfigMap map = await _api.CreateAsync(new ConfigMap { Metadata = new() { Namespace = "shop", Name = "c", Annotations = before } });
        await _api.AnnotateAsync(space, ("state", "after"));
        await _api.AnnotateAsync(map, ("state", "after"));
        string[] rollback = ["rollback", "namespace/shop", "--to", map.Metadata.ResourceVersion, "--yes", "--without-content"];

        (await Cluster.HiveAsync([.. rollback, "--prune"])).MustFail("leaves nothing to prune");
        (await Cluster.HiveAsync(rollback)).Must();

        Assert.Equal("before", (await _api.GetAsync<Namespace>("", "shop")).Metadata.Annotations["state"]);
        Assert.Equal("after", (await _api.GetAsync<ConfigMap>("shop", "c")).Metadata.Annotations["state"]);
    }

    private static Task<ToolResult> RestoreAsync(TestCluster into, string snapshot, params string[] options) =>
        Tool.RunAsync(Tool.Hive, ["snapshot", "restore", snapshot, "--cluster", Path.Combine(into.Folder, "cluster.json"), .. options]);
}
