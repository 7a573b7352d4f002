using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Hive.Network.Sockets;

namespace Hive.Network.Ingresses;

/// <summary>
/// Connects the Ingress to a pod. A policy may admit the node's address or the Ingress's own, and a
/// node does not know the policies of other nodes' pods. So a call that gets no answer from one
/// address is also made from the other. The node's address is first, because programs may trust it.
/// </summary>
internal sealed class PodDialer(ClientSockets sockets, TimeProvider clock)
{
    private const int MostRemembered = 10_000;
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(100), RememberFor = TimeSpan.FromMinutes(1);

    /// <summary>When a pod was found to answer only the Ingress's own address.</summary>
    private readonly ConcurrentDictionary<IPEndPoint, long> _needsMark = new();

    public async Task<Stream> ConnectAsync(IPEndPoint pod, CancellationToken cancellation)
    {
        bool isMarked = _needsMark.TryGetValue(pod, out long since) && clock.GetElapsedTime(since) < RememberFor;
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<Stream> first = OpenAsync(pod, isMarked, race.Token);
        await ((Task)first).WaitAsync(HeadStart, clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (first.IsCompleted || IPAddress.IsLoopback(pod.Address)) return await first;

        Task<Stream> second = OpenAsync(pod, !isMarked, race.Token);
        await Task.WhenAny(first, second);
        bool isRefused = second.Exception?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        bool secondWins = !first.IsCompletedSuccessfully && (second.IsCompletedSuccessfully || isRefused);
        if (secondWins) Remember(pod, !isMarked);
        (Task<Stream> winner, Task<Stream> loser) = secondWins ? (second, first) : (first, second);
        try
        {
            return await winner;
        }
        finally
        {
            await race.CancelAsync();
            await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (loser.IsCompletedSuccessfully) await (await loser).DisposeAsync();
        }
    }

    /// <summary>Connects to the first address that accepts.</summary>
    public async Task<Stream> OpenAsync(IPAddress[] addresses, int port, CancellationToken cancellation)
    {
        var failure = new SocketException((int)SocketError.HostNotFound);
        foreach (IPAddress address in addresses)
        {
            try
            {
                return await OpenAsync(new IPEndPoint(address, port), isMarked: false, cancellation);
            }
            catch (SocketException refused)
            {
                failure = refused;
            }
        }
        throw failure;
    }

    private async Task<Stream> OpenAsync(IPEndPoint to, bool isMarked, CancellationToken cancellation)
    {
        Socket socket = sockets.Open(to.AddressFamily);
        try
        {
            socket.NoDelay = true;
            QuietStreams.KeepAlive(socket);
            if (isMarked) IngressMark.Set(socket);
            else Encryption.TunnelMark.TrySet(socket);
            return await LoopStream.ConnectAsync(socket, to, cancellation);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private void Remember(IPEndPoint pod, bool needsMark)
    {
        if (_needsMark.Count >= MostRemembered) _needsMark.Clear();
        if (needsMark) _needsMark[pod] = clock.GetTimestamp();
        else _needsMark.TryRemove(pod, out _);
    }
}
