using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Platform.Loops;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class PendingWorkTests
{
    [Fact]
    public void Work_is_overdue_from_its_deadline_until_its_end()
    {
        var pending = new PendingWork();
        using IDisposable slow = pending.Begin(() => "the pull", TimeSpan.FromHours(1));
        using (pending.Begin(() => "the probe", LoopLimits.CheckEvery))
        {
            Assert.Null(pending.Check());
            Assert.Equal("the probe has not ended within 10 s", pending.Check());
        }

        Assert.Null(pending.Check());
    }

    [Fact]
    public void Long_grace_period_is_no_hang()
    {
        TimeSpan grace = TimeSpan.FromDays(1);
        var stop = new Order.StopContainer(new("pod"), 1, "main", "id", Signal: null, HostTime.Zero + grace);

        Assert.True(OrderDeadline.Of(stop, HostTime.Zero) > grace);
    }

    [Fact]
    public async Task Report_that_hangs_in_a_real_drone_is_a_trouble()
    {
        var clock = new FakeTimeProvider();
        var loops = new LoopSupervisor(clock);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(loops: loops);
        var gate = new TaskCompletionSource();
        drone.Queens.ReportGate = gate.Task;

        drone.Queens.Put(TestPods.Shell("web", "exec sleep 600"));

        await drone.UntilAsync("the trouble", () =>
        {
            clock.Advance(LoopLimits.CheckEvery);
            return loops.Report().Any(loop => loop.Trouble == "the report of the pods' status has not ended within 120 s");
        });
        gate.SetResult();
    }
}
