using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>One cluster meets the troubles of backups in turn, and follows the advice of <c>hive why</c> for each.</summary>
public sealed class BackupRemedyTests(BackedUpCluster hive) : IClassFixture<BackedUpCluster>
{
    private TestCluster Cluster => hive.Cluster;

    private string Repository => hive.PathOf("repository");

    [Fact]
    public async Task Printed_remedies_lead_to_a_backup_that_restores()
    {
        Needs.Installed(FalseClock.FindLibrary() ?? "libfaketime");
        await hive.WriteRowsAsync();

        await NoBackupsAsync();
        await FailedBackupAsync();
        await VanishedBackupsAsync();
        await OverdueBackupAsync();
        byte[] rows = await hive.WriteRowsAsync();
        await SharedDiskAsync();

        await Cluster.UntilMendedAsync("backup-");
        Assert.Equal(rows, await hive.RestoreRowsAsync());
    }

    private async Task NoBackupsAsync()
    {
        // Only a cluster whose queens keep snapshots is expected to have backups.
        await hive.MustAsync("config", "set", "snapshotQueens", "all");
        string remedy = await Cluster.UntilAdvisedAsync("no-backups");
        await BackedUpCluster.QuickRepositoryAtAsync(Repository);

        await EnableAsync(remedy);

        await Cluster.UntilMendedAsync("no-backups");
    }

    private async Task FailedBackupAsync()
    {
        Directory.Move(Repository, $"{Repository}-away");
        (await hive.RunAsync("backup", "now")).MustFail("there is no folder");
        string remedy = await Cluster.UntilAdvisedAsync("backup-failed");

        Directory.Move($"{Repository}-away", Repository);
        await TypeAsync(remedy, "hive backup now");

        await Cluster.UntilMendedAsync("backup-failed");
    }

    private async Task VanishedBackupsAsync()
    {
        foreach (string file in Directory.GetFiles(Path.Combine(Repository, "snapshots"))) File.Delete(file);
        await hive.MustAsync("backup", "now");
        string remedy = await Cluster.UntilAdvisedAsync("backup-missing", "have vanished");

        await EnableAsync(remedy);

        await Cluster.UntilMendedAsync("backup-missing");
    }

    /// <summary>The queens begin a due backup by themselves, so only one that hangs lets the last good one grow old.</summary>
    private async Task OverdueBackupAsync()
    {
        var clock = new FalseClock(hive.PathOf("clock"));
        (string program, string[] words) = clock.Wrap(Tool.Hive, ["queen", "--cluster", hive.PathOf("cluster.json"), "--name", "queen-1"]);
        await Cluster.StopAsync("queen-1");
        Cluster.Start("queen-1", [program, .. words]);
        await Cluster.UntilServingAsync("queen-1");
        string blocker = await hive.FileAsync("blocker");
        await File.WriteAllTextAsync(blocker, "");
        string hook = "hive.io/before-backup=test ! -e /data/blocker || sleep 600";
        (await Cluster.KubectlAsync("annotate", "-n", "shop", "pod/db", hook)).Must();
        clock.Set(TimeSpan.FromDays(3));
        await hive.UntilStepAsync("running hive.io/before-backup");
        string remedy = await Cluster.UntilAdvisedAsync("backup-overdue", "one is running");

        File.Delete(blocker);
        await TypeAsync(remedy, "hive backup cancel");
        await TypeAsync(remedy, "hive backup now");

        await Cluster.UntilMendedAsync("backup-overdue");
        await Cluster.UntilMendedAsync("backup-failed");
    }

    /// <summary>The cluster unmounts the share at its end.</summary>
    private async Task SharedDiskAsync()
    {
        string remedy = await Cluster.UntilAdvisedAsync("backup-exposed", "on the disk that has the cluster");

        MountFolder.Run("mount", "-t", "tmpfs", "tmpfs", Repository);
        await EnableAsync(remedy);

        await Cluster.UntilMendedAsync("backup-exposed");
    }

    private Task<ToolResult> EnableAsync(string remedy) => TypeAsync(remedy, "hive backup enable", ("REPOSITORY", Repository));

    private Task<ToolResult> TypeAsync(string remedy, string begin, params (string Placeholder, string Value)[] values) =>
        PrintedCommand.RunAsync(Cluster, PrintedCommand.Find(remedy, begin, values), hive.Variables);
}
