using Hive.Drone.Tests.Support;
using Hive.Images.Layers;
using Hive.Images.Store;
using Hive.Platform;
using Hive.TestKit;

namespace Hive.Drone.Tests.Images;

/// <summary>A store of images in a temporary folder.</summary>
public sealed class StoreFolder : IDisposable
{
    public StoreFolder(Func<long>? freeBytes = null)
    {
        Needs.Root();
        Folder = Directory.CreateTempSubdirectory("hive-store-").FullName;
        Store = new ImageStore(Root, freeBytes);
    }

    public string Folder { get; }
    public string Root => Path.Combine(Folder, "store");
    public ImageStore Store { get; }

    /// <summary>Layers, archives and unfinished work.</summary>
    public string[] Content => [.. Directory.GetDirectories(Root).SelectMany(Directory.GetFileSystemEntries)];

    public async Task<StoredImage> ImportAsync(string name, params byte[][] layers)
    {
        await ImageImport.RunAsync(Store, TestLayers.Archive(name, [], layers), same => same, CancellationToken.None);
        return Store.Find(name)!;
    }

    /// <summary>The image's tree as a container would see it.</summary>
    public string Mount(StoredImage image)
    {
        string overlay = Path.Combine(Folder, Path.GetRandomFileName());
        Overlay.Mount(overlay, image.Layers);
        return Overlay.Merged(overlay);
    }

    /// <summary>All paths of the image, sorted and separated by spaces.</summary>
    public async Task<string> PathsAsync(StoredImage image) =>
        (await Script.RunAsync(Mount(image), "find . -mindepth 1 -printf '%P\\n' | LC_ALL=C sort")).Trim().Replace('\n', ' ');

    public void Dispose()
    {
        Mounts.Clear(Folder);
        FileTree.Delete(Folder);
    }
}
