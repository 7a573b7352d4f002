using System.Net.Sockets;
using System.Text;
using Hive.Drone.Runtimes.Docker;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes;

[Collection("containerd")]
public sealed class PausedContainerdTests(ContainerdEngine engine)
{
    [Fact]
    public async Task Probe_that_the_engine_does_not_run_is_no_failure()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        var probe = new Probe { Exec = new() { Command = ["sh", "-c", ":"] }, PeriodSeconds = 1, TimeoutSeconds = 5, FailureThreshold = 1 };
        drone.Queens.Put(TestPods.Shell("pod", "exec sleep 600", c => c with { Image = engine.Shell, LivenessProbe = probe }));
        await drone.UntilAsync("ready", () => IsReady(drone, "pod"));

        await engine.SignalAsync("STOP");
        try
        {
            await drone.UntilAsync("the probe has no result", () => drone.Queens.HasEventThatSays("Liveness probe errored"));
        }
        finally
        {
            await engine.SignalAsync("CONT");
        }

        drone.Queens.Put(TestPods.Shell("later", "exec sleep 600", c => c with { Image = engine.Shell }));
        await drone.UntilAsync("the engine works again", () => IsReady(drone, "later"));
        Assert.True(Of(drone, "pod") is { RestartCount: 0, Ready: true });
    }

    [Fact]
    public async Task Drone_that_has_used_containerd_starts_without_it_and_waits()
    {
        string socket = engine.Socket + ".late";
        File.CreateSymbolicLink(socket, engine.Socket);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, socket);
        await drone.StopAsync();
        File.Delete(socket);

        await drone.StartAgainAsync();

        await drone.UntilAsync("not ready", () => LateDockerTests.ReadyOf(drone)?.Message == "the container runtime does not answer");
        drone.Queens.Put(TestPods.Shell("pod", "exec sleep 600", c => c with { Image = engine.Shell }));
        File.CreateSymbolicLink(socket, engine.Socket);
        await drone.UntilAsync("the pod is ready", () => IsReady(drone, "pod"));
    }
}

[Collection("engine")]
public sealed class LateDockerTests(DockerEngine engine) : IDisposable
{
    private readonly string _socket = Path.Combine(Path.GetTempPath(), $"hive-late-{Path.GetRandomFileName()}");

    [Fact]
    public async Task Drone_that_has_used_Docker_waits_for_it()
    {
        File.CreateSymbolicLink(_socket, engine.Socket);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", _socket);
        await drone.StopAsync();
        File.Delete(_socket);

        await drone.StartAgainAsync();

        Assert.Equal("docker", drone.Daemon.RuntimeName);
        await drone.UntilAsync("not ready", () => ReadyOf(drone)?.Message == "the container runtime does not answer");
        File.CreateSymbolicLink(_socket, engine.Socket);
        await drone.UntilAsync("ready", () => ReadyOf(drone)?.Status == "True");
        Assert.Matches(@"^docker://\d", drone.Queens.Node!.Status.NodeInfo.ContainerRuntimeVersion);
    }

    [Theory]
    [InlineData(true, "process")]
    [InlineData(false, "docker")]
    public async Task Drone_changes_to_a_new_Docker_only_if_it_has_no_containers(bool hasPod, string runtime)
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", _socket);
        if (hasPod) drone.Queens.Put(TestPods.Shell("pod", "exec sleep 600"));
        await drone.UntilAsync("ready", () => !hasPod || IsReady(drone, "pod"));
        await drone.StopAsync();
        File.CreateSymbolicLink(_socket, engine.Socket);

        await drone.StartAgainAsync();

        Assert.Equal(runtime, drone.Daemon.RuntimeName);
    }

    [Fact]
    public async Task Request_is_repeated_in_the_API_version_that_the_engine_demands()
    {
        await using var listener = MockServer.Unix(_socket);
        using var connection = new EngineConnection(_socket);

        Task<EngineAnswer<string>> asked =
            connection.AskAsync(async (client, end) => (await client.System.GetVersionAsync(end)).Version, CancellationToken.None);

        Assert.StartsWith("GET /v1.40/", await AnswerAsync(listener, "400 Bad Request",
            """{"message":"client version 1.40 is too old. Minimum supported API version is 1.44, please upgrade your client"}"""));
        Assert.StartsWith("GET /v1.44/", await AnswerAsync(listener, "200 OK", """{"Version":"29.0.0"}"""));
        Assert.Equal("29.0.0", (await asked).Value);
    }

    public void Dispose() => File.Delete(_socket);

    internal static NodeCondition? ReadyOf(DroneUnderTest drone) => drone.Queens.Node?.Status.Conditions.First(c => c.Type == "Ready");

    /// <summary>Returns the request.</summary>
    internal static async Task<string> AnswerAsync(MockServer listener, string status, string body)
    {
        using Socket client = await listener.NextAsync();
        byte[] request = new byte[4096];
        int length = await client.ReceiveAsync(request);
        await client.SendAsync(Encoding.ASCII.GetBytes(
            $"HTTP/1.1 {status}\r\nContent-Type: application/json\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n{body}"));
        return Encoding.ASCII.GetString(request, 0, length);
    }
}
