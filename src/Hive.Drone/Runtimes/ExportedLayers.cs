using Hive.Images.Store;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>Unpacks a copy of an engine's image, because an engine does not lend its own layers.</summary>
internal static class ExportedLayers
{
    /// <inheritdoc cref="IContainerRuntime.KeepLayersAsync"/>
    public static async Task<IReadOnlyList<string>> UnpackAsync(
        IImageSource engine, string reference, string id, string folder, CancellationToken cancellation)
    {
        await using Stream archive = await engine.ExportImageAsync(id, cancellation)
            ?? throw new IOException($"the engine cannot export the image {reference}");
        string copy = Path.Combine(folder, "store");
        FileTree.Delete(copy);
        var store = new ImageStore(copy);
        await ImageImport.RunAsync(store, archive, name => name, keepsArchive: false, cancellation);
        return store.All is [var image] ? image.Layers : throw new IOException($"the engine's archive of {reference} has no single image");
    }
}
