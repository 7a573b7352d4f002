using Hive.Client.Kubernetes;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>Copies the pushed images of one backup. A version that the backup before has is not read again.</summary>
/// <param name="earlier">The copies that can be taken over.</param>
/// <param name="tags">The tags of the backup's parts.</param>
internal sealed class ImageBackup(BackupRepository repository, KubernetesClient client, IReadOnlyList<ImageCopy> earlier, string[] tags)
{
    /// <summary>How many nodes that have an image are tried.</summary>
    private const int Attempts = 3;

    /// <summary>True after a failed check. Storing the same data again heals the earlier copies.</summary>
    public bool ReadsAll { get; init; }

    public List<ImageCopy> Copies { get; } = [];

    /// <summary>The images without a copy that a workload needs.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>The lines for the account.</summary>
    public List<string> Remarks { get; } = [];

    /// <param name="tell">Receives the present step.</param>
    public async Task RunAsync(SavedState state, List<ClusterImage> images, Action<string> tell, CancellationToken cancellation)
    {
        if (images.Count == 0) return;
        HashSet<string?>? needed = null;
        foreach (ClusterImage image in images)
        {
            tell($"{image}");
            if (await AddAsync(image, cancellation) is not { } problem) continue;
            needed ??= ClusterImage.NamedIn(state, "");
            Remarks.Add($"  {image}: left out: {problem}");
            bool isNeeded = image.Nodes.Count > 0 && needed.Contains(PushedImages.RecordName(image.Name));
            if (isNeeded) Problems.Add($"{image}: {problem}");
        }
        Remarks.Insert(0, $"Pushed images: {Copies.Count} copied, {images.Count - Copies.Count} left out");
    }

    /// <summary>Returns why the image has no copy, or null.</summary>
    private async Task<string?> AddAsync(ClusterImage image, CancellationToken cancellation)
    {
        ImageCopy? kept = earlier.FirstOrDefault(copy => copy.Image == image.Name && copy.Architecture == image.Architecture
            && (image.Digest is null ? !copy.HasRecord() : copy.Version == image.Digest));
        if (kept is not null && image.Digest is not null && !ReadsAll) return Add(kept);

        List<string> failures = [];
        foreach (Node node in image.Nodes.Where(node => !NodeReadiness.IsSilent(node)).TakeWhile(_ => failures.Count < Attempts))
        {
            var source = new NodeImage(client, node.Name, image.Name);
            if (await source.FindVersionAsync(image.Digest, cancellation) is not { } version) continue;
            if (kept?.Version != version) kept = null;
            if (kept is not null && !ReadsAll) break;
            try
            {
                return Add(await CopyAsync(image, source, version, cancellation));
            }
            catch (Exception failure) when (failure is BackupException or HttpRequestException)
            {
                failures.Add(failure.Message);
            }
        }
        return kept is null ? failures.LastOrDefault("no node that answers has it; start one, or push it again") : Add(kept);
    }

    private string? Add(ImageCopy copy)
    {
        Copies.Add(copy);
        return null;
    }

    private async Task<ImageCopy> CopyAsync(ClusterImage image, NodeImage source, string version, CancellationToken cancellation)
    {
        int manifestBytes = 0;
        (string part, long bytes) = await repository.WriteVolumeAsync(ImageCopy.File, tags, WriteAsync, _ => { }, cancellation);
        return new ImageCopy(image.Name, image.Architecture, version, part, bytes, manifestBytes);

        async Task WriteAsync(Stream to, CancellationToken stop)
        {
            if (image.Digest is null) await source.ReadAsync(null, archive => archive.CopyToAsync(to, stop), stop);
            else manifestBytes = await WriteBlobsAsync(source, version, to, stop);
        }
    }

    /// <summary>Returns the length of the manifest.</summary>
    private static async Task<int> WriteBlobsAsync(NodeImage source, string version, Stream to, CancellationToken cancellation)
    {
        byte[] manifest = [];
        await source.ReadAsync(version, ReadManifestAsync, cancellation);
        await to.WriteAsync(manifest, cancellation);
        foreach (Blob blob in ImageBlobs.After(manifest, version))
        {
            await source.ReadAsync($"{blob.Digest}", content => CopyBlobAsync(blob, content), cancellation);
        }
        return manifest.Length;

        async Task ReadManifestAsync(HttpContent content)
        {
            await content.LoadIntoBufferAsync(ImageLimits.DocumentBytes, cancellation);
            manifest = await content.ReadAsByteArrayAsync(cancellation);
        }

        async Task CopyBlobAsync(Blob blob, HttpContent content) =>
            await ImageBlobs.CopyAsync(blob, await content.ReadAsStreamAsync(cancellation), to, cancellation);
    }
}
