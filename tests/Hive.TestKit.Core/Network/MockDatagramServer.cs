using System.Net;
using System.Net.Sockets;

namespace Hive.Testing;

/// <summary>
/// The one UDP server of tests. It listens in the network namespace of the calling thread. Disposal
/// ends its loop before it closes the socket, and throws a failure of the handler.
/// </summary>
public sealed class MockDatagramServer : IAsyncDisposable
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(20);

    private readonly UdpClient _socket;
    private readonly Task _serving;
    private volatile bool _isClosing;

    /// <param name="answer">Returns null to stay silent.</param>
    public MockDatagramServer(IPEndPoint address, Func<byte[], byte[]?> answer)
    {
        _socket = new UdpClient(address);
        Address = (IPEndPoint)_socket.Client.LocalEndPoint!;
        // A busy thread pool would delay an answer past the time-out of a resolver.
        _serving = Task.Factory.StartNew(
            () => Serve(answer), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public IPEndPoint Address { get; }

    public async ValueTask DisposeAsync()
    {
        _isClosing = true;
        using (_socket) await _serving.WaitAsync(Poll.Limit);
    }

    private void Serve(Func<byte[], byte[]?> answer)
    {
        for (IPEndPoint? client = null; !_isClosing;)
        {
            if (!_socket.Client.Poll(BetweenLooks, SelectMode.SelectRead)) continue;
            if (answer(_socket.Receive(ref client)) is { } reply) _socket.Send(reply, client);
        }
    }
}
