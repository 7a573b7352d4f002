using System.Security.Cryptography;
using Hive.Images;
using Hive.Images.Pushed;

namespace Hive.Backups;

/// <summary>
/// Reads and writes the blobs of an <see cref="ImageCopy"/>. Each method throws
/// <see cref="IOException"/> for wrong content.
/// </summary>
internal static class ImageBlobs
{
    private const int BufferBytes = 128 << 10;

    /// <summary>The blobs that follow the manifest.</summary>
    public static IEnumerable<Blob> After(byte[] manifest, string version)
    {
        Digest.Parse(version).Verify(Digest.Of(manifest), "its manifest");
        PushedManifest parsed = PushedManifest.Parse(manifest);
        return parsed.Layers.Prepend(parsed.Config).DistinctBy(blob => blob.Digest);
    }

    /// <summary>
    /// Passes each blob of a copy to <paramref name="take"/>, the manifest first. That must read the
    /// blob's bytes, and no more.
    /// </summary>
    public static async Task ReadAsync(ImageCopy copy, Stream from, Func<Blob, Stream, Task> take, CancellationToken cancellation)
    {
        Invariant.Check(copy.HasRecord());
        byte[] manifest = new byte[Math.Min(copy.ManifestBytes, ImageLimits.DocumentBytes)];
        await from.ReadExactlyAsync(manifest, cancellation);
        IEnumerable<Blob> blobs = After(manifest, copy.Version);
        await take(new Blob(Digest.Of(manifest), manifest.Length), new MemoryStream(manifest));
        foreach (Blob blob in blobs) await take(blob, from);
    }

    /// <summary>Copies the bytes of one blob, and checks their digest.</summary>
    public static async Task CopyAsync(Blob blob, Stream from, Stream to, CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[BufferBytes];
        for (long left = blob.Bytes; left > 0; left -= BufferBytes)
        {
            Memory<byte> piece = buffer.AsMemory(0, (int)Math.Min(left, BufferBytes));
            await from.ReadExactlyAsync(piece, cancellation);
            hash.AppendData(piece.Span);
            await to.WriteAsync(piece, cancellation);
        }
        blob.Digest.Verify(Digest.Of(hash), "a part of the image");
    }
}
