using System.Globalization;

namespace Hive.Simulation;

/// <summary>The command line, parsed.</summary>
internal sealed record Arguments
{
    public ulong Seed { get; init; } = 1;
    public long Seeds { get; init; } = 1;
    public double Minutes { get; init; }
    public TimeSpan? Length { get; init; }
    public Mutant Mutant { get; init; }

    /// <summary>If not empty, the program makes a table of these mutants.</summary>
    public IReadOnlyList<Mutant> Mutants { get; init; } = [];
    public Faults Without { get; init; }
    public Scenario Scenario { get; init; }
    public int Threads { get; init; } = Environment.ProcessorCount;
    public bool Trace { get; init; }

    /// <summary>Each seed runs twice, and the traces are compared.</summary>
    public bool Twice { get; init; }

    /// <summary>A series goes on after a broken promise. No failing run is reduced.</summary>
    public bool KeepsGoing { get; init; }

    public RunResult Execute(RunOptions options) => Twice ? Run.Twice(options) : Run.Execute(options);

    /// <summary>For the table of mutants: how many times each must be found, with different seeds.</summary>
    public int Trials { get; init; } = 5;

    public RunOptions Options(ulong seed) => Options(seed, Mutant);

    /// <summary>A mutant runs in its own scenario, unless another one is named.</summary>
    public RunOptions Options(ulong seed, Mutant mutant)
    {
        var options = new RunOptions(seed, mutant, Without, Length);
        return Scenario == default ? options : options with { Scenario = Scenario };
    }

    /// <summary>The command that repeats this run.</summary>
    public static string CommandFor(RunOptions options)
    {
        string command = $"dotnet run --project tests/Hive.Simulation -c Release -- --seed {options.Seed}";
        if (options.Mutant != Mutant.None) command += $" --mutant {options.Mutant}";
        if (options.Scenario != Mutations.ScenarioOf(options.Mutant)) command += $" --scenario {options.Scenario}";
        // Without spaces, because a shell would split the argument at them.
        if (options.Without != Faults.None)
        {
            command += $" --without {options.Without.ToString().Replace(" ", "", StringComparison.Ordinal)}";
        }
        if (options.Length is { } length) command += $" --seconds {length.TotalSeconds.ToString(CultureInfo.InvariantCulture)}";
        return command;
    }

    /// <summary>Null if the arguments are invalid.</summary>
    public static Arguments? Parse(string[] args)
    {
        var parsed = new Arguments();
        for (int i = 0; i < args.Length; i++)
        {
            string value = i + 1 < args.Length ? args[i + 1] : "";
            try
            {
                (parsed, bool tookValue) = args[i] switch
                {
                    "--seed" => (parsed with { Seed = ulong.Parse(value, CultureInfo.InvariantCulture) }, true),
                    "--seeds" => (parsed with { Seeds = long.Parse(value, CultureInfo.InvariantCulture) }, true),
                    "--minutes" => (parsed with
                    {
                        Minutes = double.Parse(value, CultureInfo.InvariantCulture),
                        Seeds = long.MaxValue,
                    }, true),
                    "--seconds" => (parsed with { Length = TimeSpan.FromSeconds(double.Parse(value, CultureInfo.InvariantCulture)) }, true),
                    "--mutant" when value == "all" => (parsed with
                    {
                        Mutants = [.. Enum.GetValues<Mutant>().Where(m => m != Mutant.None)],
                    }, true),
                    "--mutant" when value.Contains(',', StringComparison.Ordinal) =>
                        (parsed with { Mutants = [.. value.Split(',').Select(Enum.Parse<Mutant>)] }, true),
                    "--mutant" => (parsed with { Mutant = Enum.Parse<Mutant>(value) }, true),
                    "--without" => (parsed with { Without = Enum.Parse<Faults>(value) }, true),
                    "--scenario" => (parsed with { Scenario = Enum.Parse<Scenario>(value, ignoreCase: true) }, true),
                    "--threads" => (parsed with { Threads = int.Parse(value, CultureInfo.InvariantCulture) }, true),
                    "--trials" => (parsed with { Trials = int.Parse(value, CultureInfo.InvariantCulture) }, true),
                    "--trace" => (parsed with { Trace = true }, false),
                    "--twice" => (parsed with { Twice = true }, false),
                    "--keep-going" => (parsed with { KeepsGoing = true }, false),
                    _ => throw new FormatException(args[i]),
                };
                if (tookValue) i++;
            }
            catch (Exception error) when (error is FormatException or ArgumentException or OverflowException)
            {
                Console.Error.WriteLine($"{args[i]} {value}: not understood");
                return null;
            }
        }
        return parsed;
    }
}

/// <summary>Reduces a failing run: removes the faults that it does not need, and shortens it.</summary>
internal static class Shrinking
{
    public static RunOptions Shrink(RunOptions options, RunResult failed)
    {
        var best = options with { Length = failed.Plan.Length };
        string promise = failed.Broken!;
        for (long bit = 1; bit > 0; bit <<= 1)
        {
            if (!failed.Plan.Faults.HasFlag((Faults)bit)) continue;
            var smaller = best with { Without = best.Without | (Faults)bit };
            if (Run.Execute(smaller).Broken == promise) best = smaller;
        }
        for (var length = best.Length!.Value / 2; length > TimeSpan.FromSeconds(1); length /= 2)
        {
            var shorter = best with { Length = length };
            if (Run.Execute(shorter).Broken == promise) best = shorter;
        }
        return best;
    }
}
