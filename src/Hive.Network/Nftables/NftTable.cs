using Hive.Objects.Contracts;
using Hive.Platform.Netlink;

namespace Hive.Network.Nftables;

/// <summary>
/// One nftables table that this drone owns. Changes are written as differences. The table is read
/// back after any program has changed the packet filter, and is written again if it differs from what
/// the kernel held right after the last write. Not thread-safe.
/// </summary>
/// <param name="skeleton">Replaces the table by its fixed part. Each rule is one line.</param>
internal sealed class NftTable(NftFamily family, string name, string skeleton, Repairs repairs)
{
    private const int MostListings = 4;

    private readonly Quarantine _quarantine = new((contents, cancellation) =>
        NftCommand.FindRejectionAsync(skeleton + NftContents.Difference(name, new NftContents(), contents), cancellation));

    /// <summary>Null if the content of the kernel's table is unknown.</summary>
    private NftContents? _inForce;
    private ulong? _handle;

    /// <summary>The kernel's form of <see cref="_inForce"/>. Null until it was read.</summary>
    private long? _digest;
    private uint? _checkedAt;
    private bool _isDamaged;

    /// <summary>How often the whole table was written. Before each time, packets may have passed without its rules.</summary>
    public int WholeWrites { get; private set; }

    /// <summary>The objects whose rules the kernel rejects.</summary>
    public IReadOnlyList<RefusedRule> Refused => _quarantine.Refused;

    /// <inheritdoc cref="Quarantine.ApplyAsync"/>
    public Task<string?> ApplyAsync(IReadOnlySet<RuleOwner> owners, Quarantine.Writer write, CancellationToken cancellation) =>
        _quarantine.ApplyAsync(owners, write, contents => ApplyAsync(contents, cancellation), cancellation);

    /// <summary>Returns null if the contents are in force, otherwise the error.</summary>
    public async Task<string?> ApplyAsync(NftContents wanted, CancellationToken cancellation)
    {
        if (_inForce is { } present)
        {
            string difference = NftContents.Difference(name, present, wanted);
            if (difference.Length == 0) return null;
            // Without this check, another program's change would pass for a part of the difference.
            if (!Check() && await NftCommand.ApplyAsync(difference, cancellation) is null)
            {
                Remember(wanted);
                return null;
            }
            // A difference fails if another program has removed what it refers to.
            Check();
            _inForce = null;
        }
        string whole = skeleton + NftContents.Difference(name, new NftContents(), wanted);
        if (await NftCommand.ApplyAsync(whole, cancellation) is { } problem) return problem;
        using NetlinkSocket kernel = NetlinkSocket.Open(NetlinkSocket.Netfilter);
        _handle = NftRequests.HandleOf(kernel, family.Family, name);
        WholeWrites++;
        if (_isDamaged) repairs.Add($"the nftables table {family.Table} {name}");
        _isDamaged = false;
        Remember(wanted);
        return null;
    }

    /// <summary>
    /// Compares the kernel's table with the last contents. True if it is damaged; the next
    /// <see cref="ApplyAsync"/> then writes all of it.
    /// </summary>
    public bool Check()
    {
        if (_inForce is not { } expected) return _isDamaged;
        using NetlinkSocket kernel = NetlinkSocket.Open(NetlinkSocket.Netfilter);
        if (NftRequests.Generation(kernel) == _checkedAt) return false;
        NftListing? previous = null;
        for (int attempt = 0; attempt < MostListings; attempt++)
        {
            uint generation = NftRequests.Generation(kernel);
            NftListing found = NftRequests.List(kernel, family.Family, name);
            // A listing can skip entries while a transaction is applied or a set grows. Two equal listings have not.
            bool isRepeated = found.Digest == previous?.Digest;
            bool isSame = _digest is null ? isRepeated || NftRequests.Generation(kernel) == generation : found.Digest == _digest;
            if (isSame && found.Handle is { } handle && handle == _handle && HasCounts(found, expected))
            {
                (_digest, _checkedAt) = (found.Digest, generation);
                return false;
            }
            if (isRepeated)
            {
                (_inForce, _isDamaged) = (null, true);
                return true;
            }
            previous = found;
        }
        // The next check lists again.
        return false;
    }

    public async Task RemoveAsync()
    {
        await NftCommand.ApplyAsync(family.Delete(name), CancellationToken.None);
        (_inForce, _isDamaged) = (null, false);
    }

    /// <summary>Reads the digest of what was just written. Only nft knows the kernel's form of a rule.</summary>
    private void Remember(NftContents written)
    {
        (_inForce, _digest, _checkedAt) = (written, null, null);
        Check();
    }

    private bool HasCounts(NftListing found, NftContents expected)
    {
        KeyValuePair<string, int>[] rules = [.. CountRules(skeleton)
            .Concat(expected.Chains.Select(chain => KeyValuePair.Create(chain.Key, chain.Value.Length))).Where(chain => chain.Value > 0)];
        return found.Rules.Count == rules.Length && rules.All(chain => found.Rules.GetValueOrDefault(chain.Key) == chain.Value)
            && expected.Elements.CountBy(element => element.Key.Set).All(set => found.Elements.GetValueOrDefault(set.Key) == set.Value);
    }

    private static Dictionary<string, int> CountRules(string script)
    {
        var counts = new Dictionary<string, int>(StringComparer.Ordinal);
        string? chain = null;
        foreach (string line in script.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = line.Split(' ');
            if (words is ["chain", var begun, "{"]) chain = begun;
            else if (words is ["}"]) chain = null;
            else if (chain is not null && words[0] is not ("type" or "#")) counts[chain] = counts.GetValueOrDefault(chain) + 1;
        }
        return counts;
    }
}
