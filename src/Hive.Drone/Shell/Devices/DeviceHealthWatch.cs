using Hive.Drone.Pods;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>Tells the drone's loop the devices of each pod and their health, for the pod's status.</summary>
internal sealed class DeviceHealthWatch(DevicePlugins plugins, DeviceKeeper keeper, DroneLoop loop)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    public async Task RunAsync(LoopRun run)
    {
        await run.IdleAsync(plugins.FirstResource.WaitAsync(run.Cancellation));
        while (true)
        {
            foreach (PodView pod in loop.View.Where(DeviceKeeper.HoldsDevices))
            {
                AssignedDevice[] devices = keeper.DevicesOf(pod.Uid);
                if (devices.SequenceEqual(pod.Memory.Devices)) continue;
                await loop.TellDevicesAsync(pod.Uid, devices, run.Cancellation);
            }
            await run.NextBeatAsync(Every);
        }
    }
}
