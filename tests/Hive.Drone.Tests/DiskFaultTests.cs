using Hive.Drone.Tests.Pods;
using Hive.Drone.Tests.Support;
using Hive.Drone.Usage;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests;

/// <summary>A drone whose folder is a small ext4 of its own.</summary>
public sealed class DiskFaultTests
{
    [Fact]
    public async Task Stalled_full_and_read_only_disks_are_reported_and_pods_that_cannot_start_are_given_up()
    {
        using var disks = new MountFolder();
        string data = disks.Folder("data");
        MountFolder.Run("mkfs.ext4", "-q", "-m0", disks.Write("image", ""), "16M");
        MountFolder.Run("mount", "-o", "loop", disks["image"], data);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: data, hasShortSession: true);
        Task ReportsAsync(string reason) =>
            drone.UntilAsync(reason, () => drone.Queens.Node?.Status.Conditions.Find(DroneConditions.CannotStartPods)?.Reason == reason);

        drone.Queens.Put(UnfitNodeTests.PodOf("old"));
        await drone.UntilAsync("ready", () => Shown.IsReady(drone, "old"));
        drone.Settings = ClusterSettings.Defaults;
        // A drone with a hanging loop then renews for 15 s. The usual 4 s can end before the stall is reported.
        drone.Queens.IsQueenSlow = true;

        MountFolder.Run("fsfreeze", "--freeze", data);
        try
        {
            // The drone's loop now hangs in its journal.
            drone.Queens.Put(TestPods.Shell("patient", "exec sleep 600"));
            await ReportsAsync(NodeFault.DiskStalled);
            long renewal = drone.Queens.LastRenewal;
            await drone.UntilAsync("a further renewal", () => drone.Queens.LastRenewal > renewal);
        }
        finally
        {
            MountFolder.Run("fsfreeze", "--unfreeze", data);
        }
        await drone.UntilAsync("ready", () => Shown.IsReady(drone, "patient"));
        await ReportsAsync("NoFault");

        await Script.RunAsync(data, "for i in 1 2 3; do dd if=/dev/zero bs=1k >>filler 2>/dev/null || sync -f .; done");
        await ReportsAsync(NodeFault.DiskFull);
        File.Delete($"{data}/filler");
        await ReportsAsync("NoFault");

        MountFolder.Run("mount", "-o", "remount,abort", data);
        drone.Queens.Put(UnfitNodeTests.PodOf("new"));
        await ReportsAsync(NodeFault.DiskNotWritable);
        await drone.UntilAsync("given up", () => drone.Queens.StatusOf("new") is { Phase: "Failed", Reason: "Evicted" });
        Assert.True(Shown.IsReady(drone, "old"));

        drone.Queens.Delete("old", 1);
        await drone.UntilAsync("a deleted pod ends", () => !drone.Queens.Knows("old"));
    }
}
