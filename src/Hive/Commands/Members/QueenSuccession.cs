using Hive.Client.Kubernetes;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Commands.Members;

/// <summary>
/// Drones learn of queens from the Service <c>kubernetes</c>. A new queen appears there some seconds
/// after its start. If the only known queen is removed before that, a drone has no session until the
/// leader calls it. The leader cannot call a drone behind NAT.
/// </summary>
internal static class QueenSuccession
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(300), Patience = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Waits until the Service has two queens. Returns false if it had only one, and the time has run out.
    /// A removal needs only the store, so it also goes on for a caller who cannot use the Kubernetes API.
    /// </summary>
    public static async Task<bool> AwaitSecondQueenAsync(KubernetesClient client, Action<string> tell, CancellationToken cancellation)
    {
        var reader = new ObjectReader(client, "default", cancellation);
        bool hasSeenOnlyOne = false;
        long began = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(began) < Patience)
        {
            int? queens = await TryCountQueensAsync(reader, tell);
            if (queens > 1) return true;
            if (queens == 0 && !hasSeenOnlyOne) return true;
            if (queens == 1 && !hasSeenOnlyOne) tell("waiting until the drones know a second queen");
            hasSeenOnlyOne |= queens == 1;
            await Task.Delay(Round, TimeProvider.System, cancellation);
        }
        return !hasSeenOnlyOne;
    }

    /// <summary>Warns of each node that can learn of a new queen neither from the Service nor from the leader.</summary>
    public static async Task WarnOfUncallableNodesAsync(KubernetesClient client, Action<string> tell, CancellationToken cancellation)
    {
        try
        {
            Node[] nodes = await new ObjectReader(client, space: "", cancellation).ListAsync<Node>();
            foreach (Node node in nodes)
            {
                bool isBehindNat = TunnelIdentity.Of(node) is { IsBehindNat: true };
                if (!isBehindNat || NodeReadiness.IsReady(node)) continue;
                tell($"node {node.Name} is not ready, and behind NAT. If it knows none of the remaining queens, "
                    + "stop its drone when it returns, and run the line of a new `hive token create` there");
            }
        }
        catch (RefusalException refusal)
        {
            tell($"cannot see whether a node misses this removal: {refusal.Message}");
        }
    }

    /// <summary>Counts the queens that the caller can see in the Service. Returns null after a failure that may pass.</summary>
    private static async Task<int?> TryCountQueensAsync(ObjectReader reader, Action<string> tell)
    {
        try
        {
            EndpointSlice[] slices = await reader.ListAsync<EndpointSlice>();
            return QueenEndpoints.Of(slices).Count;
        }
        catch (RefusalException refusal)
        {
            tell($"cannot see which queens the drones know: {refusal.Message}");
            return refusal.IsPassing ? null : 0;
        }
    }
}
