using System.IO.Pipelines;
using Hive.Configuration;
using Hive.Drone.Runtimes;
using Hive.Images.Pushed;
using Hive.Images.Store;

namespace Hive.Commands.Images;

/// <summary>One image of an archive, in the place of an engine.</summary>
internal sealed class ArchiveSource(ImageArchive archive, ArchivedImage image) : IImageSource
{
    private static readonly string[] Endings = [".tar", ".tar.gz", ".tgz", ".tar.zst"];

    public RuntimeImage Image { get; } = new(archive.IdOf(image), "", archive.SizeOf(image), IsBuiltIn: false);

    /// <summary>A file that merely has the name of an image, as its program may, does not count.</summary>
    public static bool IsMeant(string word) => word is ['.' or '/', ..]
        || (File.Exists(word) && Endings.Any(ending => word.EndsWith(ending, StringComparison.Ordinal)));

    /// <exception cref="UsageException">The file is no archive of images.</exception>
    public static ImageArchive Open(string path, CancellationToken cancellation)
    {
        try
        {
            return new ImageArchive(path, cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"cannot push {path}: {failure.Message.TrimEnd('.')}. `docker save` writes such an archive");
        }
    }

    /// <summary>The images by name, with one entry for each architecture.</summary>
    /// <param name="newName">Replaces the names in the archive.</param>
    public static ILookup<string, ArchivedImage> ByName(ImageArchive archive, string? newName)
    {
        if (newName is null && archive.Images.Any(one => one.Names.Count == 0))
        {
            throw new UsageException("an image in the archive has no name; give it one with --name");
        }
        if (newName is not null && archive.Images.DistinctBy(one => one.Config).CountBy(archive.ArchitectureOf).Any(one => one.Value > 1))
        {
            throw new UsageException("--name needs an archive of one image, and this one has several; save them with their names");
        }
        return archive.Images.SelectMany(one => newName is null ? one.Names : [newName], (one, name) => (one, name))
            .ToLookup(pair => pair.name, pair => pair.one);
    }

    public ArchivedBlobs ReadBlobs() => new(archive, image);

    public Task<RuntimeImage?> FindImageAsync(string reference, CancellationToken cancellation) => Task.FromResult<RuntimeImage?>(Image);

    public Task<Stream?> ExportImageAsync(string reference, CancellationToken cancellation)
    {
        var pipe = new Pipe();
        _ = FillAsync(pipe.Writer, reference, cancellation);
        return Task.FromResult<Stream?>(pipe.Reader.AsStream());
    }

    /// <summary>The reader of the pipe gets any failure.</summary>
    private async Task FillAsync(PipeWriter pipe, string name, CancellationToken cancellation)
    {
        try
        {
            await archive.WriteAsync(image, name, pipe.AsStream(), cancellation);
            await pipe.CompleteAsync();
        }
        catch (Exception failure)
        {
            await pipe.CompleteAsync(failure);
        }
    }
}
