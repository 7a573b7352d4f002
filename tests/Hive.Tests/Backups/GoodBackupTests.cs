using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>A backup is good only while it can be restored. The tests share a cluster, and each has its own repository.</summary>
public sealed partial class GoodBackupTests(BackedUpCluster hive) : IClassFixture<BackedUpCluster>, IAsyncLifetime
{
    /// <summary>The verdict on a repository that lies beside the cluster's data, as all here do.</summary>
    private const string Exposed = "warning";

    public async Task InitializeAsync()
    {
        ApiAnswer settings = await hive.Cluster.Client.GetAsync("/hive/v1/settings", default);
        var defaults = new JsonObject(settings.Body!["chosen"]!.AsObject().Select(setting => setting.Key)
            .Where(name => name.StartsWith("backup", StringComparison.Ordinal)).Select(name => KeyValuePair.Create(name, (JsonNode?)null)))
        {
            ["backupsKept"] = "1",
        };
        await PatchAsync("/hive/v1/settings", defaults.ToJsonString());
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Failed_check_stays_a_trouble_and_stops_the_expiry_until_the_repository_is_repaired()
    {
        byte[] rows = await hive.WriteRowsAsync();
        string repository = await EnableAsync("damaged"), pack = await DamageAsync(repository);
        await RotateToAsync(pack);

        (await hive.RunAsync("backup", "now")).MustFail(Path.GetFileName(pack));
        await hive.Cluster.StopAsync("queen-1");
        hive.Cluster.Start("queen-1");
        await hive.Cluster.UntilServingAsync("queen-1");
        await Poll.UntilAsync(async () => await MetricAsync("damaged") is not null, "the restarted queen reports on its backups");
        Assert.Equal((1, 1), (await MetricAsync("damaged"), await MetricAsync("failed")));
        Assert.Equal(["bad", Exposed], await DoctorAsync());

        // A restored cluster has no record of the damage. Its next part is a sound one.
        await hive.Cluster.Store.DeleteAsync(RepositoryDamage.Key, false, default);
        await RotateToAsync(pack, further: 1);
        (await hive.RunAsync("backup", "now")).MustFail(Path.GetFileName(pack));
        Assert.Contains("any backup may be damaged", await hive.MustAsync("status"), StringComparison.Ordinal);
        Assert.Equal(["check-failed", "check-failed", "check-failed"], await hive.ListAsync("trouble", "--repository", repository));

        // The repair of the manual.
        File.Delete(pack);
        (await hive.ResticAsync(repository, "rebuild-index")).Must();
        await hive.MustAsync("backup", "now");
        Assert.Equal((0, 0), (await MetricAsync("damaged"), await MetricAsync("failed")));
        Assert.Equal(["2", "4"], await hive.ListAsync("number"));
        Assert.Equal(rows, await hive.RestoreRowsAsync("--backup", (await hive.ListAsync("id"))[0]));
    }

    [Fact]
    public async Task Restore_and_verification_of_damaged_data_give_the_reason_of_restic()
    {
        await hive.WriteRowsAsync();
        await DamageAsync(await EnableAsync("unreadable"));

        ToolResult verify = await hive.RunAsync("backup", "verify", "--scratch", hive.Cluster.Folder);
        ToolResult restore = await hive.RunAsync("backup", "restore", "claim", "data", "-n", "shop", "--as", "unreadable");
        await hive.RunAsync("delete", "pvc", "unreadable", "-n", "shop");

        restore.MustFail("ciphertext verification failed");
        restore.MustFail("any backup may be damaged");
        verify.MustFail("have failed: shop/data.");
        Assert.Contains("ciphertext verification failed", verify.Output, StringComparison.Ordinal);
        Assert.Equal(1, await MetricAsync("damaged"));
        Assert.Empty(Directory.GetDirectories(hive.Cluster.Folder, "hive-backup-*"));
    }

    [Fact]
    public async Task Failed_scheduled_verification_is_a_trouble_until_one_passes()
    {
        await PatchAsync("/hive/v1/settings", $$"""{"backupVerifyEvery": "7d", "backupVerifyFolder": "{{hive.PathOf("unmounted")}}"}""");

        (await hive.RunAsync("backup", "enable", await hive.QuickRepositoryAsync("verified"))).MustFail("there is no scratch folder");
        Assert.Equal(["verify-failed"], await hive.ListAsync("trouble"));
        Assert.Null(await MetricAsync("verified_age_seconds"));

        await hive.MustAsync("backup", "verify", "--scratch", hive.Cluster.Folder);
        Assert.Equal(["none"], await hive.ListAsync("trouble"));
        Assert.InRange(await MetricAsync("verified_age_seconds") ?? -1, 0, 3600);

        // No verification is due now, and the verified backup outlives its turn.
        await hive.MustAsync("backup", "now");
        Assert.Equal(["1", "2"], await hive.ListAsync("number"));
    }

    [Fact]
    public async Task Volume_that_has_become_empty_gives_a_warning_and_keeps_its_last_copy()
    {
        byte[] rows = await hive.WriteRowsAsync();
        await EnableAsync("emptied");
        string full = (await hive.ListAsync("id")).Single();
        File.Delete(await hive.FileAsync("rows"));

        ToolResult now = (await hive.RunAsync("backup", "now")).Must();

        Assert.Equal(rows, await hive.RestoreRowsAsync("--backup", full));
        Assert.Matches($@"has become empty.*shop/data had \d+ KiB in the backup {full}", now.Error);
        Assert.Equal(["ok", Exposed, "warning"], await DoctorAsync());
        (await hive.RunAsync("backup", "restore", "claim", "data", "-n", "shop", "--as", "x")).MustFail($"--backup {full} restores");
    }

    [Fact]
    public async Task Backup_whose_ids_restic_has_changed_is_kept_and_restored()
    {
        byte[] rows = await hive.WriteRowsAsync();
        string repository = await EnableAsync("tagged"), full = (await hive.ListAsync("id")).Single();
        (await hive.ResticAsync(repository, "tag", "--add", "keep")).Must();
        File.Delete(await hive.FileAsync("rows"));

        await hive.MustAsync("backup", "now");

        Assert.Equal(rows, await hive.RestoreRowsAsync("--backup", full));
    }

    [Fact]
    public async Task Mistyped_password_does_not_replace_the_working_one()
    {
        string repository = await EnableAsync("mistyped");
        await File.WriteAllTextAsync(hive.PathOf("typo"), "open sesam");

        (await hive.RunAsync("backup", "enable", repository, "--password-file", hive.PathOf("typo"))).MustFail("wrong password");

        Assert.Equal(["1"], await hive.ListAsync("number"));
        Assert.Equal((0, 86400), (await MetricAsync("failed"), await MetricAsync("interval_seconds")));
        Assert.InRange(await MetricAsync("age_seconds") ?? -1, 0, 3600);
    }

    [Fact]
    public async Task Password_file_reaches_restic_unchanged_and_a_repository_with_the_cut_password_still_opens()
    {
        string repository = await hive.QuickRepositoryAsync("binary"), file = hive.PathOf("binary-password");
        await File.WriteAllBytesAsync(file, [.. "open sesame\0Gr"u8, 0xF6, 0xDF, .. "e\n"u8]);

        ToolResult enable = (await hive.RunAsync("backup", "enable", repository, "--password-file", file)).Must();
        (await hive.ResticAsync(repository, "key", "passwd", "--new-password-file", file)).Must();

        Assert.Single(await hive.ListAsync("id"));
        Assert.Contains("with a changed password", enable.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Backup_and_restore_by_sftp_survive_a_wrong_key_and_an_absent_server()
    {
        await using var server = new SftpServer(hive, await hive.QuickRepositoryAsync("sftp"));

        await server.BackUpAndRestoreAsync();
    }

    /// <summary>Changes a byte of the largest file, which has the volume's data. Returns that file.</summary>
    private static async Task<string> DamageAsync(string repository)
    {
        string pack = Directory.GetFiles(Path.Combine(repository, "data"), "*", SearchOption.AllDirectories)
            .MaxBy(file => new FileInfo(file).Length)!;
        byte[] bytes = await File.ReadAllBytesAsync(pack);
        bytes[bytes.Length / 2] ^= 1;
        await File.WriteAllBytesAsync(pack, bytes);
        return pack;
    }

    /// <summary>Skips the backups until the check reaches the part of this file.</summary>
    private async Task RotateToAsync(string pack, int further = 0)
    {
        int before = (Convert.FromHexString(Path.GetFileName(pack))[0] + further) % BackupLimits.CheckParts;
        BackupStatus status = await StatusAsync() with { CheckedPart = before };
        Assert.Null((await hive.Cluster.Store.PutAsync(BackupStatus.Key, status.ToJson(), default)).Error);
    }

    private async Task<BackupStatus> StatusAsync() => (await BackupRecords.ReadAsync(hive.Cluster.Store, null, default))!.Status;

    private async Task<string> EnableAsync(string name)
    {
        string repository = await hive.QuickRepositoryAsync(name);
        await hive.MustAsync("backup", "enable", repository);
        return repository;
    }

    private async Task PatchAsync(string path, string json) => Assert.Equal(
        200, (await hive.Cluster.Client.PatchAsync(path, JsonNode.Parse(json)!.AsObject(), KubernetesClient.MergePatch, default)).Code);

    private async Task<int?> MetricAsync(string name) =>
        (await hive.Cluster.Store.MetricsAsync(default)).TryGetValue($"hive_backup_{name}", out double value) ? (int)value : null;

    private async Task<string[]> DoctorAsync() =>
        [.. JsonNode.Parse((await hive.RunAsync("doctor", "-o", "json")).Output)!["findings"]!.AsArray()
            .Where(found => (string?)found!["check"] == "backups").Select(found => $"{found!["verdict"]}")];
}
