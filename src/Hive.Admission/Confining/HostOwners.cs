using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Tells one namespace which hosts belong to others. The setting <c>acmeHosts</c> decides first, and then the
/// stored holds. A host that has neither belongs to the namespaces whose routes name it now.
/// </summary>
internal sealed class HostOwners
{
    private readonly string _space;
    private readonly ILookup<string, string> _holders;

    /// <summary>The hosts of other namespaces, by each domain above them.</summary>
    private readonly HashSet<string> _foreignDomains;

    /// <param name="routes">The Ingresses and HTTPRoutes of all namespaces.</param>
    /// <param name="gateways">The namespaces of a route's Gateways. They hold its hosts for their certificates.</param>
    public HostOwners(string space, IClusterReader cluster, IEnumerable<HiveObject> routes, IEnumerable<string> gateways)
    {
        _space = space;
        (HostHold Hold, bool IsShared)[] named = [.. routes.SelectMany(route => NamedBy(route, space))];
        Secret? secret = cluster.Find<Secret>(AcmeSecrets.Namespace, AcmeSecrets.Hosts);
        HashSet<string> ofGateways = [.. gateways];
        IEnumerable<HostHold> granted = cluster.Settings.Get(AcmeSettings.Hosts).Select(grant => new HostHold(grant.Name, grant.Namespace));
        IEnumerable<HostHold> stored = secret is null ? [] : HostHolds.Read(secret).All.Where(hold => !ofGateways.Contains(hold.Namespace));
        HostHold[] decided = WithFurtherHosts([.. granted], stored);
        ILookup<string, string> deciders = decided.ToLookup(hold => hold.Host, hold => hold.Namespace);
        IEnumerable<HostHold> unopposed = named.Select(one => one.Hold).Where(hold => !IsGuest(hold.Host, hold.Namespace, deciders));
        HostHold[] holds = WithFurtherHosts(decided, unopposed);

        HashSet<HostHold> shared = [.. named.Where(one => one.IsShared).Select(one => one.Hold)];
        _holders = holds.ToLookup(hold => hold.Host, hold => shared.Contains(hold with { UnusedSince = 0 }) ? space : hold.Namespace);
        _foreignDomains = [.. _holders.Where(same => !same.Contains(space)).SelectMany(same => HostHolds.WildcardsOver(same.Key))];
    }

    public bool IsForeign(string host)
    {
        if (host == RouteHosts.All) return false;
        if (_holders.Contains(host)) return !_holders[host].Contains(_space);
        if (_foreignDomains.Contains(host)) return true;
        return IsGuest(host, _space, _holders);
    }

    /// <summary>True if the nearest wildcard over the host belongs only to other namespaces.</summary>
    private static bool IsGuest(string host, string space, ILookup<string, string> holders) =>
        HostHolds.WildcardsOver(host).FirstOrDefault(holders.Contains) is { } wildcard && !holders[wildcard].Contains(space);

    private static HostHold[] WithFurtherHosts(HostHold[] first, IEnumerable<HostHold> second)
    {
        HashSet<string> taken = [.. first.Select(hold => hold.Host)];
        return [.. first, .. second.Where(hold => !taken.Contains(hold.Host))];
    }

    private static IEnumerable<(HostHold, bool)> NamedBy(HiveObject route, string asker)
    {
        bool isShared = Confinement.SharesHostsWith(route.Metadata, asker);
        return RouteHosts.Of(route).Select(host => (new HostHold(host, route.Metadata.Namespace), isShared));
    }
}
