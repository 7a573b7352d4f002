using Xunit;

namespace Hive.Simulation.Operations;

public sealed class OperationSimulationTests
{
    [Fact]
    public void No_seed_breaks_a_promise_about_operations() => RunSeeds(Scenario.Operations, count: 20);

    [Fact]
    public void No_seed_breaks_a_promise_about_operations_on_standby_claims() => RunSeeds(Scenario.Rollbacks, count: 8);

    private static void RunSeeds(Scenario scenario, ulong count)
    {
        for (ulong seed = 1; seed <= count; seed++)
        {
            var options = new RunOptions(seed) { Scenario = scenario };
            RunResult result = seed <= 3 ? Run.Twice(options) : Run.Execute(options);
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }
}
