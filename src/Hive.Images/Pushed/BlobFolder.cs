using System.Security.Cryptography;
using Hive.Images.Store;
using Hive.Platform;

namespace Hive.Images.Pushed;

/// <summary>
/// The blobs of all pushed images on one node, each once. A file gets the name of its digest only
/// after it is verified and durable.
/// </summary>
public sealed class BlobFolder(string folder)
{
    /// <summary>Returns null if the blob is not here.</summary>
    public Stream? Open(Digest blob) => File.Exists(PathOf(blob)) ? SystemFile.Open(PathOf(blob)) : null;

    /// <summary>The manifest of a version, and the blobs that it names if it is here and intact.</summary>
    public IEnumerable<Digest> PartsOf(Digest version) => [version, .. FindManifest(version)?.Parts ?? []];

    /// <summary>Returns zero if the blob is not here.</summary>
    public long SizeOf(Digest blob) => new FileInfo(PathOf(blob)) is { Exists: true } file ? file.Length : 0;

    /// <summary>The bytes of a version's layers that are not here. Returns zero without its manifest.</summary>
    public long MeasureMissing(Digest version) =>
        FindManifest(version)?.Layers.Distinct().Where(layer => !File.Exists(PathOf(layer.Digest))).Sum(layer => layer.Bytes) ?? 0;

    /// <summary>Reads all blobs of a version, and deletes damaged ones. Returns false if one is missing then.</summary>
    public bool IsIntact(Digest version)
    {
        DeleteDamaged(version);
        return PartsOf(version).All(blob => File.Exists(PathOf(blob)));
    }

    /// <summary>Finds the blobs that a version still needs. The others count as just received, so that they stay until it is whole.</summary>
    public List<Digest> Reserve(Digest version)
    {
        List<Digest> missing = [];
        foreach (Digest blob in PartsOf(version))
        {
            if (File.Exists(PathOf(blob))) File.SetLastWriteTimeUtc(PathOf(blob), DateTime.UtcNow);
            else missing.Add(blob);
        }
        return missing;
    }

    /// <exception cref="IOException">The content has another digest, or does not fit.</exception>
    public async Task ReceiveAsync(Digest blob, Stream content, CancellationToken cancellation)
    {
        WholeFiles.CreateFolder(folder, PrivateFiles.OwnerFolder);
        string partial = Path.Combine(folder, Path.GetRandomFileName());
        var room = new DiskRoom(() => new DriveInfo(folder).AvailableFreeSpace);
        try
        {
            blob.Verify(await ImageImport.ReceiveAsync(content, partial, room, cancellation), "a part of the image");
            WholeFiles.Place(partial, PathOf(blob));
        }
        finally
        {
            File.Delete(partial);
        }
    }

    /// <summary>Writes a version as <c>docker save</c> does.</summary>
    /// <exception cref="IOException">A blob is missing.</exception>
    public Task WriteArchiveAsync(Digest version, string name, Stream to, CancellationToken cancellation)
    {
        PushedManifest manifest = FindManifest(version) ?? throw new ImageException($"this node lacks {version}");
        var image = new ArchivedImage(PathOf(manifest.Config.Digest), [], [.. manifest.Layers.Select(layer => PathOf(layer.Digest))]);
        return ImageArchive.WriteAsync(image, SystemFile.Open, name, to, cancellation);
    }

    /// <summary>Deletes the blobs of a version that the disk has damaged, so that they are sent again.</summary>
    public void DeleteDamaged(Digest version)
    {
        foreach (Digest blob in PartsOf(version)) DeleteIfDamaged(blob);
    }

    public void Delete(Digest blob)
    {
        if (File.Exists(PathOf(blob))) File.Delete(PathOf(blob));
    }

    /// <summary>Deletes what interrupted pushes have left.</summary>
    public void DeleteOthers(IEnumerable<Digest> needed, DateTime olderThan)
    {
        foreach (FileInfo file in FindOthers(needed, olderThan)) file.Delete();
    }

    public FileInfo[] FindOthers(IEnumerable<Digest> needed, DateTime olderThan)
    {
        if (!Directory.Exists(folder)) return [];
        HashSet<string> kept = [.. needed.Select(blob => blob.Hex)];
        return [.. new DirectoryInfo(folder).GetFiles().Where(file => !kept.Contains(file.Name) && file.LastWriteTimeUtc < olderThan)];
    }

    private PushedManifest? FindManifest(Digest version)
    {
        DeleteIfDamaged(version);
        var file = new FileInfo(PathOf(version));
        if (!file.Exists) return null;
        if (file.Length > ImageLimits.DocumentBytes) throw new ImageException($"{version} is too large for a manifest");
        return PushedManifest.Parse(SystemFile.ReadBytes(file.FullName));
    }

    private void DeleteIfDamaged(Digest blob)
    {
        using Stream? content = Open(blob);
        if (content is not null && Convert.ToHexStringLower(SHA256.HashData(content)) != blob.Hex) Delete(blob);
    }

    private string PathOf(Digest blob) => Path.Combine(folder, blob.Hex);
}
