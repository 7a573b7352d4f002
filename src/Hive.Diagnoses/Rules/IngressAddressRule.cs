using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>Not exactly one node answers for the setting ingressAddress, or for the address of a private Gateway.</summary>
internal static class IngressAddressRule
{
    private const string Rule = "ingress-address";

    private const string Remedy = "Set ingressAddress to a free address of the nodes' own network. "
        + "The drones need version 0.3.0 or later, and root.";

    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        IngressState state = cluster.IngressState;
        if (cluster.IsPlan || state.Address.Length == 0) yield break;
        if (cluster.Find<Service>(IngressState.Namespace, IngressState.ServiceName) is not { } service) yield break;
        if (state.Holders.Count == 0 && cluster.IngressNodes.Any(HiveIngress.IsServing))
        {
            var finding = new Finding(Rule, $"no node can answer for {state.Address}", Remedy);
            yield return new Trouble(cluster.NameOf(service), "the address of all sites does not answer", finding);
        }
        if (FindFault(cluster, Rule, state.Address) is { } fault)
        {
            yield return new Trouble(cluster.NameOf(service), "the address of all sites does not work", fault);
        }
    }

    /// <summary>The address of a private Gateway is a trouble of that Gateway, and affects its routes.</summary>
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        ClusterView cluster = space.Cluster;
        if (cluster.IngressState.GatewayAddresses.Count == 0) yield break;
        foreach (ServedGateway gateway in cluster.Derived.Gateways.Where(one => one.Source.Namespace == space.Name))
        {
            ObjectName name = cluster.NameOf(gateway.Source);
            if (!cluster.MayRead(name) || FindFault(cluster, Rule, gateway.Address) is not { } fault) continue;
            IEnumerable<ObjectName> routes = cluster.Derived.RoutesAt(gateway).Select(cluster.NameOf).Where(cluster.MayRead);
            yield return new Trouble(name, "has an address that does not work", fault) { Affected = [.. routes] };
        }
    }

    /// <summary>Describes what the drones observe at an address. Returns null if exactly one node answers.</summary>
    public static Finding? FindFault(ClusterView cluster, string rule, string address)
    {
        if (cluster.IsPlan || cluster.Sights.OfAddress(address) is not { } seen) return null;
        (string cause, string remedy) = seen.Fault switch
        {
            AddressFault.Stranger => (
                $"a machine outside the cluster answers for {address}. Its hardware address is {seen.Text}",
                "Choose a free address, or take this one from that machine. Hive takes no address that another machine answers for."),
            AddressFault.SeveralHolders => (
                $"several nodes answer for {address}: {seen.Text}",
                "Check that these nodes get each other's ARP packets, and that `ip address` on them shows it only with Hive's label."),
            _ => (
                seen.Text.Length == 0 ? $"no node answers for {address}" : $"{address} does not serve: {seen.Text}",
                "Read the log of the drones, and check that no firewall closes this address."),
        };
        return new Finding(rule, Words.Quote(cause), remedy) { Key = address };
    }
}
