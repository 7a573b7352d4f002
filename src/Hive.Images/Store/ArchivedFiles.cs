using Hive.Images.Layers;
using Hive.Platform;

namespace Hive.Images.Store;

/// <summary>Reads the files of a tar archive in place, in any order.</summary>
internal sealed class ArchivedFiles
{
    private readonly string _path;
    private readonly Dictionary<string, (long Start, long Bytes)> _files = new(StringComparer.Ordinal);

    /// <summary>Older engines write a layer that is used twice only once, and link to it.</summary>
    private readonly Dictionary<string, string> _links = new(StringComparer.Ordinal);

    public ArchivedFiles(string path)
    {
        _path = path;
        using FileStream archive = SystemFile.Open(path);
        var items = new TarItems(archive);
        while (items.Next() is { } item)
        {
            string name = RootedPath.Clean(item.Name);
            if (item.Kind == TarItemKind.File) _files[name] = (items.Position, item.Bytes);
            if (item.Kind == TarItemKind.SymbolicLink) _links[name] = RootedPath.Clean($"{name}/../{item.Link}");
        }
    }

    public bool Contains(string name) => _files.ContainsKey(RootedPath.Clean(name));

    public long SizeOf(string name) => Find(name).Bytes;

    public Stream Open(string name) => new FileSlice(_path, Find(name).Start, SizeOf(name));

    public byte[] Read(string name)
    {
        if (SizeOf(name) > ImageLimits.DocumentBytes) throw new ImageException($"{name} has more than {ImageLimits.DocumentBytes} bytes");
        using Stream file = Open(name);
        byte[] content = new byte[file.Length];
        file.ReadExactly(content);
        return content;
    }

    private (long Start, long Bytes) Find(string name) =>
        RootedPath.Clean(name) is var clean && _files.TryGetValue(_links.GetValueOrDefault(clean, clean), out (long, long) file)
            ? file
            : throw new ImageException($"the archive lacks {name}, which its manifest.json names");
}
