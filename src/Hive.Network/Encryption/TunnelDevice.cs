using System.Net;
using System.Net.Sockets;
using Hive.Network.Kernel;
using Hive.Network.Routes;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>Keeps this drone's device of WireGuard: the kernel's, or else that of wireguard-go. Not thread-safe.</summary>
internal sealed class TunnelDevice(string name, Repairs repairs)
{
    /// <summary>Not WireGuard's usual port, which the machine's own VPN may have. Further drones of a machine take the next ones.</summary>
    public const int FirstPort = 51_872;
    private const int PortCount = 16, Overhead = 80;
    private readonly WireGuardGo _program = new(name);
    private readonly KernelWireGuard _module = new(name);
    private readonly Dictionary<string, IPEndPoint?> _endpoints = [];

    /// <summary>Zero until the device has listened.</summary>
    public int Port { get; private set; }

    private IWireGuard Driver => _program.HasSocket ? _program : _module;

    /// <summary>Creates the device if it is missing, and writes what differs.</summary>
    /// <param name="outerMtu">The MTU of the machine's interface.</param>
    /// <exception cref="IOException">The device does not work.</exception>
    public async Task KeepAsync(NetlinkSocket kernel, TunnelKey key, TunnelPlan plan, int outerMtu, CancellationToken cancellation)
    {
        if (LinkRequests.IndexOf(kernel, name) is null) await CreateAsync(kernel, cancellation);
        DeviceState state = await ReadAsync(kernel, cancellation);
        KernelLink link = LinkRequests.List(kernel).FirstOrDefault(one => one.Name == name)
            ?? throw new IOException($"the device {name} was removed at once");
        int port = link.IsUp && state.Port is >= FirstPort and < FirstPort + PortCount ? state.Port : FindFreePort();
        if (port != state.Port || !state.Secret.SequenceEqual(key.Secret)) await Driver.SetIdentityAsync(key.Secret, port, cancellation);
        int mtu = Math.Max(outerMtu - Overhead, NodeTunnel.SmallestIPv6Mtu);
        if (!link.IsUp || link.Mtu != mtu) kernel.Send(LinkRequests.SetMtu(link.Index, mtu), LinkRequests.BringUp(link.Index));
        Port = port;
        await KeepPeersAsync(state.Peers.ToDictionary(peer => peer.Key), plan.Peers, cancellation);
    }

    /// <summary>Deletes the device, which also ends wireguard-go.</summary>
    public void Remove(NetlinkSocket kernel)
    {
        KernelPass.Delete(kernel, LinkRequests.Delete(name));
        _program.RemoveSocket();
        Port = 0;
    }

    private async Task CreateAsync(NetlinkSocket kernel, CancellationToken cancellation)
    {
        _program.RemoveSocket();
        try
        {
            kernel.Send(LinkRequests.CreateWireGuard(name));
        }
        catch (NetlinkException refused) when (refused.Error == NetlinkException.NotSupported)
        {
            await _program.StartAsync(cancellation);
        }
        if (Port != 0) repairs.Add($"the device {name}");
    }

    private async Task<DeviceState> ReadAsync(NetlinkSocket kernel, CancellationToken cancellation)
    {
        try
        {
            return await Driver.ReadAsync(cancellation);
        }
        catch (IOException)
        {
            // The program hangs, or the device is of another type. The next pass makes a new one.
            Remove(kernel);
            throw;
        }
    }

    private async Task KeepPeersAsync(Dictionary<string, TunnelPeer> present, List<TunnelPeer> wanted, CancellationToken cancellation)
    {
        foreach (string gone in present.Keys.Except(wanted.Select(peer => peer.Key)))
        {
            await Driver.RemovePeerAsync(gone, cancellation);
            _endpoints.Remove(gone);
        }
        foreach (TunnelPeer peer in wanted)
        {
            bool isInForce = present.TryGetValue(peer.Key, out TunnelPeer? found) && found.Keepalive == peer.Keepalive
                && found.Allowed.ToHashSet().SetEquals(peer.Allowed) && Equals(_endpoints.GetValueOrDefault(peer.Key), peer.Endpoint);
            if (!isInForce) await Driver.SetPeerAsync(peer, cancellation);
            _endpoints[peer.Key] = peer.Endpoint;
        }
    }

    private int FindFreePort()
    {
        // The other nodes know the last port, and cannot learn a new one without the queens.
        int free = Enumerable.Range(FirstPort, PortCount).OrderBy(port => port != Port).FirstOrDefault(IsFree);
        return free > 0 ? free : throw new IOException($"other programs use the UDP ports from {FirstPort} on");
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
