using System.Security.Cryptography;
using Hive.Images.Layers;

namespace Hive.Images.Volumes;

/// <summary>
/// The content of a volume as a tar archive: with owners, modes, times, links, devices and extended
/// attributes. All methods block, and throw <see cref="IOException"/> with a message for users.
/// </summary>
public static class VolumeArchive
{
    /// <summary>SELinux labels belong to the machine.</summary>
    internal const string MachineLabel = "security.selinux";

    private const int BufferBytes = 128 << 10;

    /// <summary>A failure leaves the archive without its end, so that it cannot be taken for a whole one.</summary>
    public static void Pack(string folder, Stream archive, CancellationToken cancellation) =>
        Write(archive, write => new VolumeReader(write, cancellation).Read(folder));

    /// <summary>The SHA-256 of the folder's archive. Two folders have the same if <see cref="Pack"/> keeps nothing that differs.</summary>
    public static string DigestOf(string folder, CancellationToken cancellation)
    {
        using var hash = SHA256.Create();
        using (var hashing = new CryptoStream(Stream.Null, hash, CryptoStreamMode.Write)) Pack(folder, hashing, cancellation);
        return Convert.ToHexStringLower(hash.Hash!);
    }

    /// <summary>Fills a folder that nothing else uses, and makes it durable. Changes nothing outside the folder.</summary>
    /// <param name="freeBytes">Tells the free space of the folder's disk. Null: the disk is asked.</param>
    public static void Unpack(Stream archive, string folder, Func<long>? freeBytes = null)
    {
        var writer = new VolumeWriter(folder, freeBytes);
        writer.Unpack(new TarItems(new BufferedStream(archive, BufferBytes)) { IsOfVolume = true });
        // The sender may still report a failure, such as a wrong checksum of its compressed file.
        archive.CopyTo(Stream.Null);
        writer.End();
    }

    /// <param name="read">Passes all entries to the given writer.</param>
    internal static void Write(Stream archive, Action<EntryWriter> read)
    {
        var buffered = new BufferedStream(archive, BufferBytes);
        var output = new TarOutput(buffered);
        read(output.Write);
        output.End();
        buffered.Flush();
    }
}
