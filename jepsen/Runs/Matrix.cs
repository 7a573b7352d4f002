using System.Globalization;
using Hive.Jepsen.Members;
using Hive.Jepsen.Nemeses;
using Hive.Jepsen.Workloads;

namespace Hive.Jepsen.Runs;

/// <summary>
/// Executes many runs one after another. The ledger records finished runs, so a restarted matrix
/// continues where it stopped.
/// </summary>
public static class Matrix
{
    /// <summary>Every workload with every single kind of fault that suits it, on three members.</summary>
    public const string Long = "long";

    /// <summary>
    /// Simultaneous faults of many kinds, chosen by seed, on five members: ten runs, one for
    /// container engines, and one for an upgrade.
    /// </summary>
    public const string Composed = "composed";

    /// <summary>The runs of <see cref="FaultyBuilds"/>. They have no ledger.</summary>
    public const string Faults = "faults";

    /// <summary>Each workload once, with a few alternating kinds of faults.</summary>
    private const string Short = "short";

    private const int ComposedCount = 10;
    private const string ShortFaults = "kill,pause,partition";

    public static IReadOnlyList<string> Sizes { get; } = [Short, Long, Composed, Faults];

    /// <summary>
    /// The runs of a matrix in order. They are mixed, so that every part of a long matrix contains
    /// all workloads and many kinds of faults.
    /// </summary>
    public static IEnumerable<RunOptions> Cells(string size, RunOptions of)
    {
        RunOptions Cell(string workload, string nemesis, int members) => of with
        {
            Workload = workload,
            Nemeses = RunOptions.Tracks(nemesis),
            Members = members,
        };
        return size switch
        {
            Long => Diagonals().Select(pair => Cell(pair.Workload, pair.Nemesis, 3)),
            Composed => ComposedFaults.Deal(ComposedCount, of.Seed).Select(pair => Cell(pair.Workload, pair.Nemesis, 5)),
            _ => WorkloadCatalog.Names.Select(workload => Cell(workload, ShortFaults, 3)),
        };
    }

    /// <summary>
    /// Executes the runs that are not in the ledger. Returns the worst exit code of all runs.
    /// </summary>
    public static async Task<int> ExecuteAsync(
        string size, RunOptions options, string build, TextWriter console, Func<RunOptions, Task<RunResult>> run,
        CancellationToken cancellation)
    {
        Ledger ledger = await Ledger.OpenAsync(options.Ledger);
        RunOptions[] cells = [.. Cells(size, options)];
        options.Programs.Check(NemesisCatalog.Needs(cells.SelectMany(cell => cell.Nemeses).SelectMany(track => track)));
        for (int i = options.Part.Number - 1; i < cells.Length; i += options.Part.Of)
        {
            if (ledger.Has(cells[i])) continue;
            cancellation.ThrowIfCancellationRequested();
            string place = string.Create(CultureInfo.InvariantCulture, $"[{i + 1} of {cells.Length}]");
            await console.WriteLineAsync($"{place} {cells[i].Workload} under {cells[i].Nemesis} on {cells[i].Members} members");
            LedgerLine line;
            try
            {
                line = LedgerLine.Of(await run(cells[i]), build);
            }
            catch (Exception failure) when (failure is not MisuseException && !cancellation.IsCancellationRequested)
            {
                // If a run fails for any reason, continue with the next one.
                line = LedgerLine.Unfinished(cells[i], build, $"{failure.GetType().Name}: {failure.Message}");
            }
            await ledger.AddAsync(line);
            await console.WriteLineAsync($"{place} {line}");
        }
        await console.WriteLineAsync(ledger.Sum());
        return ledger.WorstExitCode;
    }

    /// <summary>
    /// Combines every workload with every suitable kind of fault. In each round, each workload runs
    /// once, and its kind of fault is four positions after that of the previous workload.
    /// </summary>
    private static IEnumerable<(string Workload, string Nemesis)> Diagonals()
    {
        (string Workload, string[] Kinds)[] rows = [
            .. WorkloadCatalog.Names.Select(workload => (workload, NemesisCatalog.For(workload).ToArray()))];
        for (int round = 0; round < rows.Max(r => r.Kinds.Length); round++)
        {
            for (int row = 0; row < rows.Length; row++)
            {
                string[] kinds = rows[row].Kinds;
                if (round < kinds.Length) yield return (rows[row].Workload, kinds[(4 * row + round) % kinds.Length]);
            }
        }
    }
}
