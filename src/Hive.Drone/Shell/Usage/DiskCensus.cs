using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Usage;
using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Counts what pods, local volumes and pushed images take of a disk.</summary>
/// <param name="pushedImages">The folder of their blobs.</param>
internal sealed class DiskCensus(VolumeKeeper volumes, KnownPaths paths, UsageMeter meter, string pushedImages)
{
    public static (long Bytes, long Inodes) UseOf(IEnumerable<string> files, ulong device) => files
        .Where(path => DiskCalls.FactsOf(path)?.Device == device).Select(DiskCalls.UseOf)
        .Aggregate((Bytes: 0L, Inodes: 0L), (sum, use) => (sum.Bytes + use.Bytes, sum.Inodes + use.Inodes));

    /// <summary>The deleted files that processes hold open. They take room until those end.</summary>
    public static FileFacts[] DeletedFilesOf(IEnumerable<string> processes, ulong device) =>
    [
        .. processes.SelectMany(DescriptorsOf).Select(DiskCalls.FactsOfDeleted).OfType<FileFacts>()
            .Where(file => file.Device == device).DistinctBy(file => file.Inode),
    ];

    /// <summary>What an eviction of the pod frees.</summary>
    public (long Bytes, long Inodes) UseOf(PodView pod, ulong device)
    {
        PodUsage? usage = meter.Figures?.Pods.FirstOrDefault(measured => measured.Uid == pod.Uid);
        FileFacts[] deleted = DeletedFilesOf(usage?.Containers.SelectMany(container => container.Reading.Processes) ?? [], device);
        (long bytes, long inodes) = UseOf(FilesOf(pod), device);
        return (bytes + deleted.Sum(file => file.Bytes), inodes + deleted.Length);
    }

    public IEnumerable<string> FilesOf(ObservedContainer container) => paths.Find(container) is { } found
        ? new[] { found.Layer, found.Log, found.Log.Length > 0 ? LogFiles.Older(found.Log) : "" }.Where(path => path.Length > 0)
        : [];

    public bool HasUnknownLayer(PodView pod) => (pod.Observed?.Containers ?? []).Any(container => paths.Find(container)?.Layer is "");

    /// <summary>The files that an eviction of the pod removes. Its claims stay.</summary>
    public IEnumerable<string> FilesOf(PodView pod) => (pod.Observed?.Containers ?? []).SelectMany(FilesOf)
        .Concat(StorageLimits.DiskVolumes(pod.Desired!.Pod).Select(volume => volumes.VolumePath(pod.Uid, volume.Name)));

    /// <summary>Names the largest users of a folder's disk. This reads every folder of every volume, so it can take minutes.</summary>
    public string Describe(string folder, DiskSpace disk, IEnumerable<PodView> pods)
    {
        var users = new List<DiskUser>();
        void Add(string name, (long Bytes, long Inodes) use) => users.Add(new DiskUser(name, use.Bytes, use.Inodes));

        try
        {
            ILookup<bool, PodView> byEnd = pods.Where(pod => pod.Desired is not null).ToLookup(pod => pod.Memory.HasOnlyLogs);
            foreach (PodView pod in byEnd[false]) Add($"pod {pod.Desired!.FullName}", UseOf(pod, disk.Device));
            Add(DiskUsers.FinishedPods, UseOf(byEnd[true].SelectMany(FilesOf), disk.Device));
            Add(DiskUsers.PushedImages, UseOf([pushedImages], disk.Device));
            foreach (string name in volumes.Folders.Names())
            {
                string path = volumes.Folders.FolderOf(name);
                Add(volumes.Holders.ClaimOf(path) is { } claim ? $"{DiskUsers.Claim} {claim}" : $"{DiskUsers.IdleVolume} {name}",
                    UseOf([path], disk.Device));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"the disk of {folder} is almost full, and its users cannot be counted: {failure.Message}";
        }
        return DiskUser.Describe(folder, (disk.Bytes - disk.FreeBytes, disk.Inodes - disk.FreeInodes), users);
    }

    private static string[] DescriptorsOf(string process)
    {
        try
        {
            return Directory.GetFileSystemEntries($"/proc/{process}/fd");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process has ended, or belongs to another user.
            return [];
        }
    }
}
