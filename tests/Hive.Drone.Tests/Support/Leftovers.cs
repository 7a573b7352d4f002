using System.Diagnostics;

namespace Hive.Drone.Tests.Support;

/// <summary>What an engine that has ended leaves behind.</summary>
public static class Leftovers
{
    /// <summary>
    /// Ends the processes whose command line names a folder, such as the shims of containers that the engine has lost track of, and
    /// unmounts their file systems.
    /// </summary>
    public static async Task ClearAwayAsync(string directory)
    {
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder), out int process) || process == Environment.ProcessId) continue;
            try
            {
                if ((await File.ReadAllTextAsync(Path.Combine(folder, "cmdline"))).Contains(directory, StringComparison.Ordinal))
                {
                    Process.GetProcessById(process).Kill();
                }
            }
            catch (Exception gone) when (gone is IOException or ArgumentException or InvalidOperationException)
            {
                // It ended meanwhile.
                continue;
            }
        }
        string[] mounts = [.. (await File.ReadAllLinesAsync("/proc/self/mounts")).Select(line => line.Split(' ')[1]).Where(
            at => at.StartsWith(directory, StringComparison.Ordinal)).OrderDescending(StringComparer.Ordinal)];
        foreach (string mount in mounts)
        {
            Needs.Program("umount");
            using Process unmount = Process.Start("umount", ["-l", mount]);
            await unmount.WaitForExitAsync();
        }
    }
}
