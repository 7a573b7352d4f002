using System.Net;
using System.Net.Sockets;
using Hive.Drone;
using Hive.Drone.Session;
using Hive.Network.LoadBalancers;
using Hive.Network.Nftables;
using Hive.Network.Routes;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network.Ingresses;

/// <summary>
/// Answers for the Ingress's address when <see cref="HolderRule"/> says so. The kernel drops the address
/// unless it is renewed, because a machine whose drone has ended would refuse all callers.
/// </summary>
internal sealed class AddressKeeper(NetworkView view, NodeNames names, NodeNetworkOptions options) : IDisposable
{
    private const long ShortestLeaseSeconds = 10;
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(500), IdleRound = TimeSpan.FromSeconds(2);
    private readonly AddressAnnouncer _announcer = new(names, options.Address) { Label = names.IngressLabel };
    private readonly HolderRule _rule = new();
    private string _holdable = "", _handOver = "";
    private bool _holds, _isFormer;

    /// <summary>The address if it lies on a segment of this machine, and is no member's own. Empty otherwise.</summary>
    public string FindHoldable()
    {
        if (AddressText.Address(view.IngressState.Address) is not { AddressFamily: AddressFamily.InterNetwork } address) return "";
        if (options.Address.AddressFamily != address.AddressFamily || IPAddress.IsLoopback(options.Address)) return "";
        bool isOfMember = view.Nodes.All().SelectMany(NodeRange.AddressesOf).Concat(options.MemberAddresses).Contains(address);
        bool isInCluster = options.PodRanges.Concat(options.ServiceRanges.All).Any(range => range.Contains(address));
        return !isOfMember && !isInCluster && _announcer.CanAnswerFor(address) ? address.ToString() : "";
    }

    public async Task RunAsync(IngressNode ingress, Func<SessionView> session, LoopRun run)
    {
        while (true)
        {
            await run.PauseAsync(_holdable == "" ? IdleRound : Round);
            // After a restart, the lease of the last process lasts until the proxy has its routes.
            if (!ingress.HasStarted) continue;
            string before = _holdable;
            _holdable = FindHoldable();
            if (_holdable != before) view.NoteChange();
            if (_holdable != "" || before != "") await KeepAsync(ingress, session(), run);
        }
    }

    public void Dispose() => _announcer.Dispose();

    private async Task KeepAsync(IngressNode ingress, SessionView session, LoopRun run)
    {
        IngressState state = view.IngressState;
        IPAddress? address = AddressText.Address(_holdable);
        bool serves = ingress.IsListening && view.OwnNode is { } own && HiveIngress.HasOpenPort(own);
        bool isFit = serves && address is not null && session.Standing != NameStanding.Refused;
        int place = isFit ? state.Holders.ToList().IndexOf(options.Node) : -1;
        IPAddress[] asked = HolderRule.NeedsProbe(place, session.IsEstablished) ? [address!] : [];
        IPAddress[] unanswered = await _announcer.FindUnansweredAsync(asked, options.Clock, run.Cancellation);
        bool holds = _rule.After(place, session.IsEstablished, unanswered.Length > 0);

        // A drone that has restarted never held the address, but accepts the callers that have waited for it.
        bool isFormer = state.FormerHolder == options.Node;
        if ((_holds && !holds) || (isFormer && !_isFormer)) ingress.ShedConnections();
        _isFormer = isFormer;
        await HandOverAsync(address, place == 0 ? state.FormerHolder : "", run.Cancellation);
        _announcer.LeaseSeconds = (uint)Math.Max(ShortestLeaseSeconds, options.Settings().Get(SettingTable.NodeTimeout));
        string? problem = _announcer.Apply(holds ? [address!] : []) ?? _announcer.Repeat(hasSession: true, state.Holders);
        if (problem is not null) run.Fail(problem);
        if (holds != _holds) options.Log.IngressAddressMoved(holds ? "now" : "no longer");
        _holds = holds;
    }

    /// <summary>A kernel without nft_dup_ipv4 refuses the rule. The address moves anyway, and the old connections are reset.</summary>
    private async Task HandOverAsync(IPAddress? address, string formerHolder, CancellationToken cancellation)
    {
        IPAddress? former = view.Nodes.All().Where(node => node.Name == formerHolder).SelectMany(NodeRange.AddressesOf)
            .FirstOrDefault(one => one.AddressFamily == AddressFamily.InterNetwork);
        string rules = AddressRules.HandOver(names, address, former);
        if (rules == _handOver) return;
        string? problem = await NftCommand.ApplyAsync(rules, cancellation);
        if (problem is not null) options.Log.ConnectionsNotHandedOver(problem);
        _handOver = rules;
    }
}
