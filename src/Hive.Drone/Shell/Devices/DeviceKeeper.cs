using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Grpc.Core;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Shell.PluginApi;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Assigns the devices of plugins to containers. An assignment is stored in the pod's folder before
/// the container starts, and holds until the pod has ended.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle holds nothing to release.")]
internal sealed class DeviceKeeper(DevicePlugins plugins, Func<PodUid, string> podFolder, PodViews views)
{
    private readonly SemaphoreSlim _assigning = new(1);

    /// <summary>The specification with the container's devices, or why the container must wait.</summary>
    public async Task<(ContainerSpec? Spec, OrderOutcome Problem)> AddAsync(
        Order.StartContainer order, (ContainerSpec? Spec, OrderOutcome Problem) made, CancellationToken cancellation)
    {
        if (made.Spec is not { } spec) return made;
        foreach ((string resource, Quantity amount) in order.Container.Resources.Limits)
        {
            if (amount.IsZero || !plugins.All.TryGetValue(resource, out DevicePlugin? plugin)) continue;
            if (plugin is null) return Waiting($"the device plugin for {resource} has not registered since the drone started");
            try
            {
                if (await AssignAsync(order, resource, (int)Math.Min(amount.Value, int.MaxValue), plugin, cancellation) is not { } ids)
                {
                    return Waiting($"the node has too few free and healthy devices of {resource}; the container needs {amount}");
                }
                if (ids.Except(plugin.Devices.Healthy).FirstOrDefault() is { } broken)
                {
                    return Waiting($"the container's device {broken} of {resource} is not healthy; delete the pod to get another one");
                }
                Grant? grant = await plugin.PrepareAsync(ids, cancellation);
                if (grant is null) return Waiting($"the device plugin for {resource} gave an empty answer");
                if (NeedsCdi(grant)) return Waiting($"the device plugin for {resource} uses CDI, which Hive lacks; turn that off");
                spec = With(spec, grant);
            }
            catch (Exception failure) when (failure is RpcException or ObjectDisposedException)
            {
                return Waiting($"the device plugin for {resource} failed: {(failure as RpcException)?.Status.Detail ?? "it was replaced"}");
            }
        }
        return (spec, made.Problem);
    }

    public AssignedDevice[] DevicesOf(PodUid pod) =>
    [
        .. from assignment in Read(pod).All
           from id in assignment.Ids.Order(StringComparer.Ordinal)
           select new AssignedDevice(assignment.Container, assignment.Resource, id, plugins.HealthOf(assignment.Resource, id)),
    ];

    private static (ContainerSpec?, OrderOutcome) Waiting(string problem) =>
        (null, OrderOutcome.Retry("CreateContainerConfigError", problem));

    /// <summary>Some plugins name their devices in both forms.</summary>
    private static bool NeedsCdi(Grant grant) => grant.Files.Count == 0
        && (grant.CdiDevices.Count > 0 || grant.Annotations.Keys.Any(key => key.StartsWith("cdi.k8s.io/", StringComparison.Ordinal)));

    /// <summary>The container's own variables and mounts win, as in Kubernetes.</summary>
    private static ContainerSpec With(ContainerSpec spec, Grant grant) => spec with
    {
        Environment = [.. grant.Variables.Where(given => spec.Environment.All(own => own.Key != given.Key)), .. spec.Environment],
        Mounts = [.. spec.Mounts.Concat(grant.Mounts.Select(m => new MountSpec(m.Source, m.Target, m.ReadOnly, Directory.Exists(m.Source))))
            .DistinctBy(mount => mount.Target)],
        Devices = [.. spec.Devices.Concat(grant.Files.Select(file => new DeviceSpec(file.Source, file.Target, file.Permissions == "r")))
            .DistinctBy(device => device.Target)],
    };

    /// <summary>A pod keeps its devices between the restarts of its containers, and while it stops.</summary>
    public static bool HoldsDevices(PodView pod) =>
        pod.Observed is null || pod.Observed.Containers.Any(container => container.Phase != ContainerPhase.Exited)
        || (pod.Memory.Record.Terminal is null && pod.Desired is { } desired && !PodStatuses.HasEnded(desired.Pod));

    /// <summary>Null if too few devices are free.</summary>
    private async Task<string[]?> AssignAsync(
        Order.StartContainer order, string resource, int count, DevicePlugin plugin, CancellationToken cancellation)
    {
        await _assigning.WaitAsync(cancellation);
        try
        {
            Assignments stored = Read(order.Pod);
            Assignment[] own = [.. stored.All.Where(one => one.Resource == resource)];
            if (Array.Find(own, one => one.Container == order.Container.Name) is { } earlier) return [.. earlier.Ids];
            string[] healthy = plugin.Devices.Healthy, reusable = [.. Reusable(order.Of, own).Intersect(healthy)];
            string[] free = [.. healthy.Except(views.Current.Where(HoldsDevices).Select(pod => pod.Uid).Append(order.Pod)
                .SelectMany(pod => Read(pod).All).Where(one => one.Resource == resource).SelectMany(one => one.Ids))];
            if (reusable.Length + free.Length < count) return null;
            string[] ids = await plugin.ChooseAsync(reusable, free, count, cancellation);
            stored.All.Add(new Assignment { Container = order.Container.Name, Resource = resource, Ids = { ids } });
            Directory.CreateDirectory(podFolder(order.Pod));
            WholeFiles.Write(FileOf(order.Pod), stored.ToByteArray());
            return ids;
        }
        finally
        {
            _assigning.Release();
        }
    }

    /// <summary>The devices of init containers that have ended. The scheduler does not count them beside those of the others.</summary>
    private static IEnumerable<string> Reusable(DesiredPod pod, Assignment[] own)
    {
        ILookup<bool, Assignment> byEnding = own.ToLookup(
            one => pod.Pod.Spec.InitContainers.Any(init => init.Name == one.Container && !RestartRule.IsSidecar(init)));
        return byEnding[true].SelectMany(one => one.Ids).Except(byEnding[false].SelectMany(one => one.Ids));
    }

    private string FileOf(PodUid pod) => Path.Combine(podFolder(pod), "devices");

    private Assignments Read(PodUid pod) =>
        File.Exists(FileOf(pod)) ? Assignments.Parser.ParseFrom(SystemFile.ReadBytes(FileOf(pod))) : new();
}
