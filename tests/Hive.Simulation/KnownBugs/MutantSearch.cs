namespace Hive.Simulation.KnownBugs;

internal enum MutantVerdict
{
    Found,
    Survived,

    /// <summary>The time was over before the search reached its bound.</summary>
    Undecided,
}

/// <param name="Detail">The seeds that were tried, and what else they have broken.</param>
internal sealed record MutantResult(MutantRow Row, MutantVerdict Verdict, string Detail = "")
{
    /// <summary>The row as it should be. Null unless the mutant was found by another seed or promise.</summary>
    public MutantRow? NewRow { get; init; }

    public override string ToString() => Verdict switch
    {
        MutantVerdict.Found when NewRow is { } now => $"{Row.Name}: its row is outdated, and now seed {now.Seed} breaks {now.Promise}",
        MutantVerdict.Found => $"{Row.Name}: seed {Row.Seed} breaks {Row.Promise}",
        MutantVerdict.Survived => $"{Row.Name} SURVIVED {Detail}",
        _ => $"{Row.Name}: undecided, because the time ended after {Detail}",
    };
}

/// <summary>Tries the seed of a row, and then all seeds up to a bound.</summary>
/// <param name="brokenBy">Runs a seed, and returns the promise that it has broken, or null.</param>
internal sealed class MutantSearch(Func<RunOptions, string?> brokenBy, Func<bool> isTimeOver)
{
    public MutantResult Find(MutantRow row, ulong bound)
    {
        Dictionary<string, ulong> others = [];
        int tried = 0;
        string Detail() => $"{tried} seeds" + string.Concat(others.Select(other => $"; seed {other.Value} breaks {other.Key}"));

        foreach (ulong seed in SeedsFor(row, bound))
        {
            if (isTimeOver()) return new MutantResult(row, MutantVerdict.Undecided, Detail());
            tried++;
            if (Try(row, seed, others) is not { } promise) continue;
            MutantRow found = row with { Seed = seed, Promise = promise };
            return new MutantResult(row, MutantVerdict.Found) { NewRow = found == row ? null : found };
        }
        return new MutantResult(row, MutantVerdict.Survived, Detail());
    }

    private static IEnumerable<ulong> SeedsFor(MutantRow row, ulong bound)
    {
        yield return row.Seed;
        for (ulong seed = 1; seed <= bound; seed++)
        {
            if (seed != row.Seed) yield return seed;
        }
    }

    /// <summary>Returns the promise by which the seed finds the mutant, or null.</summary>
    private string? Try(MutantRow row, ulong seed, Dictionary<string, ulong> others)
    {
        var options = new RunOptions(seed, row.Mutant);
        if (brokenBy(options) is not { } broken) return null;
        if (!row.Accepts(broken))
        {
            others.TryAdd(broken, seed);
            return null;
        }
        if (brokenBy(options with { Mutant = Mutant.None }) is not { } brokenAnyway) return broken;
        others.TryAdd($"{brokenAnyway} without the mutant", seed);
        return null;
    }
}
