using System.Net.Sockets;
using Hive.Drone.Runtimes.Docker;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>The runtime "auto" on a machine with containerd and without Docker.</summary>
[Collection("containerd")]
public sealed class AutomaticContainerdTests(ContainerdEngine engine) : IDisposable
{
    private readonly string _socket = Path.Combine(Path.GetTempPath(), $"hive-auto-{Path.GetRandomFileName()}");

    [Fact]
    public async Task New_drone_takes_containerd_and_keeps_it_while_it_is_away()
    {
        File.CreateSymbolicLink(_socket, engine.Socket);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", _socket, hasPodNetwork: true);
        Assert.Equal("containerd", drone.Daemon.RuntimeName);
        await drone.StopAsync();
        File.Delete(_socket);

        await drone.StartAgainAsync();

        Assert.Equal("containerd", drone.Daemon.RuntimeName);
    }

    [Fact]
    public async Task Drone_that_has_used_the_process_runtime_keeps_it()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", _socket, hasPodNetwork: true);
        await drone.StopAsync();
        File.CreateSymbolicLink(_socket, engine.Socket);

        await drone.StartAgainAsync();

        Assert.Equal("process", drone.Daemon.RuntimeName);
    }

    [Fact]
    public async Task Drone_without_a_pod_network_says_why_it_leaves_containerd_alone()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", engine.Socket);

        Assert.Equal("process", drone.Daemon.RuntimeName);
        Assert.Contains(drone.Log.Lines, line => line.Text.Contains("does not use containerd: its pods need", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Pod_network_of_another_system_is_not_replaced()
    {
        string foreign = Path.Combine(Directory.CreateDirectory(engine.NetworkFolder).FullName, "10-other.conflist");
        File.Delete(Path.Combine(engine.NetworkFolder, "05-hive.conflist"));
        await File.WriteAllTextAsync(foreign, """{"cniVersion":"0.4.0","name":"other","plugins":[{"type":"loopback"}]}""");
        try
        {
            await using DroneUnderTest drone = await DroneUnderTest.StartAsync("auto", engine.Socket, hasPodNetwork: true);

            Assert.Equal("process", drone.Daemon.RuntimeName);
            Assert.Equal([foreign], Directory.GetFiles(engine.NetworkFolder));
            Assert.Contains(drone.Log.Lines, line => line.Text.Contains($"{foreign} belongs to another system", StringComparison.Ordinal));
        }
        finally
        {
            File.Delete(foreign);
        }
    }

    [Fact]
    public async Task Forecast_names_containerd_without_installing_the_pod_network()
    {
        File.Delete(Path.Combine(Directory.CreateDirectory(engine.NetworkFolder).FullName, "05-hive.conflist"));
        var place = new RuntimePlace(RuntimeChoice.Auto, _socket, _socket, engine.Socket, HasPodNetwork: true);

        RuntimeForecast forecast = await RuntimeForecast.MakeAsync(place, _socket, default);

        Assert.Equal((RuntimeChoice.Containerd, null), (forecast.Runtime, forecast.Problem));
        Assert.Empty(Directory.GetFiles(engine.NetworkFolder));
    }

    public void Dispose() => File.Delete(_socket);
}

public sealed class DockerVersionTests
{
    [Fact]
    public async Task Newest_common_API_version_is_used_and_given_up_after_a_downgrade()
    {
        string socket = Path.Combine(Path.GetTempPath(), $"hive-version-{Path.GetRandomFileName()}");
        await using var listener = MockServer.Unix(socket);
        using var connection = new EngineConnection(socket, patience: TimeSpan.FromSeconds(60));

        Task<(string? Version, string Problem)> greeting = connection.TryVersionAsync(CancellationToken.None);
        await LateDockerTests.AnswerAsync(listener, "200 OK", """{"Version":"28.0.0","ApiVersion":"1.48"}""");
        Assert.Equal("28.0.0", (await greeting).Version);
        Task<EngineAnswer<string>> asked = connection.AskAsync((client, end) => client.System.PingAsync(end), CancellationToken.None);

        Assert.StartsWith("GET /v1.44/", await LateDockerTests.AnswerAsync(listener, "400 Bad Request",
            """{"message":"client version 1.44 is too new. Maximum supported API version is 1.41"}"""));
        Assert.StartsWith("GET /v1.41/", await LateDockerTests.AnswerAsync(listener, "200 OK", "OK"));
        Assert.True((await asked).Ok);
    }
}
