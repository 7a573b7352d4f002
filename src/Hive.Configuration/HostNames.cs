using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Hive.Configuration;

/// <summary>
/// The host names in the addresses of a cluster file. They are resolved when the file is read, so the
/// rest of Hive sees only IP addresses.
/// </summary>
internal sealed class HostNames(Func<string, IPAddress[]> lookUp)
{
    private readonly Dictionary<string, IPAddress> _addresses = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string> _written = new(StringComparer.Ordinal);

    /// <summary>Why a name cannot be used. Null if all can.</summary>
    public string? Problem { get; private set; }

    /// <summary>The machine's resolver. It returns no address for an unknown name.</summary>
    public static IPAddress[] OfMachine(string name)
    {
        try
        {
            return Dns.GetHostAddresses(name);
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            return [];
        }
    }

    /// <summary>The file with IP addresses in place of names.</summary>
    public ClusterFile Resolve(ClusterFile cluster)
    {
        ClusterFile resolved = Map(cluster, Resolve);
        // Debian maps the machine's own name to 127.0.1.1, where no other machine reaches it.
        string[] peers = [.. resolved.Queens.Select(queen => queen.Peer).Concat(resolved.Drones.Select(drone => drone.Listen))];
        if (!peers.All(IsLoopback)
            && peers.FirstOrDefault(peer => IsLoopback(peer) && NameOf(peer) is not (null or "localhost")) is { } own)
        {
            Problem ??= $"\"{_written[own]}\" is {own} here, which other machines cannot reach; correct /etc/hosts, or write the address";
        }
        return resolved;
    }

    /// <summary>The file with the names that the user wrote.</summary>
    public ClusterFile Restore(ClusterFile cluster) => Map(cluster, address => _written.GetValueOrDefault(address, address));

    /// <summary>The name that the user wrote for an address. Null if it was no name.</summary>
    public string? NameOf(string address) => _written.GetValueOrDefault(address)?.Split(':')[0];

    private string Resolve(string address)
    {
        if (IPEndPoint.TryParse(address, out _) || address.Split(':') is not [var name, var portText]) return address;
        if (Uri.CheckHostName(name) != UriHostNameType.Dns || !ushort.TryParse(portText, CultureInfo.InvariantCulture, out ushort port))
        {
            return address;
        }
        // The same choice on every machine, whatever order its resolver has.
        IPAddress? found = _addresses.GetValueOrDefault(name)
            ?? lookUp(name).Where(one => !one.IsIPv6LinkLocal).OrderBy(IPAddress.IsLoopback)
            .ThenBy(one => one.AddressFamily).ThenBy(one => one.ToString(), StringComparer.Ordinal).FirstOrDefault();
        if (found is null)
        {
            Problem ??= $"this machine finds no address for the name in \"{address}\"; "
                + $"check it with {ShellCommand.Cite($"getent hosts {name}")}";
            return address;
        }
        _addresses[name] = found;
        string resolved = new IPEndPoint(found, port).ToString();
        _written[resolved] = address;
        return resolved;
    }

    private static bool IsLoopback(string address) =>
        IPEndPoint.TryParse(address, out IPEndPoint? parsed) && IPAddress.IsLoopback(parsed.Address);

    private static ClusterFile Map(ClusterFile cluster, Func<string, string> change) => cluster with
    {
        Queens =
        [
            .. cluster.Queens.Select(queen => queen with
            {
                Peer = change(queen.Peer),
                Etcd = change(queen.Etcd),
                Api = queen.Api is { } api ? change(api) : null,
                EtcdPlain = queen.EtcdPlain is { } plain ? change(plain) : null,
            }),
        ],
        Drones = [.. cluster.Drones.Select(drone => drone with { Listen = change(drone.Listen) })],
    };
}
