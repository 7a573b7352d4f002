using Xunit;

namespace Hive.Simulation.Operations;

public sealed class OperationSimulationTests
{
    [Fact]
    public void No_seed_breaks_a_promise_about_operations() => RunSeeds(Scenario.Operations, count: 6);

    [Fact]
    public void No_seed_breaks_a_promise_about_operations_on_standby_claims() => RunSeeds(Scenario.Rollbacks, count: 2);

    [Fact]
    public void No_seed_breaks_a_promise_about_copies() => RunSeeds(Scenario.Copies, count: 3);

    [Fact, Trait(TestRun.Length, TestRun.Minutes)]
    public void None_of_many_seeds_breaks_a_promise()
    {
        RunSeeds(Scenario.Operations, count: 20);
        RunSeeds(Scenario.Rollbacks, count: 8);
        RunSeeds(Scenario.Copies, count: 12);
    }

    [Fact]
    public void Claim_is_not_offered_while_its_pod_also_has_a_local_claim() =>
        Assert.Null(Run.Execute(new RunOptions(43) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Undeleted_claims_fail_over_to_one_moment() =>
        Assert.Null(Run.Execute(new RunOptions(8992060) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Move_to_a_primary_that_shuts_down_is_no_success() =>
        Assert.Null(Run.Execute(new RunOptions(8992100) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Shutdown_right_after_the_first_copy_hands_the_volume_over() =>
        Assert.Null(Run.Execute(new RunOptions(8992120) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Returning_standby_finds_damage_in_the_snapshot_that_it_builds_on() =>
        Assert.Null(Run.Execute(new RunOptions(26687098) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Check_reads_the_snapshot_that_a_failover_of_two_claims_takes() =>
        Assert.Null(Run.Execute(new RunOptions(32231522) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Writes_that_reached_only_a_retired_standby_are_kept_and_named() =>
        Assert.Null(Run.Execute(new RunOptions(32231393) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Offer_warns_if_the_other_claim_of_the_pod_has_become_local() =>
        Assert.Null(Run.Execute(new RunOptions(43000734) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Kept_files_may_expire_while_their_copy_begins() =>
        Assert.Null(Run.Execute(new RunOptions(45001012) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Volume_does_not_fail_over_between_the_deletions_of_two_claims() =>
        Assert.Null(Run.Execute(new RunOptions(46001514) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Claim_that_becomes_local_before_its_first_pod_serves_its_empty_folder() =>
        Assert.Null(Run.Execute(new RunOptions(46002093) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Claims_of_a_waiting_pod_meet_on_one_node() =>
        Assert.Null(Run.Execute(new RunOptions(48001862) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Check_of_a_snapshot_that_is_gone_does_not_end_the_drone() =>
        Assert.Null(Run.Execute(new RunOptions(49002600) { Scenario = Scenario.Copies }).Broken);

    [Fact]
    public void Standby_that_returns_from_a_reboot_is_not_replaced_before_it_takes_transfers() =>
        Assert.Null(Run.Execute(new RunOptions(50000379) { Scenario = Scenario.Copies }).Broken);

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
