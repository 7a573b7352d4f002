using System.Net.Sockets;

namespace Hive.Drone.Tests.Support;

/// <summary>
/// A connection to an engine that a test can interrupt, block and restore. It has its own socket
/// and forwards all data.
/// </summary>
public sealed class EngineWay : IAsyncDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly string _engine;
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-engine-way-").FullName;
    private readonly TaskCompletionSource _answerLost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile MockServer _server;
    private volatile bool _blocked;
    private int _startsLeft;

    /// <summary>The connection that gets no more answers.</summary>
    private volatile Socket? _unanswered;

    public EngineWay(string engine)
    {
        _engine = engine;
        _server = MockServer.Unix(Socket, ForwardAsync);
    }

    public string Socket => Path.Combine(_folder, "docker.sock");

    public void Mend() => _server = MockServer.Unix(Socket, ForwardAsync);

    /// <summary>
    /// Connections can still be opened, but no more data is forwarded, like with an engine that
    /// hangs.
    /// </summary>
    public void Block() => _blocked = true;

    /// <summary>
    /// Forwards this many starts of containers, and interrupts the connection in place of the last
    /// answer, like an engine that crashes after it has started a container.
    /// </summary>
    /// <returns>Completes when this has happened.</returns>
    public async Task LoseAnswerToStartAsync(int number)
    {
        _startsLeft = number;
        await _answerLost.Task;
        await CutAsync();
    }

    /// <summary>Closes all connections, and accepts no new ones.</summary>
    public async Task CutAsync()
    {
        await _server.DisposeAsync();
        _blocked = false;
    }

    public async ValueTask DisposeAsync()
    {
        await CutAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task ForwardAsync(Socket near, CancellationToken closing)
    {
        using var far = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await far.ConnectAsync(new UnixDomainSocketEndPoint(_engine), closing);
        // Both streams exist before the first read, because a socket that has seen a hang-up gives no new stream.
        await using NetworkStream client = new(near), engine = new(far);
        await Task.WhenAll(CarryAsync(client, engine, closing), CarryAsync(engine, client, closing));
    }

    private async Task CarryAsync(NetworkStream source, NetworkStream target, CancellationToken closing)
    {
        Socket from = source.Socket, to = target.Socket;
        byte[] buffer = new byte[BufferBytes];
        for (int read; (read = await source.ReadAsync(buffer, closing)) > 0;)
        {
            if (buffer.AsSpan(0, read).IndexOf("/start HTTP"u8) >= 0 && Interlocked.Decrement(ref _startsLeft) == 0) _unanswered = from;
            if (to == _unanswered)
            {
                Block();
                _answerLost.SetResult();
                await Task.Delay(Timeout.Infinite, closing);
            }
            if (!_blocked) await target.WriteAsync(buffer.AsMemory(0, read), closing);
        }
        to.Shutdown(SocketShutdown.Send);
    }
}
