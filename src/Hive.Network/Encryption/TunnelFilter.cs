using System.Net;
using System.Net.Sockets;
using Hive.Network.Nftables;
using Hive.Objects;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>Keeps the tables of <see cref="TunnelRuleset"/> in the kernel. Not thread-safe.</summary>
internal sealed class TunnelFilter(NodeNames names, NodeNetworkOptions options)
{
    private readonly Dictionary<AddressFamily, NftTable> _tables = [];
    private HashSet<IPAddress> _machines = [];

    /// <exception cref="IOException">The kernel refuses a table.</exception>
    public async Task KeepAsync(TunnelPlan plan, IPAddress[] gateways, IEnumerable<Service> services, CancellationToken cancellation)
    {
        string[] nodePorts = [.. services.SelectMany(service => service.Spec.Ports).Where(IsSteered)
            .Select(port => $"{port.Protocol.ToLowerInvariant()} . {port.NodePort}")];
        foreach (NftFamily family in plan.Pods.Select(range => NftFamily.Of(range.BaseAddress.AddressFamily)).Distinct())
        {
            IPAddress? gateway = gateways.FirstOrDefault(one => one.AddressFamily == family.Family);
            NftContents wanted = TunnelRuleset.Write(family, plan, gateway, nodePorts, new IPEndPoint(options.Address, options.DronePort));
            NftTable table = TableOf(family);
            table.Check();
            if (await table.ApplyAsync(wanted, cancellation) is { } problem) throw new IOException(problem);
        }
    }

    /// <summary>Ends connections to other machines that were masqueraded before. Their replies would come in the clear.</summary>
    public void EndOlderFlows(TunnelPlan plan)
    {
        HashSet<IPAddress> machines = [.. plan.Machines.Select(machine => machine.BaseAddress)];
        bool IsOlder(Flow flow) => machines.Contains(flow.Server.Address) && !plan.Pods.Any(pods => pods.Contains(flow.SeenAs.Address))
            && (!flow.To.Equals(flow.Server) || plan.Own.Any(own => own.Contains(flow.From.Address)));
        foreach (AddressFamily family in machines.Except(_machines).Select(address => address.AddressFamily).Distinct())
        {
            using NetlinkSocket flows = NetlinkSocket.Open(NetlinkSocket.Netfilter);
            FlowRequests.Forget(flows, family, IsOlder, includesEstablished: true);
        }
        _machines = machines;
    }

    public async Task RemoveAsync()
    {
        await TableOf(NftFamily.IPv4).RemoveAsync();
        await TableOf(NftFamily.IPv6).RemoveAsync();
        _machines = [];
    }

    /// <summary>No Service may draw the cluster's own connections into the tunnel.</summary>
    private bool IsSteered(ServicePort port) => port is { NodePort: > 0 and <= ushort.MaxValue, Protocol: "TCP" or "UDP" or "SCTP" }
        && port.NodePort != TunnelDevice.FirstPort && !options.MemberPorts.Contains(port.NodePort);

    private NftTable TableOf(NftFamily family) => _tables.TryGetValue(family.Family, out NftTable? known)
        ? known
        : _tables[family.Family] = new(family, names.Table(TunnelRuleset.Purpose), TunnelRuleset.Skeleton(names, family), options.Repairs);
}
