using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control.Controllers;

/// <summary>One port of a Service on one pod.</summary>
public readonly record struct TargetPort(string Name, string Protocol, int Port, string? AppProtocol) : IComparable<TargetPort>
{
    public int CompareTo(TargetPort other)
    {
        int order = string.CompareOrdinal(Name, other.Name);
        if (order == 0) order = Port.CompareTo(other.Port);
        if (order == 0) order = string.CompareOrdinal(Protocol, other.Protocol);
        return order != 0 ? order : string.CompareOrdinal(AppProtocol, other.AppProtocol);
    }
}

/// <summary>A pod that a Service selects.</summary>
/// <param name="Ready">True if the pod is ready and not being deleted, so that it may receive
/// traffic.</param>
/// <param name="Serving">True if the pod is ready, even if it is being deleted. False on a lost node,
/// because the pod's last report may be wrong.</param>
public sealed record ServiceTarget(Stored<Pod> Pod, bool Ready, bool Serving, bool Terminating, IReadOnlyList<TargetPort> Ports)
{
    /// <summary>The zone of the pod's node. Null if it has none.</summary>
    public string? Zone { get; init; }

    /// <summary>The pod's address of a family; null if it has none.</summary>
    public string? AddressIn(string family) =>
        Pod.Value.Status is var status && AddressFamilies.Of(status.PodIP) == family
            ? status.PodIP : status.PodIPs.FirstOrDefault(address => AddressFamilies.Of(address.Ip) == family)?.Ip;

    public ObjectReference Reference => new() { Kind = "Pod", Namespace = Pod.Key.Namespace, Name = Pod.Key.Name, Uid = Pod.Uid };

    /// <summary>The pod's host name in the domain of its Service, if it requests one.</summary>
    public string HostnameIn(Service service) =>
        Pod.Value.Spec.Hostname.Length > 0 && string.Equals(Pod.Value.Spec.Subdomain, service.Name, StringComparison.Ordinal)
            ? Pod.Value.Spec.Hostname
            : "";
}

/// <summary>
/// Finds the pods and ports of a Service. Both Endpoints and EndpointSlices are made from this
/// result.
/// </summary>
public static class ServiceTargets
{
    /// <summary>
    /// False if Hive does not maintain the Service's endpoints, because it has no selector or is an
    /// external name.
    /// </summary>
    public static bool IsManaged(Service service) => !service.Spec.Selector.IsEmpty && service.Spec.Type != ServiceType.ExternalName;

    /// <summary>Sorted by key.</summary>
    public static List<ServiceTarget> Of(IView view, Service service)
    {
        var targets = new List<ServiceTarget>();
        foreach (var pod in view.Matching<Pod>(service.Namespace, Selector.Of(service.Spec.Selector)))
        {
            if (pod.Value.Status.PodIP.Length == 0 || PodStatuses.HasEnded(pod.Value)) continue;
            var node = view.Find<Node>("", pod.Value.Spec.NodeName);
            bool serving = PodStatuses.IsReady(pod.Value) && !IsLost(node);
            bool ready = service.Spec.PublishNotReadyAddresses || (serving && !pod.IsTerminating);
            targets.Add(new ServiceTarget(pod, ready, serving, pod.IsTerminating, PortsOf(service, pod.Value)) { Zone = ZoneOf(node) });
        }
        bool needsLocalPods = service.Spec.ExternalTrafficPolicy == "Local" || service.Spec.InternalTrafficPolicy == "Local";
        if (!needsLocalPods && !service.Spec.PublishNotReadyAddresses) PreferStandIns(view, targets);
        return targets;
    }

    /// <summary>
    /// Keeps traffic from a returned pod while its stand-in is ready, because its node may fail again.
    /// A stand-in is younger than its pod, so the youngest ready pod always keeps its traffic.
    /// </summary>
    private static void PreferStandIns(IView view, List<ServiceTarget> targets)
    {
        HashSet<string> covered = [];
        foreach (ServiceTarget target in targets)
        {
            if (!target.Ready || target.Pod.Metadata.Annotations.Get(StandIns.Annotation) is not { } name) continue;
            Stored<Pod>? original = view.Find<Pod>(target.Pod.Key.Namespace, name);
            if (original is not null && original.CreatedAt < target.Pod.CreatedAt) covered.Add(name);
        }
        for (int i = 0; i < targets.Count; i++)
        {
            if (covered.Contains(targets[i].Pod.Key.Name)) targets[i] = targets[i] with { Ready = false };
        }
    }

    /// <summary>
    /// A changed Service wakes its own key. A changed pod wakes the Services that select it, or did
    /// so before the change. A node that is lost, returns or changes its zone wakes the Services of its pods.
    /// </summary>
    public static IReadOnlyList<Watch> Watches { get; } =
    [
        Watch.Own(Resources.Services),
        new(Resources.Pods, static (in change, view, wake) => WakeSelecting(change.Key.Namespace, change.Before, change.After, view, wake)),
        new(Resources.Nodes, static (in change, view, wake) =>
        {
            if (IsLost(change.Before) == IsLost(change.After) && ZoneOf(change.Before) == ZoneOf(change.After)) return;
            foreach (var pod in view.PodsOn(change.Key.Name)) WakeSelecting(pod.Key.Namespace, pod, null, view, wake);
        }),
    ];

    private static bool IsLost(Stored? node) => node is Stored<Node> known && NodeTaints.IsLost(known.Value);

    private static string? ZoneOf(Stored? node) => node?.Metadata.Labels.Get(NodeOutline.ZoneLabel) is { Length: > 0 } zone ? zone : null;

    private static void WakeSelecting(string space, Stored? before, Stored? after, IView view, IWakeList wake)
    {
        foreach (var service in view.All<Service>(space))
        {
            if (!IsManaged(service.Value)) continue;
            if (Selects(service.Value.Spec.Selector, before) || Selects(service.Value.Spec.Selector, after)) wake.Add(service.Key);
        }
    }

    /// <summary>Called for every change of a pod and every Service, so it must not allocate memory.</summary>
    private static bool Selects(StringMap selector, Stored? pod)
    {
        if (pod is null) return false;
        for (int i = 0; i < selector.Count; i++)
        {
            var (label, value) = selector.At(i);
            if (!string.Equals(pod.Metadata.Labels.Get(label), value, StringComparison.Ordinal)) return false;
        }
        return true;
    }

    /// <summary>A named port is looked up in each pod. A pod without it does not serve that port.</summary>
    private static List<TargetPort> PortsOf(Service service, Pod pod)
    {
        var ports = new List<TargetPort>();
        foreach (var port in service.Spec.Ports)
        {
            string protocol = port.Protocol.Length == 0 ? Protocol.TCP : port.Protocol;
            int number = port.TargetPort is { IsText: true, Text: { } name } ? Named(pod, name, protocol)
                : port.TargetPort.Int == 0 ? port.Port : port.TargetPort.Int;
            if (number > 0) ports.Add(new TargetPort(port.Name, protocol, number, port.AppProtocol));
        }
        ports.Sort();
        return ports;
    }

    private static int Named(Pod pod, string name, string protocol)
    {
        var sidecars = pod.Spec.InitContainers.Where(one => one.RestartPolicy == RestartPolicy.Always);
        foreach (var container in pod.Spec.Containers.Concat(sidecars))
        {
            foreach (var port in container.Ports)
            {
                bool same = string.Equals(port.Protocol.Length == 0 ? Protocol.TCP : port.Protocol, protocol, StringComparison.Ordinal);
                if (same && string.Equals(port.Name, name, StringComparison.Ordinal)) return port.Port;
            }
        }
        return 0;
    }
}

/// <summary>Compares lists of ports. Pods with the same ports share a slice or subset.</summary>
internal sealed class PortListOrder : IComparer<IReadOnlyList<TargetPort>>
{
    public static readonly PortListOrder Instance = new();

    public int Compare(IReadOnlyList<TargetPort>? left, IReadOnlyList<TargetPort>? right)
    {
        int common = Math.Min(left!.Count, right!.Count);
        for (int i = 0; i < common; i++)
        {
            int order = left[i].CompareTo(right[i]);
            if (order != 0) return order;
        }
        return left.Count.CompareTo(right.Count);
    }
}
