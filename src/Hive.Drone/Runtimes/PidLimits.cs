using System.Globalization;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>The process ids of a node's pods. Threads count too.</summary>
/// <param name="Total">The lowest limit above the pods: of the machine, or of a control group.</param>
/// <param name="ForPods">How many all pods together may have.</param>
/// <param name="Used">How many they have.</param>
internal readonly record struct ProcessRoom(long Total, long ForPods, long Used)
{
    private const long LeastReserve = 128, MostReserve = 4096;

    public long Available => Math.Max(0, ForPods - Used);

    /// <summary>The default limit of a container. It lasts, so a passing shortage must not make it tiny.</summary>
    public long ForContainer => Math.Max(ForPods / 2, Total / 4);

    /// <summary>Leaves a reserve below each limit, besides what other programs use now.</summary>
    /// <param name="limits">Each includes the pods' use.</param>
    public static ProcessRoom Within(IReadOnlyCollection<(long Most, long Used)> limits, long usedByPods)
    {
        long spare = limits.Min(limit => limit.Most - limit.Used - ReserveOf(limit.Most));
        return new ProcessRoom(limits.Min(limit => limit.Most), Math.Max(0, usedByPods + spare), usedByPods);
    }

    private static long ReserveOf(long most) => Math.Min(Math.Clamp(most / 10, LeastReserve, MostReserve), most / 4);
}

/// <summary>
/// Keeps pods from taking the last process ids, by <c>pids.max</c> of their common control group. An
/// eviction alone would come too late, because the drone needs threads for it.
/// </summary>
/// <param name="root">The hierarchy with the controller <c>pids</c>.</param>
/// <param name="proc">The folder of processes.</param>
internal sealed class PidLimits(string root, string proc)
{
    /// <summary>The parent of containers for an engine that lets systemd manage its groups.</summary>
    public const string Slice = "hive.slice";

    public static PidLimits OfMachine { get; } =
        new(KernelFeatures.HasUnifiedControlGroups ? "/sys/fs/cgroup" : "/sys/fs/cgroup/pids", "/proc");

    /// <summary>
    /// The path of Hive's groups. With version 1 they lie inside a limit that was put around the drone, so that
    /// it holds for the pods too. They stay outside of systemd's units, whose end would kill the pods.
    /// </summary>
    public string Home()
    {
        string own = Text($"{proc}/self/cgroup").Split('\n').Select(line => line.Split(':', 3))
            .FirstOrDefault(fields => fields is [_, "pids", _])?[2] ?? "/";
        bool isOfSystemd = own.Contains(".slice", StringComparison.Ordinal);
        string? limited = isOfSystemd ? null : Upward(own).FirstOrDefault(group => Number($"{root}{group}/pids.max") is not null);
        return Path.Join(limited ?? "/", "hive");
    }

    /// <summary>Measures the room of the pods, and limits their group to it if this process may.</summary>
    /// <param name="pods">See <see cref="IContainerRuntime.ControlGroup"/>.</param>
    public ProcessRoom Confine(string? pods)
    {
        string group = Path.Combine("/", pods ?? Home());
        long used = pods is null ? 0 : Number($"{root}{group}/pids.current") ?? 0;
        List<(long, long)> limits = [OfKernel()];
        foreach (string above in Upward(group).Skip(1))
        {
            if (Number($"{root}{above}/pids.max") is { } most) limits.Add((most, Number($"{root}{above}/pids.current") ?? 0));
        }
        var room = ProcessRoom.Within(limits, used);
        if (pods is not null) TryLimit(group, room.ForPods);
        return room;
    }

    /// <summary>False if the group has no such controller, or this process may not change it.</summary>
    /// <param name="create">Makes the group if it is missing.</param>
    public bool TryLimit(string group, long most, bool create = false)
    {
        try
        {
            if (create && Directory.Exists(root)) Directory.CreateDirectory(root + group);
            if (!File.Exists($"{root}{group}/pids.max")) return false;
            File.WriteAllText($"{root}{group}/pids.max", most.ToString(CultureInfo.InvariantCulture));
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private (long Most, long Used) OfKernel()
    {
        long Limit(string name) => Number($"{proc}/sys/kernel/{name}") ?? int.MaxValue;

        // The fourth field is "running/all".
        string? all = Text($"{proc}/loadavg").Split(' ', '/').ElementAtOrDefault(4);
        return (Math.Min(Limit("pid_max"), Limit("threads-max")), Parse(all) ?? 0);
    }

    private static IEnumerable<string> Upward(string group)
    {
        for (string? level = group; level is not null; level = Path.GetDirectoryName(level)) yield return level;
    }

    private static long? Number(string file) => Parse(Text(file));

    private static long? Parse(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long value) ? value : null;

    /// <summary>Empty if the file cannot be read. A group can end at any time.</summary>
    private static string Text(string file)
    {
        try
        {
            return File.Exists(file) ? SystemFile.ReadText(file) : "";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
