using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Hive.Network.Segment;

/// <summary>An interface through which this machine asks for an address, and announces it.</summary>
/// <param name="PrefixLength">That of the interface's network if the address lies in it. Otherwise null.</param>
internal sealed record Attachment(IPAddress Address, int Link, PhysicalAddress Hardware, bool IsUp, int? PrefixLength);

/// <summary>This machine's interfaces at one moment.</summary>
internal sealed class Interfaces
{
    private const int HardwareBytes = 6, MostTold = 16;

    /// <summary>Pods and containers come and go behind these, and no other machine hears them.</summary>
    private static readonly string[] Inner = [NodeNames.AnyPodLink, "hx", "veth", "docker", "br-", "cni", "cali"];

    private readonly NetworkInterface[] _cards =
        [.. NetworkInterface.GetAllNetworkInterfaces().Where(card => card.GetPhysicalAddress().GetAddressBytes().Length == HardwareBytes)];

    /// <summary>The value of <see cref="Objects.NodeHardware.Annotation"/>.</summary>
    public string HardwareOf(IPAddress node)
    {
        IEnumerable<string> outer = _cards.Where(card => IsOuter(card, node)).Select(card => TextOf(card.GetPhysicalAddress()));
        return string.Join(',', outer.Distinct().Order(StringComparer.Ordinal).Take(MostTold));
    }

    public static string TextOf(PhysicalAddress hardware) => string.Join(':', hardware.GetAddressBytes().Select(part => $"{part:x2}"));

    public bool Has(PhysicalAddress hardware) => _cards.Any(card => card.GetPhysicalAddress().Equals(hardware));

    /// <summary>Returns the interface with the node's own address, and each one to whose network the address belongs.</summary>
    public IEnumerable<Attachment> Of(IPAddress address, IPAddress node)
    {
        foreach (NetworkInterface card in _cards)
        {
            IPInterfaceProperties properties = card.GetIPProperties();
            UnicastIPAddressInformation[] own = [.. properties.UnicastAddresses.Where(IsOfNetwork)];

            // .NET lists an address under the interface that its label names, which is loopback for all of Hive's.
            bool hasSegment = card.NetworkInterfaceType != NetworkInterfaceType.Loopback;
            int? prefixLength = own.FirstOrDefault(one => hasSegment && IsOnSegment(one, address))?.PrefixLength;
            if (prefixLength is null && !own.Any(one => one.Address.Equals(node))) continue;
            bool isUp = card.OperationalStatus != OperationalStatus.Down;
            yield return new Attachment(address, properties.GetIPv4Properties().Index, card.GetPhysicalAddress(), isUp, prefixLength);
        }
    }

    private static bool IsOuter(NetworkInterface card, IPAddress node)
    {
        bool isInner = Inner.Any(start => card.Name.StartsWith(start, StringComparison.Ordinal));
        if (isInner) return card.GetIPProperties().UnicastAddresses.Any(own => own.Address.Equals(node));
        return card.NetworkInterfaceType != NetworkInterfaceType.Loopback;
    }

    private static bool IsOfNetwork(UnicastIPAddressInformation own) =>
        own.Address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(own.Address);

    private static bool IsOnSegment(UnicastIPAddressInformation own, IPAddress address)
    {
        byte[] mask = own.IPv4Mask.GetAddressBytes(), here = own.Address.GetAddressBytes(), there = address.GetAddressBytes();
        return own.PrefixLength < 32 && Enumerable.Range(0, mask.Length).All(i => (here[i] & mask[i]) == (there[i] & mask[i]));
    }
}
