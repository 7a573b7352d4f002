using System.Text.RegularExpressions;

namespace Hive.Runner;

/// <summary>Finds the long tests and the mutants in the sources, so that a new one takes part in the <see cref="Draw"/> by itself.</summary>
internal static partial class Lots
{
    /// <summary>The sum of the drawn long tests. They run side by side.</summary>
    public const int SecondsForLongTests = 360;

    /// <summary>The sum of the drawn mutants.</summary>
    public const int SecondsForMutants = 120;

    /// <summary>This long test is in every draw, and does not count for the budget.</summary>
    public const string Upgrade = "Hive.EndToEnd.Upgrading.LastReleaseUpgradeTests";

    private const int SecondsOfMutant = 5, SecondsOfLongTest = 120;

    /// <summary>The classes that take much longer than <see cref="SecondsOfLongTest"/>.</summary>
    private static readonly Dictionary<string, int> Slowest = new()
    {
        ["ReplacedFileTests"] = 360,
        ["CopiesTests"] = 300,
        ["UpgradeCommandTests"] = 300,
        ["StandbyRemedyTests"] = 300,
        ["AcmeTests"] = 240,
        ["DashboardTests"] = 240,
        ["DeadNodeAlertTests"] = 240,
        ["MixedTests"] = 240,
        ["TroubleTests"] = 240,
    };

    /// <summary>The classes with a long test, by their full names.</summary>
    public static List<Lot> LongTests(string repository) =>
    [
        .. Directory.EnumerateFiles(Path.Combine(repository, "tests"), "*Tests*.cs", SearchOption.AllDirectories)
            .SelectMany(file => LongClassesIn(File.ReadAllText(file)))
            .Distinct()
            .Select(name => new Lot(name, Slowest.GetValueOrDefault(name.Split('.')[^1], SecondsOfLongTest))),
    ];

    public static List<Lot> Mutants(string repository) =>
    [
        .. from row in MutantRow().Matches(File.ReadAllText(Path.Combine(repository, "tests", "Hive.Simulation", "MUTANTS.md")))
           select new Lot(row.Groups[1].Value, SecondsOfMutant),
    ];

    /// <summary>A trait at the start of a line belongs to the next class, and an indented one to the class before it.</summary>
    public static IEnumerable<string> LongClassesIn(string source)
    {
        MatchCollection classes = TopClass().Matches(source);
        Match ClassOf(Match trait) => trait.Groups[1].Length == 0
            ? classes.First(one => one.Index > trait.Index)
            : classes.Last(one => one.Index < trait.Index);

        string space = Namespace().Match(source).Groups[1].Value;
        return LongTrait().Matches(source).Select(trait => $"{space}.{ClassOf(trait).Groups[1].Value}").Distinct();
    }

    [GeneratedRegex(@"^( *)\[[^\n]*Trait\(TestRun\.Length, TestRun\.Minutes\)", RegexOptions.Multiline)]
    private static partial Regex LongTrait();

    [GeneratedRegex(@"^public [a-z ]*class (\w+)", RegexOptions.Multiline)]
    private static partial Regex TopClass();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^\| *(\w+) *\| *\d+ *\|", RegexOptions.Multiline)]
    private static partial Regex MutantRow();
}
