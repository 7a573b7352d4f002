using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Images.Layers;
using Hive.Images.Manifests;
using Hive.Platform;

namespace Hive.Images.Store;

/// <summary>A user's archive of images: of <c>docker save</c> or in OCI's layout, plain or compressed with gzip or zstd.</summary>
public sealed class ImageArchive : IDisposable
{
    private string? _scratch;

    /// <exception cref="IOException">The file is no such archive.</exception>
    public ImageArchive(string path, CancellationToken cancellation)
    {
        try
        {
            Files = new ArchivedFiles(Plain(path, cancellation));
            Images = ArchivedImage.All(Files);
            if (Images.Count == 0) throw new ImageException("the archive has no image for Linux");
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public IReadOnlyList<ArchivedImage> Images { get; }

    internal ArchivedFiles Files { get; }

    public string IdOf(ArchivedImage image) => ImageConfig.Parse(Files.Read(image.Config), image.Layers.Count).Id.ToString();

    public long SizeOf(ArchivedImage image) => image.Layers.Sum(Files.SizeOf);

    /// <summary>Such as <c>amd64</c>. Empty if the image does not say.</summary>
    public string ArchitectureOf(ArchivedImage image) =>
        JsonParts.Read(Files.Read(image.Config), "the image's configuration", root => root.Member("architecture").Text());

    /// <summary>Writes one image under one name as <c>docker save</c> does, because every runtime reads that.</summary>
    public Task WriteAsync(ArchivedImage image, string name, Stream to, CancellationToken cancellation) =>
        WriteAsync(image, Files.Open, name, to, cancellation);

    internal static async Task WriteAsync(
        ArchivedImage image, Func<string, Stream> open, string name, Stream to, CancellationToken cancellation)
    {
        var tar = new TarWriter(to, TarEntryFormat.Pax, leaveOpen: true);
        async Task<JsonNode> AddAsync(string file, Stream content)
        {
            await using (content)
            {
                await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, file) { DataStream = content }, cancellation);
            }
            return JsonValue.Create(file);
        }

        var layers = new JsonArray();
        foreach (string layer in image.Layers) layers.Add(await AddAsync($"{layers.Count}.tar", open(layer)));
        var entry = new JsonObject
        {
            ["Config"] = await AddAsync("config.json", open(image.Config)),
            ["RepoTags"] = new JsonArray(JsonValue.Create(name)),
            ["Layers"] = layers,
        };
        await AddAsync(ArchivedImage.Listing, new MemoryStream(Encoding.UTF8.GetBytes(new JsonArray(entry).ToJsonString())));
        // Only a whole archive gets its end.
        await tar.DisposeAsync();
    }

    public void Dispose()
    {
        if (_scratch is not null) FileTree.Delete(_scratch);
    }

    /// <summary>The files are read in any order, so a compressed archive is unpacked first.</summary>
    private string Plain(string path, CancellationToken cancellation)
    {
        using FileStream file = SystemFile.Open(path);
        if (!file.CanSeek) throw new ImageException("it is a pipe; save the archive to a file first");
        using var content = new LayerContent(file, ImageLimits.LayerBytes, cancellation);
        if (!content.IsCompressed) return path;
        _scratch = Directory.CreateTempSubdirectory("hive-image-").FullName;
        using FileStream plain = File.Create(Path.Combine(_scratch, "archive"));
        content.CopyTo(plain);
        return plain.Name;
    }
}
