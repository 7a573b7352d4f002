using System.Net;

namespace Hive.Objects;

/// <summary>A name that the cluster's DNS answers because of a setting. It has either an address or an alias.</summary>
/// <param name="Name">If its first label is <c>*</c>, the record holds for all names below the rest.</param>
/// <param name="Alias">The name that this one stands for (CNAME).</param>
public sealed record OwnRecord(string Name, IPAddress? Address, string? Alias)
{
    /// <summary>Maximum number of aliases that an answer follows.</summary>
    public const int MostAliases = 8;

    private const string Wildcard = "*.";

    public bool IsWildcard => Name.StartsWith(Wildcard, StringComparison.Ordinal);

    /// <summary>Reads <c>NAME=ADDRESS</c> or <c>NAME=NAME</c>. Null if the text has another form.</summary>
    public static OwnRecord? Read(string entry)
    {
        if (entry.Split('=') is not [var written, var value]) return null;
        string star = written.StartsWith(Wildcard, StringComparison.Ordinal) ? Wildcard : "";
        if (DnsNames.Read(written[star.Length..]) is not { } name) return null;
        if (AddressText.Address(value) is { } address) return new(star + name, address, null);
        return DnsNames.Read(value) is { } alias ? new(star + name, null, alias) : null;
    }

    /// <summary>The records of this name, or else those of the nearest wildcard above it.</summary>
    public static OwnRecord[] Find(string name, ILookup<string, OwnRecord> byName)
    {
        if (byName.Count == 0) return [];
        if (byName.Contains(name)) return [.. byName[name]];
        for (int dot = name.IndexOf('.', StringComparison.Ordinal); dot >= 0; dot = name.IndexOf('.', dot + 1))
        {
            string wildcard = Wildcard + name[(dot + 1)..];
            if (byName.Contains(wildcard)) return [.. byName[wildcard]];
        }
        return [];
    }
}
