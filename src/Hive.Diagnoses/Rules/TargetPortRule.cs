namespace Hive.Diagnoses;

/// <summary>A Service sends to a port that its pods do not have.</summary>
internal static class TargetPortRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (Service service in space.Each<Service>().Where(SelectorRule.HasSelector))
        {
            IEnumerable<Pod> staying = space.PodsOf(service).Where(pod => pod.Metadata.DeletionTimestamp is null);
            Pod[] pods = [.. staying.Take(1)];
            if (pods.Length == 0 || service.Spec.Ports.Count == 0) continue;
            IEnumerable<Trouble?> refused = service.Spec.Ports.Select(port => ClosedPortRule.Examine(space, service, port));
            if (refused.OfType<Trouble>().MinBy(one => one.Finding.Severity != Severity.Failure) is { } seen)
            {
                yield return seen;
                continue;
            }
            PortSet open = space.Once("open ports", service.Spec.Selector, () => new PortSet(staying, space.Cluster.Sights));
            ServicePort[] wrong = [.. service.Spec.Ports.Where(port => !open.Serves(port))];
            // A program may listen on ports that it does not declare, and a headless Service does not translate ports.
            bool isPlain = wrong.Length == service.Spec.Ports.Count && service.Spec.ClusterIP != "None";
            if ((wrong.FirstOrDefault(port => port.TargetPort.IsText) ?? (isPlain ? wrong[0] : null)) is not { } first) continue;
            bool isNeeded = wrong.Length == service.Spec.Ports.Count || wrong.Any(port => IngressRule.IsRouted(space, service, port));
            bool isCertain = first.TargetPort.IsText && isNeeded;
            yield return new Trouble(space.Cluster.NameOf(service),
                $"port {first.Port} {(first.TargetPort.IsText ? "has no endpoints" : "probably refuses connections")}",
                    WithCorrection(Explain(space, first, pods), service, pods[0]) with
                    {
                        Severity = isCertain ? Severity.Failure : Severity.Warning,
                        Fades = !isNeeded && SelectorRule.IsEstablished(space, service),
                    });
        }
    }

    /// <summary>The port of a pod to which a Service's port leads. Null if the pod has no port of that name.</summary>
    public static int? NumberIn(Pod pod, ServicePort port) => port.TargetPort.Text is { } name
        ? PortsOf(pod).FirstOrDefault(one => one.Name == name && one.Protocol == port.Protocol)?.Port
        : port.TargetPort.Int == 0 ? port.Port : port.TargetPort.Int;

    public static Finding Explain(NamespaceView space, ServicePort port, IReadOnlyList<Pod> pods)
    {
        string declared = Words.List(PortsOf(pods[0]).Select(Describe));
        HiveObject? owner = space.WorkloadOf(pods[0])?.Object;
        string target = $"{port.TargetPort}";
        return new Finding("target-port",
            $"its targetPort {target}{SuffixOf(port.Protocol)} is not a port of its pods, which have {declared}",
            "Correct targetPort. If the program does listen there, declare the port in its container.")
        {
            Key = $"{port.Port}",
            Would = $"send to port {target}, which its pods do not have",
            Blame = past => past.Newest(past.Named(past.Trouble.Subject, target, "targetPort"), owner is null ? null : past.Changed(
                space.Cluster.NameOf(owner), change => Fields.Introduces(new(change.Path, change.After, change.Before), target, ".ports"))),
        };
    }

    /// <summary>If the Service and its pod have one port each, these two are probably meant to meet.</summary>
    private static Finding WithCorrection(Finding finding, Service service, Pod pod)
    {
        if (service.Spec.Ports is not [var port] || PortsOf(pod).Take(2).ToArray() is not [var only]) return finding;
        bool isNamed = only.Name == port.TargetPort.Text || only.Port == NumberIn(pod, port);
        if (!isNamed && only.Protocol != port.Protocol) return finding;
        ShellCommand command = isNamed
            ? Corrections.SetPort(service, port, "protocol", only.Protocol)
            : Corrections.SetPort(service, port, "targetPort", only.Port);
        return finding with { Remedy = $"Declare the port in its container, or use the one that it has: {command}" };
    }

    private static string Describe(ContainerPort port) =>
        $"{port.Port}{SuffixOf(port.Protocol)}{(port.Name.Length > 0 ? $" ({port.Name})" : "")}";

    private static string SuffixOf(string protocol) => protocol == "TCP" ? "" : $"/{protocol}";

    private static IEnumerable<ContainerPort> PortsOf(Pod pod) =>
        pod.Spec.Containers.Concat(pod.Spec.InitContainers).SelectMany(one => one.Ports);
}
