using System.Collections.Immutable;
using System.Formats.Tar;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using DotNext.IO;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>Images as <c>docker save</c> writes them: a tar with the blobs, and <c>manifest.json</c> that names them.</summary>
internal static class ImageArchive
{
    private const string Manifest = "manifest.json";
    private const string ConfigType = "application/vnd.docker.container.image.v1+json",
        LayerType = "application/vnd.docker.image.rootfs.diff.tar";

    /// <summary>Files below this size may be the manifest, and are remembered.</summary>
    private const int LargestManifest = 4 << 20;

    private static ReadOnlySpan<byte> GzipMagic => [0x1f, 0x8b];

    /// <summary>Puts the blobs into a store as they come.</summary>
    /// <exception cref="InvalidDataException">This is no such archive.</exception>
    public static async Task<ImmutableArray<ArchivedImage>> ReadAsync(Stream archive, BlobStore store, CancellationToken cancellation)
    {
        var blobs = new Dictionary<string, Blob>(StringComparer.Ordinal);
        var links = new Dictionary<string, string>(StringComparer.Ordinal);
        byte[]? manifest = null;
        await using var tar = new TarReader(archive, leaveOpen: true);
        while (await tar.GetNextEntryAsync(copyData: false, cancellation) is { } entry)
        {
            string name = Clean(entry.Name);
            // Older engines write a layer that two images share once, and link to it.
            if (entry.EntryType is TarEntryType.SymbolicLink)
            {
                links[name] = Clean(Path.Combine(Path.GetDirectoryName(name) ?? "", entry.LinkName));
            }
            if (entry.DataStream is not { } data) continue;
            if (name == Manifest)
            {
                if (entry.Length > LargestManifest) throw new InvalidDataException("the archive's manifest.json is too large");
                manifest = new byte[entry.Length];
                await data.ReadExactlyAsync(manifest, cancellation);
                continue;
            }
            byte[] head = new byte[Math.Min(GzipMagic.Length, entry.Length)];
            await data.ReadExactlyAsync(head, cancellation);
            await using Stream content = Stream.Combine([new MemoryStream(head), Rest(data)]);
            string type = GzipMagic.SequenceEqual(head) ? LayerType + ".gzip" : LayerType;
            blobs[name] = await store.WriteAsync(type, content, [], cancellation);
        }
        if (manifest is null) throw new InvalidDataException("this is no archive of images: it has no manifest.json");
        try
        {
            return [.. DeepJson.Parse(manifest)!.AsArray().Select(image => new ArchivedImage(
                [.. (image!["RepoTags"] as JsonArray ?? []).Select(t => (string)t!)], Find((string)image["Config"]!) with
                {
                    MediaType = ConfigType,
                }, [.. image["Layers"]!.AsArray().Select(l => Find((string)l!))]))];
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or NullReferenceException)
        {
            throw new InvalidDataException("the archive's manifest.json is in no known form", malformed);
        }

        Blob Find(string file) =>
            blobs.TryGetValue(links.GetValueOrDefault(Clean(file), Clean(file)), out Blob? blob)
                ? blob
                : throw new InvalidDataException($"the archive lacks {file}, which its manifest.json names");
    }

    public static async Task WriteAsync(ArchivedImage image, BlobStore store, Stream to, CancellationToken cancellation)
    {
        await using var tar = new TarWriter(to, TarEntryFormat.Pax, leaveOpen: true);
        foreach (Blob blob in image.Layers.Prepend(image.Config).DistinctBy(b => b.Digest))
        {
            await using var content = new BlobStream(store, blob, cancellation);
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, FileOf(blob))
            {
                DataStream = content,
                ModificationTime = DateTimeOffset.UnixEpoch,
            }, cancellation);
        }
        var manifest = new JsonArray(new JsonObject
        {
            ["Config"] = FileOf(image.Config),
            ["RepoTags"] = new JsonArray([.. image.Names.Select(n => JsonValue.Create(n))]),
            ["Layers"] = new JsonArray([.. image.Layers.Select(l => JsonValue.Create(FileOf(l)))]),
        });
        await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, Manifest)
        {
            DataStream = new MemoryStream(Encoding.UTF8.GetBytes(manifest.ToJsonString())),
            ModificationTime = DateTimeOffset.UnixEpoch,
        }, cancellation);
    }

    /// <summary>An image with the cell as its one program.</summary>
    public static Stream OfCell(string name, string applet)
    {
        byte[] layer = BuiltInImages.RootTar(applet);
        byte[] config = Encoding.UTF8.GetBytes(new JsonObject
        {
            ["architecture"] = RuntimeInformation.OSArchitecture == Architecture.X64
                ? "amd64"
                : RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant(),
            ["os"] = "linux",
            ["config"] = new JsonObject { ["Entrypoint"] = new JsonArray(BuiltInImages.CellPath, applet) },
            ["rootfs"] = new JsonObject
            {
                ["type"] = "layers",
                ["diff_ids"] = new JsonArray($"sha256:{Convert.ToHexStringLower(SHA256.HashData(layer))}"),
            },
        }.ToJsonString());
        byte[] manifest = Encoding.UTF8.GetBytes(new JsonArray(new JsonObject
        {
            ["Config"] = "config.json",
            ["RepoTags"] = new JsonArray(name),
            ["Layers"] = new JsonArray("layer.tar"),
        }).ToJsonString());
        var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach ((string file, byte[] content) in new[] { ("layer.tar", layer), ("config.json", config), (Manifest, manifest) })
            {
                tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, file)
                {
                    DataStream = new MemoryStream(content),
                    ModificationTime = DateTimeOffset.UnixEpoch,
                });
            }
        }
        archive.Position = 0;
        return archive;
    }

    /// <summary>
    /// The unread part of an entry. At the end of an entry, the tar reader would request zero bytes,
    /// which the connection to a Docker engine treats as the end of the stream.
    /// </summary>
    private static Stream Rest(Stream entry) => Stream.CreateAsyncReadOnly(
        static (buffer, data, cancellation) => data.Position < data.Length ? data.ReadAsync(buffer, cancellation) : ValueTask.FromResult(0),
        entry);

    private static string FileOf(Blob blob) => $"blobs/{blob.Digest.Replace(':', '/')}";

    /// <summary>Without "." and "..".</summary>
    private static string Clean(string path) => Path.GetFullPath("/" + path)[1..];
}
