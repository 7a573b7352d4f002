using System.Diagnostics;
using Hive.Benchmarks.Nodes;

namespace Hive.Benchmarks.Cost;

/// <summary>Measures what processes use from its creation on.</summary>
/// <param name="machines">The processes are those of this many machines. The figures are for one.</param>
internal sealed class IdleMeter(IReadOnlyList<int> processes, int machines)
{
    private readonly long _began = Stopwatch.GetTimestamp(), _written = ProcessTable.WrittenBytes(processes);
    private readonly TimeSpan _processor = ProcessTable.ProcessorTime(processes);

    public (string Unit, double Value)[] Read()
    {
        TimeSpan passed = Stopwatch.GetElapsedTime(_began);
        return
        [
            ("resident MiB", ProcessTable.ResidentMebibytes(processes) / machines),
            ("anonymous MiB", ProcessTable.AnonymousMebibytes(processes) / machines),
            ("% of a core", 100 * ((ProcessTable.ProcessorTime(processes) - _processor) / passed) / machines),
            ("GB written a day", (ProcessTable.WrittenBytes(processes) - _written) / 1e9 / passed.TotalDays / machines),
        ];
    }
}
