using System.Collections.Immutable;

namespace Hive.Objects;

/// <summary>The DNS domains in which Services and pods have names. Each name exists in all of them.</summary>
public static class ClusterDomains
{
    /// <summary>Always answered, because drones of earlier releases and many manifests know no other domain.</summary>
    public const string Usual = "cluster.local";

    /// <summary>Leaves room in a DNS name for the longest names of a Service and its namespace.</summary>
    public const int LongestDomain = 100;

    /// <summary>The domain of new pods comes first.</summary>
    public static ImmutableArray<string> Of(ClusterSettings settings) =>
        [.. settings.Get(SettingTable.FormerDomains).Prepend(settings.Get(SettingTable.ClusterDomain)).Append(Usual).Distinct()];

    /// <summary>Adds a domain that a change has replaced to the former ones, because running pods still search in it.</summary>
    public static ClusterSettings KeepFormer(ClusterSettings before, ClusterSettings after)
    {
        string old = before.Get(SettingTable.ClusterDomain), now = after.Get(SettingTable.ClusterDomain);
        if (old == now) return after;
        string former = string.Join(',', after.Get(SettingTable.FormerDomains).Append(old).Except([now, Usual], StringComparer.Ordinal));
        return after.With(SettingTable.FormerDomains, former.Length == 0 ? null : former);
    }

    /// <summary>Null unless the text can be a cluster's domain. The zones of reverse lookups cannot.</summary>
    internal static string? Read(string text) =>
        DnsNames.Read(text) is { Length: <= LongestDomain } name and not "arpa"
            && !DnsNames.IsIn(name, "in-addr.arpa") && !DnsNames.IsIn(name, "ip6.arpa") ? name : null;
}
