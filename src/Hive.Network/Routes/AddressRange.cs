using System.Buffers.Binary;
using System.Net;

namespace Hive.Network.Routes;

/// <summary>The addresses that a node may assign to its pods. Pure.</summary>
public static class AddressRange
{
    /// <summary>
    /// The next candidates after the last assigned address, cyclic. So an address is reused as late
    /// as possible, because others may still send to a deleted pod for a while. The first address
    /// belongs to the node.
    /// </summary>
    public static IEnumerable<IPAddress> After(IPNetwork range, IPAddress? last)
    {
        uint first = LastBytes(range.BaseAddress) + 2;
        // Of an IPv6 range, which is larger, only the last four bytes are used.
        int bits = Math.Min(32, range.BaseAddress.GetAddressBytes().Length * 8 - range.PrefixLength);
        uint count = (uint)((1L << bits) - 3);
        uint start = last is not null && range.Contains(last) && LastBytes(last) >= first ? LastBytes(last) - first + 1 : 0;
        for (uint i = 0; i < count; i++) yield return At(range, first + (uint)(((ulong)start + i) % count));
    }

    /// <summary>The node's own address in its pods' range.</summary>
    public static IPAddress Gateway(IPNetwork range) => At(range, LastBytes(range.BaseAddress) + 1);

    /// <summary>The range of one address.</summary>
    internal static IPNetwork Only(IPAddress address) => new(address, address.GetAddressBytes().Length * 8);

    /// <summary>The fewest ranges that cover a range without the holes.</summary>
    internal static IEnumerable<IPNetwork> Without(IPNetwork range, IPNetwork[] holes)
    {
        if (holes.Any(hole => hole.PrefixLength <= range.PrefixLength && hole.Contains(range.BaseAddress))) return [];
        if (!holes.Any(hole => range.Contains(hole.BaseAddress))) return [range];
        byte[] upper = range.BaseAddress.GetAddressBytes();
        upper[range.PrefixLength / 8] |= (byte)(0x80 >> (range.PrefixLength % 8));
        int half = range.PrefixLength + 1;
        return [.. Without(new(range.BaseAddress, half), holes), .. Without(new(new IPAddress(upper), half), holes)];
    }

    /// <summary>Sorts addresses of one family.</summary>
    internal static UInt128 OrderOf(IPAddress address) => BinaryPrimitives.ReadUInt128BigEndian(address.MapToIPv6().GetAddressBytes());

    private static uint LastBytes(IPAddress address) => BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes().AsSpan()[^4..]);

    private static IPAddress At(IPNetwork range, uint lastBytes)
    {
        byte[] bytes = range.BaseAddress.GetAddressBytes();
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan()[^4..], lastBytes);
        return new IPAddress(bytes);
    }
}
