using System.Reflection;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Suites;

/// <summary>What holds for every suite, also for one that is added later. No cluster starts.</summary>
public sealed class ContractTests
{
    private static readonly string Sources = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd");

    public static TheoryData<string> Suites => [.. SeededSuite.All.Select(suite => suite.Name)];

    [Theory]
    [MemberData(nameof(Suites))]
    public void Each_step_runs_by_its_name(string suite)
    {
        foreach (Step step in Parse($"suite {suite}").Suite.Steps)
        {
            string runtime = step.Fits(default) ? "" : " --runtime docker";

            Assert.Matches("^[a-z0-9/-]+$", step.Name);
            Assert.Equal(step, Parse($"suite {suite} --steps {step.Name}{runtime}").Rounds.Single().Moves.Single().Step);
        }
    }

    [Theory]
    [MemberData(nameof(Suites))]
    public void Seed_repeats_its_rounds_and_the_printed_command_names_them(string suite)
    {
        SuiteCall call = Parse($"suite {suite} --seed 7 --minutes 60");
        Round[] rounds = [.. call.Rounds.Take(200)];

        Assert.Equal(Round.Write(rounds), Round.Write(Parse($"suite {suite} --seed 7 --minutes 60").Rounds.Take(200)));
        Assert.NotEqual(Round.Write(rounds), Round.Write(Parse($"suite {suite} --seed 8 --minutes 60").Rounds.Take(200)));
        Assert.Equal(Round.Write(rounds), Round.Write(Parse(call.CommandFor(rounds)["./test ".Length..]).Rounds));
    }

    [Theory]
    [MemberData(nameof(Suites))]
    public void Run_without_options_has_an_end(string suite)
    {
        const int Endless = 10_000;
        SuiteCall call = Parse($"suite {suite}");

        Assert.True(call.Limit < TimeSpan.MaxValue || call.Rounds.Take(Endless).Count() < Endless);
    }

    [Theory]
    [MemberData(nameof(Suites))]
    public void Page_of_the_suites_and_the_overview_name_the_suite(string suite)
    {
        Assert.Contains($"| `{suite}` |", File.ReadAllText(Path.Combine(Sources, "Suites", "README.md")), StringComparison.Ordinal);
        Assert.Contains($"\n{suite}: ", SuiteCommand.Overview(), StringComparison.Ordinal);
    }

    [Fact]
    public void Each_kind_of_step_is_in_the_table_of_a_suite()
    {
        IEnumerable<Type> kinds = typeof(Step).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Step)) && type is { IsAbstract: false, IsNested: false });

        Assert.Empty(kinds.Except(SeededSuite.All.SelectMany(suite => suite.Steps).Select(step => step.GetType())));
    }

    [Fact]
    public void Each_method_that_was_written_for_a_step_is_used()
    {
        string[] namespaces = [.. SeededSuite.Types.Select(type => $"{type.Namespace}.")];
        string code = string.Concat(Directory.EnumerateFiles(Sources, "*.cs", SearchOption.AllDirectories).Select(File.ReadAllText));
        IEnumerable<MethodInfo> methods = typeof(Step).Assembly.GetTypes()
            .Where(type => type is { IsAbstract: true, IsSealed: true })
            .Where(type => namespaces.Any(one => $"{type.Namespace}.".StartsWith(one, StringComparison.Ordinal)))
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static))
            .Where(method => method.Name.EndsWith("Async", StringComparison.Ordinal));

        Assert.NotEmpty(methods);
        Assert.All(methods, method => Assert.Matches($@"\b{Regex.Escape($"{method.DeclaringType!.Name}.{method.Name}")}\b", code));
    }

    [Fact]
    public void Mixed_rounds_use_every_step_and_overlap_only_those_that_allow_it()
    {
        SuiteCall call = Parse("suite mixed");
        Round[] pass = [.. call.Rounds.Take(call.DrawnSteps.Length)];
        Round[] overlapping = [.. pass.Where(round => round.Moves.Length > 1)];

        Assert.Empty(call.DrawnSteps.Except(pass.SelectMany(round => round.Moves).Select(move => move.Step)));
        Assert.All(overlapping, round => Assert.Null(call.Suite.FindConflict(round)));
        Assert.Contains(overlapping, round => MixedSuite.OverlapOf(round.Moves[0].Step) == Overlap.WithTimedFaults);
        Assert.Contains(overlapping, round => MixedSuite.OverlapOf(round.Moves[^1].Step) == Overlap.WithTimedFaults);
        string[] sources = ["copies", "neighbours", "outages", "shop", "standby", "troubles"];
        Assert.Empty(sources.Except(call.Suite.Steps.Select(step => step.Name.Split('/')[0])));
    }

    [Theory]
    [InlineData("shop restart-database ship-same-tag --runtime containerd --seed 4", "restart-database@4,ship-same-tag@5")]
    [InlineData("standby primary-power drain --node-timeout 20s", "primary-power@1,drain@2")]
    [InlineData("returns primary founder", "primary@1,founder@2")]
    [InlineData("copies --rounds 2 --scale 3", "restore-backup,restore-backup,kill-drone-in-pause")]
    [InlineData("copies --rounds 2 --pauses-in /", "measure-pause,measure-pause")]
    [InlineData("troubles --changes 2 --seed 7 --seed 20 --at-once 3", "change@7+change@8+change@20+change@21")]
    [InlineData("troubles --changes 1 --first", "first-deployment@1")]
    [InlineData("neighbours --seed 5 --seeds 3 --together 2 --patience 9", "objects@5+objects@6,objects@7,alert@5")]
    [InlineData("node-gap dead-node --seconds 3", "node-gap,dead-node")]
    [InlineData("table --round 2", "power-off:follower")]
    public void Older_words_keep_their_meaning(string words, string rounds) => Assert.Equal(rounds, Round.Write(Parse(words).Rounds));

    [Theory]
    [InlineData("suite flood", "there is no suite \"flood\"")]
    [InlineData("suite shop --steps drain,", "there is no step \"\"")]
    [InlineData("suite shop --steps drain:leader", "has no variant")]
    [InlineData("suite shop --steps drain@9999999999", "is too large")]
    [InlineData("suite shop --steps drain+reboot", "use `suite mixed`")]
    [InlineData("suite shop --seed 1 --seed 2", "exactly one value")]
    [InlineData("suite shop --minutes soon", "needs a number of minutes")]
    [InlineData("suite shop --minutes 0", "above 0")]
    [InlineData("suite shop drain --round 2", "there is no round 2")]
    [InlineData("suite shop --count 3", "--count is not an option of shop")]
    [InlineData("suite standby drain --count 3", "--count is not an option of named steps")]
    [InlineData("suite mixed --steps shop/upgrade+outages/pause", "shop/upgrade runs only alone")]
    [InlineData("suite mixed --steps shop/drain+standby/drain", "only one step")]
    [InlineData("suite mixed --steps outages/pause:leader", "has no variant")]
    public void Wrong_words_are_named(string words, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => Parse(words)).Message, StringComparison.Ordinal);

    internal static SuiteCall Parse(string line)
    {
        (SeededSuite suite, string[] words) = SuiteCommand.Resolve(line.Split(' '));
        return SuiteCall.Parse(suite, words);
    }
}
