using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>A real engine stops answering, while its containers run on.</summary>
public abstract class EngineOutageTests(IContainerEngine engine)
{
    /// <summary>Containers outlive their engine. From some moment on it is gone for this drone, or hangs.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Unique_pod_ends_with_its_session_even_if_the_engine_does_not_respond(bool hangs)
    {
        await using var way = new EngineWay(engine.Socket);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, way.Socket, hasShortSession: true);
        drone.Queens.Put(TestPods.Web("other"));
        Pod only = TestPods.Web("only");
        drone.Queens.Put(only with { Metadata = only.Metadata with { Annotations = StringMap.Of(("hive.io/unique", "true")) } });
        await drone.UntilAsync("both ready", () => IsReady(drone, "only") && IsReady(drone, "other"));
        string at = $"http://{drone.Queens.StatusOf("only").PodIP}:8080/", otherAt = $"http://{drone.Queens.StatusOf("other").PodIP}:8080/";
        using var http = new HttpClient();
        Assert.Equal("only\n", await http.GetStringAsync(at));

        if (hangs) way.Block();
        else await way.CutAsync();
        drone.Queens.Unreachable = true;
        await drone.UntilAsync("its program is dead", async () => !await AnswersAsync(http, at));
        Assert.True(await AnswersAsync(http, otherAt));

        if (hangs) await way.CutAsync();
        way.Mend();
        drone.Queens.Unreachable = false;
        await drone.UntilAsync("it is back under a new session",
            async () => IsReady(drone, "only") && await AnswersAsync(http, $"http://{drone.Queens.StatusOf("only").PodIP}:8080/"));
    }

    [Fact]
    public async Task Pod_gets_its_grace_period_after_a_short_outage_of_the_engine()
    {
        await using var way = new EngineWay(engine.Socket);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, way.Socket);
        drone.Queens.Put(TestPods.Web("web"));
        await drone.UntilAsync("ready", () => IsReady(drone, "web"));
        await way.CutAsync();
        drone.Queens.Delete("web", 30);
        await drone.UntilAsync("the stop is ordered", () => drone.Queens.HasEvent("Killing"));
        way.Mend();
        await drone.UntilAsync("removed", () => drone.Queens.Removed.Contains("web"));
        ContainerStateTerminated ended = drone.Queens.History.SelectMany(status => status.ContainerStatuses)
            .Select(container => container.State.Terminated).OfType<ContainerStateTerminated>().First();
        Assert.NotEqual(137, ended.ExitCode);
    }

    private static async Task<bool> AnswersAsync(HttpClient http, string address)
    {
        try
        {
            await http.GetStringAsync(address);
            return true;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}

[Collection("engine")]
public sealed class DockerOutageTests(DockerEngine engine) : EngineOutageTests(engine);

[Collection("containerd")]
public sealed class ContainerdOutageTests(ContainerdEngine engine) : EngineOutageTests(engine);
