using System.Formats.Tar;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Images;

namespace Hive.TestKit;

/// <summary>Layers and archives of images, made in memory.</summary>
public static class TestLayers
{
    public static TarEntry File(string name, string text = "") => File(name, Encoding.UTF8.GetBytes(text));

    public static TarEntry File(string name, byte[] content, int mode = 0b110_100_100) =>
        new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(content), Mode = (UnixFileMode)mode };

    public static TarEntry Folder(string name) => new PaxTarEntry(TarEntryType.Directory, name);

    public static TarEntry Link(TarEntryType type, string name, string target) => new PaxTarEntry(type, name) { LinkName = target };

    public static byte[] Of(params TarEntry[] entries)
    {
        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes, leaveOpen: true)) Array.ForEach(entries, tar.WriteEntry);
        return bytes.ToArray();
    }

    public static byte[] Config(JsonObject config, params byte[][] layers) => Encoding.UTF8.GetBytes(new JsonObject
    {
        ["os"] = "linux",
        ["config"] = config.DeepClone(),
        ["rootfs"] = new JsonObject { ["diff_ids"] = new JsonArray([.. layers.Select(layer => (JsonNode)Digest.Of(layer).ToString())]) },
    }.ToJsonString());

    /// <summary>As <c>docker save</c> writes it.</summary>
    public static Stream Archive(string name, JsonObject config, params byte[][] layers) => new MemoryStream(Of(
    [
        .. layers.Select((layer, number) => File($"{number}/layer.tar", layer)),
        File("config.json", Config(config, layers)),
        File("manifest.json", $$"""
            [{"Config":"config.json","RepoTags":["{{name}}"],
              "Layers":[{{string.Join(',', layers.Select((_, n) => $"\"{n}/layer.tar\""))}}]}]
            """),
    ]));
}
