using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Hive.Platform;

namespace Hive.Network.Sockets;

/// <summary>A TCP connection of a <see cref="SocketLoop"/>, for one reader and one writer. It owns its socket.</summary>
internal sealed class LoopStream : Stream
{
    /// <summary>A reader that never waits leaves the loop's thread after this many reads, so that other sockets get a turn.</summary>
    private const int ReadsInTurn = 64;
    private const Readiness Ends = Readiness.PeerClosed | Readiness.Closed | Readiness.Failed;

    private readonly Socket _socket;
    private readonly Action<bool>? _ended;
    private readonly long _token;
    private readonly ReadinessGate _readable = new(), _writable = new();
    private volatile bool _hasEnded, _isHeld;
    private int _reads;

    /// <param name="socket">It must have had no asynchronous call, or the framework's thread would also wake for it.</param>
    /// <param name="ended">Called when the other side has closed or the connection is broken, and after each later read.
    /// It gets true when all has been read.</param>
    public LoopStream(Socket socket, Action<bool>? ended = null)
    {
        (_socket, _ended) = (socket, ended);
        _token = SocketLoop.Add(socket, this);
    }

    /// <summary>While true, the reader goes on in a <see cref="HandshakeTurn"/>.</summary>
    public bool IsInHandshake { get; set; }

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => true;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <exception cref="SocketException">The connection cannot be made.</exception>
    public static async Task<Stream> ConnectAsync(Socket socket, IPEndPoint to, CancellationToken cancellation)
    {
        DirectSocket.BeginConnect(socket, to);
        var stream = new LoopStream(socket);
        try
        {
            using (stream._writable.OpenOn(cancellation)) await stream._writable.WaitAsync();
            cancellation.ThrowIfCancellationRequested();
            int error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            return error == 0 ? stream : throw new SocketException(error);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    public void Notify(Readiness what)
    {
        if ((what & Ends) != 0) _hasEnded = true;
        if ((what & (Readiness.Writable | Ends)) != 0) _writable.Open(isLoop: true);
        if ((what & (Readiness.Readable | Ends)) != 0) _readable.Open(isLoop: true);
        if ((what & Ends) != 0) _ended?.Invoke(false);
    }

    /// <summary>Sends what the kernel holds back. Call it before a reset, which would drop that.</summary>
    public void Push()
    {
        if (!_isHeld) return;
        _isHeld = false;
        try
        {
            _socket.NoDelay = true;
        }
        catch (Exception ended) when (ended is ObjectDisposedException or SocketException)
        {
            // Another thread has closed the connection.
        }
    }

    /// <summary>With an empty buffer, only waits for data. An idle connection then holds no buffer.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // The pool of connections to pods takes a read that waits as the sign of a live connection.
        if (++_reads % ReadsInTurn == 0 && !_hasEnded) await Task.Yield();
        while (true)
        {
            if (!_readable.IsOpen)
            {
                using (_readable.OpenOn(cancellationToken)) await _readable.WaitAsync();
                _reads = 0;
            }
            cancellationToken.ThrowIfCancellationRequested();
            if (buffer.IsEmpty) return 0;
            _readable.Close();
            int count = Call(buffer, default);
            bool isDrained = count is 0 or DirectSocket.Broken;
            if (isDrained || _hasEnded) _ended?.Invoke(isDrained);
            // A short read has emptied the socket, so the next read can wait without asking the kernel.
            if (count == buffer.Length || isDrained || _hasEnded) _readable.Open();
            if (count == DirectSocket.WouldBlock) continue;
            if (IsInHandshake) await HandshakeTurn.Next;
            return Checked(count);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _writable.Close();
            int count = Call(default, buffer);
            if (count != DirectSocket.WouldBlock) buffer = buffer[Checked(count)..];
            else using (_writable.OpenOn(cancellationToken)) await _writable.WaitAsync();
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    public override void Flush() { }
    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        Push();
        SocketLoop.Remove(_token);
        _socket.Dispose();
        _hasEnded = true;
        _readable.Open();
        _writable.Open();
        base.Dispose(disposing);
    }

    private static int Checked(int count) => count >= 0 ? count : throw new IOException("the connection is broken");

    /// <summary>Receives or sends. Another thread may close the socket at any time.</summary>
    private int Call(Memory<byte> into, ReadOnlyMemory<byte> from)
    {
        try
        {
            if (from.IsEmpty) return DirectSocket.Receive(_socket.SafeHandle, into.Span);
            bool holds = SocketLoop.TryHold(this, from.Length);
            int sent = DirectSocket.Send(_socket.SafeHandle, from.Span, holds);
            if (holds) _isHeld = true;
            return sent;
        }
        catch (ObjectDisposedException)
        {
            return DirectSocket.Broken;
        }
    }
}
