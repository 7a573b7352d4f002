using Hive.Objects;

namespace Hive.Network.Dns;

/// <summary>Answers from the records of the setting <c>dnsRecords</c>. Pure.</summary>
internal sealed class OwnNames(IReadOnlyList<OwnRecord> records)
{
    private readonly ILookup<string, OwnRecord> _byName = records.ToLookup(record => record.Name, StringComparer.Ordinal);

    /// <summary>Null if the name has no record.</summary>
    public DnsAnswer? Find(DnsQuestion question) => OwnRecord.Find(question.Name, _byName) switch
    {
        [] => null,
        [{ Alias: { } alias }] => new(DnsCode.Ok, [new DnsRecord.Pointer(question.Name, DnsType.Cname, alias)], []),
        var found => ClusterNames.Addresses(question, found.Select(record => record.Address).OfType<System.Net.IPAddress>()),
    };

    /// <summary>The names for reverse lookups, by address.</summary>
    public IEnumerable<(string Address, string Name)> Reversed() =>
        records.Where(record => record is { Address: not null, IsWildcard: false }).Select(record => ($"{record.Address}", record.Name));
}
