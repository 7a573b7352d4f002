using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;

namespace Hive.Simulation.Failovers;

/// <summary>A snapshot of a machine, as a hypervisor takes it.</summary>
internal sealed class MachineCopy(SimDrone drone, PodsWorld world)
{
    private readonly DroneDisk _disk = drone.Disk.Copy();
    private readonly TimeSpan _takenAt = world.Timeline.Now;
    private readonly DroneProcess? _process = drone.Process;

    public SimDrone Drone => drone;

    /// <summary>True if the drone's process and its writable copies are still those of the snapshot.</summary>
    public bool CanResume => _process is not null && drone.Process == _process && LinksOf(drone.Disk).SequenceEqual(LinksOf(_disk));

    /// <summary>The machine is off afterwards.</summary>
    public void Restore()
    {
        drone.PowerOff();
        GoBack(hasMemory: false);
    }

    /// <summary>The machine goes back so quickly that its containers and its session last.</summary>
    public void Resume()
    {
        drone.Crash();
        GoBack(hasMemory: true);
        foreach (SimImage image in drone.Disk.Claims.Images.ByFolder.Values) image.IsResumed = true;
        drone.Start();
    }

    private static IEnumerable<(string, long?)> LinksOf(DroneDisk disk) =>
        disk.Claims.Images.ByFolder.Select(pair => (pair.Key, pair.Value.LinkedEpoch));

    private void GoBack(bool hasMemory)
    {
        world.Note($"nemesis: {drone} goes back to {_takenAt.TotalSeconds:F1} s {(hasMemory ? "with" : "without")} its memory");
        SimClaimFolders claims = drone.Disk.Claims;
        claims.Images.Restore(_disk.Claims.Images);
        claims.Rows.Clear();
        foreach (var (folder, rows) in _disk.Claims.Rows) claims.Rows[folder] = rows;
        world.Replicas!.Restored(drone, hasMemory);
    }
}
