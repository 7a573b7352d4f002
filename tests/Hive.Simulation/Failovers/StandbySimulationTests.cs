using Xunit;

namespace Hive.Simulation.Failovers;

public sealed class StandbySimulationTests
{
    [Fact]
    public void No_seed_breaks_a_promise_about_volumes_with_a_standby()
    {
        for (ulong seed = 1; seed <= 2; seed++)
        {
            RunResult result = Run.Execute(new RunOptions(seed) { Scenario = Scenario.Standby });
            Assert.True(result.Broken is null, $"{Arguments.CommandFor(result.Options)}\n{result.Broken}: {result.Detail}");
        }
    }

    [Fact]
    public void Lag_is_counted_by_the_present_clock_after_a_clock_was_ahead() =>
        Assert.Null(Run.Execute(new RunOptions(27) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Lag_grows_while_a_primary_is_cut_off_during_its_absence() =>
        Assert.Null(Run.Execute(new RunOptions(4) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Copy_of_a_standby_machine_does_not_take_its_name() =>
        Assert.Null(Run.Execute(new RunOptions(6) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Snapshot_whose_number_a_resumed_primary_has_repeated_is_kept() =>
        Assert.Null(Run.Execute(new RunOptions(268) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Empty_standby_that_had_no_session_reports_no_pod_later() =>
        Assert.Null(Run.Execute(new RunOptions(282292739) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Node_with_an_image_creates_no_empty_folder_for_queens_that_call_the_volume_new() =>
        Assert.Null(Run.Execute(new RunOptions(261977438) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Idle_primary_that_loses_its_role_by_a_late_order_tells_the_leader() =>
        Assert.Null(Run.Execute(new RunOptions(83950849) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Snapshots_of_a_forgotten_history_are_named_before_the_pod_starts() =>
        Assert.Null(Run.Execute(new RunOptions(116801470) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Record_of_a_later_origin_holds_if_the_primary_has_only_its_image() =>
        Assert.Null(Run.Execute(new RunOptions(77296658) { Scenario = Scenario.Machines }).Broken);

    [Fact]
    public void Old_folder_is_no_backup_in_an_epoch_without_snapshots() =>
        Assert.Null(Run.Execute(new RunOptions(202455059) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Copy_from_before_a_repetition_of_numbers_has_no_stated_moment() =>
        Assert.Null(Run.Execute(new RunOptions(202455170) { Scenario = Scenario.Standby }).Broken);

    [Fact]
    public void Deleted_copy_of_a_former_primary_is_found() =>
        Assert.True(MutantTable.IsNoticed(Mutant.FormerCopyIsNotKept, from: 1, limit: 30));
}
