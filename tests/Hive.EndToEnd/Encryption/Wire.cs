using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Hive.EndToEnd.Encryption;

/// <summary>
/// Captures every frame at the switch between the sites, and keeps those with <see cref="Secret"/>. Meanwhile,
/// pods send that word in datagrams, which would show a leak even where no connection comes about.
/// </summary>
internal sealed class Wire : IAsyncDisposable
{
    public const string Secret = "confidential";

    /// <summary>ETH_P_ALL in network byte order, and SO_RCVBUFFORCE of SOL_SOCKET.</summary>
    private const int AllProtocols = 0x0300, SocketLevel = 1, ForcedBuffer = 33;
    private const int Discard = 9;
    private static readonly byte[] Payload = Encoding.ASCII.GetBytes(Secret);

    /// <summary>Machines, and pods of nodes that exist, will join, or never will.</summary>
    private static readonly IPAddress[] Targets = [.. Enumerable.Range(0, 6).SelectMany(n => new[] { $"10.42.{n}.2", $"fd42:0:0:{n}::2" })
        .Concat(["10.217.0.1", "10.217.0.2", "fd17::1", "fd17::2", Sites.Balancer]).Select(IPAddress.Parse)];
    private readonly Socket _capture, _router;
    private readonly ConcurrentBag<Socket> _senders = [];
    private readonly ConcurrentQueue<string> _clear = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _work;
    private volatile byte[]? _awaited;

    public Wire(string place)
    {
        _capture = Sites.SocketIn(place, () => new Socket(AddressFamily.Packet, SocketType.Raw, (ProtocolType)AllProtocols));
        _capture.SetRawSocketOption(SocketLevel, ForcedBuffer, BitConverter.GetBytes(64 << 20));
        _router = Sites.UdpIn(place);
        _work = Task.WhenAll(Task.Run(CaptureAsync), Task.Run(ChatterAsync));
    }

    public void AddSender(SitePod pod) => _senders.Add(Sites.UdpIn(pod.Place));

    /// <summary>The headers of the frames with the secret since the last call. All pods send once more before.</summary>
    public async Task<List<string>> TakeClearAsync()
    {
        Chatter();
        byte[] end = _awaited = Guid.NewGuid().ToByteArray();
        await _router.SendToAsync(end, new IPEndPoint(IPAddress.Loopback, Discard));
        await Poll.UntilAsync(() => _awaited is null, "the capture has read all frames");
        var frames = new List<string>();
        while (_clear.TryDequeue(out string? frame)) frames.Add(frame);
        return frames;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (Socket sender in _senders) sender.Dispose();
        _capture.Dispose();
        _router.Dispose();
        _stop.Dispose();
    }

    private async Task CaptureAsync()
    {
        byte[] buffer = new byte[128 << 10];
        while (true)
        {
            int length = await _capture.ReceiveAsync(buffer, _stop.Token);
            ReadOnlySpan<byte> frame = buffer.AsSpan(0, length);
            if (frame.IndexOf(Payload) >= 0) _clear.Enqueue(Convert.ToHexStringLower(frame[14..Math.Min(length, 70)]));
            if (_awaited is { } end && frame.IndexOf(end) >= 0) _awaited = null;
        }
    }

    private async Task ChatterAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await pace.WaitForNextTickAsync(_stop.Token)) Chatter();
    }

    private void Chatter()
    {
        foreach ((Socket sender, IPAddress target) in _senders.SelectMany(_ => Targets, (sender, target) => (sender, target)))
        {
            try
            {
                sender.SendTo(Payload, new IPEndPoint(target, Discard));
            }
            catch (SocketException)
            {
                // The pod has lost its interface.
            }
        }
    }
}
