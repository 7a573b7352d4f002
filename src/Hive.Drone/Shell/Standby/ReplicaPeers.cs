using System.Net;
using System.Security.Authentication;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>Calls <c>/replicas/</c> on other drones.</summary>
internal sealed class ReplicaPeers(DroneChannel channel) : IReplicaPeers
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(10);

    public async Task<IReadOnlyList<SnapshotId>> ListAsync(ReplicaPeer peer, string folder, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(ListTimeout);
        string names = await CallAsync(peer, Uri.EscapeDataString(folder), null, timeout, cancellation);
        return [.. names.Split('\n').Select(SnapshotId.Parse).OfType<SnapshotId>()];
    }

    public async Task SendAsync(
        ReplicaPeer peer, string folder, SnapshotId snapshot, long? label, Func<Stream, Task> write, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource();
        using var body = new WrittenContent(async stream =>
        {
            await write(stream);
            timeout.CancelAfter(BtrfsPrograms.StallTimeout);
        });
        string query = label is null ? "" : $"?mount={label}";
        await CallAsync(peer, $"{Uri.EscapeDataString(folder)}/{snapshot}{query}", body, timeout, cancellation);
    }

    private async Task<string> CallAsync(
        ReplicaPeer peer, string path, HttpContent? body, CancellationTokenSource timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            var drone = new ImageSource(peer.Node, peer.Host, peer.Port);
            using HttpResponseMessage answer = await channel.CallAsync(drone, $"/replicas/{path}", body, limit.Token);
            await answer.Content.LoadIntoBufferAsync(DroneLimits.RequestBytes, limit.Token);
            string text = await answer.Content.ReadAsStringAsync(limit.Token);
            return answer.IsSuccessStatusCode ? text : throw new VolumeException(text.Trim());
        }
        catch (Exception failure) when (failure is HttpRequestException or AuthenticationException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            string cause = failure is OperationCanceledException ? "no answer" : failure.GetBaseException().Message;
            throw new VolumeException($"{peer.Host}:{peer.Port}: {cause}");
        }
    }

    private sealed class WrittenContent(Func<Stream, Task> write) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => write(stream);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
