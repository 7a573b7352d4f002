using Hive.Upgrades;
using Xunit;

namespace Hive.Api.Tests.Upgrades;

/// <summary>A cluster under <see cref="UpgradePlanner"/>, with the checks that must hold at each step.</summary>
internal sealed class UpgradeModel
{
    public static readonly string Old = new('0', 64), New = new('1', 64);
    public static readonly UpgradeWish Wish =
        new([new(Executable.Amd64, New, 1)], [], new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1)));

    private int _ids;

    public UpgradeModel(int queens)
    {
        for (int at = 0; at < queens; at++)
        {
            Machines.Add(new(this, at == 1 ? [new("q1", true)] : [new($"q{at}", true), new($"d{at}", false)]));
        }
        Join();
    }

    public List<ModelMachine> Machines { get; } = [];
    public List<string> Switches { get; } = [];
    public UpgradeRecord? Record { get; set; }
    public int Leader { get; set; }
    public Func<bool> LosesMessage { get; set; } = () => false;

    public MemberHealth[] Members =>
    [
        .. Machines.SelectMany((machine, at) => machine.Members.Select(
            member => new MemberHealth(member, machine.IsHealthy ? null : "down", member.IsQueen, member.IsQueen && at == Leader))),
    ];

    private bool HasMajority => Machines.Where(one => one.Members[0].IsQueen).Sum(one => one.IsHealthy ? 1 : -1) > 0;
    private bool IsActive => Record?.NeedsMachines(default) == true;

    public string NewId() => $"{++_ids}";

    public void Join() => Machines.Add(new(this, [new($"d{Machines.Count}", false)]));

    public void Plan(params string[] skipped) => Record = UpgradePlanner.Plan(Record, Wish with { Skipped = skipped }, NewId(), 4);

    /// <summary>One request of the command.</summary>
    public void Advance()
    {
        if (!HasMajority || !IsActive) return;
        Record = UpgradePlanner.Advance(UpgradePlanner.Start(Record!, "backup"), Members).Record!;
        if (Record.IsUnfinished()) return;
        // The format level rises now.
        Assert.All(Machines.Where(one => !Record.Skips(one.Members[0])),
            one => Assert.True(one is { IsHealthy: true, IsOnTrial: false } && one.Running == New));
    }

    public MachineOrder? Hear(MachineReport report)
    {
        if (!HasMajority || LosesMessage()) return null;
        if (IsActive) Record = UpgradePlanner.Hear(Record!, report);
        if (LosesMessage()) return null;
        return IsActive ? UpgradePlanner.OrderFor(Record!, report, Members) : new("");
    }

    public void CheckSwitch(ModelMachine machine)
    {
        Switches.Add(machine.Members[0].Name);
        Assert.Equal(UpgradePhase.Running, Record!.Phase);
        Assert.All(Machines, one => Assert.True(Record.Skips(one.Members[0]) || one is { IsHealthy: true, IsOnTrial: false }));
    }

    /// <summary>Runs without new faults for long enough that everything ends.</summary>
    public void Settle(bool hasCommand = true)
    {
        for (int round = 0; round < 30 * Machines.Count; round++)
        {
            if (hasCommand) Advance();
            Machines.ForEach(one => one.Step());
        }
    }
}
