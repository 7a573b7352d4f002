using System.Net;
using System.Net.Sockets;
using Hive.Drone;
using Hive.Drone.Shell;
using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Hosting;

/// <summary>
/// Keeps connections from a drone behind NAT ready at every queen. When a queen uses one, it is joined to the
/// drone's own port, and a new one is opened. So logs and exec need neither the tunnel nor a drone beside the queen.
/// </summary>
internal sealed class QueenCallbacks(DroneOptions options, Func<bool> isNeeded)
{
    private const int ReadyPerQueen = 2, MostPerQueen = 32;
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1), OpenTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        var offers = new Dictionary<Uri, Task>();
        try
        {
            while (true)
            {
                foreach (Uri queen in isNeeded() ? options.Queens.Known : [])
                {
                    Task last = offers.GetValueOrDefault(queen, Task.CompletedTask);
                    if (!last.IsCompleted) continue;
                    await last;
                    offers[queen] = OfferAsync(queen, run.Cancellation);
                }
                await run.PauseAsync(Round);
            }
        }
        finally
        {
            await run.CancelAsync();
            await Task.WhenAll(offers.Values);
        }
    }

    private async Task OfferAsync(Uri queen, CancellationToken cancellation)
    {
        using var client = new HttpMessageInvoker(HistoryHandler.Create(options));
        var calls = new List<Task>();
        // Each ends with the number of calls that wait at the queen, or with zero if it has failed.
        var ready = new List<Task<int>>();
        int waiting = 0;
        bool IsWanted() => isNeeded() && options.Queens.Known.Contains(queen);
        while (!cancellation.IsCancellationRequested && (IsWanted() || calls.Count > 0))
        {
            while (IsWanted() && ready.Count < Math.Clamp(waiting, ReadyPerQueen, MostPerQueen))
            {
                var taken = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
                calls.Add(ServeAsync(client, queen, taken, cancellation));
                ready.Add(taken.Task);
            }
            Task<int> ended = ready.Count > 0 ? await Task.WhenAny(ready) : Task.FromResult(0);
            ready.Remove(ended);
            waiting = await ended;
            if (waiting == 0 && ready.Count < ReadyPerQueen) await PauseAsync(cancellation);
            calls.RemoveAll(call => call.IsCompleted);
        }
        await Task.WhenAll(calls);
    }

    private async Task ServeAsync(HttpMessageInvoker client, Uri queen, TaskCompletionSource<int> taken, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage answer = await OpenAsync(client, queen, cancellation);
            if (answer.StatusCode != HttpStatusCode.SwitchingProtocols) return;
            await using Stream far = await answer.Content.ReadAsStreamAsync(cancellation);
            byte[] signal = new byte[1];
            await far.ReadExactlyAsync(signal, cancellation);
            taken.SetResult(signal[0]);
            var own = new IPEndPoint(MachineAddress.Of(options), options.Listen.Port);
            await using Stream near = await Dialing.ConnectAsync(own, cancellation);
            await far.WriteAsync(signal, cancellation);
            await StreamPair.CarryAsync(near, far, cancellation);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or SocketException or OperationCanceledException)
        {
            // The queen is away, or the drone is stopping. A queen without a connection tells its caller so.
        }
        finally
        {
            taken.TrySetResult(0);
        }
    }

    private async Task<HttpResponseMessage> OpenAsync(HttpMessageInvoker client, Uri queen, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(OpenTimeout);
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(queen, $"/hive/v1/drones/{options.NodeName}/callback"));
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.ParseAdd("tcp");
        return await client.SendAsync(request, limit.Token);
    }

    private async Task PauseAsync(CancellationToken cancellation) =>
        await Task.Delay(Round, options.Clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
