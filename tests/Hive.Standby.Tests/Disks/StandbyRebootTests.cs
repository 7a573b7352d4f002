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
    public async Task Removed_image_stays_removed_after_a_power_cut(bool removesVolume)
    {
        Needs.Root();
        Needs.Installed("mkfs.ext4");
        string folder = Directory.CreateTempSubdirectory("hive-power-cut-").FullName;
        try
        {
            // With this interval, only a sync writes the journal.
            const string MountDisk = "mkdir live after; truncate -s 1G disk; mkfs.ext4 -q disk; mount -o loop,commit=600 disk live";
            await ReplicaPair.ShellAsync(folder, MountDisk);
            using var pair = new ReplicaPair(Path.Combine(folder, "live"));
            await pair.StartAsync();

            await pair.Standby.StopSideWorkAsync();
            if (removesVolume) await pair.Standby.RemoveAsync();
            else pair.StandbyStore.Image.Remove();

            // A copy of the blocks has what the disk would have after a power cut.
            await ReplicaPair.ShellAsync(folder, "cp --sparse=always disk copy; mount -o loop copy after");
            string images = Path.Combine(folder, "after", Path.GetFileName(pair.Home), "b", "standby");
            Assert.Empty(Directory.GetFiles(images, "image", SearchOption.AllDirectories));
        }
        finally
        {
            Mounts.Clear(folder);
            FileTree.Delete(folder);
        }
    }
}
