namespace Hive.Objects;

/// <summary>A reference of an HTTPRoute to a Gateway that Hive serves.</summary>
/// <param name="Listeners">Those to which the route is attached.</param>
/// <param name="Problem">Why none of them serves it, or null.</param>
public sealed record RouteParent(SpecReader Reference, IReadOnlyList<GatewayListener> Listeners, GatewayProblem? Problem)
{
    /// <summary>What the route, its backends and this Gateway ask for together.</summary>
    public RouteProtection Protection { get; private init; } = RouteProtection.None;

    /// <summary>See <see cref="IngressState.Tolerated"/>. Null if Hive gives all protection.</summary>
    public string? ToleranceMark { get; private init; }

    /// <summary>Returns null if the reference names another kind.</summary>
    public static (string Namespace, string Name)? GatewayOf(SpecReader reference, string home)
    {
        bool isGateway = reference.Text("group") is null or GatewayApi.Group && reference.Text("kind") is null or "Gateway";
        return isGateway ? (reference.Text("namespace") ?? home, reference.Text("name") ?? "") : null;
    }

    /// <param name="own">What the route and its backends ask for.</param>
    internal RouteParent Protected(CustomObject route, RouteProtection own, GatewaySource source)
    {
        if (Listeners is not [{ Gateway: var gateway }, ..]) return this;
        var whole = new PolicyTarget("Gateway", gateway.Source.Namespace, gateway.Source.Name) { Labels = gateway.Source.Metadata.Labels };
        IEnumerable<PolicyTarget> targets = Listeners.Select(listener => whole with { Section = listener.Name }).Append(whole);
        RouteProtection all = own.And(gateway.Protection).And(source.ProtectionOf(targets));
        if (all.Unmet.IsEmpty) return all.HasRanges ? this with { Protection = all } : this;

        string mark = GatewayApi.MarkOf(route, [gateway.Source.Metadata.Uid, .. all.Unmet, .. all.PolicyVersions]);
        bool couldBeServedBefore = gateway is { Address.Length: 0, Problem: null };
        if (!couldBeServedBefore) return this with { Protection = all };
        return this with { Protection = all with { IsTolerated = source.Tolerates(mark) }, ToleranceMark = mark };
    }

    /// <summary>Returns null if the parent is missing, or belongs to another controller.</summary>
    internal static RouteParent? TryRead(SpecReader reference, string home, string[] hosts, GatewaySource source)
    {
        if (GatewayOf(reference, home) is not var (space, name) || source.FindGateway(space, name) is not { } gateway) return null;
        RouteParent Refused(string reason, string message) => new(reference, [], new(reason, message));

        string? section = reference.Text("sectionName");
        int? port = reference.Number("port");
        List<GatewayListener> left = [.. gateway.Listeners];
        left.RemoveAll(one => (section ?? one.Name) != one.Name || (port ?? one.Port) != one.Port);
        if (left.Count == 0) return Refused("NoMatchingParent", $"the Gateway {name} has no listener with this sectionName and port");
        left.RemoveAll(one => !one.Admits(home, source));
        if (left.Count == 0) return Refused("NotAllowedByListeners", $"allowedRoutes of the Gateway {name} does not admit this route");
        left.RemoveAll(one => hosts.All(host => GatewayHosts.Intersect(host, one.Host) is null));
        if (left.Count == 0) return Refused("NoMatchingListenerHostname", $"no listener of the Gateway {name} has one of its hostnames");
        return left.Any(one => one.IsServed)
            ? new(reference, left, null)
            : new(reference, left, new("NotAllowedByListeners", $"the Gateway {name} does not serve its listener; its status says why"));
    }
}
