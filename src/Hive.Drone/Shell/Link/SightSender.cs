using System.Text;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Sends what the drone observes to every queen, because each keeps it only in its own memory. A
/// silent queen does not delay the reports to the others.
/// </summary>
/// <param name="look">Returns null while the drone may not speak for its node.</param>
public sealed class SightSender(QueenPool pool, string node, Func<NodeSight?> look, TimeProvider clock)
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);
    private readonly Dictionary<Uri, (string Body, long At, Task<bool> IsAnswered)> _sent = [];

    public async Task RunAsync(LoopRun run)
    {
        try
        {
            while (true)
            {
                await run.NextBeatAsync(Round);
                if (look() is { } sight) await OfferAsync(sight.Bounded(), run.Cancellation);
            }
        }
        finally
        {
            await run.CancelAsync();
            await Task.WhenAll(_sent.Values.Select(one => (Task)one.IsAnswered)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task OfferAsync(NodeSight sight, CancellationToken cancellation)
    {
        string body = LinkJson.Write(sight).ToJsonString();
        foreach (Uri queen in pool.Queens)
        {
            if (_sent.TryGetValue(queen, out var last))
            {
                if (!last.IsAnswered.IsCompleted) continue;
                bool isAnswered = last.IsAnswered.IsCompletedSuccessfully && await last.IsAnswered;
                // The pause after a failure spreads the handshakes of all drones at a queen that returns.
                TimeSpan pause = body == last.Body ? sight.RepeatAfter() : isAnswered ? TimeSpan.Zero : NodeSight.RepeatTroubled;
                if (clock.GetElapsedTime(last.At) < pause) continue;
            }
            _sent[queen] = (body, clock.GetTimestamp(), SendAsync(queen, body, cancellation));
        }
    }

    /// <summary>Returns false if the queen has not taken the report. A queen of an earlier release lacks the route.</summary>
    private async Task<bool> SendAsync(Uri queen, string body, CancellationToken cancellation)
    {
        HttpRequestMessage Request(Uri at) => new(HttpMethod.Post, new Uri(at, $"/hive/v1/drones/{node}/sight"))
        {
            Content = new StringContent(body, Encoding.UTF8, KubernetesClient.Json),
        };

        using HttpResponseMessage? answer = (await pool.SendToAsync(queen, Request, cancellation)).Response;
        return answer is { IsSuccessStatusCode: true };
    }
}
