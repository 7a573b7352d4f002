using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Hive.Simulation.KnownBugs;

/// <summary><c>./test mutants</c>: checks the rows of MUTANTS.md, and fails unless each mutant is found.</summary>
internal sealed class MutantsCommand
{
    private const string Usage = "usage: ./test mutants [MUTANT|SCENARIO...] [--write] [--seeds BOUND] [--minutes M] [--threads N]";

    private readonly List<MutantRow> _rows = [];
    private readonly List<MutantResult> _results = [];
    private int _threads = Environment.ProcessorCount;
    private TimeSpan _time = TimeSpan.MaxValue;
    private ulong? _bound;
    private bool _writes;

    public static int Run(string[] words)
    {
        if (MutantRow.FindProblem(MutantRow.ReadAll()) is { } problem)
        {
            Console.Error.WriteLine($"{MutantRow.Table}: {problem}");
            return 1;
        }

        var command = new MutantsCommand();
        if (command.Read(words) is not { } unknown) return command.Execute();
        Console.Error.WriteLine($"\"{unknown}\" is not understood. {MutantRow.Table} lists the mutants.\n{Usage}");
        return 2;
    }

    private static bool IsMeant(MutantRow row, string name) =>
        row.Name == name || name.Equals($"{Mutations.ScenarioOf(row.Mutant)}", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the first word that is not understood, or null.</summary>
    private string? Read(string[] words)
    {
        List<MutantRow> all = MutantRow.ReadAll();
        var left = new Queue<string>(words);
        while (left.TryDequeue(out string? word))
        {
            if (word == "--write") _writes = true;
            else if (all.Exists(row => IsMeant(row, word))) _rows.AddRange(all.Where(row => IsMeant(row, word)).Except([.. _rows]));
            else if (!left.TryDequeue(out string? value) || !TrySet(word, value)) return word;
        }
        if (_rows.Count == 0) _rows.AddRange(all);
        return null;
    }

    private bool TrySet(string option, string value)
    {
        if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out int number) || number == 0) return false;
        if (option == "--seeds") _bound = (ulong)number;
        else if (option == "--minutes") _time = TimeSpan.FromMinutes(number);
        else if (option == "--threads") _threads = number;
        else return false;
        return true;
    }

    private int Execute()
    {
        var clock = Stopwatch.StartNew();
        var search = new MutantSearch(options => Simulation.Run.Execute(options).Broken, () => clock.Elapsed >= _time);
        var limit = new ParallelOptions { MaxDegreeOfParallelism = _threads };

        // A long search for a rare bug must not use up the time of the others.
        var oneAtATime = Partitioner.Create(_rows.OrderBy(row => row.Seed), EnumerablePartitionerOptions.NoBuffering);
        Parallel.ForEach(oneAtATime, limit, row => Report(search.Find(row, _bound ?? row.SearchBound), clock.Elapsed));

        Advise(result => result.NewRow is not null && !_writes, "to keep the new seeds, run", " --write");
        Advise(result => result.Verdict == MutantVerdict.Undecided, "to finish the search, run", " --write");
        Advise(result => result.Verdict == MutantVerdict.Survived, "strengthen the scenario or its checker, and then run", "");
        int Count(MutantVerdict verdict) => _results.Count(result => result.Verdict == verdict);
        int survivors = Count(MutantVerdict.Survived);
        Console.WriteLine($"{Count(MutantVerdict.Found)} passed, {survivors} failed, {Count(MutantVerdict.Undecided)} skipped");
        return Count(MutantVerdict.Found) == _rows.Count ? 0 : 1;
    }

    private void Report(MutantResult result, TimeSpan elapsed)
    {
        lock (_results)
        {
            _results.Add(result);
            Console.WriteLine($"[{_results.Count}/{_rows.Count}, {(int)elapsed.TotalSeconds} s] {result}");
            if (_writes) result.NewRow?.Write();
        }
    }

    private void Advise(Predicate<MutantResult> concerns, string advice, string option)
    {
        string[] names = [.. _results.FindAll(concerns).Select(result => result.Row.Name)];
        if (names.Length > 0) Console.WriteLine($"== {advice}: ./test mutants {string.Join(' ', names)}{option}");
    }
}
