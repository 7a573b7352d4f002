using Hive.Images;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Stores one file for each <see cref="ImageVersion"/>: three lines, and the time as the file's own.</summary>
internal sealed class VersionFiles(string folder)
{
    public List<ImageVersion> All() => Read("*");

    public List<ImageVersion> Of(string image) => Read($"{PushedImages.RecordName(image)}_*");

    public void Write(ImageVersion version)
    {
        WholeFiles.CreateFolder(folder);
        WholeFiles.Write(PathOf(version), $"{version.Image}\n{version.Digest}\n{version.Id}");
        MarkCurrent(version, version.CurrentAt);
    }

    public void MarkCurrent(ImageVersion version, DateTime now) => File.SetLastWriteTimeUtc(PathOf(version), now);

    public void Delete(ImageVersion version) => File.Delete(PathOf(version));

    private List<ImageVersion> Read(string pattern)
    {
        List<ImageVersion> versions = [];
        if (!Directory.Exists(folder)) return versions;
        foreach (FileInfo file in new DirectoryInfo(folder).GetFiles(pattern))
        {
            if (file.Extension == WholeFiles.Unfinished) continue;
            // A damaged file is written again when its version is needed.
            if (SystemFile.ReadLines(file.FullName) is not [var image, var digest, var id] || !PushedImages.IsDigest(digest)) continue;
            var version = new ImageVersion(image, Digest.Parse(digest), id, file.LastWriteTimeUtc);
            if (PathOf(version) == file.FullName) versions.Add(version);
        }
        return versions;
    }

    private string PathOf(ImageVersion version) => Path.Combine(folder, $"{version.Record}_{version.Digest.Hex}");
}
