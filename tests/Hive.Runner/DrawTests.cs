using Xunit;

namespace Hive.Runner;

public sealed class DrawTests
{
    private static readonly Lot[] Some = [new("a", 60), new("b", 60), new("c", 100), new("d", 30), new("e", 120)];
    private static readonly string[] Commits = [.. Enumerable.Range(0, 400).Select(number => $"{number:x40}")];

    [Fact]
    public void Same_commit_draws_the_same_lots_in_any_order() =>
        Assert.All(Commits, commit => Assert.Equal(Draw.Choose(commit, Some, 120), Draw.Choose(commit, Enumerable.Reverse(Some), 120)));

    [Fact]
    public void Draw_stays_within_its_budget_and_leaves_no_room_for_another_lot() => Assert.All(Commits, commit =>
    {
        List<Lot> chosen = Draw.Choose(commit, Some, 120);
        int left = 120 - chosen.Sum(lot => lot.Seconds);

        Assert.InRange(left, 0, Some.Except(chosen).Min(lot => lot.Seconds) - 1);
    });

    [Fact]
    public void Each_long_test_and_each_mutant_is_drawn_by_some_commit()
    {
        List<Lot> longTests = Lots.LongTests(RaceRuleTests.Repository()), mutants = Lots.Mutants(RaceRuleTests.Repository());

        Assert.Contains(longTests, lot => lot.Name == Lots.Upgrade);
        Assert.Contains(mutants, lot => lot.Name == "VoteTwice");
        Assert.Empty(longTests.Except(Commits.SelectMany(commit => Draw.Choose(commit, longTests, Lots.SecondsForLongTests))));
        Assert.Empty(mutants.Except(Commits.SelectMany(commit => Draw.Choose(commit, mutants, Lots.SecondsForMutants))));
    }

    [Fact]
    public void Long_class_is_found_by_its_own_trait_or_that_of_a_method()
    {
        const string Long = "[Trait(TestRun.Length, TestRun.Minutes)]";
        string source = $"namespace A.B;\npublic class C\n    {Long}\npublic class D\n{Long}\npublic sealed class E\npublic class F\n";

        Assert.Equal(["A.B.C", "A.B.E"], Lots.LongClassesIn(source));
    }
}
