using System.Collections.Concurrent;
using System.Net;
using System.Security.Authentication;
using Hive.Api.Drones;
using Hive.Objects.Contracts;

namespace Hive.Features.Standby;

/// <summary>Gives the drones their orders, and collects their reports, with one call for each node.</summary>
internal sealed class ReplicaSurvey(DroneDialer dialer, TimeProvider time)
{
    private const int AtOnce = 32, LargestAnswer = 8 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>A node without such a volume is only asked whether it could hold one.</summary>
    private static readonly TimeSpan IdleNodePeriod = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, (long AskedAt, long FreeBytes)> _known = new(StringComparer.Ordinal);

    public long FreeBytesOf(string node) => _known.GetValueOrDefault(node).FreeBytes;

    /// <summary>Returns the answers by node.</summary>
    public async Task<IReadOnlyDictionary<string, ReplicaAnswer>> RunAsync(StandbyCluster cluster, CancellationToken cancellation)
    {
        foreach (string gone in _known.Keys.Where(node => !cluster.HasSession(node))) _known.TryRemove(gone, out _);
        (DroneAddress Drone, ReplicaOrder[] Orders)[] calls =
        [
            .. from drone in cluster.Nodes.Keys.Select(cluster.DroneOf).OfType<DroneAddress>()
               let orders = cluster.OrdersFor(drone.Node)
               where orders.Length > 0 || IsDue(drone.Node)
               select (drone, orders),
        ];
        var answers = new ConcurrentDictionary<string, ReplicaAnswer>(StringComparer.Ordinal);
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(calls, options, async (call, stop) =>
        {
            ReplicaAnswer? answer = await TryAskAsync(call.Drone, call.Orders, stop);
            _known[call.Drone.Node] = (time.GetTimestamp(), answer?.FreeBytes ?? 0);
            if (answer is not null) answers[call.Drone.Node] = answer;
        });
        return answers;
    }

    /// <summary>Asks the node again in the next round.</summary>
    public void Forget(string node) => _known.TryRemove(node, out _);

    private bool IsDue(string node) => !_known.TryGetValue(node, out var last) || time.GetElapsedTime(last.AskedAt) > IdleNodePeriod;

    /// <summary>Returns null if the drone does not answer. The records of its volumes then say so.</summary>
    private async Task<ReplicaAnswer?> TryAskAsync(DroneAddress drone, ReplicaOrder[] orders, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Timeout);
        try
        {
            using var body = new StringContent(StandbyJson.Write(orders));
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Post, drone, "/standby", body, limit.Token);
            if (answer.StatusCode == HttpStatusCode.NotFound)
            {
                return new ReplicaAnswer(new Dictionary<string, ReplicaReport>(), 0, "its drone has an earlier release; upgrade it");
            }
            await answer.Content.LoadIntoBufferAsync(LargestAnswer, limit.Token);
            return StandbyJson.Read<ReplicaAnswer>(await answer.Content.ReadAsStringAsync(limit.Token));
        }
        catch (Exception away) when (away is HttpRequestException or IOException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
