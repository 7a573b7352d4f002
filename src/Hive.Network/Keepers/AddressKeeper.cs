using System.Net;
using System.Net.Sockets;
using Hive.Drone.Contracts;
using Hive.Network.FrontDoor;
using Hive.Network.Ingresses;
using Hive.Network.LoadBalancers;
using Hive.Network.Nftables;
using Hive.Network.Segment;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network.Keepers;

/// <summary>
/// Answers for each address of the proxy when <see cref="AddressHoldings"/> says so. The kernel drops an address
/// unless it is renewed, because a machine whose drone has ended would refuse all callers.
/// </summary>
internal sealed class AddressKeeper(NetworkView view, SegmentProbe probe, NodeNames names, NodeNetworkOptions options) : IDisposable
{
    public const long ShortestLeaseSeconds = 10;

    public static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// A stopping drone waits at most this long for each of three things: the leader moves its addresses,
    /// a node steps in, and its clients leave.
    /// </summary>
    public static readonly TimeSpan HandOverPatience = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan IdleRound = TimeSpan.FromSeconds(2), StopPoll = TimeSpan.FromMilliseconds(50);

    /// <summary>A changed setting reaches the drone and the leader's decision within this time.</summary>
    private static readonly TimeSpan SettingPatience = TimeSpan.FromSeconds(5);

    private readonly AddressAnnouncer _announcer = new(names, options.Address) { Label = names.IngressLabel };
    private volatile string[] _holdable = [], _foundFree = [];
    private volatile bool _isStopping, _hasLetGo, _isNeeded;
    private string _handOver = "";
    private long? _differsSince;

    /// <summary>The addresses that this machine's kernel has.</summary>
    public IEnumerable<IPAddress> Held => _announcer.Present;

    private AddressHoldings Holdings => field ??= new(options.Node, address => Held.Contains(address), HardwareOf);

    /// <summary>Adds the addresses that this node can hold to the description of its proxy.</summary>
    public NodeProxy Describe(NodeProxy proxy)
    {
        IngressState state = view.IngressState;
        IEnumerable<string> ofGateways = state.GatewayAddresses.Where(WasAskedFor).Select(one => one.Address);
        return proxy with
        {
            Address = CanHold(state.Address) ? state.Address : "",
            GatewayAddresses = string.Join(' ', ofGateways.Where(CanHold)),
            IsStopping = _isStopping,
        };
    }

    public async Task RunAsync(IngressNode ingress, Func<SessionView> session, LoopRun run)
    {
        while (true)
        {
            await run.PauseAsync(_holdable.Length == 0 ? IdleRound : Round);
            // After a restart, the lease of the last process lasts until the proxy has its routes.
            if (!ingress.HasStarted) continue;
            string[] before = _holdable;
            _holdable = [.. view.IngressState.Addresses.Select(one => one.Address).Where(CanHold)];
            if (!_holdable.SequenceEqual(before)) view.NoteChange();
            await AskForNewAddressesAsync(run.Cancellation);
            if (_holdable.Length + before.Length > 0) await KeepAsync(ingress, session(), run);
            CompareSetting(session(), run);
        }
    }

    /// <summary>Lets other nodes take the addresses before an orderly stop. The proxy serves meanwhile.</summary>
    public async Task HandOverAsync(IngressNode ingress)
    {
        if (!_isNeeded) return;
        _isStopping = true;
        view.NoteChange();
        await WaitWhileAsync(() => _isNeeded);
        _hasLetGo = true;
        await WaitWhileAsync(() => _isNeeded);
        // A client that connected just before the move has not sent its request yet.
        await WaitWhileAsync(() => ingress.HasConnections);
    }

    public void Dispose() => _announcer.Dispose();

    /// <summary>True if the address lies on a segment of this machine, and is no member's own.</summary>
    private bool CanHold(string text)
    {
        if (AddressText.Address(text) is not { AddressFamily: AddressFamily.InterNetwork } address) return false;
        if (options.Address.AddressFamily != address.AddressFamily || IPAddress.IsLoopback(options.Address)) return false;
        bool isOfMember = view.Nodes.All().SelectMany(NodeRange.AddressesOf).Concat(options.MemberAddresses).Contains(address);
        IEnumerable<IPNetwork> ofServices = FormerServiceAddresses.UnionWith(options.ServiceRanges, view.Services.All());
        bool isInCluster = options.PodRanges.Concat(ofServices).Any(range => range.Contains(address));
        return !isOfMember && !isInCluster && _announcer.CanAnswerFor(address);
    }

    /// <summary>A Gateway counts as programmed once its address has a holder. So no node offers itself before it has asked.</summary>
    private bool WasAskedFor(MovingAddress address) => address.Holders.Count > 0 || _foundFree.Contains(address.Address);

    private async Task AskForNewAddressesAsync(CancellationToken cancellation)
    {
        IEnumerable<string> unheld = view.IngressState.GatewayAddresses.Where(one => one.Holders.Count == 0).Select(one => one.Address);
        IEnumerable<IPAddress> addresses = unheld.Intersect(_holdable).Select(IPAddress.Parse);
        ArpQuestion[] questions = [.. addresses.Select(address => new ArpQuestion(address, ArpQuestion.BeforeTaking))];
        Dictionary<IPAddress, ArpAnswers> answers = await probe.AskAsync(questions, onlyOnSegment: false, cancellation);
        string[] before = _foundFree;
        _foundFree = [.. answers.Where(one => one.Value.Strangers.Count == 0).Select(one => $"{one.Key}")];
        if (!_foundFree.SequenceEqual(before)) view.NoteChange();
    }

    private async Task WaitWhileAsync(Func<bool> condition)
    {
        long began = options.Clock.GetTimestamp();
        while (condition() && options.Clock.GetElapsedTime(began) < HandOverPatience) await Task.Delay(StopPoll, options.Clock);
    }

    private async Task KeepAsync(IngressNode ingress, SessionView session, LoopRun run)
    {
        bool serves = ingress.IsListening && view.OwnNode is { } own && HiveIngress.HasOpenPort(own);
        MovingAddress[] addresses = [.. view.IngressState.Addresses.Where(one => _holdable.Contains(one.Address))];
        bool isFit = serves && session.Standing != NameStanding.Refused;
        ArpQuestion[] questions = Holdings.Begin(new HolderFacts(addresses, isFit, session.IsEstablished, _hasLetGo));
        Holdings.Finish(await probe.AskAsync(questions, onlyOnSegment: false, run.Cancellation));

        IReadOnlyList<AddressHolding> holdings = Holdings.All;
        if (holdings.Any(one => one.MustShed)) ingress.ShedConnections();
        foreach (AddressHolding moved in holdings.Where(one => one.HasChanged))
        {
            options.Log.IngressAddressMoved(moved.Rule.Holds ? "now" : "no longer", moved.Address);
        }
        await PassOldConnectionsAsync(holdings, run.Cancellation);
        _announcer.LeaseSeconds = (uint)Math.Max(ShortestLeaseSeconds, options.Settings().Get(SettingTable.NodeTimeout));
        _announcer.Silent = [.. holdings.Where(one => !one.Rule.Announces || MayHaveMoved(one)).Select(one => one.Address)];
        // While a former holder still answers, a router may learn its hardware address again.
        if (holdings.Any(one => one.Rule.Announces && one.Answers is { Members.Count: > 0 })) _announcer.AnnounceSoon();
        string? problem = _announcer.Apply([.. holdings.Where(one => one.Rule.Holds).Select(one => one.Address)])
            ?? _announcer.Repeat(hasSession: true, holdings.SelectMany(one => one.State.Holders));
        if (problem is not null) run.Fail(problem);
        _isNeeded = Holdings.IsNeeded;
    }

    /// <summary>An announcement after that of the next holder would lead its connections here, and reset them.</summary>
    private bool MayHaveMoved(AddressHolding holding)
    {
        MovingAddress? present = view.IngressState.Addresses.FirstOrDefault(one => one.Address == holding.State.Address);
        bool isReplaced = holding.Place == 0 && present?.Holders is [var first, ..] && first != options.Node;
        return isReplaced || (_isStopping && holding.State.Holders.Count > 1);
    }

    private string[] HardwareOf(string name) => [.. view.Nodes.All().Where(node => node.Name == name).SelectMany(NodeHardware.Of)];

    /// <summary>A kernel without nft_dup_ipv4 refuses the rule. The address moves anyway, and the old connections are reset.</summary>
    private async Task PassOldConnectionsAsync(IReadOnlyList<AddressHolding> holdings, CancellationToken cancellation)
    {
        var moves =
            from holding in holdings
            where holding.Place == 0
            from former in view.Nodes.All().Where(node => node.Name == holding.State.FormerHolder)
            from address in NodeRange.AddressesOf(former).Where(one => one.AddressFamily == AddressFamily.InterNetwork).Take(1)
            select (holding.Address, address);
        string rules = Ingresses.AddressRules.HandOver(names, [.. moves]);
        if (rules == _handOver) return;
        string? problem = await NftCommand.ApplyAsync(rules, cancellation);
        if (problem is not null) options.Log.ConnectionsNotHandedOver(problem);
        _handOver = rules;
    }

    /// <summary>A failing loop stops an upgrade, so a program that has lost the setting gets no further than its first machine.</summary>
    private void CompareSetting(SessionView session, LoopRun run)
    {
        string served = view.IngressState.Address;
        bool isKnown = session.IsEstablished && options.AreSettingsHeard() && view.Services.IsHeard;
        bool isLost = isKnown && served.Length > 0 && options.Settings().Get(SettingTable.IngressAddress).Length == 0;
        _differsSince = isLost ? _differsSince ?? options.Clock.GetTimestamp() : null;
        if (_differsSince is not { } since || options.Clock.GetElapsedTime(since) < SettingPatience) return;
        run.Fail($"the cluster serves the address {served}, and this program finds no setting for it");
    }
}
