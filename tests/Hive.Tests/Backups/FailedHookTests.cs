using Hive.TestKit;
using Hive.Objects;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

public sealed class FailedHookTests(BackedUpCluster hive) : IClassFixture<BackedUpCluster>
{
    /// <summary>Another namespace makes all backups incomplete, so the rule for complete backups protects nothing.</summary>
    [Fact]
    public async Task Copy_after_a_failed_hook_does_not_make_the_last_sound_copy_expire()
    {
        await hive.AddNamespaceAsync("other");
        await hive.WriteRowsAsync();
        await BreakHookAsync("other", "hive.io/before-backup");
        await hive.MustAsync("config", "set", "backupsKept", "1");
        (await hive.RunAsync("backup", "enable", await hive.QuickRepositoryAsync("backups"))).MustFail("other/data");
        string sound = Assert.Single(await hive.ListAsync("id"));

        await BreakHookAsync("shop", "pre.hook.backup.velero.io/command");
        (await hive.RunAsync("backup", "now")).MustFail("so its volumes were copied as they are");

        Assert.Contains(sound, await hive.ListAsync("id"));
    }

    private async Task BreakHookAsync(string space, string annotation)
    {
        var api = new VolumeObjects(hive.Cluster.Client, default);
        await api.AnnotateAsync(await api.GetAsync<Pod>(space, "db"), (annotation, "/no/such/program"));
    }
}
