using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process;

/// <summary>Records the images that volumes show. A record counts as long as the volume's folder exists.</summary>
internal sealed class VolumeImageClaims(ProcessPaths paths)
{
    private string Folder => Path.Combine(paths.Root, "volume-images");

    public void Add(string imageId, string volume)
    {
        Directory.CreateDirectory(Folder);
        foreach (string outdated in Records().Where(record => ImageOf(record) is null)) File.Delete(outdated);
        File.WriteAllLines(Path.Combine(Folder, Path.GetRandomFileName()), [imageId, volume]);
    }

    public bool Contains(string imageId) => Records().Any(record => ImageOf(record) == imageId);

    private static string? ImageOf(string record) =>
        SystemFile.ReadLines(record) is [var imageId, var volume] && Directory.Exists(volume) ? imageId : null;

    private string[] Records() => Directory.Exists(Folder) ? Directory.GetFiles(Folder) : [];
}
