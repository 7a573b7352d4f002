using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>Ready pods refuse the connections of a Service, as their drones have seen.</summary>
internal static class ClosedPortRule
{
    /// <summary>Explains a port that some pods refuse. Returns null if none is known to.</summary>
    public static Trouble? Examine(NamespaceView space, Service service, ServicePort port)
    {
        if (port.Protocol != "TCP" || !space.Cluster.Sights.HasClosedPorts) return null;
        MeteredList<Pod> doubted = space.Once("closed ports", service.Spec.Selector, () => WithClosedPorts(space, service));
        Pod[] closed = [.. doubted.Where(pod => Refuses(space, pod, port))];
        if (closed.Length == 0) return null;
        Pod[] ready = [.. space.PodsOf(service).Where(IsServing)];
        Pod first = closed[0];
        PodPorts seen = space.Cluster.Sights.Of(first)!;
        int number = TargetPortRule.NumberIn(first, port)!.Value;
        ObjectName name = space.Cluster.NameOf(service), owner = OwnerOf(space, first);
        ObjectName[] working = [.. ready.Where(pod => Listens(space, pod, port)).Select(pod => OwnerOf(space, pod)).Distinct()];
        bool isStray = working.Length > 0 && !working.Contains(owner), isInner = seen.Loopback.Contains(number);
        string listens = isInner ? "there only on localhost"
            : seen.Open.Count > 0 ? $"on {Words.List(seen.Open.Select(one => $"{one}"))}" : "on no port";
        Finding finding = isStray
            ? new Finding("second-workload", $"its selector also matches {owner}, which does not listen on port {number}",
                $"Make the selector match only {working[0]}, or change the labels of {owner}.")
            : seen.Udp.Contains(number)
            ? new Finding("target-port", $"connections to port {number} are refused; {owner} listens on {number}/UDP",
                "Give the Service's port `protocol: UDP`.")
            : new Finding("target-port", $"connections to port {number} are refused; {owner} listens {listens}",
                isInner ? "Let the program listen on all addresses." : "Correct targetPort, or the port of the program.");
        if (!isStray && !isInner && closed.Length == ready.Length && FindCorrection(service, port, number, seen) is { } command)
        {
            finding = finding with { Remedy = $"{finding.Remedy} To change the Service: {command}" };
        }
        string share = closed.Length < ready.Length ? $" at {closed.Length} of {ready.Length} pods" : "";
        return new Trouble(name, $"port {port.Port} refuses connections{share}", finding with
        {
            Key = $"{port.Port}",
            Severity = IsNeeded(space, service, port, first) ? Severity.Failure : Severity.Warning,
            Fades = !isStray && closed.Length == ready.Length && SelectorRule.IsEstablished(space, service),
            Blame = past => past.Newest(
                past.Named(name, $"{port.TargetPort}", "targetPort"),
                past.Changed(name, change => Fields.Touches(change, ".spec.selector")),
                past.Changed(owner, change => isStray ? Fields.Has(change, "labels") : MayMovePort(change)) ?? past.Created(owner),
                isStray ? null : InputOf(past, first)),
        });
    }

    /// <summary>Returns null unless the Service has only this port, and the pod leaves no choice.</summary>
    private static ShellCommand? FindCorrection(Service service, ServicePort port, int number, PodPorts seen)
    {
        if (service.Spec.ClusterIP == "None" || service.Spec.Ports is not [var single] || single != port) return null;
        if (seen.Udp.Contains(number)) return port.TargetPort.IsText ? null : Corrections.SetPort(service, port, "protocol", "UDP");
        return seen.Open is [var open] ? Corrections.SetPort(service, port, "targetPort", open) : null;
    }

    /// <summary>True if the pod's drone has seen the port open.</summary>
    private static bool Listens(NamespaceView space, Pod pod, ServicePort port) => port.Protocol == "TCP"
        && TargetPortRule.NumberIn(pod, port) is { } number && space.Cluster.Sights.Of(pod)?.Open.Contains(number) == true;

    /// <summary>A pod without a probe is ready before it listens. It has less time once it listens anywhere, or is a stranger.</summary>
    private static MeteredList<Pod> WithClosedPorts(NamespaceView space, Service service)
    {
        Sights sights = space.Cluster.Sights;
        Pod[] seen = [.. space.PodsOf(service).Where(pod => sights.Of(pod) is not null && IsServing(pod))];
        Pod[] closed = [.. seen.Where(pod => sights.Of(pod)!.Closed.Count > 0)];
        bool HasSocket(Pod pod) => sights.Of(pod) is { Open.Count: > 0 } or { Loopback.Count: > 0 } or { Udp.Count: > 0 };
        HashSet<ObjectName> servers = closed.Length == 0 ? [] : [.. seen.Where(HasSocket).Select(pod => OwnerOf(space, pod))];
        bool MayBeStarting(Pod pod) => !HasSocket(pod) && (servers.Count == 0 || servers.Contains(OwnerOf(space, pod)));
        TimeSpan GraceOf(Pod pod) => MayBeStarting(pod) ? DiagnosisLimits.StartGrace : DiagnosisLimits.ShortGrace;

        return new(closed.Where(pod => space.Cluster.Age(PodStates.DownSince(pod)) >= GraceOf(pod)), space.Budget);
    }

    private static bool IsServing(Pod pod) => PodStatuses.IsReady(pod) && pod.Metadata.DeletionTimestamp is null;

    private static bool Refuses(NamespaceView space, Pod pod, ServicePort port) =>
        TargetPortRule.NumberIn(pod, port) is { } number && space.Cluster.Sights.Of(pod)!.Closed.Contains(number);

    /// <summary>Charts often list ports that are switched off, and a headless Service needs no real port.</summary>
    private static bool IsNeeded(NamespaceView space, Service service, ServicePort port, Pod pod) =>
        IngressRule.IsRouted(space, service, port)
        || (service.Spec.ClusterIP != "None" && service.Spec.Ports.All(one => one.Protocol == "TCP" && Refuses(space, pod, one)));

    private static ObjectName OwnerOf(NamespaceView space, Pod pod) => space.Cluster.NameOf(space.WorkloadOf(pod)?.Object ?? pod);

    private static bool MayMovePort(FieldChange change) => Fields.Has(change, "image", "command", "args", "env", "envFrom", "ports");

    /// <summary>The last change of a ConfigMap or Secret that the pod has read at its start.</summary>
    private static Suspect? InputOf(Inquiry past, Pod pod) => pod.Spec.Containers.SelectMany(one => References.Of(pod.Spec, one))
        .Select(used => past.Changed(ClusterView.NameOf(used.Kind, pod.Namespace, used.Name), used.Reads)).OfType<Suspect>()
        .Where(one => Time.From(one.Entry.Time) <= PodStates.DownSince(pod)).MaxBy(one => one.Entry.Revision);
}
