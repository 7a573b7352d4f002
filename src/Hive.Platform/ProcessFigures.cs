using System.Diagnostics;

namespace Hive.Platform;

/// <summary>Metrics of the operating system and the runtime about this process.</summary>
public sealed class ProcessFigures : IMetricsSource
{
    private const string DescriptorFolder = "/proc/self/fd";
    private const string LimitsFile = "/proc/self/limits";
    private const string DescriptorLimit = "Max open files";

    public void Write(MetricsText text)
    {
        WriteCollector(text);
        try
        {
            WriteProcess(text);
        }
        catch (Exception unread) when (unread is IOException or InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            // Reading /proc takes a file descriptor. A process that has none left still serves its other metrics.
        }
    }

    private static void WriteProcess(MetricsText text)
    {
        using var process = Process.GetCurrentProcess();
        text.Gauge("process_resident_memory_bytes", "Resident memory.", process.WorkingSet64);
        text.Gauge("process_virtual_memory_bytes", "Virtual memory.", process.VirtualMemorySize64);
        text.Counter("process_cpu_seconds_total", "Processor time used.", process.TotalProcessorTime.TotalSeconds);
        var started = new DateTimeOffset(process.StartTime.ToUniversalTime(), TimeSpan.Zero).ToUnixTimeMilliseconds() / 1000.0;
        text.Gauge("process_start_time_seconds", "When this process started, in seconds of the Unix epoch.", started);
        text.Gauge("process_open_fds", "Open file descriptors.", Directory.EnumerateFileSystemEntries(DescriptorFolder).Count());
        text.Gauge("process_max_fds", "Maximum number of open file descriptors.", MaxDescriptors());
    }

    /// <summary>Uses OpenTelemetry's names for .NET processes.</summary>
    private static void WriteCollector(MetricsText text)
    {
        const string Collections = "dotnet_gc_collections_total";
        text.Counter("dotnet_gc_pause_time_seconds_total", "Time during which the garbage collector paused the process.",
            GC.GetTotalPauseDuration().TotalSeconds);
        text.Family(Collections, "counter", "Garbage collections: each is counted in the highest generation that it collected.");
        for (var generation = 0; generation <= GC.MaxGeneration; generation++)
            Sample(generation, GC.CollectionCount(generation) - (generation < GC.MaxGeneration ? GC.CollectionCount(generation + 1) : 0));

        void Sample(int generation, int count) => text.Sample(Collections, $"gc_heap_generation=\"gen{generation}\"", count);
    }

    private static long MaxDescriptors()
    {
        var line = SystemFile.EachLine(LimitsFile).FirstOrDefault(line => line.StartsWith(DescriptorLimit, StringComparison.Ordinal));
        var soft = line?[DescriptorLimit.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
        return long.TryParse(soft, System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture, out var most)
            ? most
            : long.MaxValue;
    }
}
