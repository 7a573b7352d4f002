using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>The outage suite must reject the harm that it exists to find.</summary>
public sealed class PromisesTests
{
    /// <param name="faults">Troubles with their machines. Each lasts from second 100 to 200.</param>
    [Theory]
    [InlineData("QueenKilled:1 QueenKilled:2 QueenKilled:3", HarmKind.FailedPage, 1, 110, false)]
    [InlineData("QueenKilled:1 QueenKilled:2 QueenKilled:3", HarmKind.FailedOrder, 1, 110, false)]
    [InlineData("QueenKilled:1 QueenKilled:2 QueenKilled:3", HarmKind.Restart, 2, 110, false)]
    [InlineData("Unplugged:2", HarmKind.Restart, 2, 110, false)]
    [InlineData("Unplugged:2", HarmKind.Replacement, 2, 110, false)]
    [InlineData("Unplugged:2", HarmKind.FailedJobPod, 2, 110, false)]
    [InlineData("PowerOff:3", HarmKind.FailedPage, 1, 110, true)]
    [InlineData("PowerOff:3", HarmKind.FailedPage, 1, 130, false)]
    [InlineData("PowerOff:3", HarmKind.FailedOrder, 1, 130, false)]
    [InlineData("PowerOff:3 QueenKilled:2", HarmKind.FailedPage, 1, 130, true)]
    [InlineData("PowerOff:3 DroneKilled:1", HarmKind.FailedPage, 1, 130, true)]
    [InlineData("PowerOff:2", HarmKind.FailedOrder, 1, 130, true)]
    [InlineData("PowerOff:2", HarmKind.FailedOrder, 1, 260, false)]
    [InlineData("PowerOff:2", HarmKind.Restart, 2, 130, true)]
    [InlineData("PowerOff:2", HarmKind.Restart, 1, 130, false)]
    [InlineData("PowerOff:2", HarmKind.Replacement, 2, 130, false)]
    [InlineData("PowerOff:2", HarmKind.OpenPolicy, 2, 201, false)]
    [InlineData("PowerOff:2 DiskFull:2", HarmKind.LostRow, 2, 130, false)]
    [InlineData("DiskFull:2", HarmKind.Crash, 2, 130, false)]
    [InlineData("DroneKilled:2", HarmKind.FailedPage, 2, 110, false)]
    [InlineData("EngineFrozen:2", HarmKind.Restart, 2, 130, false)]
    [InlineData("EngineKilled:2", HarmKind.Restart, 2, 130, false)]
    [InlineData("FirewallFlushed:2", HarmKind.OpenPolicy, 2, 210, true)]
    [InlineData("FirewallFlushed:2", HarmKind.OpenPolicy, 2, 230, false)]
    [InlineData("ClockAhead:1", HarmKind.FailedOrder, 1, 110, false)]
    [InlineData("DiskStalled:1", HarmKind.FailedPage, 3, 110, false)]
    [InlineData("DiskStalled:2", HarmKind.Restart, 2, 110, false)]
    [InlineData("InboundCut:3", HarmKind.FailedPage, 1, 130, false)]
    [InlineData("ShuttingDown:3", HarmKind.FailedPage, 1, 130, false)]
    public void Harm_is_allowed_only_if_a_fault_explains_it(string faults, HarmKind kind, int machine, int second, bool isAllowed)
    {
        Fault[] parsed =
            [.. faults.Split(' ').Select(word => new Fault(Enum.Parse<Trouble>(word[..^2]), word[^1] - '0', Seconds(100, 200)))];

        Assert.Equal(isAllowed, new Promises(parsed, Runtime.Containerd).Allow(new Harm(kind, machine, Seconds(second, second), "")));
    }

    [Theory]
    [InlineData(240, true)]
    [InlineData(250, false)]
    public void Flushed_firewall_may_stay_open_until_its_drone_is_back(int second, bool isAllowed)
    {
        Fault[] faults = [new(Trouble.DroneKilled, 2, Seconds(90, 200)), new(Trouble.FirewallFlushed, 2, Seconds(100, 100))];

        Assert.Equal(isAllowed, new Promises(faults, Runtime.Process).Allow(new Harm(HarmKind.OpenPolicy, 2, Seconds(second, second), "")));
    }

    [Theory]
    [InlineData(Trouble.PowerOff, 90, false)]
    [InlineData(Trouble.PowerOff, 290, true)]
    [InlineData(Trouble.PowerOff, 301, false)]
    [InlineData(Trouble.QueenKilled, 150, false)]
    public void Order_may_fail_only_between_its_fault_and_the_recovery(Trouble trouble, int second, bool isAllowed)
    {
        var promises = new Promises([new Fault(trouble, 2, Seconds(100, 200))], Runtime.Process);
        var harm = new Harm(HarmKind.FailedOrder, 1, Seconds(second, second), "");

        Assert.Equal(isAllowed, promises.AllowUntil(harm, healthy: TimeSpan.FromSeconds(300)));
    }

    [Theory]
    [InlineData(Trouble.DiskStalled)]
    [InlineData(Trouble.DiskReadOnly)]
    [InlineData(Trouble.DiskFull)]
    [InlineData(Trouble.Paused)]
    [InlineData(Trouble.PortCut)]
    public void Fault_of_a_queen_excuses_no_harm_to_pods(Trouble trouble)
    {
        var promises = new Promises([new Fault(trouble, 2, Seconds(100, 200), Parts.Queen)], Runtime.Process);

        Assert.DoesNotContain(Enum.GetValues<HarmKind>(), kind => promises.Allow(new Harm(kind, 2, Seconds(101, 101), "")));
    }

    [Theory]
    [InlineData(3, 117, 0)]
    [InlineData(3, 118, 1)]
    [InlineData(1, 118, 0)]
    public void Requests_at_other_machines_may_fail_ten_seconds_longer_than_after_a_power_cut(int machine, int second, int broken)
    {
        var measured = new Measurement(Machine: 1, Seconds(100, 125), LastProblem: TimeSpan.FromSeconds(107), Command: TimeSpan.Zero);
        var table = new CostTable();
        table.Add(new Situations.PowerOff(), Role.Leader, Cost.Of(measured, []));

        var cost = Cost.Of(measured, [new Harm(HarmKind.FailedPage, machine, Seconds(second, second + 5), "")]);

        Assert.Equal(broken, table.Add(new Situations.Pause(), Role.Leader, cost).Count);
    }

    [Theory]
    [InlineData(Trouble.PowerOff, 2, 110, true)]
    [InlineData(Trouble.PowerOff, 134, 110, false)]
    [InlineData(Trouble.PowerOff, 2, 300, false)]
    [InlineData(Trouble.Unplugged, 2, 110, false)]
    public void Drone_may_end_on_a_read_only_disk_only_by_refusing_its_start(Trouble before, int exitCode, int second, bool isAllowed)
    {
        Fault[] faults = [new(before, 1, Seconds(90, 99)), new(Trouble.DiskReadOnly, 1, Seconds(100, 200))];
        var crash = new Harm(HarmKind.Crash, 1, Seconds(second, second), $"its drone ended with {exitCode}");

        Assert.Equal(isAllowed, new Promises(faults, Runtime.Process).Allow(crash));
    }

    private static Period Seconds(int from, int until) => new(TimeSpan.FromSeconds(from), TimeSpan.FromSeconds(until));
}
