using System.Collections.Immutable;
using System.Net;
using System.Net.NetworkInformation;
using Hive.Network.Kernel;
using Hive.Platform;
using Hive.Platform.Netlink;
using Microsoft.Win32.SafeHandles;

namespace Hive.Network.LoadBalancers;

/// <summary>
/// Makes this machine answer for the addresses of load balancers. The addresses are added to the
/// loopback interface, and the kernel then answers ARP requests for them on all other interfaces.
/// The rules for Services, which exist on every node, forward the packets to pods. The addresses
/// stay when the drone stops, like pods and Services.
/// </summary>
internal sealed class AddressAnnouncer(NodeNames names, IPAddress node, Repairs? repairs = null) : IDisposable
{
    private const int LoopbackIndex = 1;
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(300);
    private readonly NetlinkSocket _kernel = NetlinkSocket.Open();
    private readonly Lock _gate = new();
    private readonly AnnouncementRhythm _rhythm = new(firstTurns: 5, turnsBetween: 5);
    private HashSet<string> _candidates = [];
    private ImmutableArray<IPAddress> _wanted = [];

    /// <summary>Marks the addresses of this announcer.</summary>
    public string Label { get; init; } = names.BalancerLabel;

    /// <summary>If set, the kernel removes an address this long after the last <see cref="Apply"/>.</summary>
    public uint? LeaseSeconds { get; set; }

    /// <summary>True if the address lies on a segment of this machine, and no other program has given it to the machine.</summary>
    public bool CanAnswerFor(IPAddress address)
    {
        lock (_gate)
        {
            if (RouteRequests.ListAddresses(_kernel, Label).Any(one => one.IsOurs && one.Address.Equals(address))) return true;
            return RouteRequests.Find(_kernel, address) is { IsLocal: false, IsOnSegment: true };
        }
    }

    /// <summary>Answers for exactly these addresses. Returns null, or what failed and why.</summary>
    public string? Apply(ImmutableArray<IPAddress> wanted)
    {
        lock (_gate)
        {
            _wanted = wanted;
            return Write(wanted, isRepair: false);
        }
    }

    /// <summary>Adds the last wanted addresses again if another program has removed them.</summary>
    public string? Repair()
    {
        lock (_gate) return _wanted.IsEmpty ? null : Write(_wanted, isRepair: true);
    }

    /// <summary>Announces the addresses again, if that is due in this turn. Returns null, or what failed and why.</summary>
    /// <param name="hasSession">Without a session the node is silent, because another node may have taken over.</param>
    /// <param name="candidates">The nodes that may hold addresses.</param>
    public string? Repeat(bool hasSession, IEnumerable<string> candidates)
    {
        lock (_gate)
        {
            if (_wanted.IsEmpty) return null;
            HashSet<string> present = [.. candidates];
            if (!hasSession || !present.SetEquals(_candidates)) _rhythm.Restart();
            _candidates = present;
            if (!hasSession || !_rhythm.NextTurn()) return null;
            try
            {
                Tell(_wanted);
                return null;
            }
            catch (IOException failure)
            {
                return failure.Message;
            }
        }
    }

    /// <summary>
    /// Returns the addresses for which no other machine answers ARP. A holder that is only cut off from
    /// this node by a firewall or a route still answers, and must keep its address.
    /// </summary>
    /// <exception cref="NetlinkException">The question cannot be sent.</exception>
    public async Task<IPAddress[]> FindUnansweredAsync(IPAddress[] addresses, TimeProvider clock, CancellationToken cancellation)
    {
        if (addresses.Length == 0) return [];
        var questions = SegmentsOf([.. addresses]).Where(one => one.Card.OperationalStatus != OperationalStatus.Down).ToArray();
        using SafeFileHandle socket = ArpAnnouncement.Open();
        foreach ((NetworkInterface card, IPAddress address) in questions)
        {
            ArpAnnouncement.Probe(socket, IndexOf(card), card.GetPhysicalAddress(), address);
        }
        await Task.Delay(AnswerTimeout, clock, cancellation);
        // This machine answers itself if it has two interfaces on the segment.
        HashSet<PhysicalAddress> own = [.. NetworkInterface.GetAllNetworkInterfaces().Select(card => card.GetPhysicalAddress())];
        var answers = ArpAnnouncement.ReadSenders(socket).Where(sender => !own.Contains(sender.Hardware));
        return [.. questions.Select(one => one.Address).Except(answers.Select(sender => sender.Address))];
    }

    private string? Write(ImmutableArray<IPAddress> wanted, bool isRepair)
    {
        try
        {
            IPAddress[] present = [.. RouteRequests.ListAddresses(_kernel, Label).Where(a => a.IsOurs)
                .Select(a => a.Address)];
            foreach (IPAddress gone in present.Except(wanted)) _kernel.Send(RouteRequests.RemoveAddress(LoopbackIndex, gone));
            foreach (IPAddress taken in LeaseSeconds is null ? wanted.Except(present) : wanted)
            {
                _kernel.Send(LeaseSeconds is { } seconds
                    ? RouteRequests.LeaseAddress(LoopbackIndex, taken, seconds, Label)
                    : RouteRequests.AddAddress(LoopbackIndex, taken, Label));
                if (present.Contains(taken)) continue;
                _rhythm.Restart();
                Tell([taken]);
                if (isRepair) repairs?.Add($"the address {taken}");
            }
            return null;
        }
        catch (NetlinkException failure)
        {
            return failure.Message;
        }
    }

    public void Dispose() => _kernel.Dispose();

    /// <summary>
    /// Announces each address on the segment of the node's own address and on each segment to which
    /// the address belongs.
    /// </summary>
    private void Tell(ImmutableArray<IPAddress> addresses)
    {
        foreach ((NetworkInterface card, IPAddress address) in SegmentsOf(addresses))
        {
            ArpAnnouncement.Send(IndexOf(card), card.GetPhysicalAddress(), address);
        }
    }

    private static int IndexOf(NetworkInterface card) => card.GetIPProperties().GetIPv4Properties().Index;

    private IEnumerable<(NetworkInterface Card, IPAddress Address)> SegmentsOf(ImmutableArray<IPAddress> addresses)
    {
        foreach (NetworkInterface card in NetworkInterface.GetAllNetworkInterfaces())
        {
            UnicastIPAddressInformation[] own = [.. card.GetIPProperties().UnicastAddresses.Where(
                a => a.Address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork && !IPAddress.IsLoopback(a.Address))];
            if (card.GetPhysicalAddress().GetAddressBytes().Length != 6) continue;
            foreach (IPAddress address in addresses.Where(address => own.Any(a => a.Address.Equals(node) || IsOnSegment(a, address))))
            {
                yield return (card, address);
            }
        }
    }

    private static bool IsOnSegment(UnicastIPAddressInformation own, IPAddress address)
    {
        byte[] mask = own.IPv4Mask.GetAddressBytes(), here = own.Address.GetAddressBytes(), there = address.GetAddressBytes();
        return own.PrefixLength < 32 && Enumerable.Range(0, mask.Length).All(i => (here[i] & mask[i]) == (there[i] & mask[i]));
    }
}
