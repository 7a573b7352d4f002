using System.Net;

namespace Hive.Objects;

/// <summary>Finds DNS settings that are each well formed but cannot all take effect.</summary>
public static class DnsConflicts
{
    /// <param name="clusterDns">The address at which pods ask.</param>
    public static IEnumerable<string> Of(ClusterSettings settings, IPAddress clusterDns)
    {
        if (SettingTable.FormerDomains.Check(settings.TextOf(SettingTable.FormerDomains)) is not null)
        {
            yield return $"formerDomains can keep only {SettingTable.FormerDomains.Most} domains; remove those that no pod uses any more";
        }
        foreach (DnsForwarder forwarder in settings.Get(SettingTable.DnsForwarders))
        {
            if (Hidden(settings, "dnsForwarders", forwarder.Zone) is { } hidden) yield return hidden;
            if (forwarder.Server.Address.Equals(clusterDns))
            {
                yield return $"dnsForwarders cannot have {clusterDns}, the cluster's own DNS server; name a server that it can ask";
            }
        }
        ILookup<string, OwnRecord> records = settings.Get(SettingTable.DnsRecords).ToLookup(record => record.Name, StringComparer.Ordinal);
        foreach (IGrouping<string, OwnRecord> name in records)
        {
            if (Hidden(settings, "dnsRecords", name.Key) is { } hidden) yield return hidden;
            if (name.Count() > 1 && name.Any(record => record.Alias is not null))
            {
                yield return $"dnsRecords gives {name.Key} an alias and a further value; keep either one alias or addresses";
            }
            if (IsEndless(name.Key, records))
            {
                yield return $"the aliases of {name.Key} in dnsRecords form a circle, or are more than {OwnRecord.MostAliases} in a row; "
                    + "give one of them an address";
            }
        }
    }

    private static string? Hidden(ClusterSettings settings, string setting, string name) =>
        ClusterDomains.Of(settings).FirstOrDefault(domain => DnsNames.IsIn(name, domain)) is { } zone
            ? $"{name} in {setting} is in the cluster's domain {zone}, which has only Services and pods; choose another name or domain"
            : null;

    private static bool IsEndless(string name, ILookup<string, OwnRecord> records)
    {
        for (int followed = 0; followed <= OwnRecord.MostAliases; followed++)
        {
            if (OwnRecord.Find(name, records) is not [{ Alias: { } next }]) return false;
            name = next;
        }
        return true;
    }
}
