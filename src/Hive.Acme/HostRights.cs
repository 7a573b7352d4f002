using Hive.Objects;

namespace Hive.Acme;

/// <summary>Decides for which hosts a namespace gets certificates. No reason names another namespace.</summary>
public sealed class HostRights(HostHolds holds, ClusterSettings settings)
{
    private const string AskForHost = "Remove the host, or let an administrator give it to this namespace in the setting acmeHosts.";

    private readonly HashSet<NameGrant> _given = [.. settings.Get(AcmeSettings.Hosts)];

    /// <summary>DNS-01 succeeds for any name in the provider's zones, so it needs an administrator's grant.</summary>
    public bool MayUseDns(string host, string space) => settings.Get(AcmeSettings.DnsProvider).Length > 0
        && settings.Get(AcmeSettings.DnsZones).Where(zone => DnsNames.IsIn(host, zone.Name))
            .GroupBy(zone => zone.Name.Length, zone => zone.Namespace).MaxBy(zones => zones.Key)?.Contains(space) == true;

    /// <summary>Returns null if the namespace may order the host.</summary>
    public OrderStatus? Refusal(string host, string space)
    {
        if (!_given.Contains(new(host, space)) && Dispute(host, space) is { } dispute) return new(OrderPhase.Waiting, dispute, AskForHost);
        return host.StartsWith('*') && !MayUseDns(host, space)
            ? new(OrderPhase.Waiting, $"{host} needs DNS-01, which is not granted to this namespace",
                "Let an administrator set acmeDnsProvider and acmeDnsZones.")
            : null;
    }

    private string? Dispute(string host, string space)
    {
        if (!HostClaims.IsHoldable(host)) return $"{host} is no name for a certificate";
        if (!holds.Allows(host, space)) return $"another namespace holds {host}";
        if (holds.Of(host).Count() > 1) return $"several namespaces name {host}";
        if (holds.CoversOthers(host, space)) return $"{host} covers a host of another namespace";
        return holds.Of(host).Any() ? null : $"{host} is beyond the number of hosts that can be held";
    }
}
