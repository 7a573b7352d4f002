using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text;
using Hive.Images;
using Hive.Images.Layers;
using Hive.Images.Manifests;
using Hive.Images.Registries;
using static Hive.Fuzz.Parser;

namespace Hive.Fuzz.Parsers;

/// <summary>What a registry sends. The only allowed failure is an <see cref="ImageException"/>.</summary>
internal static class ImageParsers
{
    private const int Block = 512, UnpackedBytes = 16 << 20;
    private static readonly string Named = Digest.Of([]).ToString();
    private static readonly byte[][] Layers = [Layer(TarEntryFormat.Pax), Layer(TarEntryFormat.Gnu), Layer(TarEntryFormat.Ustar)];

    public static IReadOnlyList<Parser> All { get; } =
    [
        Make("layer", Layers, bytes => ReadLayer(WithChecksums(bytes))),
        Make("compressed-layer", [Compressed(to => new GZipStream(to, CompressionLevel.Fastest)),
            Compressed(to => new ZstdSharp.CompressionStream(to))], ReadLayer),
        Make("image-manifest", Texts(
            $$$"""{"schemaVersion":2,"manifests":[{"digest":"{{{Named}}}","size":1,"platform":{"os":"linux","architecture":"arm64"}}]}""",
            $$"""
            {"schemaVersion":2,"config":{"mediaType":"application/vnd.oci.image.config.v1+json","digest":"{{Named}}","size":2},
             "layers":[{"digest":"{{Named}}","size":3}]}
            """), bytes => (Manifest.Parse(bytes) as Manifest.Index)?.For(new ImagePlatform("linux", "arm64"))),
        Make("image-config", Texts(
            $$$"""{"os":"linux","config":{"User":"a:b","Env":["A=1"],"Volumes":{"/d":{} }},"rootfs":{"diff_ids":["{{{Named}}}"]}}"""),
            bytes => ImageConfig.Parse(bytes, 1)),
        Make("registry-challenge", Texts("realm=\"https://127.0.0.1/token?a=b\",service=s,scope=\"repository:a/b:pull,push c\""),
            bytes => TokenChallenge.AddressOf(Encoding.UTF8.GetString(bytes), new Uri("https://127.0.0.1/v2/"), "a/b")),
        Make("registry-token", Texts("""{"token":"a.b-c","expires_in":300}""", """{"access_token":"abc="}"""),
            bytes => _ = new System.Net.Http.Headers.AuthenticationHeaderValue("Bearer", TokenChallenge.TokenIn(bytes))),
        Make("volume-archive", Layers, bytes => ReadItems(new TarItems(new MemoryStream(WithChecksums(bytes))) { IsOfVolume = true })),
        Make("access-list", Texts("user::rw-,user:1000:r--,group::r--,mask::r--,other::---", "user::rwx\ngroup::r-x\nother::r-x\n"),
            bytes => _ = AccessLists.Of("file", new() { ["SCHILY.acl.access"] = bytes, ["SCHILY.acl.default"] = bytes }).ToArray()),
    ];

    private static Parser Make(string name, byte[][] samples, Action<byte[]> read) => Refusing<ImageException>(name, samples, read);

    private static void ReadLayer(byte[] bytes)
    {
        using var content = new LayerContent(new MemoryStream(bytes), UnpackedBytes, CancellationToken.None);
        ReadItems(new TarItems(content));
        content.Finish();
    }

    private static void ReadItems(TarItems items)
    {
        while (items.Next() is { } item)
        {
            foreach (string path in new[] { RootedPath.Clean(item.Name), RootedPath.Clean(item.Link) })
            {
                Invariant.Check(path is "" or ['/', ..] && !path.Split('/').Contains("..") && !path.AsSpan().Contains('\0'));
            }
        }
    }

    /// <summary>Otherwise nearly every change of a header would end at its checksum.</summary>
    private static byte[] WithChecksums(byte[] input)
    {
        byte[] bytes = [.. input];
        for (int at = 0; at + Block <= bytes.Length; at += Block)
        {
            Span<byte> header = bytes.AsSpan(at, Block);
            if (!header[257..].StartsWith("ustar"u8)) continue;
            Encoding.ASCII.GetBytes(Convert.ToString(TarItems.Checksum(header), 8).PadLeft(6, '0') + "\0 ", header[148..]);
        }
        return bytes;
    }

    private static byte[] Layer(TarEntryFormat format)
    {
        TarEntry Entry(TarEntryType type, string name)
        {
            TarEntry entry = format switch
            {
                TarEntryFormat.Pax => new PaxTarEntry(type, name, new Dictionary<string, string> { ["SCHILY.xattr.user.a"] = "b" }),
                TarEntryFormat.Gnu => new GnuTarEntry(type, name),
                _ => new UstarTarEntry(type, name),
            };
            entry.ModificationTime = DateTimeOffset.Parse("2020-01-02T03:04:05.678Z", CultureInfo.InvariantCulture);
            if (type is TarEntryType.SymbolicLink or TarEntryType.HardLink) entry.LinkName = "../etc/file";
            if (type is TarEntryType.RegularFile) entry.DataStream = new MemoryStream("content"u8.ToArray());
            return entry;
        }

        using var bytes = new MemoryStream();
        using (var tar = new TarWriter(bytes, format, leaveOpen: true))
        {
            tar.WriteEntry(Entry(TarEntryType.Directory, "etc/"));
            tar.WriteEntry(Entry(TarEntryType.RegularFile, $"{new string('d', 90)}/{new string('f', 90)}"));
            tar.WriteEntry(Entry(TarEntryType.RegularFile, "etc/.wh.old"));
            tar.WriteEntry(Entry(TarEntryType.SymbolicLink, "etc/soft"));
            tar.WriteEntry(Entry(TarEntryType.HardLink, "etc/hard"));
            tar.WriteEntry(Entry(TarEntryType.CharacterDevice, "dev/null"));
        }
        return bytes.ToArray();
    }

    private static byte[] Compressed(Func<Stream, Stream> compressor)
    {
        using var bytes = new MemoryStream();
        using (Stream packed = compressor(bytes)) packed.Write(Layers[0]);
        return bytes.ToArray();
    }
}
