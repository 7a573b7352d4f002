using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;

namespace Hive.Simulation.Failovers;

/// <summary>A snapshot of a machine, as a hypervisor takes it.</summary>
internal sealed class MachineCopy(SimDrone drone, PodsWorld world)
{
    private readonly DroneSnapshot _snapshot = drone.TakeSnapshot();
    private readonly TimeSpan _takenAt = world.Timeline.Now;
    private readonly DroneProcess? _process = drone.Process;

    public SimDrone Drone => drone;

    /// <summary>True if the drone's process and its writable copies are still those of the snapshot.</summary>
    public bool CanResume =>
        _process is not null && drone.Process == _process && LinksOf(drone.Disk).SequenceEqual(LinksOf(_snapshot.Disk));

    /// <summary>The whole machine goes back, and is off afterwards.</summary>
    public void Restore()
    {
        ExcusePods();
        drone.GoBack(_snapshot, hasMemory: false);
        ExcusePods();
        world.Rollbacks.DiskRestored(drone);
        Tell(hasMemory: false);
    }

    /// <summary>The images and the drone's memory of them go back so quickly that the containers and the session last.</summary>
    public void Resume()
    {
        drone.Crash();
        SimImages images = drone.Disk.Claims.Images;
        images.Restore(_snapshot.Disk.Claims.Images);
        foreach (SimImage image in images.ByFolder.Values) image.IsResumed = true;
        Tell(hasMemory: true);
        drone.Start();
    }

    private static IEnumerable<(string, long?)> LinksOf(DroneDisk disk) =>
        disk.Claims.Images.ByFolder.Select(pair => (pair.Key, pair.Value.LinkedEpoch));

    /// <summary>A drone with an older journal repeats what it has done since.</summary>
    private void ExcusePods()
    {
        string[] pods = [.. drone.Disk.ReadJournal().Pods.Keys.Select(uid => uid.Value)];
        world.Excuses.Repeated.UnionWith(pods);
        world.Excuses.Forgotten.UnionWith(pods);
    }

    private void Tell(bool hasMemory)
    {
        world.Note($"nemesis: {drone} goes back to {_takenAt.TotalSeconds:F1} s {(hasMemory ? "with" : "without")} its memory");
        world.Replicas!.Restored(drone, hasMemory);
    }
}
