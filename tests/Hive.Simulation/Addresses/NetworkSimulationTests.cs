using Xunit;

namespace Hive.Simulation.Addresses;

public sealed class NetworkSimulationTests
{
    [Theory]
    [InlineData(nameof(Scenario.Addresses))]
    [InlineData(nameof(Scenario.Encryption))]
    public void No_seed_breaks_a_promise_about_the_network(string scenario)
    {
        for (ulong seed = 1; seed <= 100; seed++)
        {
            RunResult result = Run.Execute(new RunOptions(seed) { Scenario = Enum.Parse<Scenario>(scenario) });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }
}
