using System.Net;
using System.Runtime.InteropServices;
using Hive.Platform.Netlink;

namespace Hive.Network.Encryption;

/// <summary>Configures a device of the kernel's module by generic netlink. See linux/wireguard.h.</summary>
internal sealed class KernelWireGuard(string device) : IWireGuard
{
    private const ushort Controller = 16, FamilyId = 1, FamilyName = 2, Dump = 0x300, Nested = 0x8000;
    private const byte GetFamily = 3, GetDevice = 0, SetDevice = 1, Version = 1, HeaderBytes = 4;
    private const ushort DeviceName = 2, PrivateKey = 3, Listen = 6, Peers = 8;
    private const ushort PeerKey = 1, PeerFlags = 3, Endpoint = 4, Keepalive = 5, Allowed = 9;
    private const ushort RangeFamily = 1, RangeAddress = 2, RangeBits = 3;
    private const int RemovePeer = 1, ReplaceAllowed = 2;

    public Task<DeviceState> ReadAsync(CancellationToken cancellation)
    {
        using NetlinkSocket kernel = NetlinkSocket.Open(NetlinkSocket.Generic);
        byte[] secret = [];
        int port = 0;
        var parts = new List<TunnelPeer>();
        kernel.Ask(Begin(kernel, GetDevice, Dump), (_, body) =>
        {
            ReadOnlySpan<byte> attributes = body.Span[HeaderBytes..];
            if (NetlinkAttributes.Find(attributes, PrivateKey) is { IsEmpty: false } key) secret = key.ToArray();
            port = Math.Max(port, Number(attributes, Listen));
            NetlinkAttributes.ForEach(NetlinkAttributes.Find(attributes, Peers), peer => parts.Add(ReadPeer(peer)));
        });
        // A peer continues in the next message if its ranges do not fit.
        return Task.FromResult(new DeviceState(secret, port,
            [.. parts.GroupBy(part => part.Key).Select(same => same.First() with { Allowed = [.. same.SelectMany(p => p.Allowed)] })]));
    }

    public Task SetIdentityAsync(byte[] secret, int port, CancellationToken cancellation) =>
        SetAsync(message => message.Add(PrivateKey, secret).Add(Listen, BitConverter.GetBytes((ushort)port)));

    public Task SetPeerAsync(TunnelPeer peer, CancellationToken cancellation) => SetAsync(peer.Key, message =>
    {
        message.Add(PeerFlags, ReplaceAllowed).Add(Keepalive, BitConverter.GetBytes((ushort)peer.Keepalive));
        if (peer.Endpoint?.Serialize() is { } address) message.Add(Endpoint, address.Buffer.Span[..address.Size]);
        message.Nest(Allowed | Nested, ranges =>
        {
            foreach (IPNetwork range in peer.Allowed) ranges.Nest(Nested, one => WriteRange(one, range));
        });
    });

    public Task RemovePeerAsync(string key, CancellationToken cancellation) => SetAsync(key, message => message.Add(PeerFlags, RemovePeer));

    private Task SetAsync(string key, Action<NetlinkMessage> write) => SetAsync(message =>
        message.Nest(Peers | Nested, peers => peers.Nest(Nested, peer => write(peer.Add(PeerKey, Convert.FromBase64String(key))))));

    private Task SetAsync(Action<NetlinkMessage> write)
    {
        using NetlinkSocket kernel = NetlinkSocket.Open(NetlinkSocket.Generic);
        NetlinkMessage message = Begin(kernel, SetDevice, NewFlags.None);
        write(message);
        kernel.Send(message);
        return Task.CompletedTask;
    }

    private NetlinkMessage Begin(NetlinkSocket kernel, byte command, ushort flags)
    {
        ushort family = 0;
        kernel.Ask(new NetlinkMessage(Controller, NewFlags.None, [GetFamily, Version, 0, 0]).Add(FamilyName, "wireguard"),
            (_, body) => family = Number(body.Span[HeaderBytes..], FamilyId));
        return new NetlinkMessage(family, flags, [command, Version, 0, 0]).Add(DeviceName, device);
    }

    private static void WriteRange(NetlinkMessage message, IPNetwork range) => message
        .Add(RangeFamily, BitConverter.GetBytes((ushort)RouteRequests.NumberOf(range.BaseAddress.AddressFamily)))
        .Add(RangeAddress, range.BaseAddress).Add(RangeBits, [(byte)range.PrefixLength]);

    private static TunnelPeer ReadPeer(ReadOnlySpan<byte> peer)
    {
        var allowed = new List<IPNetwork>();
        NetlinkAttributes.ForEach(NetlinkAttributes.Find(peer, Allowed), range => allowed.Add(
            new IPNetwork(new IPAddress(NetlinkAttributes.Find(range, RangeAddress)), NetlinkAttributes.Find(range, RangeBits)[0])));
        return new TunnelPeer(Convert.ToBase64String(NetlinkAttributes.Find(peer, PeerKey)), null, Number(peer, Keepalive), allowed);
    }

    private static ushort Number(ReadOnlySpan<byte> attributes, ushort type) =>
        MemoryMarshal.TryRead(NetlinkAttributes.Find(attributes, type), out ushort number) ? number : default;
}
