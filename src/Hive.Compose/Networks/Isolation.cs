namespace Hive.Compose;

/// <summary>Translates networks to a policy. A service admits the services on its networks, and anybody on a published port.</summary>
internal static class Isolation
{
    private const int DnsPort = 53;

    /// <summary>True if no network leads the service out of its project.</summary>
    public static bool IsInternal(ServiceScope service)
    {
        bool[] closed = [.. NetworksOf(service).Select(name => service.Project.Resource("networks", name)["internal"].IsOn())];
        return !closed.Contains(false);
    }

    public static void Translate(ServiceScope service, ServicePorts ports)
    {
        if (service["network_mode"]?.OneOf("host", "none", "bridge") == "host")
        {
            service.Pod = service.Pod with { HostNetwork = true };
            return;
        }
        IEnumerable<NetworkPolicyPeer> ofProject = NetworksOf(service).Select(network => Join(service, network));
        NetworkPolicyPeer[] neighbours = [.. ofProject, .. SharedNetworksOf(service).Select(MembersOf)];
        var spec = new NetworkPolicySpec
        {
            PodSelector = new() { MatchLabels = service.Selector },
            PolicyTypes = ["Ingress"],
            Ingress = [.. Incoming(neighbours, ports)],
        };
        if (IsInternal(service)) spec = spec with { PolicyTypes = ["Ingress", "Egress"], Egress = Outgoing(neighbours) };
        service.Add(service.Name, new NetworkPolicy { Spec = spec });
    }

    /// <summary>Returns the networks of a service that other projects can name too.</summary>
    public static string[] SharedNetworksOf(ServiceScope service)
    {
        string? SharedNameOf(string key)
        {
            Element network = service.Project.Resource("networks", key);
            bool isExternal = network["external"].IsOn();
            return network["name"]?.Text ?? (isExternal ? key : null);
        }

        return [.. NetworksOf(service).Select(SharedNameOf).OfType<string>().Select(ComposeNames.OfNetwork).Distinct()];
    }

    private static NetworkPolicyPeer MembersOf(string sharedNetwork)
    {
        string label = SharedNetworks.LabelOf(sharedNetwork);
        return new()
        {
            NamespaceSelector = new() { MatchExpressions = [new() { Key = label, Operator = "Exists" }] },
            PodSelector = new() { MatchLabels = StringMap.Of((label, "true")) },
        };
    }

    private static IEnumerable<string> NetworksOf(ServiceScope service) => service["network_mode"]?.Text == "bridge"
        ? ["bridge"]
        : service.Source.EntriesOf("networks").Select(network => network.Key).Order(StringComparer.Ordinal);

    /// <summary>Labels the pod as a member. Returns the selector of all members.</summary>
    private static NetworkPolicyPeer Join(ServiceScope service, string name)
    {
        Element network = service.Project.Resource("networks", name);
        network["driver"]?.OneOf("bridge", "overlay");

        string label = ComposeNames.NetworkLabel(name);
        service.PodLabels = service.PodLabels.With(label, "true");
        return new() { PodSelector = new() { MatchLabels = service.Project.Labels.With(label, "true") } };
    }

    /// <summary>A rule without peers or ports would admit all, so none is made from an empty list.</summary>
    private static IEnumerable<NetworkPolicyIngressRule> Incoming(NetworkPolicyPeer[] neighbours, ServicePorts ports)
    {
        if (neighbours.Length > 0) yield return new() { From = neighbours };
        if (ports.Published.Count > 0) yield return new() { Ports = Only(ports.Published.Select(port => port.Target)) };
        if (ports.Web is { } web) yield return new() { From = [SystemPods(IngressPeer.Label, IngressPeer.Name)], Ports = Only([web]) };
    }

    private static NetworkPolicyEgressRule[] Outgoing(NetworkPolicyPeer[] neighbours) => neighbours.Length == 0 ? [] :
    [
        new() { To = neighbours },
        new() { To = [SystemPods("k8s-app", "kube-dns")], Ports = Only([new(DnsPort, "UDP"), new(DnsPort, "TCP")]) },
    ];

    private static NetworkPolicyPort[] Only(IEnumerable<PodPort> ports) =>
        [.. ports.Distinct().Select(port => new NetworkPolicyPort { Port = port.Number, Protocol = port.Protocol })];

    private static NetworkPolicyPeer SystemPods(string label, string value) => new()
    {
        NamespaceSelector = new() { MatchLabels = StringMap.Of((IngressPeer.NamespaceLabel, IngressPeer.Namespace)) },
        PodSelector = new() { MatchLabels = StringMap.Of((label, value)) },
    };
}
