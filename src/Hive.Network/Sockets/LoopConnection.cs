using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Hive.Platform;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Network.Sockets;

/// <summary>A client's connection for Kestrel. It reads only when Kestrel asks, so what a fast sender sends waits in the kernel.</summary>
internal sealed class LoopConnection : ConnectionContext, IDuplexPipe, IMemoryPoolFeature, IConnectionLifetimeFeature
{
    private const int MostDroppedBlocks = 64;
    private static readonly StreamPipeReaderOptions Reading = new(bufferSize: 16 << 10, leaveOpen: true, useZeroByteReads: true);
    private static readonly StreamPipeWriterOptions Writing = new(minimumBufferSize: 64 << 10, leaveOpen: true);

    /// <summary>After a WebSocket's client has closed, its pod may pause this long in reading the rest.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(10);

    private readonly Socket _socket;
    private readonly LoopStream _stream;

    /// <summary>It is not disposed, because the loop may cancel it at any time. Cancelling ends its timer.</summary>
    private readonly CancellationTokenSource _closed = new();
    private volatile bool _isUpgraded;

    public LoopConnection(Socket socket)
    {
        socket.NoDelay = true;
        (_socket, LocalEndPoint, RemoteEndPoint, ConnectionClosed) = (socket, socket.LocalEndPoint, socket.RemoteEndPoint, _closed.Token);
        _stream = new LoopStream(socket, TakeEnd);
        (Input, Output, Transport) = (PipeReader.Create(_stream, Reading), PipeWriter.Create(_stream, Writing), this);
        Features.Set(this);
        Features.Set<IMemoryPoolFeature>(this);
        Features.Set<IConnectionLifetimeFeature>(this);
    }

    public long OpenedAt { get; } = Environment.TickCount64;

    /// <summary>The address that the caller has dialled, before this machine translated it.</summary>
    public IPAddress Dialled => field ??= OriginalDestination.Find(_socket) ?? ((IPEndPoint)LocalEndPoint!).Address;

    public PipeReader Input { get; }
    public PipeWriter Output { get; }
    public MemoryPool<byte> MemoryPool => RecordPool.Instance;
    public override IDuplexPipe Transport { get; set; }
    public override string ConnectionId { get; set; } = "";
    public override IFeatureCollection Features { get; } = new FeatureCollection();
    public override IDictionary<object, object?> Items { get; set; } = new ConnectionItems();

    /// <summary>Tells a connection that its TLS handshake begins, or has ended.</summary>
    public static ConnectionDelegate NoteHandshake(ConnectionDelegate next, bool begins) => connection =>
    {
        connection.Features.GetRequiredFeature<LoopConnection>()._stream.IsInHandshake = begins;
        return next(connection);
    };

    /// <summary>Tells a connection when it becomes a WebSocket.</summary>
    public static RequestDelegate NoteUpgrades(RequestDelegate next) => context =>
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is { IsUpgradableRequest: true }) context.Response.OnStarting(NoteUpgrade, context);
        return next(context);
    };

    /// <inheritdoc cref="Ingresses.QuietStreams.KeepAlive(Socket)"/>
    public void KeepAlive() => Ingresses.QuietStreams.KeepAlive(_socket);

    /// <summary>Resets the connection, so that the client cannot take a cut answer for a whole one.</summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        _stream.Push();
        // Kestrel also aborts when a client has closed its side. That client still gets what was sent.
        if (!_closed.IsCancellationRequested) _socket.Close(timeout: 0);
        _stream.Dispose();
        TellClosed();
    }

    public override async ValueTask DisposeAsync()
    {
        DropUnread();
        await _stream.DisposeAsync();
        TellClosed();
        await base.DisposeAsync();
    }

    /// <summary>The kernel resets a connection that is closed with unread bytes, and the client may then lose the last answer.</summary>
    private void DropUnread()
    {
        Span<byte> unread = stackalloc byte[16 << 10];
        try
        {
            for (int i = 0; i < MostDroppedBlocks && !_closed.IsCancellationRequested; i++)
            {
                if (DirectSocket.Receive(_socket.SafeHandle, unread) < unread.Length) return;
            }
        }
        catch (ObjectDisposedException)
        {
            // The connection was aborted meanwhile.
        }
    }

    private static Task NoteUpgrade(object state)
    {
        var context = (HttpContext)state;
        bool isUpgraded = context.Response.StatusCode == StatusCodes.Status101SwitchingProtocols;
        context.Features.GetRequiredFeature<LoopConnection>()._isUpgraded = isUpgraded;
        return Task.CompletedTask;
    }

    /// <summary>Kestrel aborts a closed connection at once, but a WebSocket's last messages may still wait in the kernel.</summary>
    private void TakeEnd(bool isDrained)
    {
        if (_isUpgraded && !isDrained) _closed.CancelAfter(Linger);
        else TellClosed();
    }

    private void TellClosed() => _ = _closed.CancelAsync();

    /// <summary>Kestrel encrypts and sends each block alone. Its own blocks have 4 KiB, and a TLS record can have 16.</summary>
    private sealed class RecordPool : MemoryPool<byte>
    {
        private const int BlockBytes = 32 << 10;

        public static RecordPool Instance { get; } = new();

        public override int MaxBufferSize => BlockBytes;

        public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => Shared.Rent(Math.Max(minBufferSize, BlockBytes));

        protected override void Dispose(bool disposing) { }
    }
}
