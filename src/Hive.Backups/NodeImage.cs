using System.Net;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>
/// A pushed image on one node, through the API server. A digest of null means the image as one
/// archive, without a record.
/// </summary>
internal sealed record NodeImage(KubernetesClient Client, string Node, string Image)
{
    /// <summary>Returns the version if the node has all of it, and otherwise null.</summary>
    public async Task<string?> FindVersionAsync(string? digest, CancellationToken cancellation)
    {
        ApiAnswer answer = await Client.GetAsync(PathOf("", digest), cancellation);
        if (!answer.Ok) return null;
        var present = NodeImageAnswer.Read(answer.Body);
        if (digest is not null) return present.Missing is [] ? digest : null;
        return present.Shared ? present.Id : null;
    }

    /// <exception cref="BackupException">The node does not give it.</exception>
    public async Task ReadAsync(string? digest, Func<HttpContent, Task> read, CancellationToken cancellation)
    {
        string path = PathOf("/content", digest);
        PoolResult result = await Client.OpenAsync(HttpMethod.Post, path, null, KubernetesClient.Json, "*/*", cancellation);
        using HttpResponseMessage response = result.Response ?? throw new BackupException($"no queen answers: {result.Problem}");
        if (!response.IsSuccessStatusCode) throw new BackupException($"{Node} does not give it (HTTP {(int)response.StatusCode})");
        await read(response.Content);
    }

    /// <exception cref="VolumeFailure">The node does not take it.</exception>
    public async Task SendAsync(string? digest, Func<Stream, Task> write, CancellationToken cancellation)
    {
        bool hasBegun = false;
        // The client may try several queens, but the source can be read only once.
        Task WriteOnceAsync(Stream to) =>
            Interlocked.Exchange(ref hasBegun, true) ? throw new IOException("the transfer broke off") : write(to);

        VolumeObjects.Demand(await Client.UploadAsync(PathOf("", digest), () => new WrittenContent(WriteOnceAsync), cancellation));
    }

    /// <param name="source">The node from which this one fetches the image. Null if it has the blobs.</param>
    public Task<ApiAnswer> InstallAsync(string? digest, string? source, CancellationToken cancellation)
    {
        string path = PathOf("", digest) + (source is null ? "" : $"&from={Uri.EscapeDataString(source)}");
        return Client.SendAsync(HttpMethod.Post, path, null, KubernetesClient.Json, KubernetesClient.Json, cancellation);
    }

    private string PathOf(string part, string? digest) =>
        $"/hive/v1/nodes/{Uri.EscapeDataString(Node)}/image{part}?name={Uri.EscapeDataString(Image)}"
        + (digest is null ? "" : $"&digest={Uri.EscapeDataString(digest)}");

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
