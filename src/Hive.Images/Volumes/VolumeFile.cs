using Hive.Images.Layers;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes;

/// <summary>An open file or folder of a volume. No link is followed, even while a container changes the tree.</summary>
internal sealed class VolumeFile : IDisposable
{
    private const int PermissionBits = 0xFFF;

    private readonly SafeFileHandle _handle;
    private readonly int _mount;
    private readonly int _depth;

    private VolumeFile(SafeFileHandle handle, string name, int mount, int depth)
    {
        _handle = handle;
        _mount = mount;
        _depth = depth;
        Name = name;
    }

    /// <summary>The path in the volume, which begins with a dot.</summary>
    public string Name { get; }

    public static VolumeFile OpenTop(string folder)
    {
        SafeFileHandle top = PathCalls.Open(null, folder, PathCalls.DirectoryOnly);
        return new VolumeFile(top, ".", PathCalls.MountOf(top), 0);
    }

    /// <summary>Opens an entry of this folder. Returns null if it was deleted meanwhile.</summary>
    public VolumeFile? TryOpen(string entry)
    {
        if (_depth == ImageLimits.PathDepth) throw new ImageException($"its folders are nested more than {_depth} deep");
        try
        {
            return new VolumeFile(PathCalls.Open(_handle, entry, PathCalls.NoFollow), $"{Name}/{entry}", _mount, _depth + 1);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    public FileStatus ReadStatus() => FileStatus.Of(_handle) ?? throw new ImageException($"{Name} cannot be read");

    public FileStamp ReadStamp() => FileStamp.Of(ReadStatus());

    /// <summary>Reads the stamp first, so that a change during this call shows in the next stamp.</summary>
    public VolumeEntry ReadEntry()
    {
        FileStatus status = ReadStatus();
        if (KindOf(status.Type) is not { } kind) return new VolumeEntry(null, FileStamp.Of(status), HasHardLinks: false, []);
        if (PathCalls.MountOf(_handle) != _mount)
        {
            throw new ImageException($"something is mounted at {Name} in the volume; unmount it first");
        }
        bool isFolder = kind == TarItemKind.Folder;
        string[] names = isFolder ? [.. List().Order(StringComparer.Ordinal)] : [];
        return new VolumeEntry(Describe(kind, status), FileStamp.Of(status), !isFolder && status.Names > 1, names);
    }

    /// <summary>The names in this folder, in no order. A mount has none.</summary>
    public IEnumerable<string> List() => PathCalls.MountOf(_handle) == _mount ? FileNames.In(DirectoryHandle.PathOf(_handle)) : [];

    public SafeFileHandle OpenContent() => FileCalls.OpenToRead(DirectoryHandle.PathOf(_handle), Name);

    public void Dispose() => _handle.Dispose();

    private TarItem Describe(TarItemKind kind, FileStatus status)
    {
        var attributes = FileCalls.AttributesOf(DirectoryHandle.PathOf(_handle), Name)
            .Where(one => one.Name != VolumeArchive.MachineLabel)
            .OrderBy(one => one.Name, StringComparer.Ordinal);
        return new TarItem(kind, kind == TarItemKind.Folder ? Name + "/" : Name)
        {
            Link = kind == TarItemKind.SymbolicLink ? PathCalls.ReadLink(_handle) ?? "" : "",
            Bytes = kind == TarItemKind.File ? status.Bytes : 0,
            Mode = (UnixFileMode)(status.Mode & PermissionBits),
            User = status.User,
            Group = status.Group,
            Modified = new FileTime(status.ModifiedSeconds, status.ModifiedNanoseconds),
            Device = (status.Major, status.Minor),
            Attributes = [.. attributes],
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
}
