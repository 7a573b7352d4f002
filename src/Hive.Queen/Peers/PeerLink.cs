using System.Buffers;
using System.Net.Sockets;
using System.Security.Authentication;
using Hive.Histories;
using Hive.Raft;

namespace Hive.Queen.Peers;

/// <summary>Receives events of a link: lost connections, failed snapshots.</summary>
internal interface IPeerEvents
{
    void PeerLost(MemberId peer);
    void SnapshotSent(MemberId peer, bool delivered);

    /// <summary>The machine at the called address was restored from a backup of this cluster.</summary>
    void Superseded(string address, ClusterEpoch epoch);

    /// <summary>
    /// Writes a snapshot's frames by calling <paramref name="write"/>. False if the file no longer
    /// exists.
    /// </summary>
    ValueTask<bool> StreamSnapshotAsync(
        InstallSnapshot order, Func<PeerFrameKind, ReadOnlyMemory<byte>, ValueTask> write, CancellationToken cancellation);
}

/// <summary>
/// One outgoing connection to another member. It reconnects by itself, with back-off, and sends
/// what is queued. The other side sends only a welcome frame.
/// </summary>
internal sealed class PeerLink : IAsyncDisposable
{
    private readonly PeerTransport _transport;
    private readonly PeerHello _hello;
    private readonly string _address;
    private readonly QueenOptions _options;
    private readonly PeerTraffic _traffic;
    private readonly IPeerEvents _events;
    private readonly PeerQueue _queue;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private string? _lastError;

    public PeerLink(
        PeerTransport transport, PeerHello hello, string address, QueenOptions options, PeerTraffic traffic, IPeerEvents events)
    {
        (_transport, _hello, _address, _options, _traffic, _events) = (transport, hello, address, options, traffic, events);
        _queue = new PeerQueue(options.Limits.PeerQueueMessages, options.Limits.PeerQueueBytes);
        _running = Task.Run(RunAsync);
    }

    public bool IsConnected { get; private set; }

    /// <summary>
    /// Adds an item. The caller must then call <see cref="Flush"/>. False if the queue is full.
    /// </summary>
    public bool TryPut(in PeerItem item) => _queue.TryPut(item);

    /// <summary>
    /// Sends queued items if there is a connection and no other thread is sending. Does not block.
    /// </summary>
    public void Flush()
    {
        if (_queue.TryBegin(out PeerSender? sender)) sender.SendHere();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
    }

    private async Task RunAsync()
    {
        TimeSpan pause = _options.Limits.PeerRetryFirst;
        while (!_stopping.IsCancellationRequested)
        {
            bool connected = await TryOnceAsync(_address);
            _queue.Clear(snapshot => _events.SnapshotSent(snapshot.To, delivered: false));
            if (_stopping.IsCancellationRequested) return;
            _traffic.Failed(_hello.To);
            if (connected)
            {
                pause = _options.Limits.PeerRetryFirst;
                _events.PeerLost(_hello.To);
            }
            await Task.Delay(pause, _stopping.Token).ContinueWith(static _ => { }, TaskScheduler.Default);
            pause = pause * 2 < _options.Limits.PeerRetryLongest ? pause * 2 : _options.Limits.PeerRetryLongest;
        }
    }

    /// <summary>
    /// Opens one connection and uses it until it breaks. Returns whether it was established.
    /// </summary>
    private async Task<bool> TryOnceAsync(string address)
    {
        bool connected = false;
        try
        {
            using var handshake = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            handshake.CancelAfter(_options.Limits.PeerHandshake);
            if (!PeerTransport.TryParse(address, out string host, out int port)) throw new IOException($"'{address}' is not an address");
            await using Stream stream = await _transport.CallAsync(host, port, handshake.Token);
            await GreetAsync(stream, handshake.Token);
            connected = IsConnected = true;
            _lastError = null;
            using var broken = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            Task watch = WatchForEndAsync(stream, broken);
            try
            {
                var sender = new PeerSender(stream, _queue, _events, _options.Limits.PeerBytesAtOnce,
                    bytes => _traffic.Sent(_hello.To, bytes), broken.Token);
                _queue.Open(sender);
                Flush();
                await sender.RunAsync();
            }
            finally
            {
                await broken.CancelAsync();
                await stream.DisposeAsync();
                await watch;
            }
        }
        catch (Exception error) when (error is IOException or SocketException or OperationCanceledException or AuthenticationException
            or ObjectDisposedException)
        {
            Say(address, error);
        }
        finally
        {
            IsConnected = false;
        }
        return connected;
    }

    /// <summary>Logs each new reason once, not every attempt.</summary>
    private void Say(string address, Exception error)
    {
        if (_stopping.IsCancellationRequested || error.Message == _lastError) return;
        _lastError = error.Message;
        string reason = error is OperationCanceledException ? "no answer, or the connection ended" : error.Message;
        _options.Log(QueenLogLevel.Information, $"no connection to member {_hello.To} at {address} ({_hello.Lane}): {reason}");
    }

    private async Task GreetAsync(Stream stream, CancellationToken cancellation)
    {
        var output = new ArrayBufferWriter<byte>();
        PeerFrame.Write(output, PeerFrameKind.Hello, _hello.Encode());
        await stream.WriteAsync(output.WrittenMemory, cancellation);
        byte[] answer = new byte[PeerFrame.HeaderBytes + SuccessorNotice.Bytes];
        await stream.ReadExactlyAsync(answer.AsMemory(..PeerFrame.HeaderBytes), cancellation);
        if (PeerFrame.KindOf(answer) == PeerFrameKind.Successor)
        {
            await stream.ReadExactlyAsync(answer.AsMemory(PeerFrame.HeaderBytes..), cancellation);
        }
        var sequence = new ReadOnlySequence<byte>(answer);
        if (!PeerFrame.TryRead(ref sequence, SuccessorNotice.Bytes, out PeerFrameKind kind, out byte[] payload, out string? error))
        {
            throw new IOException(error ?? "not welcome");
        }
        if (kind == PeerFrameKind.Welcome) return;
        if (SuccessorNotice.Decode(payload) is { } notice && notice.Family == _options.Family)
        {
            _events.Superseded(_address, notice.Epoch);
        }
        throw new IOException("not welcome");
    }

    /// <summary>
    /// When a member is killed, its kernel closes the connections. This pending read then ends,
    /// long before any time-out.
    /// </summary>
    private static async Task WatchForEndAsync(Stream stream, CancellationTokenSource broken)
    {
        try
        {
            byte[] nothing = new byte[1];
            int read = await stream.ReadAsync(nothing.AsMemory(), broken.Token);
            // The other side must not send anything here, so any result ends the connection.
            if (read >= 0) await broken.CancelAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            if (!broken.IsCancellationRequested) await broken.CancelAsync();
        }
    }
}
