namespace Hive.Configuration;

/// <summary>Where an installation as a service keeps its cluster.</summary>
internal static class InstalledPaths
{
    public const string ClusterFolder = "/etc/hive", StateFolder = "/var/lib/hive", ClusterFile = ClusterFolder + "/cluster.json";

    /// <summary>The system's folder for backups. The service of a queen may write a repository below it.</summary>
    public const string BackupFolder = "/var/backups";

    /// <summary>Whether the folder of a queen or drone is that of a service.</summary>
    public static bool Contains(string dataFolder) => Path.GetFullPath(dataFolder).StartsWith(StateFolder + "/", StringComparison.Ordinal);
}
