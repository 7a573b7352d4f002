using Hive.Platform;

namespace Hive.Images.Layers;

/// <summary>
/// Writes the entries of a tar archive below a root. Every path is resolved inside the root before
/// it is used. No other process may change the tree meanwhile.
/// </summary>
/// <param name="reserve">Gets the size of what is written next, and throws if there is no room.</param>
/// <param name="describe">Gives the file at a resolved path the owner, mode and attributes of its entry.</param>
/// <param name="wrote">Gets the resolved path of each entry and of its parents.</param>
internal sealed class TreeWriter(string root, Action<long> reserve, Action<string, TarItem> describe, Action<string>? wrote = null)
{
    private static readonly TarItem UnlistedFolder = new(TarItemKind.Folder, "") { Mode = (UnixFileMode)0b111_101_101 };

    /// <summary>The times of folders are set last, because each new entry changes them.</summary>
    private readonly Dictionary<string, FileTime> _folderTimes = new(StringComparer.Ordinal);

    /// <summary>The folders that were written since the last deletion. Their paths have no links, and need not be resolved.</summary>
    private HashSet<string> _plainFolders = new(StringComparer.Ordinal);

    /// <summary>The folder of the previous entry, as it was named and as it was resolved.</summary>
    private (string Named, string Resolved)? _lastFolder;

    private int LongestPath => IsOfVolume ? ImageLimits.VolumePathLength : ImageLimits.PathLength;

    /// <summary>In a volume, paths may be longer than the kernel takes at once, and zeros take no room.</summary>
    public bool IsOfVolume { get; init; }

    /// <summary>The name is empty for the root.</summary>
    public (string Folder, string Name) Split(string path)
    {
        string clean = RootedPath.Clean(path, LongestPath);
        int slash = clean.LastIndexOf('/');
        return slash < 0 ? ("", "") : (clean[..slash], clean[(slash + 1)..]);
    }

    /// <summary>Passes each entry to <paramref name="apply"/>, and then sets the times of the folders.</summary>
    /// <exception cref="ImageException">The archive is malformed, or an entry cannot be written.</exception>
    public void Unpack(TarItems items, Action<TarItem> apply)
    {
        while (items.Next() is { } item)
        {
            reserve(IsOfVolume ? 0 : item.Bytes);
            try
            {
                apply(item);
            }
            catch (Exception failure) when (failure is (IOException and not ImageException) or UnauthorizedAccessException)
            {
                throw new ImageException($"{item.Name} cannot be unpacked: {failure.Message}", failure);
            }
        }
        SetFolderTimes();
    }

    /// <summary>Must follow the last entry.</summary>
    public void SetFolderTimes()
    {
        foreach ((string folder, FileTime time) in _folderTimes)
        {
            if (!IsStillFolder(folder)) continue;
            using var place = new ShortPath(root + folder);
            FileCalls.SetTime(place.Text, time);
        }
        _folderTimes.Clear();
    }

    /// <summary>A later entry may have replaced the folder or a parent with a link.</summary>
    public bool IsStillFolder(string path) => Resolve(path) == path && IsFolder(path);

    public bool IsFolder(string path) => path.Length > 0 && Find(path) is { IsFolder: true };

    /// <summary>The folder gets this time in the end, unless it has got another one.</summary>
    public void KeepTime(string folder, FileTime time) => _folderTimes.TryAdd(folder, time);

    /// <summary>Resolves a folder, and creates it if it is missing.</summary>
    public string Enter(string named)
    {
        if (_plainFolders.Contains(named)) return named;
        if (_lastFolder is { } last && last.Named == named) return last.Resolved;
        string resolved = Resolve(named), at = "";
        foreach (string part in resolved.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            at += "/" + part;
            wrote?.Invoke(at);
            if (Find(at) is { } found)
            {
                KeepTime(at, found.Modified);
                continue;
            }
            reserve(0);
            using (var place = new ShortPath(root + at)) FileCalls.MakeFolder(place.Text);
            describe(at, UnlistedFolder);
        }
        _lastFolder = (named, resolved);
        return resolved;
    }

    public void Delete(string path)
    {
        _lastFolder = null;
        // Clearing a set costs as much as its largest size, however few items it has now.
        if (_plainFolders.Count > 0) _plainFolders = new(StringComparer.Ordinal);
        using var place = new ShortPath(root + path);
        FileTree.Delete(place.Text);
    }

    /// <summary>Replaces what is at the path. Only a folder is merged with a folder.</summary>
    /// <param name="path">A name in a folder that <see cref="Enter"/> has returned.</param>
    /// <param name="fill">Writes the content of a file.</param>
    public void Write(TarItem item, string path, Action<FileStream> fill)
    {
        using var place = new ShortPath(root + path);
        string full = place.Text;
        FileFacts? present = FileCalls.Find(full);
        bool merges = present is { IsFolder: true } && item.Kind == TarItemKind.Folder;
        if (present is not null && !merges) Delete(path);
        wrote?.Invoke(path);
        if (!merges) Create(item, full, fill);
        if (item.Kind == TarItemKind.Folder) _plainFolders.Add(path);
        // A hard link shares owner, mode and times with its target.
        if (item.Kind == TarItemKind.HardLink) return;
        describe(path, item);
        if (item.Kind == TarItemKind.Folder) _folderTimes[path] = item.Modified;
        else FileCalls.SetTime(full, item.Modified);
    }

    private string Resolve(string path) => _plainFolders.Contains(path) ? path : RootedPath.Resolve(root, path, LongestPath);

    private FileFacts? Find(string path)
    {
        using var place = new ShortPath(root + path);
        return FileCalls.Find(place.Text);
    }

    private void Create(TarItem item, string full, Action<FileStream> fill)
    {
        switch (item.Kind)
        {
            case TarItemKind.File:
                using (var file = new FileStream(FileCalls.MakeFile(full), FileAccess.Write, bufferSize: 0)) fill(file);
                break;
            case TarItemKind.Folder:
                FileCalls.MakeFolder(full);
                break;
            case TarItemKind.SymbolicLink:
                // The previous folder may have been resolved through this name, which did not exist then.
                _lastFolder = null;
                FileCalls.MakeSymbolicLink(full, item.Link);
                break;
            case TarItemKind.HardLink:
                (string folder, string name) = Split(item.Link);
                using (var target = new ShortPath($"{root}{Resolve(folder)}/{name}")) FileCalls.MakeHardLink(full, target.Text);
                break;
            default:
                FileCalls.MakeSpecial(full, item.Kind, item.Device);
                break;
        }
    }
}
