using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>A Gateway of one of Hive's classes.</summary>
public sealed class ServedGateway
{
    public const string HowToKeepPrivate = "Give a private Gateway its own address in spec.addresses, or a source range";

    internal ServedGateway(CustomObject gateway, GatewaySource source)
    {
        var spec = SpecReader.Of(gateway);
        (StringMap own, StringMap ofInfrastructure) = (gateway.Metadata.Annotations, InfrastructureOf(spec));
        var named = GatewayAddress.Of(spec, [.. own, .. ofInfrastructure]);
        string name = $"the Gateway {gateway.Name}";
        Source = gateway;
        Protection = RouteProtection.Of(own, name).And(RouteProtection.Of(ofInfrastructure, name));
        NamesSharedAddress = named.Address.Length > 0 && named.Address == source.State.Address;

        // Version 0.3.0 has refused the fields that name an address, but has ignored the Gateway's own annotations.
        bool wasServedBefore = spec.FindUnknown("gatewayClassName", "listeners") is null;
        bool asksForAddress = named.Problem is not null || (named.Address.Length > 0 && !NamesSharedAddress);
        if (wasServedBefore && asksForAddress) ToleranceMark = GatewayApi.MarkOf(gateway, named.Address);
        IsTolerated = ToleranceMark is not null && source.Tolerates(ToleranceMark);

        Address = asksForAddress && !IsTolerated ? named.Address : "";
        Problem = ProblemOf(spec) ?? (IsTolerated ? null : named.Problem);
        Listeners = [.. spec.Items("listeners").Select(listener => new GatewayListener(this, listener, source))];
    }

    public CustomObject Source { get; }

    /// <summary>The only address at which it is served. Empty if it shares the addresses of the Ingresses.</summary>
    public string Address { get; }

    /// <summary>True if its owner has asked for the setting <see cref="SettingTable.IngressAddress"/>.</summary>
    public bool NamesSharedAddress { get; }

    /// <summary>True if it names an address of its own, and stays on the shared ones until its next change.</summary>
    public bool IsTolerated { get; }

    /// <summary>See <see cref="IngressState.Tolerated"/>. Null if version 0.3.0 would treat it as this one does.</summary>
    public string? ToleranceMark { get; }

    /// <summary>It holds for all routes of this Gateway.</summary>
    public RouteProtection Protection { get; }

    /// <summary>Why none of its listeners is served. Null if the listeners decide.</summary>
    public GatewayProblem? Problem { get; }

    public IReadOnlyList<GatewayListener> Listeners { get; }

    /// <summary>True if the nodes need this Secret for a certificate.</summary>
    public bool Needs(string space, string secret) =>
        Listeners.Any(listener => listener.IsServed && listener.Certificate == (space, secret));

    /// <summary>
    /// Says what this Gateway opens by sharing its addresses with another one. Returns null if that is
    /// meant or harmless.
    /// </summary>
    public string? FindExposure(IEnumerable<ServedGateway> all)
    {
        bool IsNeighbour(ServedGateway other) => other.Problem is null && other.Address.Length == 0 && !IsSame(other);

        bool isOpenByDefault = Problem is null && Address.Length == 0 && !NamesSharedAddress && Protection.Allowed.IsEmpty;
        if (!isOpenByDefault || !all.Any(IsNeighbour)) return null;
        return "it shares its addresses with another Gateway, so a caller that reaches one can ask for the hosts of both. "
            + "Equal listeners are merged, and the older certificate or route wins";
    }

    private bool IsSame(ServedGateway other) => other.Source.Namespace == Source.Namespace && other.Source.Name == Source.Name;

    /// <summary>Returns the annotations that other controllers give to a Gateway's load balancer.</summary>
    private static StringMap InfrastructureOf(SpecReader spec)
    {
        JsonObject annotations = spec["infrastructure"]["annotations"].Node as JsonObject ?? [];
        return StringMap.FromPairs(annotations.Select(one => KeyValuePair.Create(one.Key, $"{one.Value}")));
    }

    private static GatewayProblem? ProblemOf(SpecReader spec)
    {
        if (spec["infrastructure"].Has("parametersRef"))
        {
            return new("InvalidParameters", "Hive's Gateways have no parameters. Before you remove infrastructure.parametersRef "
                + "from a private Gateway, name its address in spec.addresses");
        }
        string? unknown = spec.FindUnknown("gatewayClassName", "listeners", "addresses", "infrastructure");
        return unknown is null
            ? null
            : new("Invalid", $"Hive does not support spec.{unknown}. Removing it serves the Gateway without what it asks for");
    }
}
