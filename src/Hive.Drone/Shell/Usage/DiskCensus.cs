using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Usage;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Counts what pods and local volumes take of a disk.</summary>
internal sealed class DiskCensus(VolumeKeeper volumes, KnownPaths paths)
{
    public static (long Bytes, long Inodes) UseOf(IEnumerable<string> files, ulong device) => files
        .Where(path => DiskCalls.FactsOf(path)?.Device == device).Select(DiskCalls.UseOf)
        .Aggregate((Bytes: 0L, Inodes: 0L), (sum, use) => (sum.Bytes + use.Bytes, sum.Inodes + use.Inodes));

    public IEnumerable<string> FilesOf(ObservedContainer container) => paths.Find(container) is { } found
        ? new[] { found.Layer, found.Log, found.Log.Length > 0 ? LogFiles.Older(found.Log) : "" }.Where(path => path.Length > 0)
        : [];

    /// <summary>The files that an eviction of the pod removes. Its claims stay.</summary>
    public IEnumerable<string> FilesOf(PodView pod) => (pod.Observed?.Containers ?? []).SelectMany(FilesOf)
        .Concat(StorageLimits.DiskVolumes(pod.Desired!.Pod).Select(volume => volumes.VolumePath(pod.Uid, volume.Name)));

    /// <summary>Names the largest users of a folder's disk. This reads every folder of every volume, so it can take minutes.</summary>
    public string Describe(string folder, DiskSpace disk, IEnumerable<PodView> pods)
    {
        var users = new List<DiskUser>();
        void Add(string name, IEnumerable<string> files)
        {
            (long bytes, long inodes) = UseOf(files, disk.Device);
            users.Add(new DiskUser(name, bytes, inodes));
        }

        try
        {
            foreach (PodView pod in pods.Where(pod => pod.Desired is not null)) Add($"pod {pod.Desired!.FullName}", FilesOf(pod));
            foreach (string name in volumes.Folders.Names())
            {
                string path = volumes.Folders.FolderOf(name);
                Add(volumes.Holders.ClaimOf(path) is { } claim ? $"claim {claim}" : $"unused or deleted volume {name}", [path]);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"the disk of {folder} is almost full, and its users cannot be counted: {failure.Message}";
        }
        return DiskUser.Describe(folder, (disk.Bytes - disk.FreeBytes, disk.Inodes - disk.FreeInodes), users);
    }
}
