namespace Hive.Standby.Tests.Disks;

/// <summary>A node returns with an earlier copy of its real image.</summary>
public sealed class RestoredDiskTests
{
    [Fact]
    public async Task Primary_that_went_back_serves_nothing_until_the_newer_copy_is_accepted()
    {
        using var pair = new ReplicaPair();
        pair.Record = pair.Record with { MaxLossSeconds = 0 };
        string copy = await WriteAroundCopyAsync(pair);
        string kept = StandbyStorage.KeptFolder(pair.PrimaryStore.Folder, pair.Record.Epoch);

        await pair.RestoreDiskAsync("a", copy);
        await pair.LeadAsync(record => record.Problem is not null);

        Assert.StartsWith("waits, because the disk of a went back to ", pair.Record.ObstacleOn("a"), StringComparison.Ordinal);
        Assert.Equal("b", pair.Record.Problem!.Offer);
        pair.Record = pair.Record.WithConsent(pair.Record.Problem);
        await pair.LeadAsync(IsProtected);
        Assert.Equal("old new", await pair.RunAsync("echo $(cat rows)"));
        Assert.Equal("old", await ReplicaPair.ShellAsync(kept, "cat rows"));
    }

    [Fact]
    public async Task Standby_keeps_its_newer_copy_if_the_pods_went_on_without_it()
    {
        using var pair = new ReplicaPair();
        string copy = await WriteAroundCopyAsync(pair);
        await pair.RestoreDiskAsync("a", copy);
        pair.Record = pair.Record with { Reached = null, Protected = null };
        await pair.LeadAsync(record => record.IsSettled, off: "b");
        for (int row = 0; row < 3; row++)
        {
            await pair.RunAsync("echo other >>rows");
            await pair.LeadAsync(record => record.IsSettled, off: "b");
        }

        await pair.LeadAsync(record => IsProtected(record) && record.LastFork is not null);

        string kept = StandbyStorage.KeptFolder(pair.StandbyStore.Folder, pair.Record.LastFork!.Kept);
        Assert.Equal("old new", await ReplicaPair.ShellAsync(kept, "echo $(cat rows)"));
        string newest = pair.StandbyStore.FilesOf($"{pair.Standby.Report!.Snapshots[^1]}");
        Assert.Equal("old other other other", await ReplicaPair.ShellAsync(newest, "echo $(cat rows)"));
    }

    [Fact]
    public async Task Image_without_labels_goes_on_and_its_restore_is_noticed()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        string copy = await pair.CopyDiskAsync("a");
        await pair.RoundAsync();
        await pair.RunAsync("echo new >rows");
        await pair.RoundAsync();
        await pair.LeadAsync(IsProtected);
        Assert.Equal(("a", null), (pair.Record.Primary, pair.Record.LastFork));

        await pair.RestoreDiskAsync("a", copy);
        await pair.LeadAsync(record => record.Primary == "b" && IsProtected(record));

        Assert.Equal("new", await pair.RunAsync("cat rows"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Record_says_whether_the_former_primary_has_returned_with_its_files(bool hasFiles)
    {
        using var pair = new ReplicaPair();
        await pair.LeadAsync(IsProtected);
        await pair.LeadAsync(record => record.Primary == "b", off: "a");
        Assert.False(pair.Record.LacksKeptFiles);
        if (!hasFiles) await pair.RestoreDiskAsync("a", Directory.CreateDirectory(Path.Combine(pair.Home, "empty")).FullName);

        await pair.LeadAsync(IsProtected);

        string kept = StandbyStorage.KeptFolder(pair.StandbyStore.Folder, pair.Record.LastFailover!.Epoch);
        Assert.Equal((hasFiles, !hasFiles), (Directory.Exists(kept), pair.Record.LacksKeptFiles));
    }

    [Fact]
    public async Task New_session_during_a_snapshot_is_not_taken_for_a_disk_that_went_back()
    {
        using var pair = new ReplicaPair();
        await pair.LeadAsync(IsProtected);
        await pair.RunAsync("echo new >rows");
        pair.BeforeLook = () =>
        {
            bool hasUnreportedSnapshot = pair.PrimaryStore.Disk.Snapshots().Except(pair.Primary.Report!.Snapshots).Any();
            if (!hasUnreportedSnapshot || pair.Sessions > 0) return;
            pair.Sessions++;
            pair.Decide();
        };

        await pair.LeadAsync(IsProtected);
        await pair.RunAsync("echo newer >rows");
        await pair.LeadAsync(IsProtected);

        Assert.Equal((1, "a", null), (pair.Sessions, pair.Record.Primary, pair.Record.LastFork));
    }

    [Fact]
    public async Task Write_that_btrfs_replays_after_a_power_cut_reaches_the_standby()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("echo old >rows");
        await pair.StartAsync();
        string image = $"a/standby/{ReplicaPair.Name}/image";

        // The write is only in the log of btrfs, and the copy of the image is what a power cut leaves.
        await pair.RunAsync("echo new | dd of=rows conv=notrunc,fsync");
        await ReplicaPair.ShellAsync(pair.Home, $"cp --sparse=always {image} crashed");
        pair.Restart();
        await ReplicaPair.ShellAsync(pair.Home, $"mv crashed {image}");
        await pair.RoundAsync();

        string newest = pair.StandbyStore.FilesOf($"{pair.Standby.Report!.Snapshots[^1]}");
        Assert.Equal(("new", "new"), (await pair.RunAsync("cat rows"), await ReplicaPair.ShellAsync(newest, "cat rows")));
    }

    [Fact]
    public async Task Primary_that_nobody_hears_keeps_each_snapshot_and_goes_on_when_the_standby_answers()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        long confirmed = pair.Standby.Report!.Snapshots[^1].Number;
        pair.IsStandbyCutOff = true;
        for (int row = 1; row <= StandbyLimits.UnheardSnapshots + 2; row++)
        {
            await pair.RunAsync($"echo {row} >rows");
            await pair.RoundAsync();
        }

        SnapshotId[] unheard = [.. pair.Primary.Report!.Snapshots.Where(snapshot => snapshot.Number > confirmed)];
        Assert.Equal((StandbyLimits.UnheardSnapshots, confirmed + unheard.Length), (unheard.Length, unheard[^1].Number));

        pair.IsStandbyCutOff = false;
        await pair.RoundAsync();
        string newest = pair.StandbyStore.FilesOf($"{pair.Standby.Report!.Snapshots[^1]}");
        Assert.Equal($"{StandbyLimits.UnheardSnapshots + 2}", await ReplicaPair.ShellAsync(newest, "cat rows"));
    }

    private static bool IsProtected(StandbyRecord record) => record is { IsSettled: true, HasCopy: true };

    /// <summary>Writes the rows "old" and "new". Returns a copy of the primary's disk from between them.</summary>
    private static async Task<string> WriteAroundCopyAsync(ReplicaPair pair)
    {
        await pair.RunAsync("echo old >rows");
        await pair.LeadAsync(IsProtected);
        string copy = await pair.CopyDiskAsync("a");
        await pair.LeadAsync(IsProtected);
        await pair.RunAsync("echo new >>rows");
        await pair.LeadAsync(IsProtected);
        return copy;
    }
}
