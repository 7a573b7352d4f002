using System.Globalization;

namespace Hive.Objects;

/// <summary>The proxy of a node, as its drone describes it. Only such a proxy serves Gateways, further classes and rate limits.</summary>
/// <param name="HttpPort">Zero if the node does not serve on it.</param>
/// <param name="HttpsPort">Zero if the node does not serve on it.</param>
/// <param name="Address">The setting <see cref="SettingTable.IngressAddress"/> if the node can answer for it. Empty otherwise.</param>
public sealed record NodeProxy(int HttpPort, int HttpsPort, string Address)
{
    public const string Annotation = "hive.io/ingress-proxy";

    private const string Stopping = "stopping";

    /// <summary>The addresses of private Gateways for which the node can answer, separated by spaces.</summary>
    public string GatewayAddresses { get; init; } = "";

    /// <summary>True from an orderly stop of the drone until its next start.</summary>
    public bool IsStopping { get; init; }

    /// <summary>All addresses for which the node can answer.</summary>
    public string[] Holdable => $"{Address} {GatewayAddresses}".Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns null if the node has no open port, or has a drone of an earlier release.</summary>
    public static NodeProxy? Of(Node node)
    {
        // A drone that went back to an earlier release leaves the annotation behind.
        if (!HiveIngress.HasOpenPort(node) || DroneReleases.IsBeforeVersion03(node)) return null;
        if (node.Metadata.Annotations.Get(Annotation)?.Split(',') is not [var http, var https, var address, .. var later]) return null;

        string[] open = node.Metadata.Annotations.Get(HiveIngress.PortsAnnotation)!.Split(',');
        int PortOf(string text) => open.Contains(text) && ushort.TryParse(text, CultureInfo.InvariantCulture, out ushort port) ? port : 0;
        return new(PortOf(http), PortOf(https), address)
        {
            GatewayAddresses = later.FirstOrDefault(""),
            IsStopping = later is [_, Stopping, ..],
        };
    }

    /// <summary>The ports of the Ingress's Service that this node serves, each with the node's own port.</summary>
    public IEnumerable<(string Name, int Port, int Own)> Ports()
    {
        if (HttpPort > 0) yield return ("http", 80, HttpPort);
        if (HttpsPort > 0) yield return ("https", 443, HttpsPort);
    }

    /// <summary>The value of the annotation.</summary>
    public override string ToString()
    {
        string later = $",{GatewayAddresses},{(IsStopping ? Stopping : "")}".TrimEnd(',');
        return FormattableString.Invariant($"{HttpPort},{HttpsPort},{Address}{later}");
    }
}
