using System.Globalization;
using Hive.Drone.Usage;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Reads the kernel's counters of containers and of the machine. For all runtimes, a container's
/// control groups are named after its id.
/// </summary>
internal sealed class UsageReader
{
    private const string Groups = "/sys/fs/cgroup";
    private const long NanosecondsOfJiffy = 10_000_000;
    private readonly Dictionary<string, GroupFiles> _places = new(StringComparer.Ordinal);

    /// <summary>Counters of the running containers, by id.</summary>
    public Dictionary<string, ContainerReading> Read(IReadOnlyCollection<string> ids)
    {
        foreach (string gone in _places.Keys.Where(id => !ids.Contains(id) || !Directory.Exists(_places[id].Memory)).ToArray())
        {
            _places.Remove(gone);
        }
        if (ids.Any(id => !_places.ContainsKey(id))) Find(ids);
        return _places.ToDictionary(place => place.Key, place => place.Value.Read(), StringComparer.Ordinal);
    }

    /// <summary>Counters of the whole machine.</summary>
    public static UsageCounters Machine()
    {
        // user, nice, system, idle, iowait, irq, softirq, steal
        long[] times = [.. SystemFile.EachLine("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries).Skip(1).Take(8)
            .Select(t => long.Parse(t, CultureInfo.InvariantCulture))];
        long busy = times[0] + times[1] + times[2] + times[5] + times[6];
        return new UsageCounters(busy * NanosecondsOfJiffy, MemoryTotal - MemoryAvailable);
    }

    public static long MemoryTotal => Kilobytes("MemTotal:");
    public static long MemoryAvailable => Kilobytes("MemAvailable:");

    private static long Kilobytes(string name) => 1024 * (GroupFiles.Field(GroupFiles.Text("/proc", "meminfo"), name) ?? 0);

    /// <summary>Finds the control groups of containers through any of their processes.</summary>
    private void Find(IReadOnlyCollection<string> ids)
    {
        foreach (string folder in Directory.EnumerateDirectories("/proc"))
        {
            if (!char.IsAsciiDigit(Path.GetFileName(folder.AsSpan())[0]) || GroupFiles.Text(folder, "cgroup") is not { } text) continue;
            if (ids.FirstOrDefault(id => !_places.ContainsKey(id) && text.Contains(id, StringComparison.Ordinal)) is not { } found)
            {
                continue;
            }
            var files = new GroupFiles("", "", "", "");
            foreach (string line in text.Split('\n'))
            {
                // Format: number:controllers:path. Version 2 has no controllers and only one path.
                if (line.Split(':', 3) is not [_, var listed, var path] || !path.Contains(found, StringComparison.Ordinal)) continue;
                string[] controllers = listed.Split(',');
                string unified = Groups + path;
                if (listed.Length == 0 && File.Exists($"{unified}/memory.current")) files = new(unified, unified, unified, unified);
                if (controllers.Contains("memory")) files = files with { Memory = $"{Groups}/memory{path}" };
                if (controllers.Contains("cpuacct")) files = files with { Accounting = $"{Groups}/cpuacct{path}" };
                if (controllers.Contains("cpu")) files = files with { Cpu = $"{Groups}/cpu{path}" };
                if (controllers.Contains("blkio")) files = files with { Disk = $"{Groups}/blkio{path}" };
            }
            if (files.Memory.Length > 0) _places[found] = files;
        }
    }
}
