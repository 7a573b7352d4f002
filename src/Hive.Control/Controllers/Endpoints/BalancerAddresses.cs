using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Gives the addresses of a range to Services. Two Services have the same address only if
/// <see cref="AddressSharing"/> allows it.
/// </summary>
/// <param name="machines">Addresses that are never given, and are taken back.</param>
/// <param name="foreign">Addresses that other programs have given.</param>
internal sealed class BalancerAddresses(AddressSpan range, SortedSet<string> machines, IEnumerable<string> foreign)
{
    private readonly SortedSet<string> _taken = new(machines.Concat(foreign), StringComparer.Ordinal);
    private readonly SortedDictionary<string, List<Service>> _holders = new(StringComparer.Ordinal);

    /// <summary>Leaves the Service its address. Returns false if it needs another one.</summary>
    public bool TryKeep(Service service)
    {
        string present = service.Status.LoadBalancer.Ingress is [var first, ..] ? first.Ip : "", asked = AddressSharing.AskedBy(service);
        if (machines.Contains(present) || Obstacle(service, present) is not null || NodeBalancing.IsOn(service)) return false;
        if (!range.Contains(present) || (asked.Length > 0 && asked != present)) return false;
        Hold(present, service);
        return true;
    }

    public BalancerGrant Grant(Service service)
    {
        if (AddressSharing.AskedBy(service) is { Length: > 0 } asked) return GrantAsked(service, asked);
        string? free = _holders.Keys.FirstOrDefault(address => IsShared(service, address))
            ?? range.All().FirstOrDefault(address => !_taken.Contains(address) && !_holders.ContainsKey(address));
        return free is not null ? Hold(free, service) : BalancerGrant.Refused(
            "NoFreeAddress", $"All addresses of the cluster's range {range} belong to other Services or to machines");
    }

    private BalancerGrant GrantAsked(Service service, string asked)
    {
        if (!range.Contains(asked))
        {
            return BalancerGrant.Refused("AddressNotInRange", $"The requested address {asked} is not in the cluster's range {range}");
        }
        string? owner = _taken.Contains(asked) ? "another Service or to a machine" : Obstacle(service, asked);
        if (owner is null) return Hold(asked, service);
        return BalancerGrant.Refused("AddressTaken", $"The requested address {asked} belongs to {owner}");
    }

    private bool IsShared(Service service, string address) =>
        _holders[address].All(holder => AddressSharing.HaveSameKey(service, holder)) && Obstacle(service, address) is null;

    private BalancerGrant Hold(string address, Service service)
    {
        if (!_holders.TryAdd(address, [service])) _holders[address].Add(service);
        return new BalancerGrant([new LoadBalancerIngress { Ip = address, IpMode = LoadBalancerIPMode.VIP }]);
    }

    private string? Obstacle(Service service, string address) =>
        _holders.GetValueOrDefault(address)?.Select(holder => AddressSharing.Obstacle(service, holder))
            .FirstOrDefault(why => why is not null);
}
