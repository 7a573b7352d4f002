using Hive.Upgrades;
using Xunit;

namespace Hive.Api.Tests.Upgrades;

/// <summary>What administrators and machines may do in the middle of an upgrade.</summary>
public sealed class UpgradeSituationTests
{
    private readonly UpgradeModel _model = new(3);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Skipped_queen_finishes_its_trial_before_the_next_one_restarts(bool isNewAttempt)
    {
        ModelMachine tried = RunUntilTrial();
        MachineReport report = _model.Record!.MachineOf(tried.Members[0])!.Report;
        if (isNewAttempt) _model.Record = UpgradePlanner.Abandon(_model.Record);
        _model.Plan("q1");

        for (int round = 0; round < 100; round++)
        {
            _model.Hear(report);
            _model.Advance();
            foreach (ModelMachine other in _model.Machines.Where(one => one != tried)) other.Step();
        }

        Assert.Equal(["q1"], _model.Switches);
        _model.Settle();
        Assert.Equal(UpgradePhase.Ended, _model.Record.Phase);
    }

    [Fact]
    public void Queen_that_died_on_trial_can_be_skipped()
    {
        _model.Machines.AddRange([new(_model, [new("q3", true)]), new(_model, [new("q4", true)])]);
        RunUntilTrial().CutPower();
        _model.Plan("q1");
        _model.Settle();
        Assert.Equal(UpgradePhase.Ended, _model.Record!.Phase);
    }

    [Fact]
    public void Continued_upgrade_leaves_out_what_its_plan_left_out()
    {
        RunUntilTrial("d3");
        _model.Plan();
        _model.Settle();
        Assert.Equal(["q1", "q2", "q0"], _model.Switches);
    }

    [Fact]
    public void Skipped_machine_is_upgraded_by_the_next_plan()
    {
        _model.Plan("d2");
        _model.Settle();
        _model.Plan();
        _model.Settle();
        Assert.Equal(["q1", "q0", "d3", "q2"], _model.Switches);
    }

    [Fact]
    public void Late_stop_leaves_a_finished_upgrade_successful()
    {
        _model.Plan();
        _model.Settle();
        Assert.Null(UpgradePlanner.Stop(_model.Record!, "no progress").Problem);
    }

    [Fact]
    public void Two_programs_for_one_architecture_are_refused()
    {
        Executable[] programs = [new(Executable.Amd64, UpgradeModel.Old, 1), .. UpgradeModel.Wish.Programs];
        Assert.False((UpgradeModel.Wish with { Programs = programs }).IsValid);
    }

    [Fact]
    public void Skipped_drone_cannot_hold_up_the_others()
    {
        _model.Plan("d3");
        MemberHealth[] members = _model.Members;
        foreach (ModelMachine machine in _model.Machines.SkipLast(1)) _model.Hear(ReportOf(machine));
        _model.Hear(ReportOf(_model.Machines[3]) with { Stage = SwitchStage.Switching });
        Assert.Equal(UpgradePhase.Ended, UpgradePlanner.Advance(UpgradePlanner.Start(_model.Record!, "backup"), members).Record!.Phase);
    }

    [Fact]
    public void Stopped_upgrade_ends_once_all_have_the_program_from_a_package()
    {
        _model.Machines[1].Breaks = true;
        _model.Plan();
        _model.Settle();
        _model.Plan();
        Assert.True(_model.Record!.IsUnfinished());
        _model.Machines.ForEach(one => _model.Hear(ReportOf(one) with { Problem = "has the Debian package" }));
        Assert.False(UpgradePlanner.Advance(UpgradePlanner.Start(_model.Record, "backup"), _model.Members).Record!.IsUnfinished());
    }

    [Fact]
    public void Drone_of_a_release_that_never_reports_keeps_the_upgrade_unfinished()
    {
        _model.Plan();
        foreach (ModelMachine machine in _model.Machines.SkipLast(1)) _model.Hear(ReportOf(machine));
        UpgradeView view = UpgradePlanner.Advance(UpgradePlanner.Start(_model.Record!, "backup"), _model.Members);
        Assert.StartsWith("d3: has not reported", view.Waiting, StringComparison.Ordinal);
    }

    [Fact]
    public void Forty_machines_switch_once_each()
    {
        while (_model.Machines.Count < 40) _model.Join();
        _model.Plan();
        _model.Settle();
        Assert.Equal((UpgradePhase.Ended, 40), (_model.Record!.Phase, _model.Switches.Count));
    }

    private MachineReport ReportOf(ModelMachine machine) =>
        new(_model.Record!.Attempt, "ticket", machine.Members, Executable.Amd64, "", UpgradeModel.New, SwitchStage.Idle);

    /// <summary>Returns q1, which looks healthy with the new program and may still go back.</summary>
    private ModelMachine RunUntilTrial(params string[] skipped)
    {
        ModelMachine first = _model.Machines[1];
        _model.Plan(skipped);
        for (int round = 0; round < 100 && first.Running != UpgradeModel.New; round++)
        {
            _model.Advance();
            _model.Machines.ForEach(one => one.Step());
        }
        Assert.True(first is { IsOnTrial: true, IsHealthy: true });
        return first;
    }
}
