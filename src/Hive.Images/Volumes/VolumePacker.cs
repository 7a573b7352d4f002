using Hive.Images.Layers;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes;

/// <summary>
/// Writes a folder as a tar archive, sorted by name. Follows no link, even while a container changes
/// the tree. Sockets are left out, as tar does.
/// </summary>
internal sealed class VolumePacker(Stream archive, CancellationToken cancellation)
{
    private const int PermissionBits = 0xFFF;

    private readonly TarOutput _output = new(archive);

    /// <summary>The subvolumes of btrfs repeat the numbers of inodes within one mount.</summary>
    private readonly Dictionary<(uint Disk, ulong Inode), string> _firstNames = [];

    public void Pack(string folder)
    {
        using SafeFileHandle top = PathCalls.Open(null, folder, PathCalls.DirectoryOnly);
        Add(top, ".", PathCalls.MountOf(top), 0);
        _output.End();
    }

    private void Add(SafeFileHandle file, string name, int mount, int depth)
    {
        cancellation.ThrowIfCancellationRequested();
        FileStatus status = FileStatus.Of(file) ?? throw new ImageException($"{name} cannot be read");
        if (KindOf(status.Type) is not { } kind) return;
        if (PathCalls.MountOf(file) != mount) throw new ImageException($"something is mounted at {name} in the volume; unmount it first");
        if (depth > ImageLimits.PathDepth) throw new ImageException($"its folders are nested more than {ImageLimits.PathDepth} deep");
        TarItem item = Describe(file, kind, name, status);
        (uint, ulong) identity = (status.DiskMinor, status.Inode);
        if (kind != TarItemKind.Folder && status.Names > 1 && !_firstNames.TryAdd(identity, name))
        {
            _output.Write(item with { Kind = TarItemKind.HardLink, Link = _firstNames[identity], Attributes = [] });
        }
        else if (kind == TarItemKind.File)
        {
            using var content = new FileStream(FileCalls.OpenToRead(DirectoryHandle.PathOf(file), name), FileAccess.Read, bufferSize: 0);
            _output.Write(item with { Bytes = status.Bytes }, content);
        }
        else _output.Write(item);
        if (kind != TarItemKind.Folder) return;
        foreach (string entry in NamesIn(file))
        {
            using SafeFileHandle? inner = TryOpen(file, entry);
            if (inner is not null) Add(inner, $"{name}/{entry}", mount, depth + 1);
        }
    }

    private static TarItem Describe(SafeFileHandle file, TarItemKind kind, string name, FileStatus status)
    {
        string link = kind == TarItemKind.SymbolicLink ? PathCalls.ReadLink(file) ?? "" : "";
        return new TarItem(kind, kind == TarItemKind.Folder ? name + "/" : name)
        {
            Link = link,
            Mode = (UnixFileMode)(status.Mode & PermissionBits),
            User = status.User,
            Group = status.Group,
            Modified = new FileTime(status.ModifiedSeconds, status.ModifiedNanoseconds),
            Device = (status.Major, status.Minor),
            Attributes = [.. FileCalls.AttributesOf(DirectoryHandle.PathOf(file), name).Where(one => one.Name != VolumeArchive.MachineLabel)
                .OrderBy(one => one.Name, StringComparer.Ordinal)],
        };
    }

    private static TarItemKind? KindOf(UnixFileType type) => type switch
    {
        UnixFileType.Regular => TarItemKind.File,
        UnixFileType.Directory => TarItemKind.Folder,
        UnixFileType.Link => TarItemKind.SymbolicLink,
        UnixFileType.Pipe => TarItemKind.Pipe,
        UnixFileType.CharacterDevice => TarItemKind.CharacterDevice,
        UnixFileType.BlockDevice => TarItemKind.BlockDevice,
        _ => null,
    };

    private static string[] NamesIn(SafeFileHandle folder) =>
        [.. FileNames.In(DirectoryHandle.PathOf(folder)).Order(StringComparer.Ordinal)];

    /// <summary>Null if the file was deleted meanwhile.</summary>
    private static SafeFileHandle? TryOpen(SafeFileHandle folder, string name)
    {
        try
        {
            return PathCalls.Open(folder, name, PathCalls.NoFollow);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
