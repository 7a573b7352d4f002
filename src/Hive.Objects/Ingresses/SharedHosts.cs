namespace Hive.Objects;

/// <summary>Finds the hosts that several namespaces serve although none of them, and no administrator, has shared them.</summary>
public static class SharedHosts
{
    /// <summary>Returns a flaw for the Ingresses of all sides.</summary>
    public static IEnumerable<IngressFlaw> Among(IEnumerable<Ingress> served, IEnumerable<NameGrant> grants)
    {
        HashSet<NameGrant> granted = [.. grants];
        var byHost = served.Order(IngressFlaws.OldestFirst)
            .SelectMany(HostsOf, (ingress, host) => (Ingress: ingress, Host: host))
            .GroupBy(one => one.Host, one => one.Ingress);
        foreach (IGrouping<string, Ingress> users in byHost)
        {
            string holder = users.First().Namespace;
            Ingress[] ofHolder = [.. users.Where(one => one.Namespace == holder)];
            bool IsWelcome(string space) => space == holder || granted.Contains(new NameGrant(users.Key, space))
                || ofHolder.Any(own => Confinement.SharesHostsWith(own.Metadata, space));

            Ingress[] uninvited = [.. users.DistinctBy(one => one.Namespace).Where(one => !IsWelcome(one.Namespace))];
            if (uninvited.Length == 0) continue;
            yield return Flaw(ofHolder[0], $"another namespace also names the host {users.Key}, and can take its calls");
            foreach (Ingress other in uninvited) yield return Flaw(other, $"the host {users.Key} belongs to another namespace");
        }
    }

    /// <summary>A Gateway says by its own rules which namespaces may use its hosts, so Gateway API's objects do not count.</summary>
    private static IEnumerable<string> HostsOf(Ingress ingress) => DerivedIngress.Is(ingress)
        ? []
        : ingress.Spec.Rules.Select(rule => rule.Host).Union(ingress.Spec.Tls.SelectMany(tls => tls.Hosts)).Where(host => host.Length > 0);

    private static IngressFlaw Flaw(Ingress ingress, string text) => new(ingress.Namespace, ingress.Name, FlawKind.HostShared, "", text);
}
