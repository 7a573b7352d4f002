using System.Diagnostics;
using System.Globalization;
using Hive.Simulation.Pods.Checkers;

namespace Hive.Simulation;

/// <summary>The command line. The README describes it.</summary>
internal static class Program
{
    private static int Main(string[] args)
    {
        if (args is ["mutants", .. var words]) return KnownBugs.MutantsCommand.Run(words);
        var arguments = Arguments.Parse(args);
        if (arguments is null)
        {
            Console.Error.WriteLine(
                "usage: [--scenario queens|addresses|copies|encryption|machines|moves|operations|returns|rollbacks|pods|sessions|slow|stalls|standby] [--seed N] [--seeds COUNT] [--minutes M] [--seconds S] [--mutant NAME|NAME,NAME|all [--trials N]] [--without FAULT,..] [--threads N] [--trace] [--twice] [--keep-going]");
            return 2;
        }
        if (arguments.Mutants.Count > 0) return MutantTable.Run(arguments);
        return arguments.Seeds == 1 ? One(arguments) : Many(arguments);
    }

    private static int One(Arguments arguments)
    {
        var result = arguments.Execute(arguments.Options(arguments.Seed) with { Trace = arguments.Trace ? Console.Out : null });
        Console.WriteLine($"seed {result.Seed}: {result.Plan}");
        Console.WriteLine(
            $"  {result.Steps} steps, {string.Join(", ", result.Counts.Select(counted => $"{counted.Count} {counted.What}"))}");
        Console.WriteLine($"  trace digest {result.Digest:x16}");
        if (result.Broken is null) return 0;
        Report(result, arguments);
        return 1;
    }

    private static int Many(Arguments arguments)
    {
        var clock = Stopwatch.StartNew();
        var totals = new Totals();
        ulong next = arguments.Seed;
        object gate = new();
        RunResult? failed = null;
        var threads = Enumerable.Range(0, arguments.Threads).Select(_ => new Thread(() =>
        {
            while (true)
            {
                ulong seed;
                lock (gate)
                {
                    bool over = (failed is not null && !arguments.KeepsGoing)
                        || (arguments.Minutes > 0
                            ? clock.Elapsed.TotalMinutes >= arguments.Minutes
                            : next >= arguments.Seed + (ulong)arguments.Seeds);
                    if (over) return;
                    seed = next++;
                }
                var result = arguments.Execute(arguments.Options(seed));
                lock (gate)
                {
                    totals.Add(result);
                    if (result.Broken is not null) failed ??= result;
                    if (result.Broken is not null && arguments.KeepsGoing) Report(result, arguments);
                }
            }
        })).ToList();
        threads.ForEach(t => t.Start());
        threads.ForEach(t => t.Join());
        Console.WriteLine(totals.Describe(clock.Elapsed, arguments.Threads));
        string[] gaps = arguments is { Without: Faults.None, Length: null } ? totals.Gaps() : [];
        foreach (string gap in gaps) Console.WriteLine(gap);
        if (failed is null) return gaps.Length == 0 ? 0 : 1;
        if (!arguments.KeepsGoing) Report(failed, arguments);
        return 1;
    }

    private static void Report(RunResult result, Arguments arguments)
    {
        if (arguments is { Trace: true, Seeds: > 1 }) Simulation.Run.Execute(result.Options with { Trace = Console.Out });
        Console.WriteLine(
            $"\nBROKEN {result.Broken} at {result.Simulated.TotalSeconds:F3} s of seed {result.Seed} ({result.Plan})\n{result.Detail}");
        Console.WriteLine($"\nreplay:   {Arguments.CommandFor(arguments.Options(result.Seed))} --trace");
        if (arguments.KeepsGoing) return;
        Console.WriteLine($"smallest: {Arguments.CommandFor(Shrinking.Shrink(arguments.Options(result.Seed), result))} --trace");
    }
}

/// <summary>Sums over many runs.</summary>
internal sealed class Totals
{
    private int _runs, _broken;
    private double _simulatedSeconds;
    private ulong _digest;
    private long _steps;
    private Coverage? _coverage;
    private readonly List<(string What, long Count)> _counts = [];

    public void Add(RunResult result)
    {
        _runs++;
        if (result.Coverage is { } covered) (_coverage ??= new Coverage()).Merge(covered);
        if (result.Broken is not null) _broken++;
        _simulatedSeconds += result.Simulated.TotalSeconds;
        _digest ^= result.Digest;
        _steps += result.Steps;
        for (int i = 0; i < result.Counts.Length; i++)
        {
            if (i == _counts.Count) _counts.Add(result.Counts[i]);
            else _counts[i] = (_counts[i].What, _counts[i].Count + result.Counts[i].Count);
        }
    }

    /// <summary>What the series should have covered, and has not.</summary>
    public string[] Gaps() => _coverage is not null && _runs >= Coverage.EnoughSeeds ? [.. _coverage.Gaps()] : [];

    public string Describe(TimeSpan real, int threads) => string.Create(CultureInfo.InvariantCulture,
        $"{_runs} seeds, {_broken} broken, {_simulatedSeconds:F0} simulated seconds in {real.TotalSeconds:F1} s on {threads} threads " +
        $"({_simulatedSeconds / real.TotalSeconds / threads:F0} a second and thread, {_runs / real.TotalMinutes:F0} seeds a minute), " +
        $"{_steps} steps, {string.Join(", ", _counts.Select(counted => $"{counted.Count} {counted.What}"))}, digests {_digest:x16}");
}
