using Hive.Drone.Tests.Support;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

[Collection("built-in")]
public sealed class ProbeTimeoutTests(BuiltInEngine engine)
{
    [Fact]
    public async Task Probe_that_times_out_leaves_no_zombie_if_the_first_process_reaps_none()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);

        // Each probe first writes the zombies that it sees to the container's log.
        const string Script = "echo zombies $(cat /proc/[0-9]*/stat | grep -c ') Z ') >/proc/1/fd/1; sleep 10000; true";
        var probe = new Objects.Probe { Exec = new() { Command = ["sh", "-c", Script] }, PeriodSeconds = 1, TimeoutSeconds = 2 };
        drone.Queens.Put(TestPods.Shell("slow", "exec sleep 600", main => main with { Image = engine.Shell, ReadinessProbe = probe }));

        string log = await drone.LogAsync("slow/main", lines: 3);

        Assert.All(log.Split('\n', StringSplitOptions.RemoveEmptyEntries), line => Assert.Equal("zombies 0", line));
    }
}
