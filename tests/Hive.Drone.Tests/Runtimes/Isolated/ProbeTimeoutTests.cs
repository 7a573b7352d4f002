using Hive.Drone.Tests.Support;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

[Collection("built-in")]
public sealed class ProbeTimeoutTests(BuiltInEngine engine)
{
    [Fact]
    public async Task Probe_that_times_out_runs_no_further_command()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);

        const string Script = "echo began >/proc/1/fd/1; sleep 10000; echo went on >/proc/1/fd/1";
        var probe = new Objects.Probe { Exec = new() { Command = ["sh", "-c", Script] }, PeriodSeconds = 1, TimeoutSeconds = 2 };
        drone.Queens.Put(TestPods.Shell("slow", "exec sleep 600", main => main with { Image = engine.Shell, ReadinessProbe = probe }));

        string log = await drone.LogAsync("slow/main", lines: 3);

        Assert.All(log.Split('\n', StringSplitOptions.RemoveEmptyEntries), line => Assert.Equal("began", line));
    }
}
