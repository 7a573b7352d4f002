using System.Buffers.Binary;
using System.Security.Cryptography;
using Hive.Etcd.Rpc;
using Hive.Store;

namespace Hive.Etcd.Services.Maintenance;

/// <summary>
/// A backup in the form that etcd clients save: the bytes of the file, followed by their SHA-256.
/// The file format is Hive's own: a signature of eight bytes; the store's chunks, each after its
/// length (four bytes, little-endian); a length of zero; zeros up to a multiple of 512. etcdctl
/// accepts a file only if its size is such a multiple plus 32 bytes.
/// </summary>
internal sealed class SnapshotFile(StoreSnapshot snapshot, LargeResponseScheduler turns)
{
    public const int Block = 512;
    public static readonly byte[] Name = "HIVESNP1"u8.ToArray();

    /// <summary>
    /// Returns the file in blobs, each with the number of bytes that follow before the checksum.
    /// The state is read twice, because it must first be measured.
    /// </summary>
    public async IAsyncEnumerable<(ReadOnlyMemory<byte> Blob, long Remaining)> ReadAsync(
        int blobBytes, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        long remaining = 0;
        using (var measured = Parts(snapshot).GetEnumerator())
        {
            while (await turns.MoveNextAsync(measured, cancellation)) remaining += measured.Current.Length;
        }
        var padding = (int)((Block - (remaining % Block)) % Block);
        remaining += padding;

        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var parts = Parts(snapshot).Append(new byte[padding]).GetEnumerator();
        while (await turns.MoveNextAsync(parts, cancellation))
        {
            var part = parts.Current;
            for (var at = 0; at < part.Length; at += blobBytes)
            {
                var blob = part.Slice(at, Math.Min(blobBytes, part.Length - at));
                hash.AppendData(blob.Span);
                remaining -= blob.Length;
                yield return (blob, remaining);
            }
        }
        Invariant.Check(remaining == 0, $"{remaining} bytes of the snapshot are missing");
        yield return (hash.GetHashAndReset(), 0);
    }

    /// <summary>The file without its padding and checksum.</summary>
    public static IEnumerable<ReadOnlyMemory<byte>> Parts(StoreSnapshot snapshot)
    {
        yield return Name;
        foreach (var chunk in snapshot.ExportForClient())
        {
            yield return Length(chunk.Length);
            yield return chunk;
        }
        yield return Length(0);
    }

    private static byte[] Length(int length)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, length);
        return bytes;
    }
}
