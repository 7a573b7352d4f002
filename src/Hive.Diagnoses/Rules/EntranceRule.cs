using System.Net;

namespace Hive.Diagnoses;

/// <summary>
/// Network policies keep calls from outside the cluster away from a Service's pods: those of Hive's
/// Ingress, of a node port or of a load balancer. Such calls often work only through the pod's own node.
/// </summary>
internal static class EntranceRule
{
    private const string AdmitIngress = $"Admit Hive's Ingress: add a peer with the namespace {IngressPeer.Namespace} "
        + $"and the pod label {IngressPeer.Label}={IngressPeer.Name}.";

    private const string AdmitOrClose = AdmitIngress + " To close the route on the pods' own nodes too, "
        + $"give each of these policies the annotation {IngressPeer.BindingAnnotation}=true. Its next change does that too.";

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        if (space.All<NetworkPolicy>().Count == 0) yield break;
        foreach (Service service in space.Each<Service>().Where(SelectorRule.HasSelector))
        {
            var troubles = space.Budget.Each(service.Spec.Ports).SelectMany(port => Examine(space, service, port));
            foreach (Trouble trouble in troubles.DistinctBy(one => one.Finding.Rule)) yield return trouble;
        }
    }

    private static IEnumerable<Trouble> Examine(NamespaceView space, Service service, ServicePort port)
    {
        bool isRouted = IngressRule.IsRouted(space, service, port), isPublished = service.Spec.Type is "NodePort" or "LoadBalancer";
        if (!isRouted && !isPublished) yield break;
        string[] homes = [.. IngressPeer.Namespaces.Where(space.Cluster.MayReadNamespace)];
        foreach (Pod[] pods in space.Budget.Each(space.Once("restricted pods", service.Spec.Selector, () => Restricted(space, service))))
        {
            if (TargetPortRule.NumberIn(pods[0], port) is not { } number) continue;
            NetworkPolicy[] policies = PolicyText.Selecting(space, pods[0], isIngress: true);
            if (!policies.All(one => space.Cluster.HasLasted(one.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace))) continue;
            Entrance open = space.Once("entrance", (pods[0].Name, port.Protocol, number), () =>
                new PolicyCheck(space.Cluster, policies, homes, [pods[0]], IPAddress.None).EntranceOf(pods[0], port.Protocol, number));
            bool isKnown = space.Cluster.MayReadNamespace(IngressPeer.Namespace) || !PolicyText.NeedsNamespaceLabels(policies);
            if (isRouted && isKnown && OfIngress(space, service, pods, open, number) is { } unrouted) yield return unrouted;
            if (isPublished && OfOutside(space, service, pods, open, number) is { } closed)
            {
                // Many charts publish a Service that is only called through its Ingress.
                yield return isRouted ? closed with { Finding = closed.Finding with { Severity = Severity.Warning } } : closed;
            }
        }
    }

    /// <summary>The ready pods that policies restrict, in groups with the same template and the same policies.</summary>
    private static Pod[][] Restricted(NamespaceView space, Service service) =>
    [
        .. from pod in space.PodsOf(service)
           where PodStatuses.IsReady(pod) && !pod.Spec.HostNetwork && pod.Metadata.DeletionTimestamp is null
           group pod by pod.Metadata.Labels into same
           let policies = string.Join(' ', PolicyText.Selecting(space, same.First(), isIngress: true).Select(one => one.Name))
           where policies.Length > 0
           from pod in same
           group pod by (policies, Workload.VersionOf(pod)) into alike
           select alike.ToArray(),
    ];

    private static Trouble? OfIngress(NamespaceView space, Service service, Pod[] pods, Entrance open, int number)
    {
        if (open.NamesIngress) return null;
        bool isBound = PolicyText.Selecting(space, pods[0], isIngress: true).All(IngressPeer.IsBoundBy);
        if (isBound) return OfBoundIngress(space, service, pods[0], open, number);
        if (!StopsAnyNode(space, pods, open, open.AdmitsIngressOf)) return null;
        string only = OwnNodes(pods);
        string verdict = $"does not admit Hive's Ingress on port {number}, which gets in only from {only}";
        Finding blocked = PolicyText.Blocked(space, pods[0], isIngress: true, verdict);
        // The Ingress tries another pod if one does not answer. So a machine with a pod of its own still serves.
        HashSet<string> nodes = [.. pods.Select(pod => pod.Spec.NodeName)];
        bool allServe = space.Cluster.Machines
            .All(machine => space.Budget.Each(nodes, 1 + open.Blocks.Count).Any(node => open.AdmitsIngressOf(machine, node)));
        if (allServe) blocked = blocked with { Severity = Severity.Warning };
        return new Trouble(space.Cluster.NameOf(service), $"the Ingress reaches its pods only from {only}",
            blocked with { Rule = "ingress-policy", Remedy = AdmitOrClose, Would = $"be reached by the Ingress only from {only}" });
    }

    private static Trouble? OfBoundIngress(NamespaceView space, Service service, Pod pod, Entrance open, int number)
    {
        Machine[] machines = space.Cluster.Machines;
        int admitted = space.Budget.Each(machines, 1 + open.Blocks.Count).Count(open.AdmitsAddressOf);
        if (admitted == machines.Length) return null;
        string nodes = admitted == 0 ? "any node" : "some nodes";
        Finding blocked = PolicyText.Blocked(space, pod, isIngress: true, $"does not admit Hive's Ingress of {nodes} on port {number}");
        return new Trouble(space.Cluster.NameOf(service), $"is not reached by the Ingress of {nodes}",
            blocked with { Rule = "ingress-policy", Remedy = AdmitIngress, Would = $"not be reached by the Ingress of {nodes}" });
    }

    /// <summary>A call keeps its source at the pod's own node. Another node gives it that node's address.</summary>
    private static Trouble? OfOutside(NamespaceView space, Service service, Pod[] pods, Entrance open, int number)
    {
        bool isLocal = service.Spec.ExternalTrafficPolicy == ServiceExternalTrafficPolicy.Local, isClosed = open.Blocks.Count == 0;
        if (!isClosed && (isLocal || !StopsAnyNode(space, pods, open, open.Admits))) return null;
        string effect = isClosed ? "cut off from callers outside the cluster" : $"reached from outside only through {OwnNodes(pods)}";
        string verdict = isClosed ? "admits no address outside the cluster" : "does not admit the calls that other nodes pass on";
        Finding blocked = PolicyText.Blocked(space, pods[0], isIngress: true, $"{verdict} on port {number}");
        return new Trouble(space.Cluster.NameOf(service), $"is {effect}", blocked with
        {
            Rule = "outside-policy",
            Remedy = "Admit the callers with an ipBlock, and set externalTrafficPolicy to Local, so that they keep their addresses.",
            Would = $"be {effect}",
            Blame = past =>
            {
                Blame ofPolicy = blocked.Blame(past), ofService = past.Newest(
                    past.Changed(past.Trouble.Subject, change => Fields.Has(change, "type", "externalTrafficPolicy", "targetPort")));
                return ofService.Since?.Revision > ofPolicy.Since?.Revision ? ofService : ofPolicy;
            },
        });
    }

    private static bool StopsAnyNode(NamespaceView space, Pod[] pods, Entrance open, Func<Machine, string, bool> admits)
    {
        Machine[] machines = space.Cluster.Machines;
        return machines.Length > 1 && pods.Select(pod => pod.Spec.NodeName).Distinct()
            .Any(node => space.Budget.Each(machines, 1 + open.Blocks.Count).Any(machine => !admits(machine, node)));
    }

    private static string OwnNodes(Pod[] pods) =>
        pods.All(pod => pod.Spec.NodeName == pods[0].Spec.NodeName) ? pods[0].Spec.NodeName : "each pod's own node";
}
