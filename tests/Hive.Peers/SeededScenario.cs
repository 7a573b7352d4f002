using System.Globalization;
using System.Text.RegularExpressions;
using Hive.Scenarios;

namespace Hive.Peers;

/// <summary>Makes a scenario from a seed, with the grammar in <c>seeded.yaml</c>.</summary>
internal static partial class SeededScenario
{
    /// <summary>The scenarios of one cluster must not have more than 255 nodes, because each node takes a subnet.</summary>
    public const int PerCluster = 250;

    private static readonly Dictionary<string, string[]> Grammar = Scenario.ReadFile("seeded.yaml").AsObject()
        .ToDictionary(rule => rule.Key, rule => rule.Value!.AsArray().Select(choice => $"{choice}").ToArray());

    public static Scenario Of(int seed) =>
        Scenario.Of($"seeds-{(seed - 1) / PerCluster}", $"{seed}", Scenario.Parse(Steps(seed), Steps(seed)));

    /// <summary>The steps as YAML, to be copied into a file of scenarios.</summary>
    public static string StepsOf(Scenario scenario) => Steps(int.Parse(scenario.Name, CultureInfo.InvariantCulture));

    private static string Steps(int seed)
    {
        // The first numbers of neighbouring seeds would be alike.
        int mixed = Convert.ToInt32(Scenario.DigestOf($"{seed}")[..7], 16);
        return Expand("[<scenario>]", new Random(mixed));
    }

    private static string Expand(string text, Random random) => Symbol().Replace(text, symbol =>
    {
        string[] choices = Grammar[symbol.Groups[1].Value];
        return Expand(choices[random.Next(choices.Length)], random);
    });

    [GeneratedRegex("<([a-z-]+)>")]
    private static partial Regex Symbol();
}
