using System.Buffers.Binary;
using System.Net;
using System.Net.NetworkInformation;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform.Netlink;

/// <summary>
/// Announces the new location of an address on a network segment (gratuitous ARP), so that other
/// machines update their tables.
/// </summary>
internal static partial class ArpAnnouncement
{
    private const int PacketFamily = 17, Datagram = 2 | 0x80000, DoNotWait = 0x40, MostPackets = 4096;
    private const ushort ArpProtocol = 0x0806, Ethernet = 1, IPv4 = 0x0800, Request = 1;
    private const byte HardwareBytes = 6, AddressBytes = 4;

    /// <param name="link">Number of the interface on the segment.</param>
    /// <param name="hardware">Its hardware address.</param>
    /// <exception cref="NetlinkException">The packet cannot be sent.</exception>
    public static void Send(int link, PhysicalAddress hardware, IPAddress address)
    {
        using SafeFileHandle socket = Open();
        if (SendTo(socket, Packet(hardware, address), 28, 0, Broadcast(link), 20) < 0) throw Failure("sendto");
    }

    /// <summary>Opens a socket that receives the ARP packets of all interfaces.</summary>
    public static SafeFileHandle Open()
    {
        int opened = Socket(PacketFamily, Datagram, BinaryPrimitives.ReverseEndianness(ArpProtocol));
        return opened < 0 ? throw Failure("socket") : new SafeFileHandle(opened, ownsHandle: true);
    }

    /// <summary>Asks which machine has an address. The request has no sender's address, so it changes no table.</summary>
    /// <param name="to">Null asks all machines of the segment.</param>
    public static void Probe(SafeFileHandle socket, int link, PhysicalAddress hardware, IPAddress address, PhysicalAddress? to = null)
    {
        byte[] packet = Packet(hardware, address);
        packet.AsSpan(14, AddressBytes).Clear();
        byte[] receiver = Broadcast(link);
        to?.GetAddressBytes().CopyTo(receiver, 12);
        if (SendTo(socket, packet, 28, 0, receiver, 20) < 0) throw Failure("sendto");
    }

    /// <summary>Returns the senders of the packets that have arrived. Does not wait.</summary>
    public static List<(PhysicalAddress Hardware, IPAddress Address)> ReadSenders(SafeFileHandle socket)
    {
        var senders = new List<(PhysicalAddress, IPAddress)>();
        byte[] packet = new byte[28];
        for (int i = 0; i < MostPackets; i++)
        {
            nint length = Receive(socket, packet, 28, DoNotWait);
            if (length < 0) break;
            if (length == packet.Length) senders.Add((new PhysicalAddress(packet[8..14]), new IPAddress(packet.AsSpan(14, AddressBytes))));
        }
        return senders;
    }

    /// <summary>
    /// An ARP request for the sender's own address. Every machine that knows the address then
    /// stores the sender's hardware address.
    /// </summary>
    private static byte[] Packet(PhysicalAddress hardware, IPAddress address)
    {
        byte[] packet = new byte[28];
        BinaryPrimitives.WriteUInt16BigEndian(packet, Ethernet);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(2), IPv4);
        (packet[4], packet[5]) = (HardwareBytes, AddressBytes);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(6), Request);
        hardware.GetAddressBytes().CopyTo(packet, 8);
        address.GetAddressBytes().CopyTo(packet, 14);
        address.GetAddressBytes().CopyTo(packet, 24);
        return packet;
    }

    /// <summary>The kernel's sockaddr_ll for a broadcast on the segment.</summary>
    private static byte[] Broadcast(int link)
    {
        byte[] to = new byte[20];
        MemoryMarshal.Write(to, (ushort)PacketFamily);
        BinaryPrimitives.WriteUInt16BigEndian(to.AsSpan(2), ArpProtocol);
        MemoryMarshal.Write(to.AsSpan(4), link);
        to[11] = HardwareBytes;
        to.AsSpan(12, HardwareBytes).Fill(0xff);
        return to;
    }

    private static NetlinkException Failure(string call)
    {
        int error = Marshal.GetLastPInvokeError();
        return new NetlinkException(error, $"{call} (ARP): {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    private static partial int Socket(int family, int type, int protocol);

    [LibraryImport("libc", EntryPoint = "recv")]
    private static partial nint Receive(SafeFileHandle socket, Span<byte> bytes, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "sendto", SetLastError = true)]
    private static partial nint SendTo(
        SafeFileHandle socket, ReadOnlySpan<byte> bytes, nuint length, int flags, ReadOnlySpan<byte> to, uint toLength);
}
