using Hive.Objects.Contracts;

namespace Hive.Network.Nftables;

/// <summary>
/// Leaves the objects out of a table whose rules the kernel rejects. A table is written in one
/// transaction, so one such object would otherwise stop the changes of all. Not thread-safe.
/// </summary>
/// <param name="findRejection">Tries contents without applying them. Returns the error, or null.</param>
internal sealed class Quarantine(Func<NftContents, CancellationToken, Task<string?>> findRejection)
{
    /// <summary>Bounds the trials for one namespace. The objects that are still suspect after that are left out together.</summary>
    private const int MostTrials = 24;

    /// <summary>The objects that are left out, each with the hash of its rules. It gets another try when those change.</summary>
    private readonly Dictionary<RuleOwner, (int Hash, string Error)> _rejected = [];

    private int _trialsLeft;

    /// <summary>Returns the table with the rules of only these objects.</summary>
    public delegate NftContents Writer(IReadOnlySet<RuleOwner> included);

    public IReadOnlyList<RefusedRule> Refused { get; private set; } = [];

    /// <summary>Returns null if the rules of all other objects are in force, otherwise the error.</summary>
    public async Task<string?> ApplyAsync(
        IReadOnlySet<RuleOwner> owners, Writer write, Func<NftContents, Task<string?>> apply, CancellationToken cancellation)
    {
        foreach ((RuleOwner owner, (int hash, _)) in _rejected)
        {
            if (!owners.Contains(owner) || HashOf(owner, write) != hash) _rejected.Remove(owner);
        }
        HashSet<RuleOwner> Others() => [.. owners.Except(_rejected.Keys)];
        string? problem = await apply(write(Others()));
        if (NftCommand.IsRejection(problem) && await findRejection(write(new HashSet<RuleOwner>()), cancellation) is null)
        {
            await SearchNamespacesAsync([.. Others().GroupBy(owner => owner.Namespace)], write, cancellation);
            problem = await apply(write(Others()));
        }
        Refused = [.. _rejected.Select(one => new RefusedRule(one.Key, RuleRefusal.RulesRejected, $"nft says: {one.Value.Error}"))];
        return problem;
    }

    private static int HashOf(RuleOwner owner, Writer write) =>
        NftContents.Difference("", new NftContents(), write(new HashSet<RuleOwner> { owner })).GetHashCode(StringComparison.Ordinal);

    private async Task SearchNamespacesAsync(IGrouping<string, RuleOwner>[] spaces, Writer write, CancellationToken cancellation)
    {
        if (spaces is [var only])
        {
            _trialsLeft = MostTrials;
            await SearchAsync([.. only], write, cancellation);
            return;
        }
        HashSet<RuleOwner> all = [.. spaces.SelectMany(space => space)];
        if (all.Count == 0 || await findRejection(write(all), cancellation) is null) return;
        await SearchNamespacesAsync(spaces[..(spaces.Length / 2)], write, cancellation);
        await SearchNamespacesAsync(spaces[(spaces.Length / 2)..], write, cancellation);
    }

    private async Task SearchAsync(RuleOwner[] suspects, Writer write, CancellationToken cancellation)
    {
        if (await findRejection(write(suspects.ToHashSet()), cancellation) is not { } error) return;
        _trialsLeft -= 2;
        if (suspects.Length == 1 || _trialsLeft < 0)
        {
            foreach (RuleOwner owner in suspects) _rejected[owner] = (HashOf(owner, write), error);
            return;
        }
        await SearchAsync(suspects[..(suspects.Length / 2)], write, cancellation);
        await SearchAsync(suspects[(suspects.Length / 2)..], write, cancellation);
    }
}
