using System.Security.Cryptography;
using Hive.Images.Store;

namespace Hive.Images.Pushed;

/// <summary>One image of a user's archive, as the blobs that a push sends.</summary>
public sealed class ArchivedBlobs
{
    private readonly Dictionary<Digest, string> _fileNames = [];
    private readonly ArchivedFiles _files;
    private readonly byte[] _manifest;

    /// <summary>Reads each file of the image once.</summary>
    public ArchivedBlobs(ImageArchive archive, ArchivedImage image)
    {
        _files = archive.Files;
        _manifest = new PushedManifest(Add(image.Config), [.. image.Layers.Select(Add)]).ToJson();
        Version = Digest.Of(_manifest);
    }

    /// <summary>The digest of the manifest, which is a blob too.</summary>
    public Digest Version { get; }

    /// <exception cref="ImageException">The image has no such blob.</exception>
    public Stream Open(Digest blob)
    {
        if (blob == Version) return new MemoryStream(_manifest);
        return _files.Open(_fileNames.GetValueOrDefault(blob) ?? throw new ImageException($"{blob} is no part of the image"));
    }

    private Blob Add(string file)
    {
        using Stream content = _files.Open(file);
        var digest = Digest.Parse($"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}");
        _fileNames[digest] = file;
        return new Blob(digest, _files.SizeOf(file));
    }
}
