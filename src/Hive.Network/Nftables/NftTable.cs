using Hive.Network.Kernel;
using Hive.Platform.Netlink;

namespace Hive.Network.Nftables;

/// <summary>
/// One nftables table that this drone owns. Changes are written as differences. The table is read
/// back after any program has changed the packet filter, and is written again if it was deleted or
/// replaced, or if it has another number of rules or elements. Not thread-safe.
/// </summary>
/// <param name="skeleton">Replaces the table by its fixed part. Each rule is one line.</param>
internal sealed class NftTable(NftFamily family, string name, string skeleton, Repairs repairs)
{
    /// <summary>Null if the content of the kernel's table is unknown.</summary>
    private NftContents? _inForce;
    private ulong? _handle;
    private uint? _checkedAt;
    private bool _isDamaged;

    /// <summary>How often the whole table was written. Before each time, packets may have passed without its rules.</summary>
    public int WholeWrites { get; private set; }

    /// <summary>Returns null if the contents are in force, otherwise the error.</summary>
    public async Task<string?> ApplyAsync(NftContents wanted, CancellationToken cancellation)
    {
        if (_inForce is { } present)
        {
            string difference = NftContents.Difference(name, present, wanted);
            if (difference.Length == 0 || await NftCommand.ApplyAsync(difference, cancellation) is null)
            {
                _inForce = wanted;
                return null;
            }
            // A difference fails if another program has removed what it refers to.
            Check();
            _inForce = null;
        }
        string whole = skeleton + NftContents.Difference(name, new NftContents(), wanted);
        if (await NftCommand.ApplyAsync(whole, cancellation) is { } problem) return problem;
        using NetlinkSocket kernel = NetlinkSocket.Open(NetlinkSocket.Netfilter);
        (_inForce, _handle) = (wanted, NftRequests.HandleOf(kernel, family.Family, name));
        WholeWrites++;
        if (_isDamaged) repairs.Add($"the nftables table {family.Table} {name}");
        _isDamaged = false;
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
        uint generation = NftRequests.Generation(kernel);
        if (generation == _checkedAt) return false;
        if (NftRequests.HandleOf(kernel, family.Family, name) is { } handle && handle == _handle)
        {
            if (HasCounts(kernel, expected))
            {
                _checkedAt = generation;
                return false;
            }
            // A listing can skip entries while a transaction is applied. The next check lists again.
            if (NftRequests.Generation(kernel) != generation) return false;
        }
        (_inForce, _isDamaged) = (null, true);
        return true;
    }

    public async Task RemoveAsync()
    {
        await NftCommand.ApplyAsync(family.Delete(name), CancellationToken.None);
        (_inForce, _isDamaged) = (null, false);
    }

    private bool HasCounts(NetlinkSocket kernel, NftContents expected)
    {
        Dictionary<string, int> found = NftRequests.CountRules(kernel, family.Family, name);
        KeyValuePair<string, int>[] rules = [.. CountRules(skeleton)
            .Concat(expected.Chains.Select(chain => KeyValuePair.Create(chain.Key, chain.Value.Length))).Where(chain => chain.Value > 0)];
        return found.Count == rules.Length && rules.All(chain => found.GetValueOrDefault(chain.Key) == chain.Value)
            && expected.Elements.CountBy(element => element.Key.Set)
                .All(set => NftRequests.CountElements(kernel, family.Family, name, set.Key) == set.Value);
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
