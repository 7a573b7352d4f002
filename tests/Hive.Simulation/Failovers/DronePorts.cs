using Hive.Drone.Shell;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>Takes a call into the process of a drone, and its answer back.</summary>
internal sealed class DronePorts(PodsWorld world, SimRandom random)
{
    private static readonly TimeSpan LongestTrip = TimeSpan.FromMilliseconds(30);

    /// <summary>Returns null after the timeout. A frozen drone still serves the call later.</summary>
    /// <param name="isReached">Is asked for the call, and again for its answer.</param>
    public Task<T?> TryCallAsync<T>(
        string host, Func<SimDrone, bool> isReached, TimeSpan timeout, Func<StandbyVolumes, Task<T?>> serve) where T : class
    {
        var answer = new TaskCompletionSource<T?>();
        async Task ServeAsync(SimDrone drone, StandbyVolumes volumes)
        {
            T? result = await serve(volumes);
            if (isReached(drone)) AfterTrip(() => answer.TrySetResult(result));
        }

        world.Timeline.After(timeout, () => answer.TrySetResult(null));
        AfterTrip(() =>
        {
            SimDrone? drone = world.Drones.FirstOrDefault(one => one.Identity.Address == host && isReached(one));
            if (drone?.Process is { Standby: { } volumes } process) process.Scheduler.Run(() => ServeAsync(drone, volumes));
        });
        return answer.Task;
    }

    private void AfterTrip(Action arrive) => world.Timeline.After(random.Between(TimeSpan.Zero, LongestTrip), arrive);
}
