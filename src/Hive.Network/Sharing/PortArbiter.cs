using System.Collections.Immutable;
using System.Net;
using Hive.Network.Services;
using Hive.Objects.Contracts;

namespace Hive.Network.Sharing;

/// <summary>
/// Decides who gets an address and port on this node, in one address family. The machines and the cluster's
/// ranges come first. Then come node ports, load balancers, external addresses and host ports. Among equals,
/// the older Service wins. Pure.
/// </summary>
internal sealed class PortArbiter
{
    private readonly MachineClaims _machine;
    private readonly Dictionary<PortClaim, RuleOwner?> _holders = [];
    private readonly Dictionary<RuleOwner, RefusedRule> _losers = [];
    private readonly SortedSet<string> _takenPorts = new(StringComparer.Ordinal);

    /// <param name="wanted">Has all that the Services ask for.</param>
    /// <param name="hostPorts">
    /// A load balancer on the nodes leaves these to their pods, because even a confined namespace can have
    /// one.
    /// </param>
    public PortArbiter(MachineClaims machine, ServiceTable wanted, IEnumerable<PortClaim> hostPorts)
    {
        _machine = machine;
        HashSet<PortClaim> ofPods = [.. hostPorts.Select(claim => claim with { Address = null })];
        ServicePortRule[] rules = [.. wanted.Rules];
        int[] byAge = [.. Enumerable.Range(0, rules.Length).OrderBy(at => rules[at].Seniority)];
        foreach (int at in byAge) rules[at] = GrantNodePort(rules[at]);
        foreach (int at in byAge) rules[at] = GrantBalancer(rules[at], ofPods);
        foreach (int at in byAge) rules[at] = rules[at] with { ExternalAddresses = Grant(rules[at], rules[at].ExternalAddresses) };
        Table = wanted with
        {
            Rules = [.. rules],
            NodeAddresses = [.. rules.SelectMany(rule => rule.BalancerAddresses).Where(machine.IsMember).Union(wanted.NodeAddresses)],
        };
    }

    /// <summary>Has only what the Services have got. No two rules share an address and port.</summary>
    public ServiceTable Table { get; }

    /// <summary>The first loss of each Service.</summary>
    public IEnumerable<RefusedRule> Losers => _losers.Values;

    /// <inheritdoc cref="NodeSight.TakenPorts"/>
    public IEnumerable<string> TakenPorts => _takenPorts;

    /// <summary>The one decision. Returns who has the address and port, in words for the asker. Null if the asker may have it.</summary>
    /// <param name="machine">A later look at the machine than that for the Services.</param>
    public string? FindHolder(PortClaim claim, RuleOwner? asker, MachineClaims? machine = null)
    {
        machine ??= _machine;
        bool isOnMember = machine.IsMember(claim.Address);
        if (isOnMember && machine.Reserved.Contains(claim.PortKey)) return "SSH or Hive";
        if (machine.IsListening(claim)) return "a program of the machine";
        if (!isOnMember && machine.Ranges.Any(range => range.Contains(claim.Address!))) return "the cluster's pods and Services";
        foreach (PortClaim same in Overlapping(claim, machine))
        {
            if (!_holders.TryGetValue(same, out RuleOwner? holder) || (holder is not null && holder == asker)) continue;
            if (holder is null) return "Hive's Ingress";
            return holder.Namespace == asker?.Namespace ? $"the Service {holder.Name}" : "a Service of another namespace";
        }
        return null;
    }

    public static RefusedRule LossOf(RuleOwner loser, PortClaim claim, string holder) =>
        new(loser, RuleRefusal.PortTaken, $"{claim} belongs to {holder}");

    private static IEnumerable<PortClaim> Overlapping(PortClaim claim, MachineClaims machine)
    {
        if (claim.Address is null) return [claim, .. machine.Own.Select(own => claim with { Address = own })];
        return machine.Members.Contains(claim.Address) ? [claim, claim with { Address = null }] : [claim];
    }

    private ServicePortRule GrantNodePort(ServicePortRule rule)
    {
        if (rule.NodePort == 0) return rule;

        // The administrator has given the range to Services, and this process listens on some of its ports itself.
        var claim = new PortClaim(null, rule.Transport, rule.NodePort);
        bool isGranted = TryGrant(rule, claim, _machine with { Listening = ImmutableHashSet<PortClaim>.Empty });
        return isGranted ? rule : rule with { NodePort = 0 };
    }

    private ServicePortRule GrantBalancer(ServicePortRule rule, HashSet<PortClaim> ofPods)
    {
        if (!rule.IsOnNode) return rule with { BalancerAddresses = Grant(rule, rule.BalancerAddresses) };
        var claim = new PortClaim(null, rule.Transport, rule.Port);
        bool yields = ofPods.Contains(claim);
        if (yields) NoteLoss(rule, claim, "the host port of a pod");
        bool isGranted = !yields && TryGrant(rule, claim, _machine);
        if (isGranted) return rule;
        _takenPorts.Add(claim.PortKey);
        return rule with { IsOnNode = false, BalancerAddresses = [] };
    }

    private ImmutableArray<IPAddress> Grant(ServicePortRule rule, ImmutableArray<IPAddress> addresses)
    {
        var granted = ImmutableArray.CreateBuilder<IPAddress>(addresses.Length);
        foreach (IPAddress address in addresses)
        {
            if (TryGrant(rule, new PortClaim(address, rule.Transport, rule.Port), _machine)) granted.Add(address);
        }
        return granted.DrainToImmutable();
    }

    private bool TryGrant(ServicePortRule rule, PortClaim claim, MachineClaims machine)
    {
        string? holder = FindHolder(claim, rule.Owner, machine);
        if (holder is null) _holders[claim] = rule.Owner;
        else NoteLoss(rule, claim, holder);
        return holder is null;
    }

    private void NoteLoss(ServicePortRule rule, PortClaim claim, string holder)
    {
        if (rule.Owner is { } loser && !_losers.ContainsKey(loser)) _losers[loser] = LossOf(loser, claim, holder);
    }
}
