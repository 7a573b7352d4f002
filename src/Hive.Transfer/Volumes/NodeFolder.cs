using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>The folder of a volume on one node, through the API server. Each method may throw <see cref="VolumeFailure"/>.</summary>
internal sealed record NodeFolder(KubernetesClient Client, string Node, string Name)
{
    private const string BrokeOff = "the archive broke off";

    private const int BufferBytes = 128 << 10;

    public string Path => $"{PathOf(Node)}/{Uri.EscapeDataString(Name)}";

    public static NodeFolder Of(KubernetesClient client, PersistentVolume volume) =>
        new(client, LocalStorage.NodeOf(volume)!, LocalStorage.FolderOf(volume)!);

    public static async Task<FolderFacts[]> ListAsync(KubernetesClient client, string node, CancellationToken cancellation) =>
        [.. OperationJson.ReadAnswer<FolderList>(VolumeObjects.Demand(await client.GetAsync(PathOf(node), cancellation))).Volumes];

    public async Task<FolderFacts> DescribeAsync(CancellationToken cancellation) =>
        OperationJson.ReadAnswer<FolderFacts>(VolumeObjects.Demand(await Client.GetAsync(Path, cancellation)));

    public async Task<NodeReplica> AskForReplicaAsync(CancellationToken cancellation)
    {
        ApiAnswer answer = await Client.GetAsync(Path + "/replica", cancellation);
        if (answer.Code == 405) return new NodeReplica(Lack: "its drone has an earlier release; upgrade it");
        return OperationJson.ReadAnswer<NodeReplica>(VolumeObjects.Demand(answer));
    }

    /// <summary>Lets the drone fetch the folder of this name from another node, and keep it if it has the digest.</summary>
    /// <param name="yields">True is refused while another command fills the folder. False takes over from that command.</param>
    public async Task PullAsync(string from, string digest, bool yields, CancellationToken cancellation)
    {
        string query = $"from={Uri.EscapeDataString(from)}&digest={digest}&yields={(yields ? "true" : "false")}";
        VolumeObjects.Demand(await Client.CreateAsync($"{Path}/pull?{query}", [], cancellation));
    }

    /// <summary>Returns null if the drone does not tell.</summary>
    public async Task<FillState?> FindFillAsync(CancellationToken cancellation)
    {
        ApiAnswer answer = await Client.GetAsync(Path + "/pull", cancellation);
        return answer is { Ok: true, Body: { } body } ? OperationJson.ReadAnswer<FillState>(body) : null;
    }

    public async Task RemoveAsync(CancellationToken cancellation) =>
        VolumeObjects.Demand(await Client.DeleteAsync(Path, null, cancellation));

    /// <summary>The drone reads all files for it.</summary>
    public async Task<string> DigestAsync(CancellationToken cancellation) =>
        OperationJson.ReadAnswer<FolderDigest>(VolumeObjects.Demand(await Client.CreateAsync(Path + "/digest", [], cancellation))).Digest;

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
        using HttpResponseMessage response = result.Response
            ?? throw new VolumeFailure($"no queen answers: {result.Problem}") { Code = OperationRefusal.Unavailable };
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
        if (answer.Ok) return;
        throw upload.Problem is { } problem ? new VolumeFailure(problem) { Code = answer.Code } : VolumeFailure.Of(answer);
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
