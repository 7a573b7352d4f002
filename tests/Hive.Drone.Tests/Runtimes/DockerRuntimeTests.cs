using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>Tests for all engines, and tests that only a Docker engine needs.</summary>
[Collection("engine")]
public sealed class DockerRuntimeTests(DockerEngine engine) : EngineRuntimeTests(engine)
{
    /// <summary>
    /// If an engine is killed while it starts a container, it does not know later that the
    /// container runs.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Container_that_the_engine_no_longer_knows_is_killed(bool removed)
    {
        var own = new DockerEngine();
        await own.InitializeAsync();
        try
        {
            await using DroneUnderTest drone = await DroneUnderTest.StartAsync("docker", own.Socket);
            drone.Queens.Put(TestPods.Web("web"));
            await drone.UntilAsync("ready", () => IsReady(drone, "web"));
            string container = Of(drone, "web")!.ContainerID["docker://".Length..];
            int[] lost = ProcessesOf(container);
            Assert.NotEmpty(lost);
            if (removed) await drone.StopAsync();

            await own.KillAsync();
            await own.ForgetStartAsync(container);
            Assert.Equal(lost, ProcessesOf(container));
            if (removed) drone.Queens.Delete("web", 0);
            await own.StartAsync();
            if (removed) await drone.StartAgainAsync();

            if (removed) await drone.UntilAsync("removed", () => drone.Queens.Removed.Contains("web"));
            else await drone.UntilAsync("what was lost is dead", () => !lost.Intersect(ProcessesOf(container)).Any());
            Assert.Empty(lost.Intersect(ProcessesOf(container)));
            if (!removed) await drone.UntilAsync("ready again", () => IsReady(drone, "web"));
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    /// <summary>The drone does not know that the container runs, and cannot ask the engine.</summary>
    [Fact]
    public async Task Unique_pod_that_started_while_the_engine_crashed_ends_with_its_session()
    {
        await using var way = new EngineWay(engine.Socket);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("docker", way.Socket, hasShortSession: true);
        // The second start is that of the container, after that of the sandbox.
        Task lost = way.LoseAnswerToStartAsync(2);
        Pod only = TestPods.Web("only");
        drone.Queens.Put(only with { Metadata = only.Metadata with { Annotations = StringMap.Of(("hive.io/unique", "true")) } });
        await lost.WaitAsync(Poll.Limit);
        try
        {
            string container = Assert.Single(await engine.RunningOfAsync("only", "web"));
            Assert.NotEmpty(ProcessesOf(container));

            drone.Queens.Unreachable = true;
            await drone.UntilAsync("its program is dead", () => ProcessesOf(container).Length == 0);
        }
        finally
        {
            // Without its engine, the drone's disposal would fail too, and hide the first failure.
            way.Mend();
        }
        drone.Queens.Unreachable = false;
        await drone.UntilAsync("it is back under a new session", () => IsReady(drone, "only"));
    }

    /// <summary>The running processes of a container, from its control group.</summary>
    private static int[] ProcessesOf(string container)
    {
        var found = new List<int>();
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), out int process)) continue;
            try
            {
                if (File.ReadAllText(Path.Combine(folder, "cgroup")).Contains(container, StringComparison.Ordinal)
                    && !File.ReadAllText(Path.Combine(folder, "stat")).Contains(") Z", StringComparison.Ordinal))
                {
                    found.Add(process);
                }
            }
            catch (IOException)
            {
                // The process has ended meanwhile.
                continue;
            }
        }
        return [.. found.Order()];
    }

}
