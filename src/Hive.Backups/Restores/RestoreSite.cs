using System.Collections.Concurrent;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>What <see cref="CopyPlacement"/> needs to know of a running cluster.</summary>
/// <param name="FreeBytes">For each ready node whose drone answers.</param>
internal sealed record RestoreSite(IReadOnlyList<HiveObject> Objects, IReadOnlyDictionary<string, long> FreeBytes)
{
    private const int NodesAtOnce = 8;

    /// <summary>A drone answers at once for a folder that it does not have.</summary>
    private const string NoFolder = "no-such-volume";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static async Task<RestoreSite> ReadAsync(KubernetesClient client, CancellationToken cancellation)
    {
        var api = new VolumeObjects(client, cancellation);
        Node[] nodes = await api.ListAsync<Node>();
        HiveObject[] objects =
        [
            .. nodes,
            .. await api.ListAsync<PersistentVolume>(),
            .. await ListIfAllowedAsync<Namespace>(api),
            .. await ListIfAllowedAsync<Pod>(api),
            .. await ListIfAllowedAsync<Deployment>(api),
            .. await ListIfAllowedAsync<StatefulSet>(api),
            .. await ListIfAllowedAsync<CronJob>(api),
        ];
        var free = new ConcurrentDictionary<string, long>(StringComparer.Ordinal);
        var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(nodes.Where(NodeReadiness.IsReady), options, async (node, stop) =>
        {
            if (await AskForRoomAsync(client, node.Name, stop) is { } bytes) free[node.Name] = bytes;
        });
        return new RestoreSite(objects, free);
    }

    /// <summary>Returns the free bytes for volumes, or null if the drone does not answer.</summary>
    public static async Task<long?> AskForRoomAsync(KubernetesClient client, string node, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        try
        {
            return (await new NodeFolder(client, node, NoFolder).DescribeAsync(limit.Token)).FreeBytes;
        }
        catch (Exception failure) when (failure is VolumeFailure or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }

    public List<PlacedClaims> Place(IReadOnlyList<PlacementRequest> requests) => new CopyPlacement(Objects, FreeBytes).Place(requests);

    private static async Task<T[]> ListIfAllowedAsync<T>(VolumeObjects api) where T : HiveObject, new()
    {
        try
        {
            return await api.ListAsync<T>();
        }
        catch (VolumeFailure failure) when (failure.Code == 403)
        {
            // A user with rights in one namespace can still restore there.
            return [];
        }
    }
}
