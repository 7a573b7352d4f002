using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Transfer.Volumes;

/// <summary>What a drone tells of a folder.</summary>
/// <param name="Bytes">The space that it takes on the disk.</param>
/// <param name="Pod">A pod that holds it, with its namespace.</param>
internal sealed record FolderFacts(string Name, bool Exists, bool IsEmpty, long Bytes, string? Pod)
{
    /// <summary>Of the disk that has the node's volumes.</summary>
    public long FreeBytes { get; init; }

    /// <summary>Null unless the node knows the volume as one of the class <c>standby</c>.</summary>
    public ReplicaReport? Replica { get; init; }

    /// <summary>The size of that volume.</summary>
    public long? SizeBytes { get; init; }

    public bool IsImage => Replica is { HasImage: true, HasFolder: false };

    /// <summary>Says where the data is if a restored state lacks the volume's change to the class standby. Otherwise null.</summary>
    public string? FindForgottenStandby(PersistentVolume volume)
    {
        if (StandbyStorage.Owns(volume) || Replica is not { HasFolder: false, Record: { IsEnded: false } record }) return null;
        ObjectReference? claim = volume.Spec.ClaimRef;
        string adopt = ShellCommand.Cite($"hive volume class {claim?.Name} standby -n {claim?.Namespace}");
        return $"it had the class standby before the cluster was restored, with its data on {record.Primary}; {adopt} brings that back";
    }

    public static ReplicaReport? ReplicaOf(JsonNode told) =>
        told["replica"] is { } report ? StandbyJson.Read<ReplicaReport>(report.ToJsonString()) : null;

    public static FolderFacts Of(JsonNode told) =>
        new((string)told["name"]!, (bool)told["exists"]!, (bool)told["isEmpty"]!, (long)told["bytes"]!, (string?)told["pod"])
        {
            FreeBytes = (long)told["freeBytes"]!,
            Replica = ReplicaOf(told),
            SizeBytes = (long?)told["sizeBytes"],
        };
}

/// <summary>The folder of a volume on one node, through the API server. Each method may throw <see cref="VolumeFailure"/>.</summary>
internal sealed record NodeFolder(KubernetesClient Client, string Node, string Name)
{
    private const string BrokeOff = "the archive broke off";

    private const int BufferBytes = 128 << 10;

    public string Path => $"{PathOf(Node)}/{Uri.EscapeDataString(Name)}";

    public static NodeFolder Of(KubernetesClient client, PersistentVolume volume) =>
        new(client, LocalStorage.NodeOf(volume)!, LocalStorage.FolderOf(volume)!);

    public static async Task<FolderFacts[]> ListAsync(KubernetesClient client, string node, CancellationToken cancellation) =>
        [.. VolumeObjects.Demand(await client.GetAsync(PathOf(node), cancellation))["volumes"]!.AsArray().Select(FolderFacts.Of!)];

    public async Task<FolderFacts> DescribeAsync(CancellationToken cancellation) =>
        FolderFacts.Of(VolumeObjects.Demand(await Client.GetAsync(Path, cancellation)));

    public async Task RemoveAsync(CancellationToken cancellation) =>
        VolumeObjects.Demand(await Client.DeleteAsync(Path, null, cancellation));

    /// <summary>The drone reads all files for it.</summary>
    public async Task<string> DigestAsync(CancellationToken cancellation) =>
        (string)VolumeObjects.Demand(await Client.CreateAsync(Path + "/digest", [], cancellation))["digest"]!;

    /// <summary>Passes the folder's tar archive to <paramref name="read"/>. Its stream throws if the archive breaks off.</summary>
    public Task ReadAsync(Func<Stream, Task> read, CancellationToken cancellation) => ReadAsync("/archive", read, cancellation);

    public static async Task DemandSuccessAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (response.IsSuccessStatusCode) return;
        Decoded<Status> status = HiveJson.Read<Status>(await response.Content.ReadAsByteArrayAsync(cancellation));
        throw new VolumeFailure(status.Value?.Message ?? $"the server answered {(int)response.StatusCode}");
    }

    /// <param name="source">The end of the path that returns the archive.</param>
    public async Task ReadAsync(string source, Func<Stream, Task> read, CancellationToken cancellation)
    {
        PoolResult result = await Client.OpenAsync(HttpMethod.Post, Path + source, null, KubernetesClient.Json, "*/*", cancellation);
        using HttpResponseMessage response = result.Response ?? throw new VolumeFailure($"no queen answers: {result.Problem}");
        await DemandSuccessAsync(response, cancellation);
        try
        {
            await read(await response.Content.ReadAsStreamAsync(cancellation));
        }
        catch (VolumeFailure failure) when (failure.Message.StartsWith(BrokeOff, StringComparison.Ordinal))
        {
            throw new VolumeFailure($"{failure.Message}. If a file cannot be packed, the log of {Node} names it");
        }
    }

    /// <summary>Fills the folder, wholly or not at all.</summary>
    /// <param name="digest">If not empty, the drone keeps the folder only if it has this <see cref="DigestAsync"/>.</param>
    public async Task FillAsync(Stream archive, string digest, Action<long>? sent, CancellationToken cancellation)
    {
        var upload = new Upload(archive, sent);
        ApiAnswer answer = await Client.UploadAsync($"{Path}?digest={digest}", () => new UploadContent(upload), cancellation);
        if (!answer.Ok) throw new VolumeFailure(upload.Problem ?? answer.Message) { Code = answer.Code };
    }

    /// <summary>Copies a stream, and tells the bytes so far.</summary>
    /// <exception cref="VolumeFailure"><paramref name="from"/> cannot be read to its end.</exception>
    public static async Task CopyAsync(Stream from, Stream to, Action<long>? copied, CancellationToken cancellation)
    {
        byte[] buffer = new byte[BufferBytes];
        for (long total = 0; ;)
        {
            int read;
            try
            {
                read = await from.ReadAsync(buffer, cancellation);
            }
            catch (Exception failure) when (failure is IOException or InvalidDataException or HttpRequestException)
            {
                throw new VolumeFailure($"{BrokeOff} after {total} bytes ({failure.Message.TrimEnd('.')})");
            }
            if (read == 0) return;
            await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
            await to.FlushAsync(cancellation);
            total += read;
            copied?.Invoke(total);
        }
    }

    private static string PathOf(string node) => $"/hive/v1/nodes/{Uri.EscapeDataString(node)}/volumes";

    /// <summary>A stream can be sent only once, although the client may try several queens.</summary>
    private sealed class Upload(Stream archive, Action<long>? sent)
    {
        private bool _hasBegun;

        /// <summary>Why this side has broken off.</summary>
        public string? Problem { get; private set; }

        public async Task SendAsync(Stream to, CancellationToken cancellation)
        {
            try
            {
                if (Interlocked.Exchange(ref _hasBegun, true)) throw new VolumeFailure("the queen is not ready; try again");
                await CopyAsync(archive, to, sent, cancellation);
            }
            catch (VolumeFailure failure)
            {
                throw new IOException(Problem ??= failure.Message);
            }
        }
    }

    private sealed class UploadContent(Upload upload) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            upload.SendAsync(stream, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
            upload.SendAsync(stream, cancellationToken);

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
