using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>
/// Real containers of a real engine under a real drone; only the queens are in memory. Nothing is pulled from anywhere. The same holds for
/// each engine.
/// </summary>
public abstract class EngineRuntimeTests(IContainerEngine engine)
{
    [Fact]
    public async Task Pod_survives_a_restart_of_the_drone_and_is_removed_completely()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Put(TestPods.Web("web-a"));
        drone.Queens.Put(TestPods.Web("web-b"));
        await drone.UntilAsync("both ready", () => IsReady(drone, "web-a") && IsReady(drone, "web-b"));
        using var http = new HttpClient();
        foreach (string name in new[] { "web-a", "web-b" })
        {
            Assert.Equal(name + "\n", await http.GetStringAsync($"http://{drone.Queens.StatusOf(name).PodIP}:8080/"));
        }
        ContainerStatus before = Of(drone, "web-a")!;
        Assert.StartsWith(engine.Runtime + "://", before.ContainerID, StringComparison.Ordinal);
        Assert.StartsWith(engine.Runtime + "://sha256:", before.ImageID, StringComparison.Ordinal);
        string log = await drone.LogAsync("web-a/web?tailLines=1", 1);
        Assert.Equal("sample-web listens on port 8080\n", log);

        await drone.StopAsync();
        Assert.Equal("web-b\n", await http.GetStringAsync($"http://{drone.Queens.StatusOf("web-b").PodIP}:8080/"));
        await drone.StartAgainAsync();
        drone.Queens.Delete("web-b", 2);
        await drone.UntilAsync("one removed", () => drone.Queens.Removed.Contains("web-b"));
        Assert.Equal((before.ContainerID, 0, true),
            (Of(drone, "web-a")!.ContainerID, Of(drone, "web-a")!.RestartCount, IsReady(drone, "web-a")));
    }

    [Fact]
    public async Task Log_of_a_container_with_a_terminal_can_be_read()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Pod web = TestPods.Web("terminal");
        drone.Queens.Put(web with { Spec = web.Spec with { Containers = [web.Spec.Containers[0] with { Tty = true }] } });
        await drone.UntilAsync("ready", () => IsReady(drone, "terminal"));
        string log = await drone.LogAsync("terminal/web", 1);
        // containerd leaves out the carriage return that a terminal adds.
        Assert.Equal("sample-web listens on port 8080\n", log.Replace("\r", "", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Unique_pod_with_a_start_delayed_past_its_session_needs_a_new_order()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket, hasShortSession: true);
        await HeldUpStart.IsVoidAsync(drone, TestPods.Web("only"));
    }

    [Fact]
    public async Task Missing_command_gives_ContainerCannotRun_and_a_back_off()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Put(
            TestPods.Of("broken", [new Container { Name = "main", Image = "hive.io/sample-web:1", Command = ["/no-such-program"] }]));
        await drone.UntilAsync("crash loop", () => Of(drone, "broken")?.State.Waiting?.Reason == "CrashLoopBackOff");
        ContainerStateTerminated ended = Of(drone, "broken")!.LastState.Terminated!;
        Assert.Equal(("ContainerCannotRun", 127), (ended.Reason, ended.ExitCode));
    }

    [Fact]
    public async Task Image_that_must_not_be_pulled_has_another_reason_than_a_failed_pull()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        drone.Queens.Put(
            TestPods.Of("never", [new Container { Name = "main", Image = "example.invalid/none:1", ImagePullPolicy = "Never" }]));
        drone.Queens.Put(TestPods.Of("pulls", [new Container { Name = "main", Image = "127.0.0.1:1/none:1" }]));
        await drone.UntilAsync("never", () => Of(drone, "never")?.State.Waiting?.Reason == "ErrImageNeverPull");
        await drone.UntilAsync("pull", () => drone.Queens.History.SelectMany(status => status.ContainerStatuses)
            .Any(container => container is { Image: "127.0.0.1:1/none:1", State.Waiting.Reason: "ErrImagePull" }));
        await drone.UntilAsync("back-off", () => Of(drone, "pulls")?.State.Waiting?.Reason == "ImagePullBackOff");
        Assert.Contains("connection refused", Of(drone, "pulls")!.State.Waiting!.Message, StringComparison.Ordinal);
    }
}
