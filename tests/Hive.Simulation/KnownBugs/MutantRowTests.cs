using System.Text.RegularExpressions;
using Xunit;

namespace Hive.Simulation.KnownBugs;

public sealed partial class MutantRowTests
{
    private static readonly MutantRow Row = new(nameof(Mutant.VoteTwice), 7, "election-safety");

    [Fact]
    public void Each_mutant_has_exactly_one_row()
    {
        IEnumerable<string> mutants = Enum.GetNames<Mutant>().Except([nameof(Mutant.None)]);

        Assert.Equal(mutants.Order(StringComparer.Ordinal), MutantRow.ReadAll().Select(row => row.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Missing_doubled_or_misspelled_row_is_named()
    {
        List<MutantRow> others = MutantRow.ReadAll().FindAll(row => row.Name != Row.Name);

        Assert.Null(MutantRow.FindProblem([.. others, Row]));
        Assert.Contains(Row.Name, MutantRow.FindProblem(others), StringComparison.Ordinal);
        Assert.Contains(Row.Name, MutantRow.FindProblem([.. others, Row, Row]), StringComparison.Ordinal);
        Assert.Contains("VoteThrice", MutantRow.FindProblem([.. others, Row with { Name = "VoteThrice" }]), StringComparison.Ordinal);
    }

    [Fact]
    public void Simulator_knows_each_mutant_of_any_enum_in_the_repository()
    {
        string[] declared =
        [
            .. from folder in (string[])["src", "tests"]
               from file in Directory.EnumerateFiles(Path.Combine(MutantRow.FindRepository(), folder), "*.cs", SearchOption.AllDirectories)
               from body in MutantEnum().Matches(File.ReadAllText(file))
               from member in EnumMember().Matches(body.Groups[1].Value)
               select member.Groups[1].Value,
        ];

        Assert.Contains(nameof(Mutant.VoteTwice), declared);
        Assert.Empty(declared.Except(Enum.GetNames<Mutant>()));
    }

    [Fact]
    public void Row_whose_seed_still_works_costs_two_runs()
    {
        int runs = 0;

        MutantResult result = Search(options => ++runs > 0 && options.Mutant != Mutant.None ? Row.Promise : null);

        Assert.Equal((MutantVerdict.Found, null, 2), (result.Verdict, result.NewRow, runs));
    }

    [Fact]
    public void Outdated_seed_is_replaced_by_the_first_that_works()
    {
        MutantResult result = Search(options => options is { Seed: >= 12, Mutant: not Mutant.None } ? Row.Promise : null);

        Assert.Equal(Row with { Seed = 12 }, result.NewRow);
    }

    [Theory]
    [InlineData("election-safety", "log-matching", true)]
    [InlineData("election-safety", RunResult.Crashed, false)]
    [InlineData("**election-safety**", "log-matching", false)]
    [InlineData("**election-safety**", "election-safety", true)]
    public void Any_broken_promise_counts_unless_the_row_demands_its_own(string promise, string broken, bool isFound)
    {
        string line = $"| VoteTwice | 7 | {promise} |";
        var search = new MutantSearch(options => options.Mutant == Mutant.None ? null : broken, () => false);

        MutantResult result = search.Find(MutantRow.Parse(line)!, bound: 20);

        Assert.Equal(isFound ? MutantVerdict.Found : MutantVerdict.Survived, result.Verdict);
        Assert.Equal(line, $"{result.Row}");
    }

    [Fact]
    public void Seed_that_also_fails_without_the_mutant_does_not_count() =>
        Assert.Equal(MutantVerdict.Survived, Search(_ => Row.Promise).Verdict);

    [Fact]
    public void Search_that_runs_out_of_time_is_undecided()
    {
        int looks = 0;

        MutantResult result = new MutantSearch(_ => null, () => ++looks > 5).Find(Row, bound: 20);

        Assert.Equal(MutantVerdict.Undecided, result.Verdict);
    }

    private static MutantResult Search(Func<RunOptions, string?> brokenBy) => new MutantSearch(brokenBy, () => false).Find(Row, bound: 20);

    [GeneratedRegex(@"^\s*(?:\w+ )*enum \w*Mutants?\b[^{]*\{([^}]*)\}", RegexOptions.Multiline)]
    private static partial Regex MutantEnum();

    [GeneratedRegex(@"(?:^|,)\s*([A-Z]\w+)(?=\s*(?:[,=]|\z))", RegexOptions.Multiline)]
    private static partial Regex EnumMember();
}
