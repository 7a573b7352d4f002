using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;

namespace Hive.Transfer.Volumes;

/// <summary>
/// The state of some folders of one node at one moment. The drone holds it until this object is
/// disposed, or its process ends. Each method may throw <see cref="VolumeFailure"/>.
/// </summary>
internal sealed class NodeSnapshot : IDisposable
{
    /// <summary>The remark on a copy without a verdict.</summary>
    public const string Unknown = "it is unknown whether this copy is that of one moment";

    /// <summary>The drone sends an empty line every few seconds while it works.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(2);

    private readonly string _suffix = $"/snapshots/{Guid.NewGuid():N}";

    /// <summary>Null if the drone is of a release without snapshots, or the caller's role covers only plain archives.</summary>
    private HttpResponseMessage? _hold;

    private NodeSnapshot()
    {
    }

    /// <param name="first">One of the request's folders.</param>
    public static async Task<NodeSnapshot> TakeAsync(NodeFolder first, SnapshotRequest request, CancellationToken cancellation)
    {
        var snapshot = new NodeSnapshot();
        try
        {
            await snapshot.HoldAsync(first, request, cancellation);
            return snapshot;
        }
        catch
        {
            snapshot.Dispose();
            throw;
        }
    }

    /// <summary>Writes the archive of one folder. Returns null if it is unknown whether that is of one moment.</summary>
    public async Task<CopyVerdict?> CopyAsync(NodeFolder folder, Stream archive, Action<long>? copied, CancellationToken cancellation)
    {
        Task ReadAsync(Stream from) => NodeFolder.CopyAsync(from, archive, copied, cancellation);
        if (_hold is null)
        {
            await folder.ReadAsync(ReadAsync, cancellation);
            return null;
        }
        await folder.ReadAsync(_suffix, ReadAsync, cancellation);
        JsonNode verdict = VolumeObjects.Demand(await folder.Client.GetAsync(folder.Path + _suffix, cancellation));
        return verdict.Deserialize(SnapshotJson.Default.CopyVerdict);
    }

    public void Dispose() => _hold?.Dispose();

    private static async Task<string?> ReadFailureAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation), leaveOpen: true);
            string? line = "";
            while (line?.Length == 0)
            {
                silence.CancelAfter(Silence);
                line = await lines.ReadLineAsync(silence.Token);
            }
            return JsonSerializer.Deserialize(line ?? throw new EndOfStreamException(), SnapshotJson.Default.SnapshotAnswer)!.Failure;
        }
        catch (Exception failure) when (failure is IOException or JsonException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return "its drone has stopped answering while it prepared the copy; try again";
        }
    }

    private async Task HoldAsync(NodeFolder first, SnapshotRequest request, CancellationToken cancellation)
    {
        JsonNode? body = JsonSerializer.SerializeToNode(request, SnapshotJson.Default.SnapshotRequest);
        PoolResult result =
            await first.Client.OpenAsync(HttpMethod.Put, first.Path + _suffix, body, KubernetesClient.Json, "*/*", cancellation);
        _hold = result.Response ?? throw new VolumeFailure($"no queen answers: {result.Problem}");
        if (_hold.StatusCode is HttpStatusCode.MethodNotAllowed or HttpStatusCode.Forbidden)
        {
            _hold.Dispose();
            _hold = null;
            return;
        }
        await NodeFolder.DemandSuccessAsync(_hold, cancellation);
        if (await ReadFailureAsync(_hold, cancellation) is { } failure) throw new VolumeFailure($"node {first.Node}: {failure}");
    }
}
