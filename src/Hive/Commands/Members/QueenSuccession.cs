using Hive.Client.Kubernetes;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Transfer.Reading;

namespace Hive.Commands.Members;

/// <summary>
/// Drones learn of queens from the Service <c>kubernetes</c>. A new queen appears there some seconds
/// after its start. If the only known queen is removed before that, no drone finds the cluster again.
/// </summary>
internal static class QueenSuccession
{
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(300), Patience = TimeSpan.FromSeconds(60);

    /// <summary>Waits until the Service has two queens. Returns false if the time has run out.</summary>
    public static async Task<bool> AwaitSecondQueenAsync(KubernetesClient client, Action<string> tell, CancellationToken cancellation)
    {
        var reader = new ObjectReader(client, "default", cancellation);
        int? queens = await TryCountQueensAsync(reader, tell);

        // A removal needs only the store. It must also work for a caller who cannot use the Kubernetes API.
        if (queens is null or > 1) return true;

        tell("waiting until the drones know a second queen");
        long began = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(began) < Patience)
        {
            await Task.Delay(Round, TimeProvider.System, cancellation);
            queens = await TryCountQueensAsync(reader, tell);
            if (queens > 1) return true;
        }
        return false;
    }

    /// <summary>Counts the queens of the Service. Returns null if it has none, or cannot be read.</summary>
    private static async Task<int?> TryCountQueensAsync(ObjectReader reader, Action<string> tell)
    {
        try
        {
            EndpointSlice[] slices = await reader.ListAsync<EndpointSlice>();
            int count = QueenEndpoints.Of(slices).Count;
            return count == 0 ? null : count;
        }
        catch (RefusalException refusal)
        {
            tell($"cannot see which queens the drones know: {refusal.Message}");
            return null;
        }
    }
}
