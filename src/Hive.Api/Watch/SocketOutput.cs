using System.Net.WebSockets;
using Hive.Api.Protocol;

namespace Hive.Api.Watch;

/// <summary>
/// Sends each event as one message of a WebSocket: JSON as text with its line end, and protobuf as
/// binary data without the length before it. Messages of the client are ignored.
/// </summary>
internal sealed class SocketOutput : WatchOutput
{
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly WebSocket _socket;
    private readonly bool _isBinary;
    private readonly Queue<byte[]> _unsent = new();
    private readonly Task _receiving;

    public SocketOutput(WebSocket socket, WireFormat format, Action closed)
    {
        (_socket, _isBinary) = (socket, format == WireFormat.Protobuf);
        _receiving = ReceiveAsync(closed);
    }

    public override int Put(byte[] frame)
    {
        _unsent.Enqueue(frame);
        return frame.Length;
    }

    public override async ValueTask FlushAsync(CancellationToken cancellation)
    {
        // Cancelling a send aborts the socket. So a message that is on its way gets time to end, and the close handshake can follow.
        using var limit = new CancellationTokenSource();
        using CancellationTokenRegistration later = cancellation.Register(() => limit.CancelAfter(CloseTimeout));
        try
        {
            while (_unsent.TryDequeue(out byte[]? frame))
            {
                cancellation.ThrowIfCancellationRequested();
                await _socket.SendAsync(frame.AsMemory(_isBinary ? sizeof(int) : 0),
                    _isBinary ? WebSocketMessageType.Binary : WebSocketMessageType.Text, endOfMessage: true, limit.Token);
            }
        }
        catch (WebSocketException gone)
        {
            throw new OperationCanceledException("the client has disconnected", gone);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        using var limit = new CancellationTokenSource(CloseTimeout);
        try
        {
            await _socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, "", limit.Token);
            await _receiving.WaitAsync(limit.Token);
        }
        catch (Exception gone) when (IsEnd(gone))
        {
            _socket.Abort();
            await _receiving;
        }
        _socket.Dispose();
    }

    /// <summary>The socket answers pings only while it is read.</summary>
    private async Task ReceiveAsync(Action closed)
    {
        Memory<byte> ignored = new byte[256];
        try
        {
            while ((await _socket.ReceiveAsync(ignored, CancellationToken.None)).MessageType != WebSocketMessageType.Close)
            {
                // A watch takes no input.
            }
        }
        catch (Exception gone) when (IsEnd(gone))
        {
            // A broken connection ends the watch like a close message.
        }
        closed();
    }

    private static bool IsEnd(Exception failure) =>
        failure is WebSocketException or IOException or OperationCanceledException or ObjectDisposedException;
}
