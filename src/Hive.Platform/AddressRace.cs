using System.Net;
using System.Net.Sockets;

namespace Hive.Platform;

/// <summary>Connects to the first address of a name that answers (RFC 8305), so that a silent address does not use up the time.</summary>
internal static class AddressRace
{
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    public static async ValueTask<Stream> ConnectAsync(DnsEndPoint to, CancellationToken cancellation)
    {
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(to.Host, to.AddressFamily, cancellation).WaitAsync(cancellation);
        return await RunAsync(addresses,
            (address, stop) => Dialing.ConnectAsync(new IPEndPoint(address, to.Port), stop).AsTask(), cancellation);
    }

    /// <exception cref="SocketException">No address answers. The error is that of the first.</exception>
    internal static async Task<Stream> RunAsync(
        IPAddress[] addresses, Func<IPAddress, CancellationToken, Task<Stream>> connect, CancellationToken cancellation)
    {
        if (addresses.Length == 0) throw new SocketException((int)SocketError.HostNotFound);
        var waiting = new Queue<IPAddress>(Alternate(addresses));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<Stream>> attempts = [];
        List<Task> running = [];
        Task? winner = null;
        while (winner is null && waiting.Count + running.Count > 0)
        {
            if (waiting.TryDequeue(out IPAddress? next))
            {
                attempts.Add(connect(next, stop.Token));
                running.Add(attempts[^1]);
            }
            Task ended = await Task.WhenAny(waiting.Count == 0 ? running : running.Append(Task.Delay(HeadStart, stop.Token)));
            bool wasAttempt = running.Remove(ended);
            if (wasAttempt && ended.IsCompletedSuccessfully) winner = ended;
        }
        await stop.CancelAsync();
        foreach (Task<Stream> loser in attempts.Where(attempt => attempt != winner))
        {
            await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (loser.IsCompletedSuccessfully) await (await loser).DisposeAsync();
        }
        if (winner is null) cancellation.ThrowIfCancellationRequested();
        return await (winner as Task<Stream> ?? attempts[0]);
    }

    /// <summary>Takes turns between the families, and keeps the resolver's order within each.</summary>
    private static IEnumerable<IPAddress> Alternate(IPAddress[] addresses) => addresses
        .GroupBy(address => address.AddressFamily)
        .SelectMany(family => family.Index())
        .OrderBy(ranked => ranked.Index)
        .Select(ranked => ranked.Item);
}
