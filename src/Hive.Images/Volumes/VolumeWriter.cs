using Hive.Images.Layers;
using Hive.Images.Store;
using Hive.Images.Volumes.Snapshots;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes;

/// <summary>Fills a folder that nothing else uses with the entries of a volume. Changes nothing outside the folder.</summary>
internal sealed class VolumeWriter
{
    /// <summary>Folders are described last. Otherwise their files would inherit access control lists, or need root to be written.</summary>
    private readonly Dictionary<string, TarItem> _folders = new(StringComparer.Ordinal);

    private readonly string _root;
    private readonly DiskRoom _room;
    private readonly TreeWriter _tree;
    private ContentMirror? _mirror;
    private TarItem? _top;

    /// <param name="freeBytes">Tells the free space of the folder's disk. Null: the disk is asked.</param>
    public VolumeWriter(string folder, Func<long>? freeBytes)
    {
        _root = folder;
        _room = new DiskRoom(freeBytes ?? (() => DiskCalls.SpaceAt(folder)?.AvailableBytes ?? 0), "the volume");
        _tree = new TreeWriter(folder, _room.Reserve, DescribeOrDefer) { IsOfVolume = true };
    }

    public void Unpack(TarItems items) =>
        _tree.Unpack(items, item => Write(item, file => SparseFile.Fill(file.SafeFileHandle, items, _room.Reserve)));

    /// <param name="content">Null unless the entry is a file.</param>
    public void Copy(TarItem item, SafeFileHandle? content, CancellationToken cancellation)
    {
        _mirror ??= new ContentMirror(_room.Reserve);
        _room.Reserve(0);
        Write(item, file => _mirror.Replace(content!, file.SafeFileHandle, item.Bytes, cancellation));
    }

    /// <summary>Describes the folders, and makes everything durable.</summary>
    public void End()
    {
        _tree.SetFolderTimes();
        foreach ((string path, TarItem item) in _folders.OrderByDescending(one => one.Key, StringComparer.Ordinal))
        {
            if (_tree.IsStillFolder(path)) Describe(_root + path, item);
        }
        if (_top is not null)
        {
            Describe(_root, _top);
            FileCalls.SetTime(_root, _top.Modified);
        }
        FileCalls.SyncFileSystem(_root);
    }

    private void Write(TarItem item, Action<FileStream> fill)
    {
        (string parent, string name) = _tree.Split(item.Name);
        if (name.Length > 0) _tree.Write(item, $"{_tree.Enter(parent)}/{name}", fill);
        else _top = item.Kind == TarItemKind.Folder ? item : throw TarItems.Malformed("its top entry is no folder");
    }

    private void DescribeOrDefer(string path, TarItem item)
    {
        if (item.Kind == TarItemKind.Folder) _folders[path] = item;
        else Describe(_root + path, item);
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
            if (name == VolumeArchive.MachineLabel) continue;
            if (name.StartsWith(AccessLists.AttributePrefix, StringComparison.Ordinal) != accessLists) continue;
            if (FileCalls.TrySetAttribute(path, name, value)) continue;
            throw new ImageException($"{item.Name} has the attribute {name}, which this node's disk cannot store");
        }
    }
}
