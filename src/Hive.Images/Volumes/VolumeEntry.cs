using Hive.Images.Layers;

namespace Hive.Images.Volumes;

/// <summary>All that a copy keeps of a file or folder, except a file's content.</summary>
/// <param name="Item">Null for a socket, which copies leave out, as tar does.</param>
/// <param name="Names">The sorted names in a folder.</param>
internal sealed record VolumeEntry(TarItem? Item, FileStamp Stamp, bool HasHardLinks, string[] Names)
{
    public bool IsFile => Item?.Kind == TarItemKind.File;

    public bool Lists(string name) => Array.BinarySearch(Names, name, StringComparer.Ordinal) >= 0;
}
