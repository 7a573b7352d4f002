using Hive.EndToEnd.Outages.Situations;
using Hive.EndToEnd.Outages.Suite;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Outages;

/// <summary>Short rounds of the outage suite, and the parts of its command that need no cluster.</summary>
public sealed class SuiteTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Machine_serves_again_after_a_power_cut_without_queens_and_loses_no_row()
    {
        string logs = TestLogs.CreateFolder("outages");
        // On a busy test machine, a drone may be silent for longer than the default.
        var options = new RackOptions(Runtime.Process, Tool.Hive, logs, ("nodeTimeout", "1m"));
        await using var rounds = new Rounds(options, output.WriteLine) { IsIndependentOfSpeed = true };

        // The delay gives the round requests that no fault explains.
        var act = new Act(new RebootWithoutQueens(), 2, TimeSpan.Zero, Delay: TimeSpan.FromSeconds(3));

        string[] broken = await rounds.RunAsync([act], CancellationToken.None);

        Assert.True(broken.Length == 0, string.Join('\n', broken));
    }

    [Fact]
    [Trait(TestRun.Length, TestRun.Minutes)]
    public async Task Stalled_leader_and_copied_drone_stop_no_change_and_fail_no_request()
    {
        var options = new RackOptions(Runtime.Process, Tool.Hive, TestLogs.CreateFolder("half-faults"), ("nodeTimeout", "1m"));
        await using var rounds = new Rounds(options, output.WriteLine) { IsIndependentOfSpeed = true };
        TimeSpan length = TimeSpan.FromSeconds(8);

        foreach (Act act in new[] { Act.Against(Role.Leader, new StalledDisk(), length), Act.Against(Role.Drone, new Copy(), length) })
        {
            string[] broken = await rounds.RunAsync([act], CancellationToken.None);
            Assert.True(broken.Length == 0, $"{act}: {string.Join('\n', broken)}");
        }
    }

    [Fact]
    public void Printed_arguments_repeat_a_round()
    {
        string[] plans = ["random --runtime docker", "pairs", "table", "table --role drone", "all --machine leader --seconds 600"];
        foreach (SuiteCall call in plans.Select(ContractTests.Parse))
        {
            Assert.All(call.Rounds.Take(50), round =>
            {
                var repeat = SuiteCall.Parse(new OutageSuite(), call.WordsFor([round]));
                Assert.Equal(OutageSuite.ActsOf(call, round), OutageSuite.ActsOf(repeat, repeat.Rounds.Single()));
            });
        }
    }

    [Fact]
    public void Random_rounds_use_every_situation_and_combine_only_those_that_allow_it()
    {
        SuiteCall call = ContractTests.Parse("random --seed 1 --runtime docker");
        Act[][] rounds = [.. call.Rounds.Take(500).Select(round => OutageSuite.ActsOf(call, round))];

        Assert.Empty(Situation.All.Except(rounds.SelectMany(acts => acts).Select(act => act.Situation)));
        Assert.Contains(rounds, acts => acts.Length == 3);
        Assert.All(rounds.Where(acts => acts.Length > 1).SelectMany(acts => acts), act => Assert.True(act.Situation.MayBeCombined));
    }

    [Theory]
    [InlineData("--seconds 3", "name a situation")]
    [InlineData("flood", "there is no step \"flood\"")]
    [InlineData("engine-killed", "needs --runtime docker or containerd")]
    [InlineData("all --seed 1", "--seed is not an option")]
    [InlineData("random --seconds 1", "--seconds is not an option")]
    [InlineData("node-gap --machine 4", "from 1 to 3")]
    [InlineData("node-gap --machine 1 --role leader", "a role decides")]
    [InlineData("node-gap --seconds", "Required argument missing")]
    [InlineData("node-gap --runtime podman", "there is no runtime")]
    public void Wrong_arguments_are_named(string arguments, string message) => Assert.Contains(
        message, Assert.Throws<FormatException>(() => ContractTests.Parse(arguments)).Message, StringComparison.Ordinal);

    [Fact]
    public void Page_of_the_suite_lists_every_situation()
    {
        string page = File.ReadAllText(Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Outages", "README.md"));

        Assert.All(Situation.All, situation => Assert.Contains($"| `{situation.Name}` |", page, StringComparison.Ordinal));
    }
}
