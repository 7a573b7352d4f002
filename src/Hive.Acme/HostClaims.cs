using Hive.Objects;

namespace Hive.Acme;

/// <summary>Gives each host to the namespaces that name it first, and lets unused holds lapse.</summary>
public static class HostClaims
{
    /// <summary>The separators and the time in the stored line of a hold.</summary>
    private const int LineBytes = 13;

    /// <param name="ofRoutes">The hosts of HTTPRoutes, each with the route's namespace.</param>
    public static HostHolds Next(
        HostHolds stored, IEnumerable<Ingress> ingresses, ClusterSettings settings, DateTimeOffset now,
        IEnumerable<HostHold>? ofRoutes = null)
    {
        Ingress[] served = [.. ingresses.Where(HiveIngress.Serves)];
        HashSet<string> withGateways = [.. served.Where(DerivedIngress.Is).Select(gateway => gateway.Namespace)];
        IEnumerable<HostHold> besideGateways = served.Where(one => !DerivedIngress.Is(one) && withGateways.Contains(one.Namespace))
            .SelectMany(ClaimsOf);
        IEnumerable<HostHold> used = besideGateways.Concat(ofRoutes ?? []).Where(hold => IsHoldable(hold.Host));
        HashSet<HostHold> named = [.. served.SelectMany(ClaimsOf), .. used.Select(hold => hold.AsOfRoute())];
        IEnumerable<HostHold> lasting = stored.All
            .Select(hold => Aged(hold, named.Contains(hold with { UnusedSince = 0 }), settings, now.ToUnixTimeSeconds()))
            .OfType<HostHold>();

        // An old Ingress can get new hosts, so all claims count as equally old. A certificate's wildcard covers one label.
        HostUse[] uses = [.. named.Select(claim => new HostUse(claim.Host, new ObjectMeta { Namespace = claim.Namespace }))];
        var owners = new HostOwners(settings.Get(AcmeSettings.Hosts), lasting, uses, host => [HostHolds.WildcardOver(host)]);
        var kept = new HostHolds(owners.Recorded);
        IEnumerable<HostHold> added = owners.Claimed.Where(claim => !kept.CoversOthers(claim.Host, claim.Namespace));
        return new([.. kept.All.Concat(Fitting(added, kept))
            .OrderBy(hold => hold.Host, StringComparer.Ordinal).ThenBy(hold => hold.Namespace, StringComparer.Ordinal)]);
    }

    internal static string Normal(string host) => host.TrimEnd('.').ToLowerInvariant();

    /// <summary>A wildcard over a public ending would hold the domains of everybody.</summary>
    internal static bool IsHoldable(string host) => host.StartsWith("*.", StringComparison.Ordinal)
        ? DnsNames.Read(host[2..]) is not null && OrderBudget.DomainOf(host) != host
        : DnsNames.Read(host) is not null;

    private static IEnumerable<HostHold> ClaimsOf(Ingress ingress) =>
        ingress.Spec.Tls.SelectMany(tls => tls.Hosts).Concat(ingress.Spec.Rules.Select(rule => rule.Host))
            .Select(Normal).Where(IsHoldable).Select(host => new HostHold(host, ingress.Namespace));

    private static HostHold? Aged(HostHold hold, bool isNamed, ClusterSettings settings, long now)
    {
        if (isNamed) return hold with { UnusedSince = 0 };
        if (hold.UnusedSince == 0) return hold with { UnusedSince = now };
        return now - hold.UnusedSince < HostHolds.LapseOf(hold.Host, settings).TotalSeconds ? hold : null;
    }

    private static IEnumerable<HostHold> Fitting(IEnumerable<HostHold> added, HostHolds kept)
    {
        static int SizeOf(HostHold hold) => hold.Host.Length + hold.Namespace.Length + LineBytes;
        var used = kept.All.GroupBy(hold => hold.Namespace).ToDictionary(space => space.Key, space => space.Sum(SizeOf));
        int total = used.Values.Sum();
        foreach (HostHold hold in added)
        {
            int own = used.GetValueOrDefault(hold.Namespace) + SizeOf(hold);
            if (own > Bounds.NamespaceHoldBytes || total + SizeOf(hold) > Bounds.HoldBytes) continue;
            (used[hold.Namespace], total) = (own, total + SizeOf(hold));
            yield return hold;
        }
    }
}
