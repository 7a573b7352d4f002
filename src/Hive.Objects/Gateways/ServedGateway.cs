namespace Hive.Objects;

/// <summary>A Gateway of one of Hive's classes.</summary>
public sealed class ServedGateway
{
    internal ServedGateway(CustomObject gateway, GatewaySource source)
    {
        var spec = SpecReader.Of(gateway);
        Source = gateway;
        Problem = ProblemOf(spec, source.State.Address);
        Listeners = [.. spec.Items("listeners").Select(listener => new GatewayListener(this, listener, source))];
    }

    public CustomObject Source { get; }

    /// <summary>Why none of its listeners is served. Null if the listeners decide.</summary>
    public GatewayProblem? Problem { get; }

    public IReadOnlyList<GatewayListener> Listeners { get; }

    /// <summary>True if the nodes need this Secret for a certificate.</summary>
    public bool Needs(string space, string secret) =>
        Listeners.Any(listener => listener.IsServed && listener.Certificate == (space, secret));

    private static GatewayProblem? ProblemOf(SpecReader spec, string address)
    {
        if (spec["infrastructure"].Has("parametersRef"))
        {
            return new("InvalidParameters", "Hive's Gateways have no parameters; remove infrastructure.parametersRef");
        }
        if (spec.Items("addresses").Any(asked => asked.Text("value") is { Length: > 0 } value && value != address))
        {
            return new("UnsupportedAddress", "all Gateways share one address; remove addresses, or name the setting ingressAddress");
        }
        // Other controllers take a private address from the labels and annotations under infrastructure.
        return spec.FindUnknown("gatewayClassName", "listeners", "addresses") is { } unknown
            ? new("Invalid", $"Hive does not support spec.{unknown}; remove it")
            : null;
    }
}
