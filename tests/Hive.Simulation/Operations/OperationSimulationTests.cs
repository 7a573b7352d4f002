using Xunit;

namespace Hive.Simulation.Operations;

public sealed class OperationSimulationTests
{
    [Fact]
    public void No_seed_breaks_a_promise_about_operations()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var options = new RunOptions(seed) { Scenario = Scenario.Operations };
            RunResult result = seed <= 3 ? Run.Twice(options) : Run.Execute(options);
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }
}
