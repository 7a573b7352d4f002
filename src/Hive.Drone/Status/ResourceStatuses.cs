using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Status;

/// <summary>The parts of a status that show the resources of the whole pod, and the health of its devices.</summary>
internal static class ResourceStatuses
{
    /// <summary>Sums what the pod has now, without a resize that still waits. Returns null if it has no amounts.</summary>
    public static ResourceRequirements? OfPod(PlanningContext context)
    {
        Container AsGranted(Container container) => container with { Resources = ResizeRules.Granted(context, container) };

        PodSpec wanted = context.Desired!.Pod.Spec;
        PodSpec granted = wanted with
        {
            Containers = [.. wanted.Containers.Select(AsGranted)],
            InitContainers = [.. wanted.InitContainers.Select(AsGranted)],
        };
        var total = new ResourceRequirements
        {
            Requests = PodResources.Requests(granted),
            Limits = PodResources.Limits(granted),
        };
        return total.Requests.Count + total.Limits.Count == 0 ? null : total;
    }

    /// <summary>Lists a container's devices by resource. Returns null until this process has read the pod's devices.</summary>
    public static IReadOnlyList<ResourceStatus>? OfDevices(PlanningContext context, string container)
    {
        if (context.Memory.Devices.Count == 0) return null;
        var byResource = context.Memory.Devices
            .Where(device => device.Container == container)
            .GroupBy(device => device.Resource, device => new ResourceHealth { ResourceID = device.Id, Health = device.Health });
        return [.. byResource.Select(devices => new ResourceStatus { Name = devices.Key, Resources = [.. devices] })];
    }
}
