using Hive.Objects;
using Hive.Operations;
using Hive.Platform;
using Hive.Transfer.Volumes;

namespace Hive.Local;

/// <summary>Deletes a cluster's folder on this machine, for the commands that start over or uninstall.</summary>
internal static class DataFolders
{
    /// <summary>The places in a drone's folder where the drone mounts memory volumes, images, subPaths and network namespaces.</summary>
    private static readonly string[] PodFolders = ["pods", "process/pods", "standby"];

    /// <summary>Removes the mounts that drones left behind, then the files. Says what remains.</summary>
    /// <exception cref="MountsKeptException">The user has mounted something below the folder.</exception>
    public static void Delete(string folder)
    {
        if (!Directory.Exists(folder)) return;
        foreach (DirectoryInfo member in new DirectoryInfo(folder).EnumerateDirectories())
        {
            if (member.LinkTarget is { } target) Console.WriteLine($"{member.FullName} was a link to {target}; the files there were kept");
            else UnmountPods(member.FullName);
        }
        if (!FileTree.DeleteDataFolder(folder))
        {
            Console.WriteLine($"{folder} was emptied but not deleted, because it is a link or a disk is mounted there");
        }
    }

    /// <summary>Prints the volumes with files that <see cref="Delete"/> would delete. Returns false if there is none.</summary>
    public static bool NameVolumes(string folder)
    {
        static IEnumerable<DirectoryInfo> Below(DirectoryInfo parent) =>
            parent.Exists ? parent.GetDirectories().Where(child => child.LinkTarget is null) : [];

        var volumes = Below(new DirectoryInfo(folder)).SelectMany(Below)
            .Where(part => part.Name is "claims" or "standby").SelectMany(Below)
            .Where(volume => volume.Parent!.Name == "claims" || volume.GetFiles("image").Length > 0)
            .Where(volume => LocalStorage.IsFolderName(volume.Name))
            .Select(volume => (Path: volume.FullName, Use: DiskCalls.UseOf(volume.FullName)))
            .Where(volume => volume.Use.Inodes > 1).OrderBy(volume => volume.Path, StringComparer.Ordinal).ToArray();
        if (volumes.Length > 0) Console.WriteLine("This deletes these volumes for ever:");
        foreach ((string path, var use) in volumes) Console.WriteLine(TerminalText.Line($"  {path}: {ByteSize.Text(use.Bytes)}"));
        return volumes.Length > 0;
    }

    private static void UnmountPods(string drone)
    {
        foreach (string pods in PodFolders.Select(name => Path.Combine(drone, name)).Where(Directory.Exists))
        {
            if (new DirectoryInfo(pods).LinkTarget is not null) continue;
            foreach (string pod in Directory.GetDirectories(pods)) Mounts.Clear(pod);
        }
    }
}
