using Hive.Configuration;
using Hive.Drone.Runtimes;
using Hive.Images.Pushed;
using Hive.Images.Store;
using Hive.Platform;

namespace Hive.Commands.Images;

/// <summary>Reads the blobs of an image. An engine's export goes to a temporary file first, because its listing comes last.</summary>
internal sealed class ExportedImage : IDisposable
{
    /// <summary>Unlike <c>/tmp</c>, this folder is not in memory.</summary>
    private const string LargeFiles = "/var/tmp";

    private readonly string _file = Path.Combine(Folder(), $"hive-image-{Path.GetRandomFileName()}");
    private ImageArchive? _archive;

    /// <exception cref="UsageException">The image cannot be exported, or does not fit.</exception>
    public async Task<ArchivedBlobs> ReadAsync(IImageSource source, string image, CancellationToken cancellation)
    {
        if (source is ArchiveSource archived) return archived.ReadBlobs();
        try
        {
            await ExportAsync(source, image, cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"cannot export {image} to {Folder()}: {failure.Message.TrimEnd('.')}. TMPDIR names another folder");
        }
        _archive = ArchiveSource.Open(_file, cancellation);
        return new ArchivedBlobs(_archive, _archive.Images[0]);
    }

    public void Dispose()
    {
        _archive?.Dispose();
        if (File.Exists(_file)) File.Delete(_file);
    }

    private static string Folder() =>
        Environment.GetEnvironmentVariable("TMPDIR") is null && Directory.Exists(LargeFiles) ? LargeFiles : Path.GetTempPath();

    private async Task ExportAsync(IImageSource engine, string image, CancellationToken cancellation)
    {
        await using Stream export = await engine.ExportImageAsync(image, cancellation) ?? throw new IOException("the engine lacks it");
        await using FileStream file = PrivateFiles.Open(_file, FileMode.CreateNew);
        await export.CopyToAsync(file, cancellation);
    }
}
