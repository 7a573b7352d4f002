using System.Collections.Immutable;
using System.Net.Sockets;
using System.Text;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Containerd;
using Hive.Drone.Runtimes.Docker;
using Xunit;

namespace Hive.Drone.Tests.Runtimes;

/// <summary>An engine accepts connections, but never answers. Requests must fail, so that the node can report it.</summary>
public sealed class HungEngineTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    /// <summary>Shorter than the drone's default patience, which must not be what ends a request.</summary>
    private static readonly TimeSpan Deadline = DroneLimits.EngineTimeout / 2;
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-hung-").FullName;

    private string Path => System.IO.Path.Combine(_folder, "engine.sock");

    [Fact]
    public async Task Request_to_a_hung_Docker_engine_ends_with_a_reason()
    {
        await using var hung = MockServer.Unix(Path);
        using var engine = new EngineConnection(Path, Patience);
        RuntimeUnavailableException silence = await Assert.ThrowsAsync<RuntimeUnavailableException>(
            () => engine.AskAsync((client, end) => client.System.GetSystemInfoAsync(end), CancellationToken.None).WaitAsync(Deadline));
        Assert.EndsWith("has not answered for 0.2 s", silence.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_to_a_hung_containerd_ends_with_a_reason()
    {
        await using var hung = MockServer.Unix(Path);
        using var containerd = new ContainerdConnection(Path, Patience);
        RuntimeUnavailableException silence = await Assert.ThrowsAsync<RuntimeUnavailableException>(
            () => containerd.AskAsync(containerd.Pods.VersionAsync, new Hive.Drone.Runtimes.Containerd.Cri.VersionRequest(),
                CancellationToken.None).WaitAsync(Deadline));
        Assert.EndsWith("has not answered for 0.2 s", silence.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Container_that_Docker_is_starting_does_not_keep_the_drone_from_seeing_the_others()
    {
        await using var starting = MockServer.Unix(Path, AnswerListsAsync);
        using var engine = new EngineConnection(Path);
        using var observer = new DockerObserver(engine, new RuntimeNode("c", "n1"), new EngineStarts(_ => { }));

        ImmutableArray<ObservedPod> pods = await observer.ListAsync(CancellationToken.None).WaitAsync(Deadline);

        Assert.Equal(ContainerPhase.Created, Assert.Single(Assert.Single(pods).Containers).Phase);
    }

    /// <summary>
    /// An engine that is starting a container: it lists the container as created, and does not answer questions about it.
    /// </summary>
    private static async Task AnswerListsAsync(Socket client, CancellationToken cancellation)
    {
        const string list = """
            [{"Id":"1","State":"created","Labels":{
                "hive.io/pod-uid":"u","hive.io/pod-namespace":"default","hive.io/pod-name":"p",
                "hive.io/container":"main","hive.io/attempt":"0","hive.io/spec-hash":"0"}}]
            """;
        byte[] answer = Encoding.ASCII.GetBytes(
            $"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: {list.Length}\r\nConnection: close\r\n\r\n{list}");
        byte[] request = new byte[4096];
        int count = await client.ReceiveAsync(request, cancellation);
        bool isList = Encoding.ASCII.GetString(request, 0, count).Contains("/containers/json", StringComparison.Ordinal);
        if (isList) await client.SendAsync(answer, cancellation);
        await Task.Delay(Timeout.Infinite, cancellation);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
