using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using Hive.Network.Kernel;
using Hive.Network.Segment;
using Hive.Platform;
using Hive.Platform.Netlink;

namespace Hive.Network.LoadBalancers;

/// <summary>
/// Makes this machine answer for the addresses of load balancers or of the proxy. They are added to the
/// loopback interface, unless <see cref="Homes"/> names another one, and the kernel then answers ARP for them.
/// The rules for Services forward the packets. Addresses without a lease stay when the drone stops.
/// </summary>
internal sealed class AddressAnnouncer(NodeNames names, IPAddress node, Repairs? repairs = null) : IDisposable
{
    private readonly NetlinkSocket _kernel = NetlinkSocket.Open();
    private readonly Lock _gate = new();
    private readonly AnnouncementRhythm _rhythm = new(firstTurns: 5, turnsBetween: 5);
    private HashSet<string> _candidates = [];
    private ImmutableArray<IPAddress> _wanted = [];

    /// <summary>Marks the addresses of this announcer.</summary>
    public string Label { get; init; } = names.BalancerLabel;

    /// <summary>If set, the kernel removes an address this long after the last <see cref="Apply"/>.</summary>
    public uint? LeaseSeconds { get; set; }

    /// <summary>The addresses that are held, but not announced.</summary>
    public ImmutableArray<IPAddress> Silent { get; set; } = [];

    /// <summary>The addresses of this announcer that the kernel has, also from an earlier process.</summary>
    public IPAddress[] Present
    {
        get
        {
            lock (_gate) return [.. ListOwn().Select(own => own.Address)];
        }
    }

    /// <summary>True if the address lies on a segment of this machine, and no other program has given it to the machine.</summary>
    public bool CanAnswerFor(IPAddress address)
    {
        lock (_gate)
        {
            if (ListOwn().Any(own => own.Address.Equals(address))) return true;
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

    /// <summary>The next turns of <see cref="Repeat"/> announce the addresses.</summary>
    public void AnnounceSoon()
    {
        lock (_gate) _rhythm.Restart();
    }

    public void Dispose() => _kernel.Dispose();

    private (IPAddress Address, bool IsOurs, int Link)[] ListOwn() => [.. RouteRequests.ListAddresses(_kernel, Label).Where(a => a.IsOurs)];

    private string? Write(ImmutableArray<IPAddress> wanted, bool isRepair)
    {
        try
        {
            Dictionary<IPAddress, Attachment?> homes = wanted.Distinct().ToDictionary(address => address, new Homes(_kernel, node).Find);
            HashSet<IPAddress> present = [];
            foreach ((IPAddress address, _, int link) in ListOwn())
            {
                bool stays = homes.TryGetValue(address, out Attachment? home) && link == (home?.Link ?? KernelPass.Loopback);
                if (stays) present.Add(address);
                else KernelPass.Delete(_kernel, RouteRequests.RemoveAddress(link, address));
            }
            foreach ((IPAddress taken, Attachment? home) in homes.Where(one => LeaseSeconds is not null || !present.Contains(one.Key)))
            {
                // With a prefix on loopback, this machine would answer for the whole network.
                Invariant.Check(home?.Link != KernelPass.Loopback);
                _kernel.Send(RouteRequests.AddAddress(home?.Link ?? KernelPass.Loopback, taken, Label, home?.PrefixLength, LeaseSeconds));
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

    /// <summary>
    /// Announces each address on the segment of the node's own address and on each segment to which
    /// the address belongs.
    /// </summary>
    private void Tell(IEnumerable<IPAddress> addresses)
    {
        var interfaces = new Interfaces();
        foreach (Attachment card in addresses.Except(Silent).SelectMany(address => interfaces.Of(address, node)))
        {
            ArpAnnouncement.Send(card.Link, card.Hardware, card.Address);
        }
    }

    /// <summary>With <c>arp_ignore</c>, the kernel answers only for the addresses of the interface that was asked.</summary>
    private sealed class Homes(NetlinkSocket kernel, IPAddress node)
    {
        private const ushort ArpIgnore = 19;
        private const string OfAll = "/proc/sys/net/ipv4/conf/all/arp_ignore";

        /// <summary>The interfaces that ignore the addresses of loopback.</summary>
        private HashSet<int> Strict => field ??= FindStrict();

        private Interfaces All => field ??= new();

        /// <summary>Returns the interface that must have the address. Null stands for loopback.</summary>
        public Attachment? Find(IPAddress address) => Strict.Count == 0
            ? null
            : All.Of(address, node).Where(card => Strict.Contains(card.Link)).MaxBy(card => card.PrefixLength ?? 0);

        private HashSet<int> FindStrict()
        {
            int ofAll = int.Parse(SystemFile.ReadText(OfAll), CultureInfo.InvariantCulture);
            IEnumerable<KernelLink> strict = LinkRequests.List(kernel)
                .Where(link => link.Index != KernelPass.Loopback)
                .Where(link => Math.Max(ofAll, link.Options.ElementAtOrDefault(ArpIgnore - 1)) is 1 or 2);
            return [.. strict.Select(link => link.Index)];
        }
    }
}
