using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Threading.Channels;

namespace Hive.Testing;

/// <summary>
/// The one listener of tests, for TCP and Unix sockets. It owns its accept loop and its connections.
/// Disposal closes them, waits for the handlers, and throws the first real failure of a handler. A
/// client that hangs up is no failure, and neither is the disposal itself.
/// </summary>
public sealed class MockServer : IAsyncDisposable
{
    private readonly Socket _listener;
    private readonly Handler _handler;
    private readonly Task _accepting;
    private readonly CancellationTokenSource _closing = new();
    private readonly Dictionary<Socket, Task> _connections = [];
    private readonly Channel<Socket> _unclaimed = Channel.CreateUnbounded<Socket>();
    private readonly Lazy<Task> _disposal;
    private ExceptionDispatchInfo? _failure;
    private int _accepted;

    private MockServer(Socket listener, EndPoint address, Handler? handler)
    {
        try
        {
            listener.Bind(address);
            listener.Listen();
        }
        catch (SocketException)
        {
            listener.Dispose();
            throw;
        }
        _listener = listener;
        _handler = handler ?? HoldAsync;
        _disposal = new Lazy<Task>(CloseAsync);
        EndPoint = listener.LocalEndPoint!;
        _accepting = Task.Run(AcceptAllAsync);
    }

    /// <summary>Serves one connection, which is closed when the handler returns. Handlers run concurrently.</summary>
    public delegate Task Handler(Socket connection, CancellationToken closing);

    public EndPoint EndPoint { get; }

    /// <summary>The address of a TCP server.</summary>
    public IPEndPoint Address => (IPEndPoint)EndPoint;

    public int Port => Address.Port;

    /// <summary>The number of connections that were accepted so far.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    /// <summary>Listens on a free port of the loopback address.</summary>
    /// <param name="handler">Without one, connections stay open and silent, and <see cref="NextAsync"/> returns them.</param>
    public static MockServer Tcp(Handler? handler = null) => Tcp(new IPEndPoint(IPAddress.Loopback, 0), handler);

    /// <summary>Listens in the network namespace of the calling thread.</summary>
    public static MockServer Tcp(IPEndPoint address, Handler? handler = null) =>
        new(new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp), address, handler);

    /// <summary>Listens on a socket file. Disposal deletes the file.</summary>
    public static MockServer Unix(string path, Handler? handler = null) =>
        new(new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified), new UnixDomainSocketEndPoint(path), handler);

    /// <summary>Returns the next connection of a server without a handler. It is open until the caller or the server closes it.</summary>
    public Task<Socket> NextAsync() => _unclaimed.Reader.ReadAsync().AsTask().WaitAsync(Poll.Limit);

    /// <summary>Can be called more than once, but not by a handler, because it waits for the handlers.</summary>
    public ValueTask DisposeAsync() => new(_disposal.Value);

    private async Task CloseAsync()
    {
        await _closing.CancelAsync();
        await _accepting;
        _listener.Dispose();
        KeyValuePair<Socket, Task>[] open;
        lock (_connections) open = [.. _connections];
        foreach ((Socket connection, _) in open) connection.Dispose();
        await Task.WhenAll(open.Select(connection => connection.Value)).WaitAsync(Poll.Limit);
        _closing.Dispose();
        _failure?.Throw();
    }

    private async Task AcceptAllAsync()
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                Socket connection = await _listener.AcceptAsync(_closing.Token);
                Interlocked.Increment(ref _accepted);
                lock (_connections) _connections.Add(connection, Task.Run(() => ServeAsync(connection)));
            }
            catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionAborted or SocketError.ConnectionReset)
            {
                // The client hung up before it was accepted.
            }
            catch (Exception failure) when (failure is SocketException or OperationCanceledException)
            {
                if (!_closing.IsCancellationRequested) Keep(failure);
                return;
            }
        }
    }

    private async Task ServeAsync(Socket connection)
    {
        Task serving = Task.Run(() => _handler(connection, _closing.Token));
        await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Exception? failure = serving.IsCanceled ? new TaskCanceledException(serving) : serving.Exception?.InnerException;
        if (failure is not null && !IsHangUp(failure) && !IsCausedByClosing(failure)) Keep(failure);
        connection.Dispose();
        lock (_connections) _connections.Remove(connection);
    }

    private async Task HoldAsync(Socket connection, CancellationToken closing)
    {
        await _unclaimed.Writer.WriteAsync(connection, closing);
        await Task.Delay(Timeout.Infinite, closing);
    }

    private static bool IsHangUp(Exception failure) =>
        failure is SocketException or EndOfStreamException or IOException { InnerException: SocketException };

    private bool IsCausedByClosing(Exception failure) =>
        _closing.IsCancellationRequested && failure is OperationCanceledException or ObjectDisposedException or IOException;

    private void Keep(Exception failure) => Interlocked.CompareExchange(ref _failure, ExceptionDispatchInfo.Capture(failure), null);
}
