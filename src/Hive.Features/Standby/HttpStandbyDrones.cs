using System.Net;
using System.Security.Authentication;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Features.Standby;

/// <inheritdoc/>
internal sealed class HttpStandbyDrones(DroneDialer dialer) : IStandbyDrones
{
    private const int LargestAnswer = 8 << 20;

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan SnapshotTimeout = TimeSpan.FromSeconds(5);

    public async Task<ReplicaAnswer?> TryAskAsync(
        DroneAddress drone, ReplicaOrder[] orders, bool wantsIdleCopies, CancellationToken cancellation)
    {
        string path = wantsIdleCopies ? "/standby?idle=true" : "/standby";
        (HttpStatusCode? code, string text) = await TryPostAsync(drone, path, StandbyJson.Write(orders), AskTimeout, cancellation);
        if (code == HttpStatusCode.NotFound)
        {
            return new ReplicaAnswer(new Dictionary<string, ReplicaReport>(), 0, "its drone has an earlier release; upgrade it");
        }
        return code == HttpStatusCode.OK ? StandbyJson.Read<ReplicaAnswer>(text) : null;
    }

    public async Task<SnapshotId?> TrySnapshotAsync(DroneAddress primary, string folder, CancellationToken cancellation)
    {
        string path = $"/volumes/{Uri.EscapeDataString(folder)}/replica";
        (HttpStatusCode? code, string text) = await TryPostAsync(primary, path, "", SnapshotTimeout, cancellation);
        return code == HttpStatusCode.OK ? SnapshotId.Parse(text) : null;
    }

    /// <summary>Returns no code if the drone does not answer.</summary>
    private async Task<(HttpStatusCode?, string)> TryPostAsync(
        DroneAddress drone, string path, string text, TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        try
        {
            using var body = new StringContent(text);
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Post, drone, path, body, limit.Token);
            await answer.Content.LoadIntoBufferAsync(LargestAnswer, limit.Token);
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync(limit.Token));
        }
        catch (Exception away) when (away is HttpRequestException or IOException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return (null, "");
        }
    }
}
