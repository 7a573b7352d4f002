using Hive.TestKit;
using Hive.Objects;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

public sealed class FailedHookTests : IAsyncLifetime
{
    private readonly BackedUpCluster _hive = new();

    public Task InitializeAsync() => _hive.InitializeAsync();

    public Task DisposeAsync() => _hive.DisposeAsync();

    /// <summary>Another namespace makes all backups incomplete, so the rule for complete backups protects nothing.</summary>
    [Fact]
    public async Task Copy_after_a_failed_hook_does_not_make_the_last_sound_copy_expire()
    {
        await _hive.AddNamespaceAsync("other");
        await _hive.WriteRowsAsync();
        await BreakHookAsync("other", "hive.io/before-backup");
        await _hive.MustAsync("config", "set", "backupsKept", "1");
        (await _hive.RunAsync("backup", "enable", await _hive.QuickRepositoryAsync("backups"))).MustFail("other/data");
        string sound = Assert.Single(await _hive.ListAsync("id"));

        await BreakHookAsync("shop", "pre.hook.backup.velero.io/command");
        (await _hive.RunAsync("backup", "now")).MustFail("so its volumes were copied as they are");

        Assert.Contains(sound, await _hive.ListAsync("id"));
    }

    /// <summary>A volume that holds only the hook's dump is empty if the hook fails.</summary>
    [Fact]
    public async Task Failed_hook_of_an_empty_volume_makes_the_backup_incomplete()
    {
        await BreakHookAsync("shop", "pre.hook.backup.velero.io/command");

        ToolResult backup = await _hive.RunAsync("backup", "enable", await _hive.QuickRepositoryAsync("backups"));

        backup.MustFail("so its volumes were copied as they are");
    }

    private async Task BreakHookAsync(string space, string annotation)
    {
        var api = new VolumeObjects(_hive.Cluster.Client, default);
        await api.AnnotateAsync(await api.GetAsync<Pod>(space, "db"), (annotation, "/no/such/program"));
    }
}
