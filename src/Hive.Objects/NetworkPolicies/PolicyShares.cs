using Hive.Objects.Contracts;

namespace Hive.Objects;

/// <summary>
/// Gives each namespace a share of one node's entries for network policies. A policy that does not fit
/// still selects its pods, and allows them nothing.
/// </summary>
internal sealed class PolicyShares
{
    public const long MostEntries = 100_000;

    /// <summary>The kernel searches all sets of a table for each new one, so a set counts as this many entries.</summary>
    public const int EntriesOfSet = 25;

    private readonly Dictionary<string, long> _used = new(StringComparer.Ordinal);
    private readonly Dictionary<CompiledPolicy, RefusedRule> _refused = [];

    public IEnumerable<RefusedRule> Refused => NodeSight.Share(_refused.Values, one => one.Owner.Namespace, NodeSight.MostItems);

    /// <summary>The entries for one allowance of a rule, without the members of its groups.</summary>
    public static long EntriesOf(CompiledRule rule, int ports)
    {
        const int Transports = 3;
        long ranges = rule.Blocks.Sum(block => 1L + block.Except.Length);
        long ofRanges = ranges > 1 ? ranges + EntriesOfSet : 1;
        long ofPorts = ports > 1 ? ports + EntriesOfSet : 1;
        long peers = rule.Selectors.Length + (rule.IsForEverybody || ranges > 0 ? 1 : 0);
        return (peers * (1 + ofPorts)) + (ofRanges * Math.Clamp(ports, 1, Transports));
    }

    public bool IsRefused(CompiledPolicy policy) => _refused.ContainsKey(policy);

    /// <summary>Counts entries for a policy. Returns false if they do not fit, and for all later calls with that policy.</summary>
    public bool TrySpend(CompiledPolicy policy, long entries)
    {
        if (IsRefused(policy)) return false;
        long used = _used.GetValueOrDefault(policy.Namespace) + entries;
        if (used <= MostEntries)
        {
            _used[policy.Namespace] = used;
            return true;
        }
        string text = $"with it, the policies of its namespace need more than {MostEntries} entries for their peers and ports";
        _refused[policy] = new RefusedRule(policy.Owner, RuleRefusal.TooManyRules, text);
        return false;
    }
}
