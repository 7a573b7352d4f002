namespace Hive.Drone.Shell;

/// <summary>The link in a pod's directory that leads to a volume which lies elsewhere.</summary>
internal static class VolumeLinks
{
    /// <summary>Leaves an existing link as it is.</summary>
    public static void Create(string path, string target)
    {
        if (new FileInfo(path).LinkTarget is not null) return;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.CreateSymbolicLink(path, target);
    }
}
