using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Hive.Objects;

/// <summary>The part of the pods' range that each node gets: a /24 of IPv4 and a /64 of IPv6, as in Kubernetes.</summary>
public static class NodeRanges
{
    private const int PrefixIPv4 = 24, PrefixIPv6 = 64;

    /// <summary>True if the range can be divided among the nodes of a cluster.</summary>
    public static bool CanSplit(IPNetwork range) =>
        IsIPv4(range) ? range.PrefixLength is >= 8 and <= 16 : range.PrefixLength is >= 48 and <= 56;

    /// <summary>Number of nodes for which the range suffices.</summary>
    public static int Count(IPNetwork range) => 1 << (PrefixOf(range) - range.PrefixLength);

    public static IPNetwork At(IPNetwork range, int index)
    {
        if (IsIPv4(range)) return new IPNetwork(ServiceRange.At(range, index << (32 - PrefixIPv4)), PrefixIPv4);
        byte[] bytes = range.BaseAddress.GetAddressBytes();
        // The upper half of an IPv6 address is the node's network.
        BinaryPrimitives.WriteUInt64BigEndian(bytes, BinaryPrimitives.ReadUInt64BigEndian(bytes) + (ulong)index);
        return new IPNetwork(new IPAddress(bytes), PrefixIPv6);
    }

    private static bool IsIPv4(IPNetwork range) => range.BaseAddress.AddressFamily == AddressFamily.InterNetwork;

    private static int PrefixOf(IPNetwork range) => IsIPv4(range) ? PrefixIPv4 : PrefixIPv6;
}
