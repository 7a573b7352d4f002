namespace Hive.Objects;

/// <summary>Finds the hosts that several namespaces serve although none of them, and no administrator, has shared them.</summary>
public static class SharedHosts
{
    /// <summary>Returns a flaw for the Ingresses of all sides.</summary>
    public static IEnumerable<IngressFlaw> Among(IEnumerable<Ingress> served, IEnumerable<NameGrant> grants, HostHolds? stored = null)
    {
        HostUse[] uses = [.. served.Order(IngressFlaws.OldestFirst).SelectMany(HostsOf, (one, host) => new HostUse(host, one.Metadata))];
        var owners = new HostOwners(grants, stored?.All ?? [], uses);
        foreach (HostUse use in uses.DistinctBy(use => use.AsHold()))
        {
            if (owners.RivalsOf(use).FirstOrDefault() is not { } rival) continue;
            yield return Flaw(rival, $"another namespace also names the host {use.Host}, and can take its calls");
            if (owners.IsForeign(use.Host, use.Route.Namespace))
            {
                yield return Flaw(use.Route, $"the host {use.Host} belongs to another namespace");
            }
        }
    }

    /// <summary>A Gateway says by its own rules which namespaces may use its hosts, so Gateway API's objects do not count.</summary>
    private static IEnumerable<string> HostsOf(Ingress ingress) => DerivedIngress.Is(ingress)
        ? []
        : ingress.Spec.Rules.Select(rule => rule.Host).Union(ingress.Spec.Tls.SelectMany(tls => tls.Hosts)).Where(host => host.Length > 0);

    private static IngressFlaw Flaw(ObjectMeta route, string text) => new(route.Namespace, route.Name, FlawKind.HostShared, "", text);
}
