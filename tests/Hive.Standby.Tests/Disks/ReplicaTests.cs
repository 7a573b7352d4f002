using Hive.Drone.Shell;
using Microsoft.Extensions.Time.Testing;

namespace Hive.Standby.Tests.Disks;

/// <summary>The drone's work on real btrfs.</summary>
public sealed class ReplicaTests
{
    private const string Describe = "find . -printf '%p %y %m %U %G %l\\n' | sort; cksum file";

    [Fact]
    public async Task Report_shows_a_first_folder_that_was_loaded_after_the_last_round()
    {
        using var pair = new ReplicaPair();
        string folder = pair.Primary.Store.Folder;
        Directory.Delete(folder);
        await pair.RoundAsync();
        Assert.False(pair.Primary.Report!.HasFolder);

        Directory.CreateDirectory(folder);

        Assert.True(pair.Primary.Report!.HasFolder);
    }

    [Fact]
    public async Task Former_standby_reports_a_folder_that_was_moved_there_after_the_end_of_the_class()
    {
        using var pair = new ReplicaPair();
        pair.Record = pair.Record.Next() with { IsEnded = true };
        await pair.RoundAsync();
        Assert.False(pair.Standby.Report!.HasFolder);

        Directory.CreateDirectory(pair.Standby.Store.Folder);

        Assert.True(pair.Standby.Report!.HasFolder);
    }

    [Fact]
    public async Task Failover_keeps_the_later_writes_and_sends_back_only_changes()
    {
        using var pair = new ReplicaPair();
        string before = await pair.RunAsync($"head -c 2M /dev/urandom >file; ln -s /no link; chown 7:8 . file; chmod 2750 .; {Describe}");
        await pair.StartAsync();
        await pair.RunAsync("echo late >late");
        string kept = StandbyStorage.KeptFolder(pair.PrimaryStore.Folder, pair.Record.Epoch);

        await pair.FailOverAsync();

        Assert.Equal(before, await pair.RunAsync(Describe));
        Assert.Equal("late", await ReplicaPair.ShellAsync(kept, "cat late"));
        Assert.False(Path.Exists(pair.StandbyStore.Folder));
        Assert.InRange(pair.LastStreamBytes, 1, 4096);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100_000)]
    public async Task Stream_that_breaks_off_is_never_promoted(int missingBytes)
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        await pair.RunAsync("head -c 1M /dev/urandom >file");
        pair.MissingBytes = missingBytes;
        await pair.RoundAsync();
        Assert.NotNull(pair.Primary.Report!.TransferProblem);

        pair.MissingBytes = 0;
        await pair.FailOverAsync();

        Assert.Equal("", await pair.RunAsync("ls"));
    }

    [Fact]
    public async Task Snapshot_that_was_not_synced_before_a_reboot_is_sent_again()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        await ReplicaPair.ShellAsync(pair.StandbyStore.Image.Root, "rm *.whole");
        Assert.Empty(pair.StandbyStore.Disk.Snapshots());

        pair.Restart();
        await pair.RoundAsync();

        Assert.Equal(pair.Primary.Report!.Current, Assert.Single(pair.StandbyStore.Disk.Snapshots()));
    }

    [Fact]
    public async Task Snapshot_after_a_lost_write_does_not_reach_the_standby()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        string image = Path.Combine(pair.Home, "a", "standby", ReplicaPair.Name, "image");
        await pair.RunAsync($"fallocate -l 13M {image}; mount -o remount,size=$(($(df --output=used {image} | sed 1d) + 64))k {pair.Home}");
        Assert.Equal("failed", await pair.RunAsync("dd if=/dev/urandom of=file bs=1M count=7 conv=fsync || echo failed"));
        await pair.RunAsync($"mount -o remount,size=1g {pair.Home}");

        await pair.RoundAsync();

        Assert.True(pair.Primary.Report!.IsBroken);
        Assert.Single(pair.StandbyStore.Disk.Snapshots());
        await pair.RoundAsync();
        Assert.True(pair.Primary.Report is { IsServing: true, Problem: null });
    }

    [Fact]
    public async Task Standby_gets_a_missing_undo_point_once()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("echo before >file");
        await pair.StartAsync();
        SnapshotId point = pair.Primary.Report!.Current!;
        await pair.FailOverAsync();
        await pair.RunAsync("echo after >file");
        pair.StandbyStore.Image.Remove();
        pair.Record = pair.Record.Next() with { UndoPoints = [new(point, 1, 2)] };

        await pair.RoundAsync();

        Assert.Equal("before", await ReplicaPair.ShellAsync(pair.StandbyStore.FilesOf($"{point}"), "cat file"));
        int calls = pair.Calls;
        await pair.RoundAsync();
        Assert.Equal(calls, pair.Calls);
        await pair.FailOverAsync();
        Assert.Equal("after", await pair.RunAsync("cat file"));
    }

    [Fact]
    public async Task Size_beyond_the_largest_file_of_the_disk_stops_no_transfer()
    {
        using var pair = new ReplicaPair("/var/tmp");
        await pair.StartAsync();
        await pair.RunAsync("echo text >file");
        pair.Bytes = 50L << 40;

        await pair.RoundAsync();

        await pair.FailOverAsync();
        Assert.Equal("text", await pair.RunAsync("cat file"));
    }

    [Fact]
    public async Task Rollout_gets_its_snapshot_during_a_transfer()
    {
        using var pair = new ReplicaPair();
        SnapshotId? taken = null;
        pair.DuringTransfer = async round =>
        {
            await pair.RunAsync("echo later >file");
            taken = await round.TrySnapshotDuringTransferAsync(pair.Primary, default);
        };

        await pair.StartAsync();

        Assert.Equal("later", await ReplicaPair.ShellAsync(pair.PrimaryStore.FilesOf($"{taken}"), "cat file"));
    }

    [Fact]
    public async Task Idle_volume_makes_no_snapshot_and_no_call()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("echo text >file");
        await pair.StartAsync();
        int calls = pair.Calls;

        await pair.RunAsync("cat file");
        await pair.RoundAsync();

        Assert.Single(pair.Primary.Report!.Snapshots);
        Assert.Equal(calls, pair.Calls);
    }

    [Fact]
    public async Task Cached_write_after_a_draft_is_noticed()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        await pair.RunAsync("echo first >file");
        await pair.PrimaryStore.DraftAsync("draft", default);
        Assert.True(await pair.PrimaryStore.IsUnchangedSinceAsync("draft", default));

        await pair.RunAsync("echo other 1<>file");

        Assert.False(await pair.PrimaryStore.IsUnchangedSinceAsync("draft", default));
    }

    [Fact]
    public async Task Size_is_enforced_without_the_snapshots_and_can_grow()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        await pair.FailOverAsync();
        for (int round = 0; round < 3; round++)
        {
            await pair.RunAsync("rm -f file; sync -f .; head -c 10M /dev/zero >file");
            await pair.RoundAsync();
        }
        Assert.Contains("quota", await pair.RunAsync("head -c 30M /dev/zero 2>&1 >more || :"), StringComparison.Ordinal);
        await pair.RunAsync("rm more; sync -f .; head -c 8M /dev/zero >more");
        await pair.RoundAsync();
        Assert.Contains("quota", await pair.RunAsync("head -c 1M /dev/zero 2>&1 >>more || :"), StringComparison.Ordinal);

        pair.Bytes *= 2;
        await pair.RoundAsync();

        Assert.Equal("", await pair.RunAsync("head -c 10M /dev/zero 2>&1 >more || :"));
    }

    [Fact]
    public async Task File_that_nearly_fills_the_size_can_be_overwritten_in_pieces()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("head -c 14M /dev/zero >file");
        await pair.StartAsync();
        for (int piece = 0; piece < 3; piece++)
        {
            await pair.RunAsync($"dd if=/dev/zero of=file bs=4M seek={piece} count=1 conv=notrunc,fsync");
            await pair.RoundAsync();
        }

        Assert.InRange(pair.PrimaryStore.ChargedBytes, 8 << 20, 16 << 20);
    }

    [Fact]
    public async Task Oversized_volume_takes_writes_again_after_a_deletion()
    {
        // By a real clock, a round sets its limit after a second, also if the files are still being measured.
        using var pair = new ReplicaPair(diskClock: new FakeTimeProvider());
        await pair.RunAsync("head -c 20M /dev/zero >file");
        await pair.StartAsync();
        Assert.Equal("refused", await pair.RunAsync("head -c 1M /dev/zero >more || echo refused"));

        await pair.RunAsync("rm file");
        await pair.RoundAsync();

        await pair.RunAsync("head -c 1M /dev/zero >more");
    }

    [Fact]
    public async Task Subvolume_of_a_pod_is_reported_and_its_files_are_kept()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        await pair.RunAsync("btrfs subvolume create inner; echo text >inner/file");
        string kept = StandbyStorage.KeptFolder(pair.PrimaryStore.Folder, pair.Record.Epoch);

        await pair.RoundAsync();

        Assert.Contains("subvolume", pair.Primary.Report!.Problem, StringComparison.Ordinal);
        Assert.Null(pair.Primary.Report.Current);
        await Assert.ThrowsAsync<VolumeException>(() => pair.PrimaryStore.VerifyAsync(default));
        await pair.FailOverAsync();
        Assert.Equal("text", await ReplicaPair.ShellAsync(kept, "cat inner/file"));
    }

    [Fact]
    public async Task Volume_that_becomes_local_keeps_its_files_and_leaves_no_image()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        string before = await pair.RunAsync($"echo text >file; chown 7:8 . file; {Describe}");

        pair.Record = pair.Record.Next() with { Change = new(StandbyChangeKind.ToLocal) };
        await pair.RoundAsync();
        pair.Record = pair.Record.Next() with { IsEnded = true };
        await pair.RoundAsync();

        Assert.Equal(before, await pair.RunAsync(Describe));
        Assert.False(pair.PrimaryStore.Image.Exists || pair.StandbyStore.Image.Exists);
    }

    [Fact]
    public async Task Lost_primary_is_not_made_again_and_a_loaded_backup_spares_the_standby()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("echo newer >file");
        await pair.StartAsync();
        string kept = StandbyStorage.KeptFolder(pair.StandbyStore.Folder, pair.Record.Epoch);
        pair.PrimaryStore.Image.Remove();
        await pair.RoundAsync();
        Assert.True(pair.Primary.Report!.IsLost);

        Directory.CreateDirectory(pair.PrimaryStore.Folder);
        pair.Record = Epochs.FromFolder(pair.Record, "a");
        await pair.StartAsync();

        Assert.Equal("newer", await ReplicaPair.ShellAsync(kept, "cat file"));
    }
}
