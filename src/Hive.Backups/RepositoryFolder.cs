using Hive.Configuration;
using Hive.Platform;

namespace Hive.Backups;

/// <param name="Snapshots">The ids of restic's snapshots.</param>
/// <param name="Problem">Null if the cluster's repository is there.</param>
internal sealed record RepositoryListing(HashSet<string> Snapshots, string? Problem = null);

/// <summary>Looks at a repository in a folder without restic. Each method blocks on a dead mount.</summary>
internal static class RepositoryFolder
{
    /// <param name="id">Null accepts any repository.</param>
    public static RepositoryListing List(string folder, string? id)
    {
        try
        {
            if (!Path.Exists(folder)) return new([], $"there is no folder {folder}");
            if (!File.Exists(Path.Combine(folder, "config"))) return new([], $"{folder} has no repository");
            if (id is not null && BackupRepository.IdOfFolder(folder) != id) return new([], $"{folder} has another repository");
            return new([.. Directory.EnumerateFiles(Path.Combine(folder, "snapshots")).Select(file => Path.GetFileName(file))]);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return new([], unreadable.Message);
        }
    }

    /// <summary>True if the folder is on one file system with the state or the volumes of this machine.</summary>
    public static bool SharesDisk(string folder, ClusterFile cluster, QueenEntry queen)
    {
        if (DeviceOf(folder) is not { } device) return false;
        static ulong? OfVolumes(string drone) => DeviceOf(Path.Combine(drone, "claims")) ?? DeviceOf(drone);
        return DeviceOf(Path.Combine(cluster.DataFolder, queen.Name)) == device
            || cluster.Drones.Any(drone => OfVolumes(Path.Combine(cluster.DataFolder, drone.Name)) == device);
    }

    /// <summary>With the dot, a link counts as its target.</summary>
    private static ulong? DeviceOf(string folder) => DiskCalls.FactsOf(folder + "/.")?.Device;
}
