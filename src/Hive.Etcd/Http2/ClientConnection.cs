using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;
using Hive.Etcd.Budgets;
using Hive.Etcd.Listening;
using Hive.Platform;
using Microsoft.Extensions.Logging;

namespace Hive.Etcd.Http2;

/// <summary>
/// One client connection. Once its protocol is known, it is served here (HTTP/2) or handed to the
/// framework's server as a stream.
/// </summary>
internal sealed partial class ClientConnection : IHttp2Wire
{
    private const int ReadBytes = 16 * 1024;

    /// <summary>Maximum number of reads from one connection before others are served.</summary>
    private const int ReadsInTurn = 16;

    // States of the sending side. Only one thread sends at a time.
    private const int Idle = 0;
    private const int Sending = 1;
    private const int SendingAndMore = 2;

    private readonly ClientListener _listener;
    private readonly EventLoop _loop;
    private readonly Socket _socket;
    private readonly SocketStream _plain;
    private readonly StreamWork _work = new();
    private readonly ByteBuffer _input = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ByteBuffer _output = new();
    private SslStream? _tls;
    private Http2Connection? _http2;

    // Used only on the loop's thread.
    private bool _isWatched;
    private bool _isReadingTls;
    private bool _wantsFlush;
    private bool _isDeaf;

    private int _isVisitDue;

    private volatile bool _mayHaveMore;
    private volatile bool _closesWhenSent;
    private int _sender;
    private int _isClosing;
    private int _isClosed;
    private long _heardAt;
    private long? _pingedAt;

    public ClientConnection(ClientListener listener, EventLoop loop, Socket socket)
    {
        (_listener, _loop, _socket, _plain) = (listener, loop, socket, new SocketStream(socket));
        RemoteEndPoint = socket.RemoteEndPoint as IPEndPoint;
        Budget = listener.Budgets.Others;
        _heardAt = Since = listener.Time.GetTimestamp();
    }

    public long Token { get; set; }

    public SafeHandle Handle => _socket.SafeHandle;

    public IPEndPoint? RemoteEndPoint { get; }

    public EndPoint? LocalEndPoint => _listener.Address;

    public string Address => RemoteEndPoint?.Address.ToString() ?? "unknown";

    /// <summary>The budget for the client's calls in progress.</summary>
    public ClientBudget Budget { get; private set; }

    /// <summary>Calls that are too long for the loop.</summary>
    public CallQueue Calls { get; } = new(Environment.ProcessorCount, call => ThreadPool.UnsafeQueueUserWorkItem(call, preferLocal: false));

    /// <summary>Calls that wait for a read barrier.</summary>
    public BarrierQueue Barriers => _loop.Barriers;

    /// <summary>The identity in the client's certificate.</summary>
    public ClientIdentity Identity { get; private set; } = ClientIdentity.WithoutCertificate;

    public X509Certificate2? Certificate { get; private set; }

    public bool IsSecure => _tls is not null;

    /// <summary>
    /// True after the TLS handshake. The client has then presented its certificate, if one is
    /// required.
    /// </summary>
    public bool IsIdentified { get; private set; }

    /// <summary>The time at which the connection was accepted.</summary>
    public long Since { get; }

    /// <summary>True if it is served here and not by the framework's server.</summary>
    public bool IsHttp2 => _http2 is not null;

    /// <summary>
    /// Completes when the connection is closed. After <see cref="Leave"/>, the client closes it when it
    /// has received all answers.
    /// </summary>
    public Task Closed => _closed.Task;

    public void CallBegins() => _loop.CallBegins();

    public void CallEnds() => _loop.CallEnds();

    /// <summary>
    /// Watches a call. If serving it fails unexpectedly, logs the error and closes the connection.
    /// Otherwise the client would wait for ever.
    /// </summary>
    public void Observe(Task call)
    {
        if (call.IsCompletedSuccessfully) return;
        _ = ObserveAsync(call);
    }

    /// <summary>False if a visit is already due.</summary>
    public bool TryExpectVisit() => Interlocked.Exchange(ref _isVisitDue, 1) == 0;

    /// <summary>Called on the loop after <see cref="EventLoop.Visit"/>.</summary>
    public void OnVisit()
    {
        // First, so that output made from here on causes another visit.
        Interlocked.Exchange(ref _isVisitDue, 0);
        if (!_isWatched)
        {
            _isWatched = true;
            if (_isClosed != 0) return;
            _loop.Watch(this);
            Observe(OpenAsync());
            return;
        }
        if (_isClosed != 0)
        {
            _loop.Forget(this);
            return;
        }
        if (_mayHaveMore)
        {
            _mayHaveMore = false;
            Read(toEnd: true);
        }
        Flush();
    }

    /// <summary>Called when the socket can be read or written, or has ended.</summary>
    public void OnEvent(Readiness what)
    {
        if ((what & Readiness.Writable) != 0 && _plain.OnWritable()) _wantsFlush = true;
        if ((what & ~Readiness.Writable) != 0)
        {
            if (_http2 is null || _tls is not null) _plain.OnReadable();
            else Read(toEnd: (what & ~(Readiness.Readable | Readiness.Writable)) != 0);
        }
        FlushIfWanted();
    }

    /// <summary>Called once per second.</summary>
    public void OnTick()
    {
        if (_http2 is null) return;
        lock (_http2.Gate)
        {
            _http2.Tick(_work);
            _wantsFlush |= _http2.Output.Length > 0;
        }
        Work();
        var (time, limits) = (_listener.Time, _listener.Limits);
        if (_pingedAt is { } at)
        {
            if (time.GetElapsedTime(at) > limits.PingTimeout) Close();
        }
        else if (time.GetElapsedTime(_heardAt) > limits.SilenceBeforePing)
        {
            _pingedAt = time.GetTimestamp();
            lock (_http2.Gate) _http2.WritePing();
            _wantsFlush = true;
        }
        FlushIfWanted();
    }

    void IHttp2Wire.Flush()
    {
        var isOnLoop = _loop.IsCurrent;
        if (isOnLoop && _loop.Served == this) _wantsFlush = true;
        else if (!isOnLoop && _loop.IsQuiet) Flush();
        else _loop.Visit(this);
    }

    /// <summary>Asks the client to send new calls elsewhere. Those that still arrive are answered.</summary>
    public void AnnounceEnd()
    {
        if (_http2 is null) return;
        lock (_http2.Gate) _http2.AnnounceEnd();
        _loop.Visit(this);
    }

    /// <summary>Refuses new calls, and closes the connection after the current ones are answered.</summary>
    public void Leave()
    {
        if (_http2 is null) return;
        lock (_http2.Gate) _http2.Leave();
        _closesWhenSent = true;
        _loop.Visit(this);
    }

    public void Close()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) != 0) return;
        _closed.TrySetResult();
        _plain.Dispose();
        _listener.Forget(this);
        if (_http2 is { } http2)
        {
            Http2Stream[] open;
            lock (http2.Gate) open = http2.Abandon();
            foreach (var stream in open) stream.Cancel();
        }
        _loop.Visit(this);
    }

    private async Task ObserveAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (Exception bug)
        {
            Fail(bug);
        }
    }

    /// <summary>Closes the connection, because serving it failed unexpectedly. Otherwise the client would wait for ever.</summary>
    public void Fail(Exception bug)
    {
        LogFault(_listener.Logger, Address, bug);
        Close();
    }

    /// <summary>Determines who the client is and which protocol it uses.</summary>
    private async Task OpenAsync()
    {
        // Run the handshake on the thread pool, because it takes longer than many calls.
        await Task.Yield();
        try
        {
            using var timeout = new CancellationTokenSource(_listener.Limits.PrefaceTimeout, _listener.Time);
            var speaksHttp2 = _listener.Access.Endpoint.Tls
                ? await HandshakeAsync(_listener.Access.ForHandshake(), timeout.Token)
                : await PeekAsync(timeout.Token);
            Identity = _listener.Access.Identify(Certificate);
            IsIdentified = true;
            Budget = _listener.Budgets.Find(RemoteEndPoint, Identity);
            if (speaksHttp2) BeginHttp2();
            else await _listener.HandOverAsync(this, _tls is null ? _plain : _tls, timeout.Token);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException
            or System.Security.Authentication.AuthenticationException)
        {
            LogGone(_listener.Logger, Address, gone.Message);
            Close();
        }
    }

    private async Task<bool> HandshakeAsync(SslServerAuthenticationOptions options, CancellationToken timeout)
    {
        _tls = new SslStream(_plain);
        await _tls.AuthenticateAsServerAsync(options, timeout);
        Certificate = _tls.RemoteCertificate as X509Certificate2;
        return _tls.NegotiatedApplicationProtocol == SslApplicationProtocol.Http2;
    }

    /// <summary>
    /// Without TLS, the first bytes show the protocol. HTTP/2 begins with "PRI", which no HTTP/1.1
    /// request does.
    /// </summary>
    private async Task<bool> PeekAsync(CancellationToken timeout)
    {
        var first = new byte[3];
        for (var count = 0; ;)
        {
            var read = await _plain.ReadAsync(first.AsMemory(count), timeout);
            if (read == 0) throw new IOException("closed without a request");
            count += read;
            var isHttp2 = "PRI"u8.StartsWith(first.AsSpan(0, count));
            if (isHttp2 && count < first.Length) continue;
            _plain.Return(first.AsSpan(0, count));
            return isHttp2;
        }
    }

    private void BeginHttp2()
    {
        _http2 = new Http2Connection(_listener.Application(this), this, Budget, _listener.Limits);
        if (_listener.IsLeaving) Leave();
        else if (_listener.IsEnding) AnnounceEnd();
        _plain.ReadsOnLoop = true;
        _mayHaveMore = true;
        _loop.Visit(this);
    }

    /// <summary>Reads available data, on the loop's thread.</summary>
    /// <param name="toEnd">True if the kernel may have reported the end of the connection already, so
    /// that it must be read now.</param>
    private void Read(bool toEnd)
    {
        if (_http2 is null) return;
        if (_tls is not null)
        {
            if (!_isReadingTls) Observe(ReadTlsAsync(_tls));
            return;
        }
        for (var reads = 0; reads < ReadsInTurn; reads++)
        {
            if (!_plain.TryRead(_input.GetSpan(ReadBytes), out var count, out var mayHaveMore) || !Take(count)) return;
            if (!mayHaveMore && !toEnd) return;
        }
        ReadLater();
    }

    /// <summary>
    /// Schedules another read. There may be more data, but the kernel will not report it again.
    /// </summary>
    private void ReadLater()
    {
        _mayHaveMore = true;
        _loop.Visit(this);
    }

    /// <summary>
    /// Waits for data inside <see cref="SslStream"/>, and continues on the loop's thread each time
    /// data arrives.
    /// </summary>
    private async Task ReadTlsAsync(SslStream tls)
    {
        _isReadingTls = true;
        try
        {
            for (var reads = 0; reads < ReadsInTurn; reads++)
            {
                var reading = tls.ReadAsync(_input.GetMemory(ReadBytes));
                // Only data that is already there can keep the loop from serving other connections.
                if (!reading.IsCompleted) reads = 0;
                if (!Take(await reading)) return;
                FlushIfWanted();
            }
        }
        catch (Exception gone) when (gone is IOException or ObjectDisposedException)
        {
            LogGone(_listener.Logger, Address, gone.Message);
            Close();
            return;
        }
        finally
        {
            _isReadingTls = false;
        }
        ReadLater();
    }

    /// <summary>Adds the data to the input. False if the connection has ended.</summary>
    private bool Take(int count)
    {
        if (count == 0 || _isClosed != 0)
        {
            Close();
            return false;
        }
        if (_isDeaf) return true;
        _input.Advance(count);
        (_heardAt, _pingedAt) = (_listener.Time.GetTimestamp(), null);
        try
        {
            lock (_http2!.Gate) _input.Consume(_http2.Read(_input.Written, _work));
            Work();
        }
        catch (Http2Exception broken)
        {
            LogBroken(_listener.Logger, Address, broken.Message);
            GiveUp(broken.Error);
        }
        _wantsFlush = true;
        return true;
    }

    /// <summary>The client violated the protocol. Tells it so and stops reading.</summary>
    private void GiveUp(Http2Error error)
    {
        _isDeaf = true;
        _work.Ready.Clear();
        lock (_http2!.Gate)
        {
            _http2.End(error);
            _work.Gone.AddRange(_http2.Abandon());
        }
        Work();
        _closesWhenSent = true;
    }

    private void Work()
    {
        foreach (var stream in _work.Gone) stream.Cancel();
        foreach (var stream in _work.Ready) stream.Begin();
        _work.Gone.Clear();
        _work.Ready.Clear();
    }

    private void FlushIfWanted()
    {
        if (!_wantsFlush) return;
        _wantsFlush = false;
        Flush();
    }

    /// <summary>
    /// Sends the available output. If another thread is sending, that thread also sends this
    /// output.
    /// </summary>
    private void Flush()
    {
        if (_http2 is null || Interlocked.Exchange(ref _sender, SendingAndMore) != Idle) return;
        do
        {
            Volatile.Write(ref _sender, Sending);
            Send(_http2);
        }
        while (Interlocked.CompareExchange(ref _sender, Idle, Sending) != Sending);
    }

    private void Send(Http2Connection http2)
    {
        // If the socket does not accept everything now, the rest is sent when it becomes writable again.
        while (!_plain.HasUnsent)
        {
            lock (http2.Gate)
            {
                if (http2.Output.Length == 0)
                {
                    if (_closesWhenSent && http2.OpenStreams == 0 && Interlocked.Exchange(ref _isClosing, 1) == 0) _ = CloseGentlyAsync();
                    return;
                }
                _output = http2.TakeOutput(_output);
            }
            try
            {
                if (_tls is null) _plain.Write(_output.Written);
                else _tls.Write(_output.Written);
            }
            catch (Exception gone) when (gone is IOException or ObjectDisposedException or InvalidOperationException)
            {
                LogGone(_listener.Logger, Address, gone.Message);
                _output.Dispose();
                // Close on another thread, because the caller may hold a lock that closing needs.
                _ = Task.Run(Close);
                return;
            }
            _output.Dispose();
        }
    }

    /// <summary>
    /// Announces the end and lets the client close the connection. If a socket is closed with
    /// unread input, its last answers may be lost.
    /// </summary>
    private async Task CloseGentlyAsync()
    {
        await Task.Yield();
        try
        {
            _socket.Shutdown(SocketShutdown.Send);
            await Task.Delay(_listener.Limits.LingerTime, _listener.Time);
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException)
        {
            LogGone(_listener.Logger, Address, gone.Message);
        }
        Close();
    }

    [LoggerMessage(EventId = 4031, Level = LogLevel.Debug, Message = "The connection from {Client} ended: {Reason}")]
    private static partial void LogGone(ILogger logger, string client, string reason);

    [LoggerMessage(EventId = 4032, Level = LogLevel.Warning,
        Message = "The client {Client} violated HTTP/2 and was disconnected: {Reason}")]
    private static partial void LogBroken(ILogger logger, string client, string reason);

    [LoggerMessage(EventId = 4033, Level = LogLevel.Error,
        Message = "A call of {Client} failed because of a bug in this server, and its connection was closed")]
    private static partial void LogFault(ILogger logger, string client, Exception bug);
}
