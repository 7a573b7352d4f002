using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Hive.Histories;
using Hive.Platform;

namespace Hive.Queen.Peers;

/// <summary>
/// Accepts connections from other members. Each connection must first identify itself. An
/// incomplete or unknown frame, or one from another cluster, ends its connection and writes one
/// line to the log. It has no other effect.
/// </summary>
internal sealed class PeerListener : IAsyncDisposable
{
    private readonly Socket _socket;
    private readonly PeerTransport _transport;
    private readonly QueenOptions _options;
    private readonly PeerTraffic _traffic;
    private readonly Func<PeerHello, IPeerReceiver> _receive;
    private readonly RepeatedReasons _reasons;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private readonly HashSet<Task> _connections = [];
    private readonly Task _running;

    public PeerListener(
        IPEndPoint endPoint, PeerTransport transport, QueenOptions options, PeerTraffic traffic, Func<PeerHello, IPeerReceiver> receive)
    {
        (_transport, _options, _traffic, _receive) = (transport, options, traffic, receive);
        _reasons = new RepeatedReasons(options.Limits.PeerRefusalsTold, TimeProvider.System);
        _socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            _socket.Bind(endPoint);
            _socket.Listen(128);
        }
        catch (SocketException error)
        {
            _socket.Dispose();
            throw new QueenStartException($"cannot listen for peers on {endPoint}: {error.Message}");
        }
        EndPoint = (IPEndPoint)_socket.LocalEndPoint!;
        _running = Task.Run(AcceptAsync);
    }

    /// <summary>The listening address. Contains the actual port if 0 was requested.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>The epoch of this member.</summary>
    public Func<ClusterEpoch> Epoch { get; init; } = () => default;

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        _socket.Dispose();
        await _running;
        Task[] open;
        lock (_gate) open = [.. _connections];
        await Task.WhenAll(open);
        _stopping.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                Socket accepted = await _socket.AcceptAsync(_stopping.Token);
                Serve(accepted);
            }
            catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException error)
            {
                if (_stopping.IsCancellationRequested) return;
                _options.Log(QueenLogLevel.Warning, $"peer port: {error.Message}");
                await Task.Delay(_options.Limits.PeerRetryFirst);
            }
        }
    }

    private void Serve(Socket accepted)
    {
        lock (_gate)
        {
            if (_connections.Count >= _options.Limits.PeerConnections)
            {
                accepted.Dispose();
                return;
            }
            var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _connections.Add(ended.Task);
            // Each connection has its own thread, which blocks in the receive call. Arriving data wakes only this thread.
            var thread = new Thread(() =>
            {
                ThreadUrgency.Raise();
                Serve(accepted, ended.Task);
                ended.SetResult();
            })
            {
                Name = "hive-queen-peer",
                IsBackground = true,
            };
            thread.Start();
        }
    }

    private void Serve(Socket accepted, Task connection)
    {
        var remote = accepted.RemoteEndPoint as IPEndPoint;
        using var handshake = new CancellationTokenSource(_options.Limits.PeerHandshake);
        try
        {
            // Closing the socket ends a call that blocks on it.
            using CancellationTokenRegistration stop = _stopping.Token.Register(accepted.Dispose);
            using CancellationTokenRegistration tooLate = handshake.Token.Register(accepted.Dispose);
            using Stream stream = _transport.Accept(accepted);
            var input = new PeerInput(stream);
            if (ReadHello(input) is not { } hello)
            {
                Refuse(remote, handshake.IsCancellationRequested
                    ? "it did not identify itself in time"
                    : "it closed the connection before it identified itself");
                return;
            }
            if (Unacceptable(hello) is { } reason)
            {
                Refuse(remote, reason);
                TellOfRestore(stream, hello);
                return;
            }
            using IPeerReceiver receiver = _receive(hello);
            var welcome = new ArrayBufferWriter<byte>();
            PeerFrame.Write(welcome, PeerFrameKind.Welcome, default);
            stream.Write(welcome.WrittenSpan);
            if (tooLate.Unregister()) Receive(input, hello, receiver);
        }
        catch (PeerProtocolException error)
        {
            Refuse(remote, error.Message);
        }
        catch (Exception error) when (error is IOException or SocketException or AuthenticationException or ObjectDisposedException)
        {
            if (_stopping.IsCancellationRequested) return;
            if (handshake.IsCancellationRequested) Refuse(remote, "it did not identify itself in time");
            else Tell(QueenLogLevel.Information, remote, "ended", error.Message);
        }
        finally
        {
            accepted.Dispose();
            lock (_gate) _connections.Remove(connection);
        }
    }

    /// <summary>A restore changes the cluster's id and can change the member's, so each caller of another cluster is told.</summary>
    private void TellOfRestore(Stream stream, in PeerHello hello)
    {
        bool mayBeLeftOut = hello.Cluster != _options.Cluster;
        ClusterEpoch epoch = Epoch();
        if (!mayBeLeftOut || epoch == default || _options.Family is not { } family) return;
        var notice = new ArrayBufferWriter<byte>();
        PeerFrame.Write(notice, PeerFrameKind.Successor, new SuccessorNotice(family, epoch).Encode());
        stream.Write(notice.WrittenSpan);
    }

    private void Refuse(IPEndPoint? remote, string reason) => Tell(QueenLogLevel.Warning, remote, "closed", reason);

    private void Tell(QueenLogLevel level, IPEndPoint? remote, string end, string reason)
    {
        if (_reasons.Count(remote?.Address.ToString() ?? "", reason) is not { } leftOut) return;
        string others = leftOut == 0 ? "" : $" ({leftOut} more since this was last logged)";
        _options.Log(level, $"peer port: connection from {remote} {end}: {reason}{others}");
    }

    private string? Unacceptable(in PeerHello hello)
    {
        if (hello.Cluster != _options.Cluster) return $"it belongs to cluster {hello.Cluster}, this member to {_options.Cluster}";
        if (hello.To != _options.Self) return $"it wants to reach member {hello.To}, but this is member {_options.Self}";
        return hello.From.IsNone || hello.From == _options.Self ? $"it claims to be member {hello.From}" : null;
    }

    public static PeerHello? ReadHello(PeerInput input)
    {
        while (true)
        {
            if (input.TryTake(4096, out PeerFrameKind kind, out byte[] payload))
            {
                if (kind != PeerFrameKind.Hello) throw new PeerProtocolException("it did not identify itself first");
                if (!PeerHello.TryDecode(payload, out PeerHello hello, out string wrong)) throw new PeerProtocolException(wrong);
                return hello;
            }
            if (!input.Receive()) return null;
        }
    }

    private void Receive(PeerInput input, PeerHello hello, IPeerReceiver receiver)
    {
        do
        {
            _traffic.Received(hello.From, input.LastReceived);
            try
            {
                while (input.TryTake(_options.Limits.PeerFrameBytes, out PeerFrameKind kind, out byte[] payload))
                {
                    receiver.Receive(kind, payload);
                }
            }
            finally
            {
                receiver.EndOfArrived();
            }
        }
        while (input.Receive());
    }
}

/// <summary>Another member, or an unknown client, violated the protocol. Its connection is closed.</summary>
internal sealed class PeerProtocolException(string message) : Exception(message);

/// <summary>Handles the frames of one incoming connection, in order.</summary>
internal interface IPeerReceiver : IDisposable
{
    /// <exception cref="PeerProtocolException">The frame is not allowed here.</exception>
    void Receive(PeerFrameKind kind, byte[] payload);

    /// <summary>
    /// Called after all data that had arrived was passed to <see cref="Receive"/>. Use it to
    /// process the frames together.
    /// </summary>
    void EndOfArrived();
}
