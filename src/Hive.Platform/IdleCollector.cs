using System.Diagnostics;
using Hive.Platform.Loops;

namespace Hive.Platform;

/// <summary>
/// Gives memory back to the system when a burst of work has ended. The runtime collects only when a
/// program allocates, so an idle server would keep the garbage of its last burst for hours.
/// </summary>
public static class IdleCollector
{
    /// <summary>The process is idle if it allocates less than this in a <see cref="Period"/>.</summary>
    private const long IdleBytes = 10 << 20;

    /// <summary>Compacting stops the process. With more live objects than this, the pause could reach an election time-out.</summary>
    private const long MostCompacted = 16 << 20;

    /// <summary>The same limit for the whole heap. Large arrays are only copied, which is much faster.</summary>
    private const long MostMoved = 128 << 20;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(8), ForBackgroundWork = TimeSpan.FromSeconds(2);

    /// <summary>The native heap is trimmed this often, also in a busy process.</summary>
    private static readonly TimeSpan TrimPeriod = TimeSpan.FromMinutes(1);

    /// <summary>Runs until cancelled.</summary>
    public static async Task RunAsync(LoopRun run)
    {
        var collections = new IdleCollections();
        var time = Stopwatch.StartNew();
        TimeSpan trimmed = TimeSpan.Zero;
        while (true)
        {
            if (time.Elapsed - trimmed >= TrimPeriod)
            {
                NativeHeap.Trim();
                trimmed = time.Elapsed;
            }
            if (!await IsIdleForAsync(Period, run)) continue;
            if (!collections.IsDue(GC.GetTotalMemory(forceFullCollection: false), time.Elapsed)) continue;
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            if (await IsIdleForAsync(ForBackgroundWork, run) && IsSmall())
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            }
            collections.NoteCollection(GC.GetTotalMemory(forceFullCollection: false), time.Elapsed);
        }
    }

    private static async Task<bool> IsIdleForAsync(TimeSpan time, LoopRun run)
    {
        long before = GC.GetTotalAllocatedBytes();
        await run.PauseAsync(time);
        return GC.GetTotalAllocatedBytes() - before < IdleBytes * (time / Period);
    }

    private static bool IsSmall()
    {
        GCMemoryInfo last = GC.GetGCMemoryInfo(GCKind.Any);
        long small = 0;
        foreach (GCGenerationInfo generation in last.GenerationInfo[..(GC.MaxGeneration + 1)])
        {
            small += generation.SizeAfterBytes - generation.FragmentationAfterBytes;
        }
        return small <= MostCompacted && last.HeapSizeBytes - last.FragmentedBytes <= MostMoved;
    }
}
