using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace Hive.Scenarios;

/// <summary>Compares observations, and leaves out what <c>differences.yaml</c> lists.</summary>
internal sealed class KnownDifferences
{
    private readonly Rule[] _rules;

    /// <summary>For each line that has differed, the rules that name it.</summary>
    private readonly ConcurrentDictionary<string, Rule[]> _allowed = [];

    private KnownDifferences(params string[] sections) => _rules =
    [
        .. from section in sections
           from rule in Scenario.OneOrMany(Scenario.ReadFile("differences.yaml")[section]!)
           from line in rule["lines"]!.AsArray()
           select new Rule(new Regex($@"^(?:{line})(?: x\d+)?$"), new Regex($"{rule["scenarios"]}"), new Regex($"{rule["steps"]}")),
    ];

    public static KnownDifferences OfHive { get; } = new("deliberate", "chance");

    public static KnownDifferences BetweenRuns { get; } = new("chance");

    /// <summary>A line begins with <c>lacks</c> if only the recording has it, and otherwise with <c>adds</c>.</summary>
    public IEnumerable<string> Unlisted(Scenario scenario, Observation recorded, Observation seen) =>
        recorded.Except(seen).Select(line => $"lacks {line}").Concat(seen.Except(recorded).Select(line => $"adds {line}"))
            .Where(line => !_allowed.GetOrAdd(line, RulesOf).Any(rule => rule.AppliesTo(scenario)));

    private Rule[] RulesOf(string line) => [.. _rules.Where(rule => rule.Lines.IsMatch(line))];

    private sealed record Rule(Regex Lines, Regex Names, Regex Steps)
    {
        public bool AppliesTo(Scenario scenario) => Names.IsMatch(scenario.FullName) && Steps.IsMatch(scenario.Text);
    }
}
