using System.Globalization;

namespace Hive.Platform.Programs;

/// <summary>Kills the descendants of a process so that each is reaped by its own parent.</summary>
internal static class ProcessDescendants
{
    private const int Kill = 9;

    /// <summary>A parent that starts new children all the time must not hold up its own end.</summary>
    private const int MostRounds = 10;

    private static readonly TimeSpan ReapingTakes = TimeSpan.FromMilliseconds(50);

    /// <summary>Each round kills the processes without children. Some may be left at the end.</summary>
    public static async Task KillFromLeavesAsync(int root)
    {
        for (int round = 0; round < MostRounds; round++)
        {
            int[] leaves = [.. ChildrenOf(root).SelectMany(LeavesOf)];
            if (leaves.Length == 0) return;
            foreach (int leaf in leaves) HostCalls.Signal(leaf, Kill);
            await Task.Delay(ReapingTakes);
        }
    }

    private static IEnumerable<int> LeavesOf(int process)
    {
        int[] children = ChildrenOf(process);
        return children.Length == 0 ? [process] : children.SelectMany(LeavesOf);
    }

    private static int[] ChildrenOf(int process)
    {
        try
        {
            IEnumerable<string> threads = Directory.GetDirectories(string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/task"));
            string children = string.Join(' ', threads.Select(thread => SystemFile.ReadText(Path.Combine(thread, "children"))));
            string[] ids = children.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return [.. ids.Select(id => int.Parse(id, CultureInfo.InvariantCulture))];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The process or a thread has ended, or the kernel does not list children.
            return [];
        }
    }
}
