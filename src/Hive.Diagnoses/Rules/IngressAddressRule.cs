namespace Hive.Diagnoses;

/// <summary>The setting ingressAddress names an address, and none of the nodes that serve can answer for it.</summary>
internal static class IngressAddressRule
{
    private const string Remedy = "Set ingressAddress to a free address of the nodes' own network. "
        + "The drones need version 0.3.0 or later, and root.";

    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        if (cluster.IsPlan || cluster.IngressState is not { Address.Length: > 0, Holders.Count: 0 } state) yield break;
        if (!cluster.IngressNodes.Any(HiveIngress.IsServing)) yield break;
        if (cluster.Find<Service>(IngressState.Namespace, IngressState.ServiceName) is not { } service) yield break;
        var finding = new Finding("ingress-address", $"no node can answer for {state.Address}", Remedy);
        yield return new Trouble(cluster.NameOf(service), "the address of all sites does not answer", finding);
    }
}
