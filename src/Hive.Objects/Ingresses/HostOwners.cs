namespace Hive.Objects;

/// <summary>A host that an Ingress or an HTTPRoute names.</summary>
public sealed record HostUse(string Host, ObjectMeta Route)
{
    public HostHold AsHold() => new(Host, Route.Namespace);
}

/// <summary>
/// Decides which namespaces own a host, for admission, for the drones' warnings and for the stored
/// holds. The setting <c>acmeHosts</c> decides first, then the stored holds, and then the oldest route.
/// Routes of the same age own a host together. A route below a foreign wildcard owns nothing.
/// </summary>
public sealed class HostOwners
{
    private readonly Dictionary<string, HostHold[]> _byHost = [];
    private readonly Func<string, IEnumerable<string>> _wildcardsOver;
    private readonly ILookup<HostHold, ObjectMeta> _routes;
    private readonly HashSet<HostHold> _granted;

    /// <param name="wildcardsOver">The wildcards that cover a host, the nearest first. By default those of any depth.</param>
    public HostOwners(
        IEnumerable<NameGrant> grants, IEnumerable<HostHold> stored, IReadOnlyCollection<HostUse> uses,
        Func<string, IEnumerable<string>>? wildcardsOver = null)
    {
        _wildcardsOver = wildcardsOver ?? HostHolds.WildcardsOver;
        _routes = uses.ToLookup(use => use.AsHold(), use => use.Route);
        _granted = [.. Award(grants.Select(grant => new HostHold(grant.Name, grant.Namespace)))];
        Recorded = [.. _granted, .. Award(stored)];

        List<HostHold> claimed = [];
        var byAge = uses.GroupBy(use => use.Route.CreationTimestamp?.UnixSeconds ?? 0, use => use.AsHold());
        foreach (IGrouping<long, HostHold> claims in byAge.OrderBy(claims => claims.Key))
        {
            claimed.AddRange(Award(claims.Where(IsUnopposed)));
        }
        Claimed = claimed;
    }

    /// <summary>The holds that come from the setting or from the store.</summary>
    public IReadOnlyList<HostHold> Recorded { get; }

    /// <summary>The holds that rest only on a route.</summary>
    public IReadOnlyList<HostHold> Claimed { get; }

    private ILookup<string, string> HostsBelow => field ??= _byHost.Keys
        .SelectMany(_wildcardsOver, (host, wildcard) => (Host: host, Wildcard: wildcard))
        .ToLookup(one => one.Wildcard, one => one.Host);

    /// <summary>The holds of the host, or else those of the nearest wildcard over it.</summary>
    public IReadOnlyList<HostHold> Of(string host)
    {
        string? held = _wildcardsOver(host).Prepend(host).FirstOrDefault(_byHost.ContainsKey);
        return held is null ? [] : _byHost[held];
    }

    /// <summary>True if the host belongs to others, who do not share it. Also true for a new wildcard over such a host.</summary>
    public bool IsForeign(string host, string space)
    {
        bool IsClosed(string name) => Of(name) is [_, ..] holds && !holds.Any(hold => Welcomes(hold, space));

        if (IsClosed(host)) return true;
        return !_byHost.ContainsKey(host) && HostsBelow[host].Any(IsClosed);
    }

    /// <summary>The routes of other owners of the host, if neither an owner nor an administrator has agreed to this use.</summary>
    public IEnumerable<ObjectMeta> RivalsOf(HostUse use)
    {
        string space = use.Route.Namespace;
        HostHold? own = Of(use.Host).FirstOrDefault(hold => hold.Namespace == space);
        HostHold[] others = [.. Of(use.Host).Where(hold => hold != own)];
        if (own is not null && _granted.Contains(own)) return [];
        if (others.Any(hold => Welcomes(hold, space))) return [];
        return others.Where(hold => own is null || !Welcomes(own, hold.Namespace)).SelectMany(RoutesOf);
    }

    /// <summary>Grants the claims whose host has no owner yet, and returns them.</summary>
    private HostHold[] Award(IEnumerable<HostHold> claims)
    {
        HostHold[] awarded = [.. claims.Distinct().Where(claim => !_byHost.ContainsKey(claim.Host))];
        foreach (IGrouping<string, HostHold> holds in awarded.GroupBy(hold => hold.Host)) _byHost.Add(holds.Key, [.. holds]);
        return awarded;
    }

    private bool IsUnopposed(HostHold claim)
    {
        IReadOnlyList<HostHold> holds = Of(claim.Host);
        return holds.Count == 0 || holds.Any(hold => hold.Namespace == claim.Namespace);
    }

    private bool Welcomes(HostHold hold, string space) =>
        hold.Namespace == space || RoutesOf(hold).Any(route => Confinement.SharesHostsWith(route, space));

    private IEnumerable<ObjectMeta> RoutesOf(HostHold hold) => _routes[hold with { UnusedSince = 0 }];
}
