using System.Diagnostics;

namespace Hive.Fuzz;

/// <summary>An error of a parser.</summary>
/// <param name="Case">The number of the case. With the seed, it gives the same input again.</param>
public sealed record Finding(string Parser, int Seed, long Case, string What, byte[] Input)
{
    public override string ToString() =>
        $"{Parser}: {What}\nrepeat with --only {Parser} --seed {Seed} --case {Case}\n{Convert.ToBase64String(Input.AsSpan(0, Math.Min(Input.Length, 3_000)))}";
}

/// <summary>
/// Sends modified inputs to a parser, and checks for exceptions, long times and large allocations.
/// </summary>
public sealed class Fuzzer(Parser parser, int seed)
{
    /// <summary>The maximum allocation for one input. Inputs have at most 256 KiB.</summary>
    private const long MaxAllocated = 256L * 1024 * 1024;

    private readonly Mutator _mutator = new(parser.Samples);

    /// <summary>The maximum processor time for one input. It counts all threads, so only the long run sets it.</summary>
    public TimeSpan MaxTime { get; init; } = TimeSpan.MaxValue;

    /// <summary>The number of executed cases.</summary>
    public long Cases { get; private set; }

    /// <summary>Called before each case, because a stack overflow ends the process.</summary>
    public Action<long> Starting { get; init; } = static _ => { };

    /// <summary>Runs cases for this time, or until the first error.</summary>
    public Finding? Run(TimeSpan time)
    {
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < time)
        {
            if (RunCase(Cases++) is { } finding) return finding;
        }
        return null;
    }

    /// <summary>Runs this number of cases, or until the first error. The result does not depend on the machine's speed.</summary>
    public Finding? Run(long cases)
    {
        while (Cases < cases)
        {
            if (RunCase(Cases++) is { } finding) return finding;
        }
        return null;
    }

    public Finding? RunCase(long number)
    {
        Starting(number);
        byte[] input = _mutator.Next(new Random(HashCode(seed, number)));
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        TimeSpan begun = Environment.CpuUsage.TotalTime;
        try
        {
            parser.Read(input);
        }
        catch (Exception bug)
        {
            return new Finding(parser.Name, seed, number, bug.ToString(), input);
        }
        allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
        TimeSpan took = Environment.CpuUsage.TotalTime - begun;
        if (allocated > MaxAllocated)
        {
            return new Finding(parser.Name, seed, number, $"{allocated >> 20} MiB were allocated for {input.Length} bytes", input);
        }
        return took > MaxTime ? new Finding(parser.Name, seed, number, $"{input.Length} bytes took {took}", input) : null;
    }

    private static int HashCode(int seed, long number) =>
        unchecked((int)((ulong)(seed + 1) * 0x9E3779B97F4A7C15 + (ulong)number * 0xBF58476D1CE4E5B9 >> 32));
}
