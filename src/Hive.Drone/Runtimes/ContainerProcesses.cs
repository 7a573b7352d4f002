using System.Globalization;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Finds the processes of an engine's containers without the engine. Containers continue to run if
/// the engine dies, and some must be killed by a deadline. The control groups of a container are
/// named after its full id, so every process in such a group belongs to it.
/// </summary>
internal static class ContainerProcesses
{
    private const int FullIdLength = 64, Killed = 9;

    /// <summary>
    /// Maximum number of rounds. Processes that are created during a search are found in the next
    /// round. Each round kills all processes that it finds.
    /// </summary>
    private const int MaxRounds = 20;

    /// <summary>Kills all processes of some containers.</summary>
    /// <param name="containerIds">Full ids. Invalid ones are ignored.</param>
    /// <returns>True if there were processes and none is left.</returns>
    public static bool TryKill(params IReadOnlyCollection<string> containerIds)
    {
        var ids = containerIds.Where(IsFullId).ToHashSet(StringComparer.Ordinal);
        bool any = false;
        for (int round = 0; round < MaxRounds && ids.Count > 0; round++)
        {
            int found = 0;
            // Kill each process as soon as it is found, because its number may be reused later.
            foreach (int process in Find(ids))
            {
                found++;
                any |= HostCalls.Signal(process, Killed);
            }
            if (found == 0) return any;
        }
        return false;
    }

    /// <summary>Finds running processes. Killed ones that wait for their parent are ignored.</summary>
    private static IEnumerable<int> Find(HashSet<string> ids)
    {
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(folder.AsSpan()), NumberStyles.None, CultureInfo.InvariantCulture, out int process))
            {
                continue;
            }
            string groups = Read(folder, "cgroup");
            if (ids.Any(id => groups.Contains(id, StringComparison.Ordinal)) && !IsZombie(Read(folder, "stat"))) yield return process;
        }
    }

    private static bool IsFullId(string id) => id.Length == FullIdLength && id.All(char.IsAsciiHexDigit);

    /// <summary>
    /// The state is the field after the process name. The name is in parentheses and can contain
    /// any character.
    /// </summary>
    private static bool IsZombie(string stat) =>
        stat.LastIndexOf(')') is var name and >= 0 && stat.AsSpan(name + 1).TrimStart() is ['Z' or 'X', ..];

    /// <summary>Returns an empty text if the process no longer exists.</summary>
    private static string Read(string folder, string file)
    {
        try
        {
            return SystemFile.ReadText(Path.Combine(folder, file));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
