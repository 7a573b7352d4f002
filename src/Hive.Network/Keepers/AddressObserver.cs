using System.Net;
using Hive.Network.FrontDoor;
using Hive.Network.LoadBalancers;
using Hive.Network.Segment;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network;

/// <summary>
/// Observes the addresses of the proxy and of load balancers that this node holds or stands by for.
/// It reports who answers, whatever the leader has decided.
/// </summary>
/// <param name="listHeld">Returns the addresses that this machine's kernel has.</param>
internal sealed class AddressObserver(NetworkView view, SegmentProbe probe, Func<IEnumerable<IPAddress>> listHeld, string self)
{
    public static readonly TimeSpan RoundEvery = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan CallPatience = TimeSpan.FromSeconds(4);

    private Dictionary<IPAddress, AddressWatch> _watches = [];

    public IReadOnlyList<AddressSight> Faults { get; private set; } = [];

    public async Task LookAsync(CancellationToken cancellation)
    {
        IngressState state = view.IngressState;
        IEnumerable<MovingAddress> watched = state.Addresses.Where(one => one.Holders.Contains(self))
            .Concat(state.GatewayAddresses.Where(one => one.Holders.Count == 0));
        IPAddress[] ofProxy = [.. watched.Select(one => AddressText.Address(one.Address)).OfType<IPAddress>()];
        IEnumerable<IPAddress> ofBalancers = AnnouncementRule.WatchedBy(self, view.Services.All(), view.Slices.All(), view.Nodes.All());
        ArpQuestion[] questions = [.. ofProxy.Union(ofBalancers).Select(address => new ArpQuestion(address))];
        Dictionary<IPAddress, ArpAnswers> answers = await probe.AskAsync(questions, onlyOnSegment: true, cancellation);
        _watches = answers.Keys.ToDictionary(address => address, address => _watches.GetValueOrDefault(address) ?? new($"{address}"));
        HashSet<IPAddress> held = answers.Count == 0 ? [] : [.. listHeld()];

        async Task<AddressSight?> LookAtAsync(IPAddress address)
        {
            bool hasOtherHolder = !held.Contains(address) && answers[address] is { Members.Count: 1, Strangers: [] };
            bool isCalled = hasOtherHolder && ofProxy.Contains(address);
            string? problem = isCalled ? await CallAsync(address, answers[address].Members[0], cancellation) : null;
            return _watches[address].Look(held.Contains(address) ? self : null, answers[address], problem);
        }

        Faults = [.. (await Task.WhenAll(answers.Keys.Select(LookAtAsync))).OfType<AddressSight>()];
    }

    /// <summary>Returns null if the holder's proxy answers at all. A drained node answers 503.</summary>
    private async Task<string?> CallAsync(IPAddress address, string holder, CancellationToken cancellation)
    {
        Node? node = view.Nodes.All().FirstOrDefault(one => one.Name == holder);
        bool isTls = node is not null && NodeProxy.Of(node) is { HttpPort: 0 };
        return (await DoorCall.AsVisitor(address, isTls).SendAsync(CallPatience, cancellation)).Problem;
    }
}
