using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Hive.Benchmarks.Patience;

/// <summary>A TCP proxy on loopback that delays a queen's answers, or cuts the queen off.</summary>
internal sealed class SlowLine : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _cut = new();
    private readonly Task _accepting;

    public SlowLine(Uri queen)
    {
        _listener.Start();
        Address = new Uri($"https://{_listener.LocalEndpoint}");
        _accepting = AcceptAsync(IPEndPoint.Parse(queen.Authority));
    }

    public Uri Address { get; }

    /// <summary>Chooses the delay of each piece of an answer. The pieces keep their order.</summary>
    public Func<TimeSpan> Delay { get; set; } = () => TimeSpan.Zero;

    /// <summary>Closes all connections and refuses new ones, as the kernel does for a killed process.</summary>
    public void Cut()
    {
        _cut.Cancel();
        _listener.Stop();
    }

    public async ValueTask DisposeAsync()
    {
        Cut();
        await _accepting;
        _listener.Dispose();
        _cut.Dispose();
    }

    private async Task AcceptAsync(IPEndPoint queen)
    {
        var connections = new List<Task>();
        try
        {
            while (true) connections.Add(ServeAsync(await _listener.AcceptTcpClientAsync(_cut.Token), queen));
        }
        catch (Exception) when (_cut.IsCancellationRequested)
        {
            await Task.WhenAll(connections).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeAsync(TcpClient accepted, IPEndPoint address)
    {
        using TcpClient drone = accepted, queen = new() { NoDelay = true };
        drone.NoDelay = true;
        await queen.ConnectAsync(address, _cut.Token);
        var answers = Channel.CreateUnbounded<(long Due, byte[] Bytes)>();
        await Task.WhenAny(
            drone.GetStream().CopyToAsync(queen.GetStream(), _cut.Token),
            HoldAsync(queen.GetStream(), answers.Writer),
            PassAsync(answers.Reader, drone.GetStream()));
    }

    private async Task HoldAsync(NetworkStream queen, ChannelWriter<(long Due, byte[] Bytes)> answers)
    {
        byte[] buffer = new byte[16 << 10];
        for (int read; (read = await queen.ReadAsync(buffer, _cut.Token)) > 0;)
        {
            answers.TryWrite((Stopwatch.GetTimestamp() + (long)(Delay().TotalSeconds * Stopwatch.Frequency), buffer[..read]));
        }
    }

    private async Task PassAsync(ChannelReader<(long Due, byte[] Bytes)> answers, NetworkStream drone)
    {
        await foreach ((long due, byte[] bytes) in answers.ReadAllAsync(_cut.Token))
        {
            TimeSpan left = -Stopwatch.GetElapsedTime(due);
            if (left > TimeSpan.Zero) await Task.Delay(left, _cut.Token);
            await drone.WriteAsync(bytes, _cut.Token);
        }
    }
}
