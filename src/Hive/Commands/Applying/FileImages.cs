using System.Formats.Tar;
using System.Security.Cryptography;
using Hive.Commands.Images;
using Hive.Compose;
using Hive.Context;
using Hive.Images.Store;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Pushes the large read-only paths of a Compose project as images with one layer.</summary>
internal static class FileImages
{
    private const string Layer = "layer.tar", Config = "config.json", Manifest = "manifest.json";

    public static async Task PushAsync(CommandContext context, FileImage files, CancellationToken cancellation)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hive-files-");
        try
        {
            Console.WriteLine($"packing {files.Source}");
            string file = await PackAsync(files.Source, folder, cancellation);
            using ImageArchive archive = ArchiveSource.Open(file, cancellation);
            int code = await ImageCommands.PushArchiveAsync(context, archive, files.Image, cancellation);
            if (code != 0) throw new RefusalException($"the push of {files.Source} has failed; no service was changed");
        }
        finally
        {
            Platform.FileTree.Delete(folder.FullName);
        }
    }

    /// <summary>Writes an archive as <c>docker save</c> does, and returns its path. The image suits each CPU.</summary>
    private static async Task<string> PackAsync(string source, DirectoryInfo folder, CancellationToken cancellation)
    {
        string parts = folder.CreateSubdirectory("parts").FullName, archive = Path.Combine(folder.FullName, "image.tar");
        string digest;
        await using (FileStream layer = File.Create(Path.Combine(parts, Layer)))
        {
            PathArchive.Pack(source, layer, cancellation);
            layer.Position = 0;
            digest = Convert.ToHexStringLower(await SHA256.HashDataAsync(layer, cancellation));
        }
        string config = $$"""{"os": "linux", "rootfs": {"type": "layers", "diff_ids": ["sha256:{{digest}}"]} }""";
        string manifest = $$"""[{"Config": "{{Config}}", "Layers": ["{{Layer}}"]}]""";
        await File.WriteAllTextAsync(Path.Combine(parts, Config), config, cancellation);
        await File.WriteAllTextAsync(Path.Combine(parts, Manifest), manifest, cancellation);
        await TarFile.CreateFromDirectoryAsync(parts, archive, includeBaseDirectory: false, cancellation);
        return archive;
    }
}
