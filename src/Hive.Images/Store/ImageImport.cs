using System.Security.Cryptography;
using Hive.Images.Layers;
using Hive.Images.Manifests;

namespace Hive.Images.Store;

/// <summary>Takes in archives as <c>docker save</c> writes them: a tar with blobs, and <c>manifest.json</c> that names them.</summary>
public static class ImageImport
{
    private const string Listing = ArchivedImage.Listing;

    /// <param name="complete">Gives the complete form of a name in the archive.</param>
    /// <exception cref="IOException">The archive is not valid, or cannot be stored.</exception>
    public static Task RunAsync(ImageStore store, Stream archive, Func<string, string> complete, CancellationToken cancellation) =>
        RunAsync(store, archive, complete, keepsArchive: true, cancellation);

    /// <param name="keepsArchive">Whether the image can be exported afterwards.</param>
    public static async Task RunAsync(
        ImageStore store, Stream archive, Func<string, string> complete, bool keepsArchive, CancellationToken cancellation)
    {
        using var intake = new ImageIntake(store);
        string received = Path.Combine(intake.Scratch, "archive");
        // The listing usually comes last, so the layers cannot be unpacked as they arrive.
        string path = intake.Keep(received, await ReceiveAsync(archive, received, store.Room, cancellation));
        var files = new ArchivedFiles(path);
        if (!files.Contains(Listing)) throw new ImageException($"this is no archive of images: it has no {Listing}");
        foreach ((string configFile, IReadOnlyList<string> names, IReadOnlyList<string> layers) in ArchivedImage.Listed(files))
        {
            var config = ImageConfig.Parse(files.Read(configFile), layers.Count);
            foreach (int layer in intake.Begin(config))
            {
                await intake.UnpackAsync(config, layer, () => files.Open(layers[layer]), cancellation);
            }
            intake.Commit(config, layers.Sum(files.SizeOf), [.. names.Select(complete)], keepsArchive ? path : null);
        }
    }

    internal static async Task<Digest> ReceiveAsync(Stream archive, string path, DiskRoom room, CancellationToken cancellation)
    {
        await using FileStream file = File.Create(path);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[64 << 10];
        for (int read; (read = await archive.ReadAsync(buffer, cancellation)) > 0;)
        {
            if (file.Position > ImageLimits.LayerBytes)
            {
                throw new ImageException($"the archive has more than {ImageLimits.LayerBytes} bytes");
            }
            room.Reserve(read);
            hash.AppendData(buffer, 0, read);
            await file.WriteAsync(buffer.AsMemory(0, read), cancellation);
        }
        return Digest.Of(hash);
    }
}
