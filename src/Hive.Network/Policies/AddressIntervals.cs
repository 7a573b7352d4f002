using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Routes;

namespace Hive.Network.Policies;

/// <summary>Turns ranges with exceptions into disjoint intervals, which is the form that a set of nftables needs. Pure.</summary>
internal static class AddressIntervals
{
    /// <summary>Returns the elements of the set, such as <c>10.0.0.4-10.0.0.9</c>.</summary>
    public static IEnumerable<string> Of(IEnumerable<(IPNetwork Range, IPNetwork[] Except)> blocks, AddressFamily family) =>
        Merge(blocks.SelectMany(block => Subtract(block.Range, block.Except))).Select(one => one.First == one.Last
            ? TextOf(one.First, family)
            : $"{TextOf(one.First, family)}-{TextOf(one.Last, family)}");

    private static IEnumerable<Interval> Subtract(IPNetwork range, IPNetwork[] except)
    {
        (UInt128 next, UInt128 last) = IntervalOf(range);
        foreach (Interval hole in Merge(except.Select(IntervalOf)))
        {
            if (hole.Last < next || hole.First > last) continue;
            if (hole.First > next) yield return new Interval(next, hole.First - 1);
            if (hole.Last >= last) yield break;
            next = hole.Last + 1;
        }
        yield return new Interval(next, last);
    }

    private static List<Interval> Merge(IEnumerable<Interval> intervals)
    {
        List<Interval> merged = [];
        foreach (Interval next in intervals.OrderBy(one => one.First))
        {
            bool joins = merged is [.., var open] && (next.First <= open.Last || next.First - 1 == open.Last);
            if (joins) merged[^1] = merged[^1] with { Last = UInt128.Max(merged[^1].Last, next.Last) };
            else merged.Add(next);
        }
        return merged;
    }

    private static Interval IntervalOf(IPNetwork range)
    {
        int hostBits = (range.BaseAddress.GetAddressBytes().Length * 8) - range.PrefixLength;
        UInt128 first = AddressRange.OrderOf(range.BaseAddress);
        return new Interval(first, hostBits == 0 ? first : first | (UInt128.MaxValue >> (128 - hostBits)));
    }

    private static string TextOf(UInt128 order, AddressFamily family)
    {
        byte[] bytes = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, order);
        if (family == AddressFamily.InterNetwork) return $"{new IPAddress(bytes[^4..])}";

        // The framework ends some addresses in dotted numbers, which nft does not read.
        return string.Join(':', bytes.Chunk(2).Select(Convert.ToHexStringLower));
    }

    private readonly record struct Interval(UInt128 First, UInt128 Last);
}
