using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;

namespace Hive.Network.Userspace;

/// <summary>
/// Listens on one TCP port and forwards each connection to one of the backends in turn. Skips
/// backends that cannot be reached.
/// </summary>
internal sealed class PortForwarder : IAsyncDisposable
{
    /// <summary>
    /// Maximum number of connections at the same time. Further ones wait in the kernel's queue.
    /// </summary>
    private const int ConnectionLimit = 1024;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _room = new(ConnectionLimit, ConnectionLimit);
    private readonly Task _loop;
    private ImmutableArray<IPEndPoint> _backends;
    private uint _turn;

    private PortForwarder(TcpListener listener, ImmutableArray<IPEndPoint> backends)
    {
        _listener = listener;
        _backends = backends;
        _loop = AcceptAsync();
    }

    /// <summary>Returns a reason instead of a forwarder if the port is not available.</summary>
    public static (PortForwarder? Forwarder, string? Problem) TryStart(IPEndPoint at, ImmutableArray<IPEndPoint> backends)
    {
        var listener = new TcpListener(at);
        try
        {
            listener.Start();
            return (new PortForwarder(listener, backends), null);
        }
        catch (SocketException failure)
        {
            listener.Dispose();
            return (null, $"cannot listen on {at}: {failure.SocketErrorCode}");
        }
    }

    /// <summary>Used from the next connection on. Existing connections keep their backend.</summary>
    public void SetBackends(ImmutableArray<IPEndPoint> backends) => ImmutableInterlocked.InterlockedExchange(ref _backends, backends);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Stop();
        await _loop;
        for (int i = 0; i < ConnectionLimit; i++) await _room.WaitAsync();
        _listener.Dispose();
        _stop.Dispose();
        _room.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                await _room.WaitAsync(_stop.Token);
                Socket client;
                try
                {
                    client = await _listener.AcceptSocketAsync(_stop.Token);
                }
                catch
                {
                    _room.Release();
                    throw;
                }
                // DisposeAsync waits until every connection has released its slot.
                _ = CarryAsync(client);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or SocketException or InvalidOperationException)
        {
            // The forwarder is being disposed.
        }
    }

    private async Task CarryAsync(Socket client)
    {
        try
        {
            using Socket _ = client;
            await ClientSockets.OfProcess.TryAdmitAsync(2, async () =>
            {
                using Socket? backend = await ConnectAsync();
                if (backend is null) return;
                client.NoDelay = backend.NoDelay = true;
                await Task.WhenAll(CopyAsync(client, backend), CopyAsync(backend, client));
            });
        }
        catch (Exception ended) when (ended is OperationCanceledException or SocketException or IOException or ObjectDisposedException)
        {
            // One side has closed, so the other is closed, too.
        }
        finally
        {
            _room.Release();
        }
    }

    private async Task<Socket?> ConnectAsync()
    {
        ImmutableArray<IPEndPoint> backends = _backends;
        uint first = Interlocked.Increment(ref _turn);
        for (uint i = 0; i < backends.Length; i++)
        {
            IPEndPoint backend = backends[(int)((first + i) % (uint)backends.Length)];
            var socket = new Socket(backend.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            Encryption.TunnelMark.TrySet(socket);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            limit.CancelAfter(ConnectTimeout);
            try
            {
                await socket.ConnectAsync(backend, limit.Token);
                return socket;
            }
            catch (Exception failure) when (failure is SocketException
                || (failure is OperationCanceledException && !_stop.IsCancellationRequested))
            {
                socket.Dispose();
            }
        }
        return null;
    }

    /// <summary>Copies data in one direction. At the end, closes that direction of the target, too.</summary>
    private async Task CopyAsync(Socket from, Socket to)
    {
        byte[] buffer = System.Buffers.ArrayPool<byte>.Shared.Rent(16 * 1024);
        try
        {
            for (int read; (read = await from.ReceiveAsync(buffer, _stop.Token)) > 0;)
            {
                await to.SendAsync(buffer.AsMemory(0, read), _stop.Token);
            }
            to.Shutdown(SocketShutdown.Send);
        }
        catch
        {
            to.Dispose();
            from.Dispose();
            throw;
        }
        finally
        {
            System.Buffers.ArrayPool<byte>.Shared.Return(buffer);
        }
    }
}
