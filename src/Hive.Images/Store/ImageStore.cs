using System.Diagnostics;
using Hive.Images.Layers;
using Hive.Platform;

namespace Hive.Images.Store;

/// <summary>
/// The images of one node:
/// <code>
/// index.json       images and their names; replacing it commits a pull
/// index.json.new   holds the space for the next index, so that images can be removed from a full disk
/// layers/CHAIN-ID  one unpacked layer, in the form of overlayfs
/// archives/DIGEST  a pushed archive, from which other nodes get the image
/// scratch/         unfinished pulls, and what is being deleted
/// </code>
/// Everything that neither the index nor a running or interrupted pull names is deleted, also after a crash.
/// </summary>
public sealed class ImageStore
{
    private readonly string _root;
    private readonly Lock _lock = new();

    /// <summary>Held while the index changes. Readers do not wait for the disk.</summary>
    private readonly Lock _writing = new();

    /// <summary>The layers and archives of running pulls, once for each pull.</summary>
    private readonly List<string> _held = [];

    /// <summary>The layers of interrupted pulls, with the timestamp of the interruption.</summary>
    private readonly Dictionary<string, long> _spared = [];

    /// <summary>The layers and archives that were not in the index when a flush failed, until they are deleted.</summary>
    private readonly HashSet<string> _doubtful = [];

    /// <summary>Held during the flush of a commit, so that the next commit knows of its failure.</summary>
    private readonly Lock _flushing = new();
    private volatile ImageIndex _index;

    /// <param name="freeBytes">Tells the free space of the folder's disk. By default the kernel is asked.</param>
    /// <exception cref="IOException">The folder cannot be used.</exception>
    public ImageStore(string folder, Func<long>? freeBytes = null)
    {
        _root = Path.GetFullPath(folder);
        Room = new DiskRoom(freeBytes ?? (() => new DriveInfo(_root).AvailableFreeSpace));
        Flush = new EarlyFlush(FlushOrDoubt);
        _index = File.Exists(IndexFile) ? ImageIndex.Parse(SystemFile.ReadBytes(IndexFile), IndexFile) : ImageIndex.Empty;
        // Layers contain set-user-id programs and devices, which the machine's users must not reach.
        PrivateFiles.CreateFolder(_root);
        Mounts.Clear(ScratchFolder);
        FileTree.Delete(ScratchFolder);
        foreach (string part in new[] { Layers, Archives, ScratchFolder }) Directory.CreateDirectory(part);
        Collect();
    }

    internal DiskRoom Room { get; }
    internal EarlyFlush Flush { get; }
    internal Action<string> SyncFileSystem { get; init; } = FileCalls.SyncFileSystem;
    internal string Layers => Path.Combine(_root, "layers");
    internal string Archives => Path.Combine(_root, "archives");
    private string ScratchFolder => Path.Combine(_root, "scratch");
    private string IndexFile => Path.Combine(_root, "index.json");

    private IEnumerable<string> Indexed =>
        _index.Images.SelectMany(image => image.Layers).Concat(_index.Names.Select(name => name.Archive ?? ""));

    public IReadOnlyList<StoredImage> All => [.. _index.Images.Select(Describe)];

    /// <summary>An image by its complete name or its id. Null if it is not here.</summary>
    public StoredImage? Find(string nameOrId) => _index.Find(nameOrId) is { } image ? Describe(image) : null;

    /// <summary>The archive in which an image was pushed. Null for other images. The caller disposes it.</summary>
    public Stream? OpenArchive(string name)
    {
        lock (_lock)
        {
            return _index.Names.FirstOrDefault(entry => entry.Name == name)?.Archive is { } archive
                ? SystemFile.Open(Path.Combine(Archives, archive))
                : null;
        }
    }

    /// <summary>Forgets an image. <see cref="Collect"/> then deletes its layers. False if there is no such image.</summary>
    public bool Remove(string id)
    {
        lock (_writing)
        {
            if (_index.Images.All(image => image.Id != id)) return false;
            Commit(_index.Without(id));
            // Images are removed to make room.
            lock (_lock) _spared.Clear();
            return true;
        }
    }

    /// <summary>Deletes the layers and archives that nothing needs.</summary>
    public void Collect()
    {
        var unused = new List<string>();
        lock (_lock)
        {
            foreach ((string layer, long since) in _spared)
            {
                if (Stopwatch.GetElapsedTime(since) > ImageLimits.SparedFor) _spared.Remove(layer);
            }
            HashSet<string> needed = [.. _held, .. _spared.Keys.Except(_doubtful), .. Indexed];
            foreach (string path in Directory.GetFileSystemEntries(Layers).Concat(Directory.GetFileSystemEntries(Archives)))
            {
                // It is moved first, so that no pull finds a layer that is half deleted.
                if (needed.Contains(Path.GetFileName(path))) continue;
                unused.Add(Path.Combine(ScratchFolder, Path.GetRandomFileName()));
                WholeFiles.Rename(path, unused[^1], Durability.Cache("the index no longer names it"));
            }
            _doubtful.IntersectWith(_held);
        }
        foreach (string path in unused) FileTree.Delete(path);
    }

    internal string NewScratch() => Directory.CreateDirectory(Path.Combine(ScratchFolder, Path.GetRandomFileName())).FullName;

    internal void Hold(IEnumerable<string> names)
    {
        lock (_lock) _held.AddRange(names);
    }

    internal void Spare(IEnumerable<string> layers)
    {
        lock (_lock)
        {
            foreach (string layer in layers) _spared[layer] = Stopwatch.GetTimestamp();
        }
    }

    internal bool HasNameWith(string prefix) => _index.Names.Any(entry => entry.Name.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Gives a stored image a further name. Returns null if no image has the known one.</summary>
    internal StoredImage? AddName(string known, string further)
    {
        lock (_writing) return _index.Find(known) is { } image ? Add(image, [further], archive: null) : null;
    }

    internal void Release(IEnumerable<string> names)
    {
        lock (_lock)
        {
            foreach (string name in names) _held.Remove(name);
        }
    }

    /// <summary>Moves a finished layer or archive to its place, unless another pull was faster.</summary>
    internal void Place(string finished, string path)
    {
        lock (_lock)
        {
            if (!Path.Exists(path)) WholeFiles.Rename(finished, path, Durability.Cache("Add syncs the file system"));
        }
    }

    internal StoredImage Add(IndexedImage image, IEnumerable<string> names, string? archive)
    {
        // Layers are written without flushes. They must be on the disk before the index names them.
        if (archive is not null || _index.Find(image.Id) is null) MakeDurable(image, archive);
        lock (_writing)
        {
            if (_index.With(image, names, archive) is var next && !ReferenceEquals(next, _index)) Commit(next);
            return Describe(image);
        }
    }

    private void MakeDurable(IndexedImage image, string? archive)
    {
        lock (_flushing) Flush.Finish();
        lock (_lock)
        {
            if (_doubtful.Overlaps(image.Layers) || (archive is not null && _doubtful.Contains(archive)))
            {
                throw new IOException($"a write was lost while the image was unpacked; check the disk of {_root} and try again");
            }
        }
    }

    /// <summary>The kernel reports a lost write once, and does not say to which pull it belonged.</summary>
    private void FlushOrDoubt()
    {
        try
        {
            SyncFileSystem(_root);
        }
        catch (IOException)
        {
            lock (_lock) _doubtful.UnionWith(_held.Concat(_spared.Keys).Except(Indexed));
            throw;
        }
    }

    private void Commit(ImageIndex next)
    {
        byte[] content = next.ToJson();
        using (FileStream file = PrivateFiles.Open(IndexFile + ".new", FileMode.OpenOrCreate))
        {
            file.Write(content);
            file.SetLength(content.Length);
        }
        // The old index must not come back after its layers were deleted.
        WholeFiles.Place(IndexFile + ".new", IndexFile);
        lock (_lock) _index = next;
        try
        {
            using FileStream spare = PrivateFiles.Open(IndexFile + ".new", FileMode.Create);
            spare.Write(content);
        }
        catch (IOException)
        {
            // The change is committed. The next one reports the full disk, if it is still full then.
        }
    }

    private StoredImage Describe(IndexedImage image) => new(image.Id, image.Bytes,
        [.. image.Layers.Select(layer => Path.Combine(Layers, layer))], image.Defaults,
        [.. _index.Names.Where(name => name.Id == image.Id).Select(name => name.Name)]);
}
