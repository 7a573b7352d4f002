namespace Hive.Drone.Usage;

/// <summary>The stored log of a removed container.</summary>
public sealed record FormerLog(string Path, string Namespace, TimeSpan Age, long Bytes);

/// <summary>Decides which logs of removed containers must go.</summary>
public static class LogRetention
{
    /// <summary>A smaller log counts as this much, which bounds the number of files.</summary>
    public const long LeastBytes = 32 << 10;

    /// <summary>
    /// Returns the logs that are too old. Beyond the room, the namespace that has the most loses its
    /// oldest log. So a namespace that logs much cannot push another one below an equal share.
    /// </summary>
    public static List<FormerLog> Surplus(IReadOnlyList<FormerLog> logs, TimeSpan longest, long room)
    {
        Invariant.Check(room >= 0);
        List<FormerLog> surplus = [.. logs.Where(log => log.Age >= longest)];
        // The rank of a log is the room that its namespace needs for it and for all newer ones.
        var ranked = new List<(FormerLog Log, long Rank)>();
        foreach (var ofNamespace in logs.Where(log => log.Age < longest).GroupBy(log => log.Namespace))
        {
            long needed = 0;
            foreach (FormerLog log in ofNamespace.OrderBy(log => log.Age))
            {
                needed += SizeOf(log);
                ranked.Add((log, needed));
            }
        }
        foreach ((FormerLog log, _) in ranked.OrderBy(one => one.Rank))
        {
            room -= SizeOf(log);
            if (room < 0) surplus.Add(log);
        }
        return surplus;
    }

    private static long SizeOf(FormerLog log) => Math.Max(LeastBytes, log.Bytes);
}
