using System.Collections.Concurrent;
using System.Threading.Channels;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Api.Tunnels;

/// <summary>
/// Connections that drones behind NAT keep ready at <c>GET /hive/v1/drones/NODE/callback</c>, because
/// this queen cannot call them. The queen sends one byte: the number of calls that wait. The drone returns it, and joins the
/// connection to its own port. TLS then runs inside, as on a direct call.
/// </summary>
internal sealed class DroneCallbacks : IEndpoint
{
    private const int MostWaiting = 4;
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(10);

    /// <summary>A machine that lost its power has left connections that never answer.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);
    private readonly ConcurrentDictionary<string, Channel<CallbackStream>> _waiting = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, int> _callers = new(StringComparer.Ordinal);

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!request.IsMethod("GET") || request.Path.Split('/') is not ["", "hive", "v1", "drones", var node, "callback"]) return false;
        if (await HoldAsync(request, node) is { } error) await request.RefuseAsync(error);
        return true;
    }

    /// <summary>Waits for a connection that leads to the drone's port.</summary>
    /// <exception cref="IOException">The drone has offered none in time.</exception>
    public async Task<Stream> TakeAsync(string node, TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(patience);
        _callers.AddOrUpdate(node, 1, (_, count) => count + 1);
        try
        {
            while (true)
            {
                CallbackStream offered = await WaitingOf(node).Reader.ReadAsync(limit.Token);
                offered.IsTaken = true;
                if (await AnswersAsync(offered, _callers[node], limit.Token)) return offered;
                await offered.DisposeAsync();
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException("the drone is behind NAT, and has no connection to this queen");
        }
        finally
        {
            _callers.AddOrUpdate(node, 0, (_, count) => count - 1);
        }
    }

    private async Task<StatusError?> HoldAsync(ApiRequest request, string node)
    {
        if (request.Http.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade)
        {
            return StatusErrors.BadRequest("Upgrade request required");
        }
        if (!request.TryBecomeStream()) return StatusErrors.Overloaded;
        request.Http.Response.Headers.Upgrade = "tcp";
        await using var offered = new CallbackStream(await upgrade.UpgradeAsync());
        WaitingOf(node).Writer.TryWrite(offered);
        await offered.Closed.WaitAsync(request.Cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The drone's last bytes may still be unread when it closes.
        TimeSpan linger = offered.IsTaken && request.Http.RequestAborted.IsCancellationRequested ? Linger : TimeSpan.Zero;
        await offered.Closed.WaitAsync(linger, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    private Channel<CallbackStream> WaitingOf(string node) => _waiting.GetOrAdd(node, _ => Channel.CreateBounded<CallbackStream>(
        new BoundedChannelOptions(MostWaiting) { FullMode = BoundedChannelFullMode.DropOldest }, dropped => dropped.Dispose()));

    private static async Task<bool> AnswersAsync(CallbackStream offered, int callers, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(AnswerTimeout);
        byte[] signal = [byte.CreateSaturating(callers)];
        try
        {
            await offered.WriteAsync(signal, limit.Token);
            return await offered.ReadAsync(signal, limit.Token) == 1;
        }
        catch (Exception gone) when (gone is IOException or OperationCanceledException)
        {
            return false;
        }
    }
}
