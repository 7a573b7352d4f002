using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Hive.Network.LoadBalancers;

/// <summary>Serves the health check ports of Services. Every path gets the same answer.</summary>
internal sealed class HealthCheckServer(IPAddress listenOn) : IAsyncDisposable
{
    private const int LargestRequest = 8 * 1024;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private readonly SortedDictionary<int, (TcpListener Listener, Task Loop)> _open = [];
    private readonly CancellationTokenSource _stop = new();
    private ImmutableSortedDictionary<int, HealthCheck> _checks = ImmutableSortedDictionary<int, HealthCheck>.Empty;

    /// <summary>Returns null, or the ports that cannot be opened and why.</summary>
    public async ValueTask<string?> ApplyAsync(ImmutableArray<HealthCheck> checks)
    {
        Volatile.Write(ref _checks, checks.DistinctBy(check => check.Port)
            .ToImmutableSortedDictionary(check => check.Port, check => check));
        foreach (int port in _open.Keys.Except(_checks.Keys).ToArray()) await CloseAsync(port);
        var problems = new List<string>();
        foreach (int port in _checks.Keys.Except(_open.Keys))
        {
            var listener = new TcpListener(listenOn, port);
            if (listenOn.AddressFamily == AddressFamily.InterNetworkV6) listener.Server.DualMode = true;
            try
            {
                listener.Start();
                _open[port] = (listener, ServeAsync(listener, port));
            }
            catch (SocketException failure)
            {
                listener.Dispose();
                problems.Add($"port {port} of {_checks[port].Namespace}/{_checks[port].Service}: {failure.Message}");
            }
        }
        return problems.Count == 0 ? null : string.Join("; ", problems);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (int port in _open.Keys.ToArray()) await CloseAsync(port);
        _stop.Dispose();
    }

    private async Task CloseAsync(int port)
    {
        (TcpListener listener, Task loop) = _open[port];
        _open.Remove(port);
        listener.Dispose();
        await loop;
    }

    /// <summary>Serves one client after another, because load balancers ask only every few seconds.</summary>
    private async Task ServeAsync(TcpListener listener, int port)
    {
        while (true)
        {
            TcpClient client;
            try
            {
                client = await listener.AcceptTcpClientAsync(_stop.Token);
            }
            catch (Exception closed) when (closed is SocketException or InvalidOperationException or OperationCanceledException)
            {
                // A listener that was closed while a client was served throws InvalidOperationException.
                return;
            }
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
            limit.CancelAfter(Timeout);
            try
            {
                using TcpClient _ = client;
                await AnswerAsync(client.GetStream(), port, limit.Token);
            }
            catch (Exception gone) when (gone is IOException or SocketException or OperationCanceledException or InvalidOperationException)
            {
                // The client disconnected, or sent no request in time.
            }
        }
    }

    private async Task AnswerAsync(NetworkStream stream, int port, CancellationToken cancellation)
    {
        byte[] request = new byte[LargestRequest];
        int length = 0;
        while (length < request.Length && request.AsSpan(0, length).IndexOf("\r\n\r\n"u8) < 0)
        {
            int read = await stream.ReadAsync(request.AsMemory(length), cancellation);
            if (read == 0) return;
            length += read;
        }
        if (Volatile.Read(ref _checks).TryGetValue(port, out HealthCheck? check))
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes(check.Response()), cancellation);
        }
    }
}
