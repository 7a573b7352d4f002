using System.Collections.Concurrent;
using System.Text.RegularExpressions;

namespace Hive.Scenarios;

/// <summary>Compares observations, and leaves out what <c>differences.yaml</c> lists.</summary>
internal sealed class KnownDifferences
{
    private readonly (Regex Lines, Regex Scenarios)[] _rules;

    /// <summary>For each line that has differed, the scenarios in which it may.</summary>
    private readonly ConcurrentDictionary<string, Regex[]> _allowed = [];

    private KnownDifferences(params string[] sections) => _rules =
    [
        .. from section in sections
           from rule in Scenario.OneOrMany(Scenario.ReadFile("differences.yaml")[section]!)
           from line in rule["lines"]!.AsArray()
           select (new Regex($@"^(?:{line})(?: x\d+)?$"), new Regex($"{rule["scenarios"]}")),
    ];

    public static KnownDifferences OfHive { get; } = new("deliberate", "chance");

    public static KnownDifferences BetweenRuns { get; } = new("chance");

    /// <summary>Lines that begin with <c>lacks</c> are only in the recording, and those with <c>adds</c> only in the other observation.</summary>
    public IEnumerable<string> Unlisted(Scenario scenario, Observation recorded, Observation seen) =>
        recorded.Except(seen).Select(line => $"lacks {line}").Concat(seen.Except(recorded).Select(line => $"adds {line}"))
            .Where(line => !_allowed.GetOrAdd(line, ScenariosOf).Any(names => names.IsMatch(scenario.FullName)));

    private Regex[] ScenariosOf(string line) => [.. _rules.Where(rule => rule.Lines.IsMatch(line)).Select(rule => rule.Scenarios)];
}
