namespace Hive.Objects.Contracts;

/// <summary>The node's ports for Ingresses. Zero: none.</summary>
public sealed record IngressPorts(int Http, int Https)
{
    public static IngressPorts Usual { get; } = new(80, 443);
}
