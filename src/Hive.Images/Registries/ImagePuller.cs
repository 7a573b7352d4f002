using Hive.Images.Manifests;
using Hive.Images.Store;
using Hive.Platform;

namespace Hive.Images.Registries;

/// <summary>Pulls images into a store. Pods that want the same image at the same time share one download.</summary>
public sealed class ImagePuller(ImageStore store)
{
    /// <summary>The downloads that run, by the id of their image.</summary>
    private readonly Dictionary<Digest, Download> _downloads = [];

    /// <summary>Null unless layers of this image are being fetched.</summary>
    public PullProgress? ProgressOf(RemoteImage image)
    {
        lock (_downloads) return _downloads.Values.FirstOrDefault(download => download.Image == image)?.Progress;
    }

    /// <summary>Asks the registry even if the image is here, so that each pull needs a valid login.</summary>
    /// <exception cref="IOException">No endpoint has delivered the image. The message has the reason for each.</exception>
    public async Task<StoredImage> PullAsync(RemoteImage image, RegistryAccess access, CancellationToken cancellation)
    {
        var problems = new List<string>();
        foreach (RegistryEndpoint endpoint in access.EndpointsOf(image.Registry))
        {
            try
            {
                using var client = new RegistryClient(endpoint, image, access);
                return await FindAsync(client, image, cancellation) ?? await PullAsync(client, image, cancellation);
            }
            catch (ImageException failure)
            {
                problems.Add(endpoint.IsMirror ? $"mirror {endpoint.Api.Authority}: {failure.Message}" : failure.Message);
            }
        }
        throw new ImageException(string.Join("; ", problems));
    }

    /// <summary>Finds the stored image for which the name stands at the registry. Returns null if it must be fetched.</summary>
    private async Task<StoredImage?> FindAsync(RegistryClient client, RemoteImage image, CancellationToken cancellation)
    {
        string prefix = $"{image.Registry}/{image.Repository}@";
        if (!store.HasNameWith(prefix)) return null;
        string? digest = await client.PeekAsync(cancellation);
        return digest is null ? null : store.AddName(prefix + digest, $"{image}");
    }

    private async Task<StoredImage> PullAsync(RegistryClient client, RemoteImage image, CancellationToken cancellation)
    {
        (byte[] document, Digest named) = await client.NamedDocumentAsync(cancellation);
        string pinned = $"{image with { TagOrDigest = named.ToString() }}";
        // Some registries tell no digest in the answer to HEAD.
        if (store.AddName(pinned, $"{image}") is { } stored) return stored;
        Manifest.Image manifest = await client.ResolveAsync(document, cancellation);
        var config = ImageConfig.Parse(await client.ConfigAsync(manifest.Config, cancellation), manifest.Layers.Length);
        Download own = await TakeTurnAsync(config.Id, image, cancellation);
        try
        {
            using var intake = new ImageIntake(store);
            int[] missing = intake.Begin(config);
            own.Progress = new PullProgress(missing.Sum(layer => manifest.Layers[layer].Bytes), missing.Length);
            await FetchAsync(client, intake, config, [.. missing.Select(layer => (layer, manifest.Layers[layer]))], own.Progress,
                cancellation);
            return intake.Commit(config, manifest.Layers.Sum(layer => layer.Bytes) + manifest.Config.Bytes, [$"{image}", pinned]);
        }
        finally
        {
            lock (_downloads) _downloads.Remove(config.Id);
            own.Ended.SetResult();
        }
    }

    private async Task<Download> TakeTurnAsync(Digest id, RemoteImage image, CancellationToken cancellation)
    {
        while (true)
        {
            Download? other;
            lock (_downloads)
            {
                if (!_downloads.TryGetValue(id, out other)) return _downloads[id] = new Download(image);
            }
            await other.Ended.Task.WaitAsync(cancellation);
        }
    }

    /// <summary>Unpacks the layers in order, while the next ones are downloaded.</summary>
    private async Task FetchAsync(RegistryClient client, ImageIntake intake, ImageConfig config, (int Number, Descriptor Blob)[] layers,
        PullProgress progress, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var downloads = new List<Task>();
        string FileOf(int position) => Path.Combine(intake.Scratch, $"layer-{position}");
        void Received(int bytes)
        {
            store.Room.Reserve(bytes);
            progress.Received(bytes);
        }
        try
        {
            for (int next = 0; next < layers.Length; next++)
            {
                while (downloads.Count < Math.Min(layers.Length, next + ImageLimits.DownloadsAtOnce))
                {
                    downloads.Add(client.DownloadAsync(layers[downloads.Count].Blob, FileOf(downloads.Count), Received, stop.Token));
                }
                await downloads[next];
                string file = FileOf(next);
                await intake.UnpackAsync(config, layers[next].Number, () => SystemFile.Open(file), cancellation);
                File.Delete(file);
                progress.Unpacked();
            }
        }
        catch (ImageException failure) when (failure.IsPassing)
        {
            intake.SpareLayers();
            throw;
        }
        finally
        {
            // The first failure is on its way to the caller. The other downloads only have to end.
            await stop.CancelAsync();
            await Task.WhenAll(downloads).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed class Download(RemoteImage image)
    {
        public RemoteImage Image => image;
        public PullProgress? Progress { get; set; }
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
