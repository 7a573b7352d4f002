namespace Hive.Platform.Netlink;

/// <summary>What the kernel holds of one nftables table.</summary>
/// <param name="Handle">See <see cref="NftRequests.HandleOf"/>.</param>
internal sealed record NftListing(ulong? Handle)
{
    /// <summary>The number of rules in each chain that has any.</summary>
    public Dictionary<string, int> Rules { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of elements in each named set or map that has any, unless packets change it.</summary>
    public Dictionary<string, int> Elements { get; } = new(StringComparer.Ordinal);

    /// <summary>A hash of the chains, rules, sets and elements. It can be compared only within this process.</summary>
    public long Digest { get; private set; }

    /// <summary>Adds an item to the digest. The order of the calls does not matter, because sets are listed in any order.</summary>
    /// <param name="owner">The chain or set.</param>
    /// <param name="place">The position of a rule. Zero for other items.</param>
    public void Add(string owner, int place, ReadOnlySpan<byte> content, ReadOnlySpan<byte> more = default)
    {
        var hash = new HashCode();
        hash.Add(owner);
        hash.Add(place);
        hash.AddBytes(content);
        hash.AddBytes(more);
        Digest += hash.ToHashCode();
    }
}
