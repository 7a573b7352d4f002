using System.Globalization;
using Hive.Drone.Shell;

namespace Hive.Standby.Tests.Disks;

/// <summary>A candidate, kept files and damaged blocks on real btrfs.</summary>
public sealed class CopySetTests
{
    private const string Marker = "a-block-that-the-test-finds";

    [Fact]
    public async Task Standby_gets_new_writes_while_the_first_copy_to_a_candidate_hangs()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("head -c 2M /dev/urandom >file");
        await pair.StartAsync();
        var (hasBegun, mayEnd) = (new TaskCompletionSource(), new TaskCompletionSource());
        pair.DuringTransfer = _ => hasBegun.TrySetResult() ? mayEnd.Task : Task.CompletedTask;
        pair.Record = pair.Record.Next() with { Candidate = "c" };
        await pair.RoundAsync();
        await hasBegun.Task;

        await pair.RunAsync("echo later >note");
        await pair.RoundAsync();

        Assert.Equal("later", await ReadNewestAsync(pair, "cat note"));
        mayEnd.SetResult();
        await Poll.UntilAsync(() => !pair.Primary.Feed!.IsSending, "the candidate has its first copy");
        pair.Record = pair.Record.Next() with { Standby = "c", Candidate = null, Retired = ["b"] };
        await pair.RoundAsync();
        Assert.Equal("later", await ReadNewestAsync(pair, "cat note"));
        Assert.InRange(pair.LastStreamBytes, 1, 4096);
    }

    [Fact]
    public async Task Kept_files_take_no_room_beside_the_image()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("head -c 8M /dev/urandom >file");
        string kept = await FailOverWithLateWriteAsync(pair);

        string kibibytes = await ReplicaPair.ShellAsync(pair.Home, "du -skx a/claims | cut -f1");

        Assert.InRange(int.Parse(kibibytes, CultureInfo.InvariantCulture), 0, 64);
        Assert.Equal("late", await ReplicaPair.ShellAsync(kept, "cat late"));
    }

    [Fact]
    public async Task Kept_files_outlive_a_reboot_and_the_removal_of_their_volume()
    {
        using var pair = new ReplicaPair();
        string kept = await FailOverWithLateWriteAsync(pair);
        pair.Restart();
        await pair.RoundAsync();

        await pair.Standby.RemoveAsync();

        Assert.False(pair.StandbyStore.HasImage);
        Assert.Equal("late", await ReplicaPair.ShellAsync(kept, "cat late"));
    }

    [Fact]
    public async Task Kept_files_stay_in_the_image_if_the_disk_lacks_room_for_a_copy()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync("head -c 8M /dev/urandom >file");
        string kept = await FailOverWithLateWriteAsync(pair);
        await ReplicaPair.ShellAsync(pair.Home, "mount -o remount,size=$(($(df --output=used . | sed 1d) + 4096))k \"$PWD\"");

        await Assert.ThrowsAnyAsync<IOException>(pair.Standby.RemoveAsync);

        Assert.Equal("late", await ReplicaPair.ShellAsync(kept, "cat late"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public async Task Changed_byte_on_the_standby_is_found_and_a_whole_copy_repairs_it(int missingInFirstAttempt)
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync($"head -c 1M /dev/urandom >file; echo {Marker} >>file; head -c 1M /dev/urandom >>file");
        string sum = await pair.RunAsync("cksum file");
        await pair.StartAsync();
        Assert.True(await IsStandbySoundAsync(pair));

        pair.Restart();
        await ChangeOneByteAsync(pair, "b");
        await pair.RoundAsync();
        Assert.False(await IsStandbySoundAsync(pair));

        (pair.IsStandbyDamaged, pair.MissingBytes) = (true, missingInFirstAttempt);
        await pair.RoundAsync();
        pair.MissingBytes = 0;
        await pair.RoundAsync();
        Assert.True(await IsStandbySoundAsync(pair));
        Assert.Equal(sum, await ReadNewestAsync(pair, "cksum file"));
    }

    [Fact]
    public async Task Damaged_block_in_kept_files_costs_only_a_part_of_one_file()
    {
        using var pair = new ReplicaPair();
        await pair.RunAsync($"mkdir sub; cd sub; head -c 1M /dev/urandom >file; echo {Marker} >>file; head -c 1M /dev/urandom >>file");
        await pair.RunAsync($"chown 7:8 sub/file; ln -s /no link; ln -s sub folder; mkfifo pipe; cp sub/file {pair.Home}/whole");
        await pair.RunAsync("echo text >\"$(printf 'caf\\351')\"");
        string kept = await FailOverWithLateWriteAsync(pair);
        pair.Restart();
        await ChangeOneByteAsync(pair, "a");
        await pair.RoundAsync();

        await pair.Standby.RemoveAsync();

        Assert.Equal("late file.unreadable", await ReplicaPair.ShellAsync(kept, "echo $(cat late; ls sub)"));
        Assert.Equal("7:8", await ReplicaPair.ShellAsync(kept, "stat -c %u:%g sub/file.unreadable"));
        string differences = await ReplicaPair.ShellAsync(kept, $"cmp -l sub/file.unreadable {pair.Home}/whole 2>&1 | wc -l");

        // The kernel may refuse the neighbours of a damaged block with it.
        Assert.InRange(int.Parse(differences, CultureInfo.InvariantCulture), 3000, 1 << 20);
    }

    private static Task<bool> IsStandbySoundAsync(ReplicaPair pair) =>
        pair.StandbyStore.IsSoundAsync(pair.Standby.Report!.Snapshots[^1], default);

    private static Task<string> ChangeOneByteAsync(ReplicaPair pair, string node) => ReplicaPair.ShellAsync(
        Path.Combine(pair.Home, node, "standby", ReplicaPair.Name),
        $"at=$(grep -abom1 {Marker} image | cut -d: -f1); printf X | dd of=image bs=1 seek=$at conv=notrunc status=none");

    private static Task<string> ReadNewestAsync(ReplicaPair pair, string script) =>
        ReplicaPair.ShellAsync(pair.StandbyStore.FilesOf($"{pair.Standby.Report!.Snapshots[^1]}"), script);

    /// <summary>Returns the folder of the kept files.</summary>
    internal static async Task<string> FailOverWithLateWriteAsync(ReplicaPair pair)
    {
        await pair.StartAsync();
        await pair.RunAsync("echo late >late");
        string kept = StandbyStorage.KeptFolder(pair.PrimaryStore.Folder, pair.Record.Epoch);
        await pair.FailOverAsync();
        return kept;
    }
}
