using Hive.Upgrades;
using Xunit;

namespace Hive.Api.Tests.Upgrades;

public sealed class UpgradeModelTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void Seeded_faults_end_healthy_and_the_same_command_finishes(int queens) => Assert.All(Enumerable.Range(0, 60), seed =>
    {
        var random = new Random(seed);
        var model = new UpgradeModel(queens) { LosesMessage = () => random.Next(10) == 0 };
        model.Machines[random.Next(model.Machines.Count)].Breaks = seed % 3 == 0;
        model.Plan();
        for (int steps = random.Next(500 * queens); steps > 0; steps--) Disturb(model, random, queens);

        model.LosesMessage = () => false;
        model.Machines.ForEach(one => one.Boot());
        model.Settle(hasCommand: false);
        Assert.All(model.Machines, one => Assert.True(one.IsHealthy));

        model.Machines.ForEach(one => (one.Breaks, one.IsFull) = (false, false));
        model.Plan();
        model.Settle();
        Assert.Equal(UpgradePhase.Ended, model.Record!.Phase);
        Assert.All(model.Machines, one => Assert.True(one.IsClean && one.Running == UpgradeModel.New));
    });

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Power_cut_after_any_step_ends_healthy(int queens, bool isBroken) => Assert.All(Enumerable.Range(0, 100), cut =>
    {
        var model = new UpgradeModel(queens);
        model.Machines[0].Breaks = isBroken;
        model.Plan();
        for (int round = 0; round < cut; round++)
        {
            model.Advance();
            model.Machines.ForEach(one => one.Step());
        }
        model.Machines.ForEach(one => one.CutPower());
        model.Machines.ForEach(one => one.Boot());
        model.Settle();

        Assert.Equal(isBroken ? UpgradePhase.Stopped : UpgradePhase.Ended, model.Record!.Phase);
        Assert.Equal(isBroken, model.Record.IsUnfinished());
        Assert.All(model.Machines, one => Assert.True(one is { IsHealthy: true, IsClean: true }));
    });

    [Fact]
    public void Leader_is_the_last_queen()
    {
        var model = new UpgradeModel(3) { Leader = 1 };
        model.Plan();
        model.Settle();
        Assert.Equal(["q0", "q2", "q1", "d3"], model.Switches);
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 5)]
    public void Skipping_a_dead_queen_never_costs_the_majority(int queens, int switches)
    {
        var model = new UpgradeModel(queens);
        model.Machines[1].CutPower();
        model.Plan("q1");
        model.Settle();
        Assert.Equal(switches, model.Switches.Count);
    }

    [Fact]
    public void Old_record_switches_nothing_without_a_command()
    {
        var model = new UpgradeModel(1);
        model.Machines[0].Breaks = true;
        model.Plan();
        List<UpgradeRecord> past = [];
        model.LosesMessage = () =>
        {
            past.Add(model.Record!);
            return false;
        };
        model.Settle();
        model.LosesMessage = () => false;
        Assert.Contains(past, record => record.Machines.Any(one => one.Goal == SwitchStage.Done));

        foreach (UpgradeRecord record in past.Distinct())
        {
            model.Record = record;
            model.Settle(hasCommand: false);
        }

        Assert.Single(model.Switches);
    }

    [Fact]
    public void Machine_without_a_file_for_its_processor_holds_up_all()
    {
        UpgradeWish wish = UpgradeModel.Wish with { Programs = [new(Executable.Arm64, UpgradeModel.New, 1)] };
        var model = new UpgradeModel(1) { Record = UpgradePlanner.Plan(null, wish, "a", 4) };
        model.Settle();
        Assert.Empty(model.Switches);
        Assert.Contains("d1: needs a file for amd64", UpgradePlanner.Obstacles(model.Record!, model.Members));
    }

    [Fact]
    public void Withdrawn_plan_keeps_the_level_and_backup_of_a_stopped_upgrade()
    {
        UpgradeRecord first = UpgradePlanner.Start(UpgradePlanner.Plan(null, UpgradeModel.Wish, "a", 4)!, "first");
        UpgradeRecord again = UpgradePlanner.Plan(UpgradePlanner.Stop(first, "broken"), UpgradeModel.Wish, "b", 5)!;

        Assert.True(UpgradePlanner.Stop(again, "withdrawn") is { Phase: UpgradePhase.Stopped, Level: 4, Problem: "broken" });
        Assert.Equal("first", UpgradePlanner.Start(again, "second").Backup);
    }

    [Fact]
    public void Only_a_whole_executable_is_accepted()
    {
        byte[] file = File.ReadAllBytes("/bin/sh");
        Assert.Null(Executable.Examine(file, file.Length, out _));
        Assert.Contains("cut short", Executable.Examine(file, file.Length / 2, out _), StringComparison.Ordinal);
        Assert.Contains("no executable", Executable.Examine([], 0, out _), StringComparison.Ordinal);
        Assert.Contains("apt install", Executable.Examine("!<arch>\n"u8, 8, out _), StringComparison.Ordinal);
    }

    private static void Disturb(UpgradeModel model, Random random, int queens)
    {
        ModelMachine machine = model.Machines[random.Next(model.Machines.Count)];
        switch (random.Next(400))
        {
            case < 5: machine.CutPower(); break;
            case < 35: machine.Boot(); break;
            case < 45: machine.IsFull = random.Next(8) == 0; break;
            case < 55: model.Plan(); break;
            case < 60: model.Leader = random.Next(queens); break;
            case 60: model.Join(); break;
            case 61: model.Record = UpgradePlanner.Abandon(model.Record!); break;
            case < 130: model.Advance(); break;
            default: machine.Step(); break;
        }
    }
}
