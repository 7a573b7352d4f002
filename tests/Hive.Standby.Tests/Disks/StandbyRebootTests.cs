using Hive.Drone.Shell;
using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Standby.Tests.Disks;

/// <summary>The images that a standby has, and reports, after its machine has started again.</summary>
public sealed class StandbyRebootTests
{
    [Fact]
    public async Task Idle_copy_is_reported_until_the_leader_has_sent_an_order_for_it()
    {
        using var pair = new ReplicaPair();
        await pair.StartAsync();
        await pair.RoundAsync();
        pair.Restart();
        var volumes = new StandbyVolumes(pair.StandbySite);
        ReplicaWorker worker = volumes.Find(ReplicaPair.Name)!;

        // The leader asks for idle copies only in its first call, which can come before the image is mounted.
        Assert.Empty((await volumes.FollowAsync([], showsIdleCopies: true, default)).Replicas);
        using var stop = new CancellationTokenSource();
        Task running = volumes.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        try
        {
            await Poll.UntilAsync(() => worker.Replica.Report is { IsIdle: true }, "the copy is idle");
            Assert.Single((await volumes.FollowAsync([], showsIdleCopies: false, default)).Replicas);

            await volumes.FollowAsync([worker.Order! with { IsRemembered = false }], showsIdleCopies: false, default);
            Assert.Empty((await volumes.FollowAsync([], showsIdleCopies: false, default)).Replicas);
        }
        finally
        {
            await stop.CancelAsync();
            await running.IgnoreFailure();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Removed_image_stays_removed_after_a_power_cut(bool removesVolume) => CutPowerAfterAsync(
        async pair =>
        {
            await pair.StartAsync();
            await pair.Standby.StopSideWorkAsync();
            if (removesVolume) await pair.Standby.RemoveAsync();
            else pair.StandbyStore.Image.Remove();
        },
        async home => Assert.Empty(await ReplicaPair.ShellAsync(home, "find b/standby -name image")));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Removed_kept_files_stay_removed_after_a_power_cut(bool wasInterrupted) => CutPowerAfterAsync(
        async pair =>
        {
            // The failover makes the node "a" the standby.
            string kept = Path.GetFileName(await CopySetTests.FailOverWithLateWriteAsync(pair));
            if (wasInterrupted) await pair.StandbyStore.Image.DeleteAsync(kept, default);
            await pair.StandbyStore.DeleteKeptAsync(kept);
        },
        async home =>
        {
            // Older kernels cannot mount a copy beside its original, so this reads the image without a mount.
            string subvolumes = await ReplicaPair.ShellAsync(home, "btrfs inspect-internal dump-tree -t root a/standby/*/image");
            Assert.Contains("ROOT_REF", subvolumes, StringComparison.Ordinal);
            Assert.DoesNotContain("-kept-", subvolumes, StringComparison.Ordinal);
        });

    /// <param name="check">Gets the folder of both nodes, as the disk has it after the power cut.</param>
    private static async Task CutPowerAfterAsync(Func<ReplicaPair, Task> work, Func<string, Task> check)
    {
        Needs.Root();
        Needs.Installed("mkfs.ext4");
        string folder = Directory.CreateTempSubdirectory("hive-power-cut-").FullName;
        try
        {
            // With commit=600, only a sync writes the journal during this test.
            const string MountDisk = "mkdir live after; truncate -s 1G disk; mkfs.ext4 -q disk; mount -o loop,commit=600 disk live";
            await ReplicaPair.ShellAsync(folder, MountDisk);
            using var pair = new ReplicaPair(Path.Combine(folder, "live"));
            await work(pair);

            // A copy of the blocks has what the disk would have after a power cut.
            await ReplicaPair.ShellAsync(folder, "cp --sparse=always disk copy; mount -o loop copy after");
            await check(Path.Combine(folder, "after", Path.GetFileName(pair.Home)));
        }
        finally
        {
            Mounts.Clear(folder);
            FileTree.Delete(folder);
        }
    }
}
