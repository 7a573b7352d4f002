using System.Text.Json;
using Hive.Images.Manifests;

namespace Hive.Images.Store;

/// <summary>An image in an archive, by the names of its files.</summary>
/// <param name="Names">Empty if the archive gives the image no name.</param>
public sealed record ArchivedImage(string Config, IReadOnlyList<string> Names, IReadOnlyList<string> Layers)
{
    internal const string Listing = "manifest.json";
    private const string Index = "index.json";
    private const int DeepestIndex = 2, MostEntries = 64;

    /// <summary>Reads the listing of <c>docker save</c>.</summary>
    internal static ArchivedImage[] Listed(ArchivedFiles files) =>
        JsonParts.Read(files.Read(Listing), $"the archive's {Listing}", root => root.EnumerateArray().Select(image =>
            new ArchivedImage(image.Member("Config").Text(), image.Member("RepoTags").Texts(), image.Member("Layers").Texts())).ToArray());

    /// <summary>Reads an archive of either format. An image for several platforms has an entry for each.</summary>
    internal static ArchivedImage[] All(ArchivedFiles files)
    {
        if (files.Contains(Listing)) return Listed(files);
        if (!files.Contains(Index)) throw new ImageException($"this is no archive of images: it has neither {Listing} nor {Index}");
        return JsonParts.Read(files.Read(Index), $"the archive's {Index}", root => root.Member("manifests").Items()
            .SelectMany(entry => Below(files, Digest.Parse(entry.Member("digest").Text()), NamesOf(entry), depth: 0)).ToArray());
    }

    /// <summary>The annotation of the specification often has a tag alone, which is no name.</summary>
    private static string[] NamesOf(JsonElement entry)
    {
        JsonElement? notes = entry.Member("annotations");
        string name = (notes.Member("io.containerd.image.name") ?? notes.Member("org.opencontainers.image.ref.name")).Text();
        return name.AsSpan().ContainsAny(':', '/') ? [name] : [];
    }

    private static IEnumerable<ArchivedImage> Below(ArchivedFiles files, Digest manifest, string[] names, int depth) =>
        Manifest.Parse(files.Read(FileOf(manifest))) switch
        {
            Manifest.Image image => [new(FileOf(image.Config.Digest), names, [.. image.Layers.Select(layer => FileOf(layer.Digest))])],
            Manifest.Index index when depth < DeepestIndex && index.Entries.Length <= MostEntries => index.Entries
                .Where(entry => entry.Platform is null or { System: "linux" } && files.Contains(FileOf(entry.Digest)))
                .SelectMany(entry => Below(files, entry.Digest, names, depth + 1)),
            _ => throw new ImageException("the archive's lists of manifests are too deep or too long"),
        };

    private static string FileOf(Digest digest) => $"blobs/sha256/{digest.Hex}";
}
