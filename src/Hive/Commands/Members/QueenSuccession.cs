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
        if (!await HasOnlyOneQueenAsync(reader)) return true;

        tell("waiting until the drones know a second queen");
        long began = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(began) < Patience)
        {
            await Task.Delay(Round, TimeProvider.System, cancellation);
            if (!await HasOnlyOneQueenAsync(reader)) return true;
        }
        return false;
    }

    private static async Task<bool> HasOnlyOneQueenAsync(ObjectReader reader)
    {
        try
        {
            EndpointSlice[] slices = await reader.ListAsync<EndpointSlice>();
            return QueenEndpoints.Of(slices).Count == 1;
        }
        catch (RefusalException)
        {
            // A removal needs only the store. It must also work for a caller who cannot use the Kubernetes API.
            return false;
        }
    }
}
