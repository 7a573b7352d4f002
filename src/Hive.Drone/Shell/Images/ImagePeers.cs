using System.Net;
using Hive.Drone.Runtimes;
using Hive.Images;
using Hive.Images.Pushed;

namespace Hive.Drone.Shell;

/// <summary>Fetches images from other drones. Needs only a small buffer in memory.</summary>
internal sealed class ImagePeers(IContainerRuntime runtime, SharedImages shared, IQueenLink link, DroneOptions options) : IDisposable
{
    public DroneChannel Channel { get; } = new(options);

    /// <summary>
    /// Fetches an image from any node to which it was pushed without a record. False if none
    /// responds, and it was not pushed to this node either.
    /// </summary>
    public async Task<bool> FetchAsync(string name, CancellationToken cancellation)
    {
        foreach (ImageSource source in await link.FindImageAsync(options.NodeName, name, cancellation))
        {
            if (await FetchAsync(name, source, cancellation) is not { } problem) return true;
            options.Log.ImageNotFetched(name, source.Node, problem);
        }
        return shared.Contains(name) && await runtime.FindImageAsync(name, cancellation) is not null;
    }

    /// <summary>Returns null if the image is now on this node, otherwise the error.</summary>
    public Task<string?> FetchAsync(string name, ImageSource source, CancellationToken cancellation) =>
        GetAsync(source, "name", name, image => TakeAsync(name, image, cancellation), cancellation);

    /// <summary>Fetches the blobs of a version that this node lacks. Returns null on success, otherwise the error.</summary>
    public async Task<string?> FetchBlobsAsync(BlobFolder blobs, Digest version, ImageSource source, CancellationToken cancellation)
    {
        while (blobs.Reserve(version) is [var missing, ..])
        {
            string? problem = await GetAsync(source, "digest", missing.ToString(), async content =>
            {
                await blobs.ReceiveAsync(missing, content, cancellation);
                return null;
            }, cancellation);
            if (problem is not null) return problem;
        }
        return null;
    }

    private async Task<string?> GetAsync(
        ImageSource source, string parameter, string name, Func<Stream, Task<string?>> take, CancellationToken cancellation)
    {
        string path = $"/images/content?{parameter}={Uri.EscapeDataString(name)}";
        try
        {
            using HttpResponseMessage answer = await Channel.CallAsync(source, path, body: null, cancellation);
            if (answer.StatusCode != HttpStatusCode.OK)
            {
                return $"{source.Node} does not send {name}: {(await answer.Content.ReadAsStringAsync(cancellation)).Trim()}";
            }
            await using Stream image = await answer.Content.ReadAsStreamAsync(cancellation);
            return await take(image);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException or { InnerException: TimeoutException }
            or System.Security.Authentication.AuthenticationException)
        {
            return $"{name} cannot be fetched from {source.Node}: {failure.Message}";
        }
    }

    /// <summary>Imports an image from a stream. Returns null on success, otherwise the error.</summary>
    public async Task<string?> TakeAsync(string name, Stream image, CancellationToken cancellation)
    {
        if (await runtime.ImportImageAsync(image, cancellation) is { } problem) return problem;
        if (await runtime.FindImageAsync(name, cancellation) is not { } found)
        {
            return $"the received archive does not contain the image {name}";
        }
        shared.Add(name, found.Bytes);
        return null;
    }

    public void Dispose() => Channel.Dispose();
}
