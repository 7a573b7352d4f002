using Xunit;

namespace Hive.Simulation.Moves;

public sealed class MoveSimulationTests
{
    [Fact]
    public void No_copy_or_move_breaks_a_promise()
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            RunResult result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Moves });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }

    [Theory, Trait(TestRun.Length, TestRun.Minutes)]
    [InlineData(nameof(Mutant.FirstCallerIsMember))]
    [InlineData(nameof(Mutant.MoveInOneEntry))]
    public void Known_bug_gives_two_histories(string name)
    {
        IEnumerable<string?> broken = Enumerable.Range(1, 60)
            .Select(seed => Run.Execute(new RunOptions((ulong)seed, Enum.Parse<Mutant>(name))).Broken);

        Assert.NotNull(broken.FirstOrDefault(promise => promise is "election-safety" or "leader-completeness" or "state-machine-safety"));
    }
}
