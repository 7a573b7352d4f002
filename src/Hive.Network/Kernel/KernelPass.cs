using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Hive.Platform.Netlink;

namespace Hive.Network.Kernel;

/// <summary>
/// One comparison of the wanted interfaces, addresses and routes with those in the kernel. It
/// writes only what is missing. If the same item was in force after the previous pass, this counts
/// as a repair. Not thread-safe.
/// </summary>
/// <param name="before">The result of <see cref="InForce"/> of the previous pass.</param>
internal sealed class KernelPass(NetlinkSocket kernel, Repairs repairs, IReadOnlyDictionary<string, object> before)
{
    public const int Loopback = 1;
    private readonly Dictionary<AddressFamily, List<KernelRoute>> _routes = [];

    public NetlinkSocket Kernel => kernel;

    /// <summary>The items that are in force, by their descriptions.</summary>
    public Dictionary<string, object> InForce { get; } = new(StringComparer.Ordinal);

    /// <summary>The interfaces at the start of the pass, by name.</summary>
    public Dictionary<string, KernelLink> Links { get; } =
        LinkRequests.List(kernel).DistinctBy(link => link.Name).ToDictionary(link => link.Name, StringComparer.Ordinal);

    private HashSet<KernelNeighbour> Neighbours => field ??= LinkRequests.ListNeighbours(kernel);

    /// <summary>Hive's routes of one family, as they were when this pass first asked for them.</summary>
    public List<KernelRoute> Routes(AddressFamily family) =>
        _routes.TryGetValue(family, out List<KernelRoute>? known) ? known : _routes[family] = [.. RouteRequests.List(kernel, null, family)];

    /// <summary>Writes an item unless it is present.</summary>
    /// <param name="what">Names the item in reports. Items with the same name must be ensured with the same value.</param>
    /// <param name="value">The wanted state. A change of it is no repair.</param>
    /// <exception cref="NetlinkException">The kernel refuses the item.</exception>
    public void Ensure(string what, object value, bool isPresent, Action write)
    {
        bool wasInForce = Postpone(what) is { } earlier && earlier.Equals(value);
        if (!isPresent) write();
        if (!isPresent && wasInForce) repairs.Add(what);
        InForce[what] = value;
    }

    /// <summary>Remembers an item that is wanted but cannot be written now. Returns its earlier state, if any.</summary>
    public object? Postpone(string what) => before.TryGetValue(what, out object? earlier) ? InForce[what] = earlier : null;

    /// <inheritdoc cref="Ensure"/>
    public void EnsureRoute(string what, KernelRoute route) => Ensure(
        what, route with { Link = 0 }, Routes(route.To.BaseAddress.AddressFamily).Exists(present => Satisfies(present, route)),
        () => kernel.Send(RouteRequests.Add(route, NewFlags.CreateOrReplace)));

    /// <inheritdoc cref="Ensure"/>
    public void EnsureNeighbour(string what, int link, IPAddress address, PhysicalAddress hardware) => Ensure(
        what, address, Has(link, address, hardware), () => kernel.Send(LinkRequests.Neighbour(link, address, hardware)));

    /// <summary>True if there is this neighbour, or this end of a tunnel.</summary>
    public bool Has(int link, IPAddress address, PhysicalAddress hardware) =>
        Neighbours.Contains(new KernelNeighbour(link, address, hardware));

    /// <summary>Makes <paramref name="wanted"/> the only address of its family with this label. Null: there is none.</summary>
    public void EnsureOwnAddress(string label, AddressFamily family, IPAddress? wanted)
    {
        IPAddress[] present = [.. RouteRequests.ListAddresses(kernel, label, family).Where(a => a.IsOurs).Select(a => a.Address)];
        foreach (IPAddress old in present.Where(a => !a.Equals(wanted))) kernel.Send(RouteRequests.RemoveAddress(Loopback, old));
        if (wanted is null) return;
        Ensure($"the address {wanted}", wanted, present.Contains(wanted),
            () => kernel.Send(RouteRequests.AddAddress(Loopback, wanted, label)));
    }

    /// <summary>Sends a request that deletes something. It is no error if that is gone already.</summary>
    public static void Delete(NetlinkSocket kernel, NetlinkMessage request)
    {
        try
        {
            kernel.Send(request);
        }
        catch (NetlinkException missing) when (missing.Error is NetlinkException.NoDevice or NetlinkException.NoProcess
            or NetlinkException.NoEntry or NetlinkException.NoAddress)
        {
            // The kernel deletes routes together with their interface or source address.
        }
    }

    /// <summary>The kernel fills in what a request leaves open: the interface, and for IPv6 the metric.</summary>
    private static bool Satisfies(KernelRoute present, KernelRoute wanted) =>
        present.To == wanted.To && Equals(present.Gateway, wanted.Gateway) && (wanted.Metric == 0 || present.Metric == wanted.Metric)
            && (wanted.Link == 0 ? present.Unreachable == wanted.Unreachable : present.Link == wanted.Link);
}
