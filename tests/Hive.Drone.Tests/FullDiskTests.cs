using Hive.Drone.Tests.Support;
using Hive.TestKit;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests;

public sealed class FullDiskTests
{
    [Fact]
    public async Task Drone_on_a_full_disk_restarts_reports_the_pressure_and_stores_its_state_when_there_is_room()
    {
        using var disks = new MountFolder();
        string data = disks.Folder("data"), filler = Path.Combine(data, "filler");
        MountFolder.Run("mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", data);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: data);
        drone.Queens.Put(TestPods.Shell("old", "exec sleep 600"));
        await drone.UntilAsync("ready", () => IsReady(drone, "old"));
        MountFolder.Run("sh", "-c", $"cat /dev/zero > {filler} 2>/dev/null; true");

        await drone.StopAsync();
        await drone.StartAgainAsync();
        // This pod is larger than the rest of the journal's last block.
        drone.Queens.Put(TestPods.Shell("new", "exec sleep 600 #" + new string('x', 10_000)));

        await drone.UntilAsync("the journal fails", () => Logged(drone, "journal cannot be written"));
        await drone.UntilAsync("pressure",
            () => drone.Queens.Node!.Status.Conditions.Any(c => c is { Type: "DiskPressure", Status: "True" }));
        await drone.UntilAsync("a session", () => drone.Daemon.IsReady);
        File.Delete(filler);
        await drone.UntilAsync("the journal is written", () => Logged(drone, "journal is written again"));
        Assert.Contains("xxxxx", File.ReadAllText(Path.Combine(data, "journal", "drone.journal")), StringComparison.Ordinal);
        Assert.False(drone.Daemon.Failure.IsCompleted);
        Assert.False(Logged(drone, "deadline of the session"));
    }

    private static bool Logged(DroneUnderTest drone, string words) =>
        drone.Log.Lines.Any(line => line.Text.Contains(words, StringComparison.Ordinal));
}
