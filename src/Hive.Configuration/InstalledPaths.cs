namespace Hive.Configuration;

/// <summary>Where an installation as a service keeps its cluster.</summary>
internal static class InstalledPaths
{
    public const string ClusterFolder = "/etc/hive", StateFolder = "/var/lib/hive", ClusterFile = ClusterFolder + "/cluster.json";

    /// <summary>The system's folder for backups. The service of a queen may write a repository below it.</summary>
    public const string BackupFolder = "/var/backups";

    /// <summary>The machine's part in an upgrade. The service of a queen cannot write there.</summary>
    public const string UpgradeFolder = "/var/lib/hive-upgrade", UpgradeState = UpgradeFolder + "/state.json";

    /// <summary>The creation of this file starts the service of upgrades, which never reads it.</summary>
    public const string UpgradeBell = StateFolder + "/.upgrade-wanted";

    /// <summary>If this file exists, <c>hive upgrade</c> cannot change the machine.</summary>
    public const string NoUpgrade = ClusterFolder + "/no-upgrade";

    /// <summary>Whether the folder of a queen or drone is that of a service.</summary>
    public static bool Contains(string dataFolder) => Path.GetFullPath(dataFolder).StartsWith(StateFolder + "/", StringComparison.Ordinal);
}
