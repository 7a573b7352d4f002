using Hive.Images.Layers;
using Hive.Images.Manifests;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Images.Store;

/// <summary>Brings images into the store. Disposing it deletes whatever was not committed.</summary>
internal sealed class ImageIntake(ImageStore store) : IDisposable
{
    private readonly List<string> _held = [];

    /// <summary>A folder for downloads.</summary>
    public string Scratch { get; } = store.NewScratch();

    /// <summary>Keeps the image's layers from being collected.</summary>
    /// <returns>The numbers of the layers that the store lacks, the lowest first.</returns>
    public int[] Begin(ImageConfig config)
    {
        string[] names = NamesOf(config);
        Hold(names);
        return [.. Enumerable.Range(0, names.Length).Where(layer => !Directory.Exists(Path.Combine(store.Layers, names[layer])))];
    }

    /// <summary>Unpacks a layer onto those below it, on a thread of its own.</summary>
    /// <param name="open">Opens the layer's file.</param>
    public Task UnpackAsync(ImageConfig config, int layer, Func<Stream> open, CancellationToken cancellation) => Task.Factory.StartNew(() =>
    {
        string[] folders = [.. NamesOf(config).Select(name => Path.Combine(store.Layers, name))];
        string overlay = Path.Combine(Scratch, Path.GetRandomFileName());
        // The kernel turns deletions into whiteouts, and copies the folders and link targets of lower layers.
        using (DirectoryHandle root = Overlay.OpenDetached(overlay, folders[..layer]))
        using (var content = new LayerContent(open(), ImageLimits.LayerBytes, cancellation))
        {
            var budget = new WorkBudget(ImageLimits.LayerSteps, ImageLimits.LayerPathLength) { Cancellation = cancellation };
            new LayerChanges(root.Path, Reserve, budget).Apply(content);
            config.Layers[layer].Verify(content.Finish(), "an unpacked layer");
        }
        store.Place(Overlay.Changes(overlay), folders[layer]);
    }, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Moves a pushed archive into the store, and returns its new path.</summary>
    public string Keep(string archive, Digest digest)
    {
        // The suffix tells it from a layer with the same digest.
        string path = Path.Combine(store.Archives, digest.Hex + ".tar");
        Hold([Path.GetFileName(path)]);
        store.Place(archive, path);
        return path;
    }

    public StoredImage Commit(ImageConfig config, long bytes, IEnumerable<string> names, string? archive = null) =>
        store.Add(new IndexedImage(config.Id.ToString(), bytes, [.. NamesOf(config)], config.Defaults), names, Path.GetFileName(archive));

    /// <summary>Keeps the finished layers for the next attempt.</summary>
    public void SpareLayers() => store.Spare(_held);

    public void Dispose()
    {
        store.Release(_held);
        FileTree.Delete(Scratch);
        store.Collect();
    }

    private void Reserve(long bytes)
    {
        store.Room.Reserve(bytes);
        store.Flush.Count(bytes);
    }

    private void Hold(string[] names)
    {
        store.Hold(names);
        _held.AddRange(names);
    }

    private static string[] NamesOf(ImageConfig config) => [.. Digest.Chain(config.Layers).Select(digest => digest.Hex)];
}
