using Xunit;

namespace Hive.Simulation.WholeMachines;

public sealed class MachineSimulationTests
{
    /// <summary>In seed 69, the queen and the primary go back together, and a third node has the newer record.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(69)]
    public void No_whole_machine_that_goes_back_breaks_a_promise(ulong seed)
    {
        RunResult result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Machines });
        Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
    }
}
