using System.Security.Cryptography;
using Hive.Images.Layers;
using Hive.Images.Store;
using Hive.Platform;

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
    public static void Pack(string folder, Stream archive, CancellationToken cancellation)
    {
        var buffered = new BufferedStream(archive, BufferBytes);
        new VolumePacker(buffered, cancellation).Pack(folder);
        buffered.Flush();
    }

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
        var room = new DiskRoom(freeBytes ?? (() => DiskCalls.SpaceAt(folder)?.AvailableBytes ?? 0), "the volume");
        // Folders are described last. Otherwise their files would inherit access control lists, or could not be written without root.
        var folders = new Dictionary<string, TarItem>(StringComparer.Ordinal);
        void DescribeOrDefer(string path, TarItem item)
        {
            if (item.Kind == TarItemKind.Folder) folders[path] = item;
            else Describe(folder + path, item);
        }
        var tree = new TreeWriter(folder, room.Reserve, DescribeOrDefer) { IsOfVolume = true };
        var items = new TarItems(new BufferedStream(archive, BufferBytes)) { IsOfVolume = true };
        TarItem? top = null;
        tree.Unpack(items, item =>
        {
            (string parent, string name) = tree.Split(item.Name);
            if (name.Length > 0) tree.Write(item, $"{tree.Enter(parent)}/{name}", items);
            else top = item.Kind == TarItemKind.Folder ? item : throw TarItems.Malformed("its top entry is no folder");
        });
        // The sender may still report a failure, such as a wrong checksum of its compressed file.
        archive.CopyTo(Stream.Null);
        foreach ((string path, TarItem item) in folders.OrderByDescending(one => one.Key, StringComparer.Ordinal))
        {
            if (tree.IsStillFolder(path)) Describe(folder + path, item);
        }
        if (top is not null)
        {
            Describe(folder, top);
            FileCalls.SetTime(folder, top.Modified);
        }
        FileCalls.SyncFileSystem(folder);
    }

    private static void Describe(string full, TarItem item)
    {
        using var place = new ShortPath(full);
        // Without root, all containers run as the drone's user.
        if (HostCalls.IsRoot) FileCalls.SetOwner(place.Text, item.User, item.Group);
        // Attributes need the right to write, which the mode or a list may take away. The mode would change the mask of a list.
        SetAttributes(place.Text, item, accessLists: false);
        if (item.Kind != TarItemKind.SymbolicLink) FileCalls.SetMode(place.Text, item.Mode);
        SetAttributes(place.Text, item, accessLists: true);
    }

    private static void SetAttributes(string path, TarItem item, bool accessLists)
    {
        foreach ((string name, byte[] value) in item.Attributes)
        {
            if (name == MachineLabel || name.StartsWith(AccessLists.AttributePrefix, StringComparison.Ordinal) != accessLists) continue;
            if (FileCalls.TrySetAttribute(path, name, value)) continue;
            throw new ImageException($"{item.Name} has the attribute {name}, which this node's disk cannot store");
        }
    }
}
