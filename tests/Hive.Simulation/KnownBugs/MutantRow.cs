using System.Globalization;

namespace Hive.Simulation.KnownBugs;

/// <summary>A row of MUTANTS.md: with this mutant, this seed breaks this promise.</summary>
internal sealed record MutantRow(string Name, ulong Seed, string Promise)
{
    private const ulong LeastSearch = 200, SearchPerSeed = 20;

    public static string Table { get; } = Path.Combine(FindRepository(), "tests", "Hive.Simulation", "MUTANTS.md");

    /// <summary>True if the row has its promise in bold. The mutant then proves that checker, so no other promise counts.</summary>
    public bool DemandsPromise { get; init; }

    public Mutant Mutant => Enum.Parse<Mutant>(Name);

    /// <summary>The number of seeds after which the mutant has survived. A rare bug has a high seed, so it gets more.</summary>
    public ulong SearchBound => LeastSearch + (SearchPerSeed * Seed);

    public static List<MutantRow> ReadAll() => [.. File.ReadLines(Table).Select(Parse).OfType<MutantRow>()];

    /// <summary>Says what is wrong with a table. Returns null if each mutant has exactly one row.</summary>
    public static string? FindProblem(IReadOnlyList<MutantRow> rows)
    {
        string[] mutants = [.. Enum.GetNames<Mutant>().Except([nameof(Mutant.None)])];
        if (rows.FirstOrDefault(row => !mutants.Contains(row.Name)) is { } unknown) return $"there is no mutant {unknown.Name}";
        string? lacking = mutants.FirstOrDefault(name => rows.Count(row => row.Name == name) != 1);
        return lacking is null ? null : $"{lacking} needs exactly one row of the form | NAME | SEED | PROMISE |";
    }

    /// <summary>Returns null for a line that is no such row.</summary>
    public static MutantRow? Parse(string line)
    {
        if (line.Split('|', StringSplitOptions.TrimEntries) is not ["", var name, var number, var promise, ""]) return null;
        bool hasSeed = ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong seed);
        return hasSeed ? new MutantRow(name, seed, promise.Trim('*')) { DemandsPromise = promise.StartsWith('*') } : null;
    }

    public static string FindRepository()
    {
        var folder = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(folder.FullName, "Hive.sln")))
        {
            folder = folder.Parent ?? throw new DirectoryNotFoundException("Hive.sln is in no folder above the simulator");
        }
        return folder.FullName;
    }

    /// <summary>A crash does not count, because no checker has noticed the bug.</summary>
    public bool Accepts(string broken) => DemandsPromise ? broken == Promise : broken != RunResult.Crashed;

    /// <summary>Replaces the file's row of this mutant.</summary>
    public void Write()
    {
        string[] lines = File.ReadAllLines(Table);
        File.WriteAllLines(Table, lines.Select(line => Parse(line)?.Name == Name ? ToString() : line));
    }

    public override string ToString() => $"| {Name} | {Seed} | {(DemandsPromise ? $"**{Promise}**" : Promise)} |";
}
