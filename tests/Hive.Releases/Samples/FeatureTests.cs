using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.Samples.SampleVolumes;

namespace Hive.Releases.Samples;

/// <summary>Today's features work on objects and volumes that earlier releases stored, and that no pod has used since.</summary>
public sealed class FeatureTests : IAsyncLifetime
{
    private TestCluster? _cluster;

    private TestCluster Cluster => _cluster!;

    private string[] StoredRepository => ["--repository", In(Sample.Repository), PasswordOption(Cluster)];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("3b485d8f-volumes")]
    [InlineData("f884134a")]
    [InlineData("e58f03fe")]
    public async Task Idle_volume_is_backed_up_verified_undeleted_and_restored(string sample)
    {
        using QueenClient queen = await OpenAsync(sample);
        await StartAsync();

        string account = await HiveAsync("backup", "enable", In("today"), PasswordOption(Cluster));

        Assert.Contains($"{Idle}/data: copied", account, StringComparison.Ordinal);
        Assert.Contains($"{Idle}/data", await HiveAsync("backup", "verify"), StringComparison.Ordinal);
        await DeleteAsync(Cluster, queen, Idle);
        await HiveAsync("undelete", "namespace", Idle);
        await MustHaveRowsAsync(queen, Idle);
        await DeleteAsync(Cluster, queen, Idle);
        await HiveAsync("backup", "restore", "namespace", Idle);
        await MustHaveRowsAsync(queen, Idle);
    }

    [Fact]
    public async Task Namespace_that_f884134a_has_deleted_comes_back_with_its_volume_by_undelete_and_from_its_backup()
    {
        using QueenClient queen = await OpenAsync("f884134a");
        await StartAsync();

        await HiveAsync("undelete", "namespace", Deleted);
        await MustHaveRowsAsync(queen, Deleted);

        await DeleteAsync(Cluster, queen, Deleted);
        await HiveAsync(["backup", "restore", "namespace", Deleted, .. StoredRepository]);
        await MustHaveRowsAsync(queen, Deleted);
    }

    [Fact]
    public async Task Secret_that_e9952d6_has_not_encrypted_is_backed_up_verified_undeleted_and_restored()
    {
        const string Secret = "/api/v1/namespaces/early/secrets/item";
        using QueenClient queen = await OpenAsync("e9952d6");
        await StartAsync();
        await HiveAsync("backup", "enable", In("today"), PasswordOption(Cluster));
        await HiveAsync("backup", "verify");

        foreach (string way in (string[])["undelete secret/item -n early", "backup restore namespace early"])
        {
            await HiveAsync("delete", "secret", "item", "-n", "early");
            await HiveAsync(way.Split(' '));

            Assert.Equal(SampleContent.Password, QueenClient.Text((await queen.AskAsync(Secret))["data"]?["word"]));
        }
    }

    [Fact]
    public async Task Claim_of_devices_is_undeleted_and_restored()
    {
        using QueenClient queen = await OpenAsync("level-5");
        await StartAsync();
        string[][] ways =
            [["undelete", "resourceclaim/item", "-n", "early"], ["backup", "restore", "namespace", "early", .. StoredRepository]];

        foreach (string[] way in ways)
        {
            await HiveAsync("delete", "resourceclaim", "item", "-n", "early");
            await HiveAsync(way);

            JsonNode claim = await queen.AskAsync("/apis/resource.k8s.io/v1/namespaces/early/resourceclaims/item");
            Assert.Equal("gpu", $"{claim["spec"]!["devices"]!["requests"]![0]!["name"]}");
        }
    }

    [Fact]
    public async Task Backup_of_f884134a_is_verified_and_restores_a_cluster_with_a_file_that_3b485d8f_ran()
    {
        (await OpenAsync("f884134a")).Dispose();
        await HiveAsync(["backup", "verify", .. StoredRepository]);
        await WriteOldClusterFileAsync();
        string[] restore = ["backup", "restore", "cluster", "--cluster", In("cluster.json"), "--without-backups", .. StoredRepository];

        // The first run writes the state, and then waits in vain for the queen. The second goes on.
        ToolResult begun = await Tool.RunAsync(Tool.Hive, [.. restore, "--timeout", "1s"]);
        begun.MustFail("the time is up for the queens");
        await Cluster.LookAgainAsync();
        await Cluster.StartAllAsync();
        (await Tool.RunAsync(Tool.Hive, restore)).Must();

        MustWarn(begun);
        using var queen = new QueenClient(Cluster, "Queen1");
        await MustHaveRowsAsync(queen, Idle);
        await MustHaveRowsAsync(queen, Deleted);
    }

    [Fact]
    public async Task File_that_3b485d8f_ran_founds_a_cluster()
    {
        Needs.Root();
        _cluster = await Sample.CreateClusterAsync(Tool.Hive);
        await WriteOldClusterFileAsync();

        MustWarn((await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", In("cluster.json")])).Must());

        await Cluster.LookAgainAsync();
        await Cluster.StartAllAsync();
        Assert.Contains("Queen1", await HiveAsync("status"), StringComparison.Ordinal);
    }

    /// <summary>The node is still Ready from the sample's own run, so this asks its drone.</summary>
    private async Task StartAsync()
    {
        await Cluster.StartAllAsync();
        await Cluster.Client.UntilExistsAsync($"/hive/v1/nodes/{Sample.Drone}/volumes");
    }

    private static void MustWarn(ToolResult result)
    {
        foreach (string mistake in (string[])["Queen1", "0.0.0.0", "ingress"]) Assert.Matches($"Warning: .*\"{mistake}", result.Error);
    }

    /// <summary>Removes the cluster's state and keys, and gives its file three mistakes that 3b485d8f accepted.</summary>
    private Task WriteOldClusterFileAsync()
    {
        foreach (string folder in (string[])["pki", Sample.Queen, Sample.Drone]) Platform.FileTree.Delete(In(folder));
        JsonNode file = Cluster.Description.DeepClone(), queen = file["queens"]![0]!;
        (queen["name"], queen["api"]) = ("Queen1", $"0.0.0.0:{Cluster.Api(Sample.Queen).Port}");
        file["ingress"] = new JsonObject { ["http"] = 8080 };
        return File.WriteAllTextAsync(In("cluster.json"), file.ToJsonString());
    }

    private async Task<QueenClient> OpenAsync(string sample)
    {
        Needs.Root();
        Needs.Installed("restic");
        _cluster = await Sample.CreateClusterAsync(Tool.Hive);
        await Sample.UnpackAsync(sample, Cluster);
        return new QueenClient(Cluster, Sample.Queen);
    }

    private static async Task MustHaveRowsAsync(QueenClient queen, string space)
    {
        string name = $"reader-{Guid.NewGuid():N}", reader = SampleContent.Pod(space, name);
        await queen.UntilAsync($"/api/v1/namespaces/{space}/serviceaccounts/default", _ => true, "pods can be created");
        await queen.AskAsync($"/api/v1/namespaces/{space}/pods", JsonNode.Parse($$$"""
            {"metadata": {"name": "{{{name}}}"}, "spec": {"restartPolicy": "Never",
             "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
             "containers": [{"name": "main", "image": "hive.io/host:1", "command": ["cat", "/data/rows"],
               "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]}}
            """));
        await queen.UntilAsync(reader, pod => $"{pod["status"]?["phase"]}" is "Succeeded" or "Failed", "the reader has ended");
        Assert.Equal(Rows(space), $"{await queen.AskAsync(reader + "/log")}");
    }

    private async Task<string> HiveAsync(params string[] words) => (await Cluster.HiveAsync(words)).Must().All;

    private string In(string name) => Path.Combine(Cluster.Folder, name);
}
