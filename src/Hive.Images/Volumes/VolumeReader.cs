using Hive.Images.Layers;
using Hive.Images.Volumes.Snapshots;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes;

/// <summary>Receives the entries of a volume, each folder before its content.</summary>
/// <param name="content">Null unless the entry is a file.</param>
internal delegate void EntryWriter(TarItem item, SafeFileHandle? content);

/// <summary>Reads the entries of a folder, sorted by name. A staged version takes the place of the present one.</summary>
internal sealed class VolumeReader(EntryWriter write, CancellationToken cancellation)
{
    private readonly Dictionary<(uint Disk, ulong Inode), string> _firstNames = [];

    /// <summary>Entries that are not staged should be older than this.</summary>
    public TimeSpan QuietSince { get; init; } = TimeSpan.MaxValue;

    /// <summary>The first entry that was newer than <see cref="QuietSince"/>, or was gone. Null if there was none.</summary>
    public string? FirstChanged { get; private set; }

    public void Read(string folder, StagedFile? staged = null)
    {
        using VolumeFile top = VolumeFile.OpenTop(folder);
        Read(top, staged, top.Name);
    }

    /// <param name="live">Null if the volume no longer has this name.</param>
    private void Read(VolumeFile? live, StagedFile? staged, string name)
    {
        cancellation.ThrowIfCancellationRequested();
        VolumeEntry? entry = TryWriteStaged(staged) ?? TryWriteLive(live, name);
        if (entry is null || entry.Names.Length == 0) return;

        bool isSameFolder = live?.ReadStatus() is { Type: Platform.UnixFileType.Directory } status
            && FileStamp.Of(status).Identity == entry.Stamp.Identity;
        foreach (string inner in entry.Names)
        {
            using VolumeFile? file = isSameFolder ? live!.TryOpen(inner) : null;
            Read(file, staged?.Children.GetValueOrDefault(inner), $"{name}/{inner}");
        }
    }

    private VolumeEntry? TryWriteStaged(StagedFile? staged)
    {
        if (staged?.Entry is not { } entry) return null;
        using SafeFileHandle? content = entry.IsFile ? staged.TryOpenCopy() : null;
        if (entry.IsFile && content is null) return null;
        Write(entry, content);
        if (content is not null && RandomAccess.GetLength(content) < entry.Stamp.Bytes)
        {
            throw new ImageException("the node's disk has run short of space during the copy; free some, and try again");
        }
        return entry;
    }

    private VolumeEntry? TryWriteLive(VolumeFile? live, string name)
    {
        if (live is null)
        {
            FirstChanged ??= name;
            return null;
        }
        VolumeEntry entry = live.ReadEntry();
        using SafeFileHandle? content = entry.IsFile ? live.OpenContent() : null;
        Write(entry, content);
        if (live.ReadStamp().HasChangedSince(QuietSince)) FirstChanged ??= name;
        return entry;
    }

    private void Write(VolumeEntry entry, SafeFileHandle? content)
    {
        if (entry.Item is not { } item) return;
        if (entry.HasHardLinks && _firstNames.TryGetValue(entry.Stamp.Identity, out string? first))
        {
            write(item with { Kind = TarItemKind.HardLink, Link = first, Bytes = 0, Attributes = [] }, null);
            return;
        }
        if (entry.HasHardLinks) _firstNames.Add(entry.Stamp.Identity, item.Name);
        write(item, content);
    }
}
