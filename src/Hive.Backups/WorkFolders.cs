using Hive.Platform;

namespace Hive.Backups;

/// <summary>
/// The temporary folders of commands that read backups. They hold a cluster's state and credentials. Each has the id of its process
/// in its name, so that the next command can delete the folder of a killed one.
/// </summary>
internal static class WorkFolders
{
    /// <summary>Creates an empty private folder.</summary>
    public static string Create()
    {
        // Containers and other machines may share the temporary folder, and have their own process ids.
        string processes = string.Concat($"{new FileInfo("/proc/self/ns/pid").LinkTarget}".Where(char.IsAsciiDigit));
        string prefix = $"hive-backup-{Environment.MachineName}-{processes}-{HostCalls.UserId}-";
        if (processes.Length > 0) DeleteAbandoned(prefix);
        return Directory.CreateTempSubdirectory($"{prefix}{Environment.ProcessId}-").FullName;
    }

    private static void DeleteAbandoned(string prefix)
    {
        foreach (string folder in Directory.GetDirectories(Path.GetTempPath(), prefix + "*", new EnumerationOptions()))
        {
            string process = Path.GetFileName(folder)[prefix.Length..].Split('-')[0];
            if (Directory.Exists($"/proc/{process}")) continue;
            try
            {
                FileTree.Delete(folder);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                // Another command is deleting it. A restore must not fail for that.
            }
        }
    }
}
