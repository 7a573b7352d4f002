using System.Globalization;
using System.Net;

namespace Hive.Objects;

/// <summary>A DNS server that answers the pods' queries for the names of a zone.</summary>
/// <param name="Zone">Empty for all names.</param>
public sealed record DnsForwarder(string Zone, IPEndPoint Server)
{
    public const int UsualPort = 53;

    /// <summary>Reads <c>[ZONE=]ADDRESS[:PORT]</c>. Null if the text has another form.</summary>
    public static DnsForwarder? Read(string entry) => entry.Split('=') switch
    {
        [var server] when ServerOf(server) is { } all => new("", all),
        [var zone, var server] when DnsNames.Read(zone) is { } name && ServerOf(server) is { } own => new(name, own),
        _ => null,
    };

    /// <summary>The servers of the longest zone that has the name, in their order. Empty if no zone has it.</summary>
    public static IPEndPoint[] ServersFor(string name, IEnumerable<DnsForwarder> forwarders) =>
        forwarders.Where(forwarder => DnsNames.IsIn(name, forwarder.Zone))
            .GroupBy(forwarder => forwarder.Zone.Length, forwarder => forwarder.Server).MaxBy(zone => zone.Key)?.ToArray() ?? [];

    private static IPEndPoint? ServerOf(string text)
    {
        if (AddressText.Address(text) is { } alone) return At(alone, UsualPort);
        int colon = text.LastIndexOf(':');
        if (colon < 0 || !ushort.TryParse(text[(colon + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
        {
            return null;
        }
        string host = text[..colon] is ['[', .. var inner, ']'] ? inner : text[..colon];
        return AddressText.Address(host) is { } address ? At(address, port) : null;
    }

    private static IPEndPoint? At(IPAddress address, int port) =>
        port == 0 || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? null : new(address, port);
}
