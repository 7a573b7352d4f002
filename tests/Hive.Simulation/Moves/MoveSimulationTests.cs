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

    [Fact]
    public void Taking_the_first_caller_for_the_member_is_found() =>
        Assert.True(MutantTable.IsNoticed(Mutant.FirstCallerIsMember, from: 1, limit: 30));
}
