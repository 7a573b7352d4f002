namespace Hive.Objects;

/// <summary>Finds the hosts that several namespaces serve although none of them, and no administrator, has shared them.</summary>
public static class SharedHosts
{
    /// <summary>Returns a flaw for the Ingresses of all sides.</summary>
    public static IEnumerable<IngressFlaw> Among(IEnumerable<Ingress> served, IEnumerable<NameGrant> grants)
    {
        HashSet<NameGrant> granted = [.. grants];
        ILookup<string, Ingress> byHost = served.Order(IngressFlaws.OldestFirst)
            .SelectMany(HostsOf, (ingress, host) => (Ingress: ingress, Host: host))
            .ToLookup(one => one.Host, one => one.Ingress);
        foreach (IGrouping<string, Ingress> users in byHost)
        {
            string held = FindOlderWildcard(users, byHost) ?? users.Key;
            string holder = byHost[held].First().Namespace;
            Ingress[] ofHolder = [.. byHost[held].Where(one => one.Namespace == holder)];
            bool IsGranted(string space) => granted.Contains(new(users.Key, space)) || granted.Contains(new(held, space));
            bool IsInvited(string space) => ofHolder.Any(own => Confinement.SharesHostsWith(own.Metadata, space));
            bool IsWelcome(string space) => space == holder || IsGranted(space) || IsInvited(space);

            Ingress[] uninvited = [.. users.DistinctBy(one => one.Namespace).Where(one => !IsWelcome(one.Namespace))];
            if (uninvited.Length == 0) continue;
            yield return Flaw(ofHolder[0], $"another namespace also names the host {users.Key}, and can take its calls");
            foreach (Ingress other in uninvited) yield return Flaw(other, $"the host {users.Key} belongs to another namespace");
        }
    }

    /// <summary>Finds a wildcard of another namespace that covered the host before its first user named it.</summary>
    private static string? FindOlderWildcard(IGrouping<string, Ingress> users, ILookup<string, Ingress> byHost)
    {
        if (HostHolds.WildcardsOver(users.Key).FirstOrDefault(byHost.Contains) is not { } wildcard) return null;
        Ingress first = users.First(), wider = byHost[wildcard].First();
        bool isOlder = IngressFlaws.OldestFirst.Compare(wider, first) < 0;
        return isOlder && wider.Namespace != first.Namespace ? wildcard : null;
    }

    /// <summary>A Gateway says by its own rules which namespaces may use its hosts, so Gateway API's objects do not count.</summary>
    private static IEnumerable<string> HostsOf(Ingress ingress) => DerivedIngress.Is(ingress)
        ? []
        : ingress.Spec.Rules.Select(rule => rule.Host).Union(ingress.Spec.Tls.SelectMany(tls => tls.Hosts)).Where(host => host.Length > 0);

    private static IngressFlaw Flaw(Ingress ingress, string text) => new(ingress.Namespace, ingress.Name, FlawKind.HostShared, "", text);
}
