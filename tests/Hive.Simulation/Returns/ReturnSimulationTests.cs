using Xunit;

namespace Hive.Simulation.Returns;

public sealed class ReturnSimulationTests
{
    [Fact]
    public void No_machine_that_returns_breaks_a_promise()
    {
        for (ulong seed = 1; seed <= 12; seed++)
        {
            RunResult result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Returns });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }

    [Fact]
    public void Two_recoveries_under_clocks_that_are_behind_begin_different_epochs() =>
        Assert.Null(Run.Execute(new RunOptions(274020379) { Scenario = Scenario.Returns }).Broken);

    [Theory]
    [InlineData(nameof(Mutant.HistoriesAreNotCompared))]
    [InlineData(nameof(Mutant.SoleVoterNeverYields))]
    public void Known_bug_is_found(string mutant) =>
        Assert.True(MutantTable.IsNoticed(Enum.Parse<Mutant>(mutant), from: 1, limit: 200));
}
