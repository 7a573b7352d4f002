using System.Text.RegularExpressions;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>Backups that are still needed stay. The tests share a cluster, and each has its own repository.</summary>
public sealed partial class RetentionTests(BackedUpCluster hive) : IClassFixture<BackedUpCluster>
{
    [Fact]
    public async Task Data_of_a_claim_that_was_made_again_comes_back_by_the_command_of_why()
    {
        byte[] rows = await hive.WriteRowsAsync();
        string last = await EnableAsync("replaced");
        await hive.MustAsync("delete", "pod/db", "pvc/data", "-n", "shop");
        await hive.Cluster.Client.UntilGoneAsync(VolumeObjects.PathOf<PersistentVolumeClaim>("shop", "data"));
        await hive.AddNamespaceAsync("shop");

        // A database fills its empty folder with new files, so the sizes tell nothing.
        await hive.WriteRowsAsync();
        await hive.MustAsync("backup", "now");
        ToolResult second = (await hive.RunAsync("backup", "now")).Must();

        Assert.Equal(["1", "3"], await hive.ListAsync("number"));
        Assert.Equal(["last-copy", "no"], await hive.ListAsync("kept"));
        Assert.Contains("shop/data was replaced", second.Error, StringComparison.Ordinal);
        await hive.Cluster.Client.UntilSaysAsync("/hive/v1/why", "shop/data was replaced");
        string why = Spaces().Replace((await hive.RunAsync("why")).Output, " ");
        string[] command = RestoreAdvice().Match(why).Groups[1].Value.Split(' ');
        Assert.True(command.Length > 1, why);
        await hive.MustAsync(command);
        Assert.Equal(rows, await File.ReadAllBytesAsync(await hive.FileAsync("rows", claim: command[^1])));

        Assert.Contains("still stays", await hive.MustAsync("backup", "release", last), StringComparison.Ordinal);
        await hive.MustAsync("backup", "release", last, "--last-copies");
        Assert.Empty((await hive.RunAsync("backup", "now")).Must().Error);
        Assert.Equal(["4"], await hive.ListAsync("number"));
    }

    [Fact]
    public async Task Kept_backup_stays_until_it_is_released_and_its_deletion_is_named()
    {
        byte[] rows = await hive.WriteRowsAsync();
        string kept = await EnableAsync("kept");
        (await hive.RunAsync("backup", "keep", "00000000")).MustFail("there is no backup");

        await hive.MustAsync("backup", "keep", kept);
        await hive.WriteRowsAsync();
        await hive.MustAsync("backup", "now");

        Assert.Equal(["by-owner", "no"], await hive.ListAsync("kept"));
        Assert.Equal(rows, await hive.RestoreRowsAsync("--backup", kept));
        await hive.MustAsync("backup", "release", kept);
        Assert.Contains($"Deleted old backups: {kept} of ", await hive.MustAsync("backup", "now"), StringComparison.Ordinal);
        Assert.Equal(["3"], await hive.ListAsync("number"));
    }

    [Fact]
    public async Task Backup_warns_when_all_earlier_ones_have_vanished()
    {
        await EnableAsync("vanished");
        foreach (string file in Directory.GetFiles(hive.PathOf("vanished/snapshots"))) File.Delete(file);

        ToolResult now = (await hive.RunAsync("backup", "now")).Must();

        Assert.Contains("has lost all earlier backups", now.Error, StringComparison.Ordinal);
    }

    [GeneratedRegex("`hive (backup restore [^`]+)`")]
    private static partial Regex RestoreAdvice();

    [GeneratedRegex(@"\s+")]
    private static partial Regex Spaces();

    /// <summary>Returns the id of the first backup.</summary>
    private async Task<string> EnableAsync(string repository)
    {
        await hive.MustAsync("config", "set", "backupsKept", "1");
        await hive.MustAsync("backup", "enable", await hive.QuickRepositoryAsync(repository));
        return (await hive.ListAsync("id")).Single();
    }
}
