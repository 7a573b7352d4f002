using FsCheck.Fluent;

namespace Hive.EndToEnd.Suites;

/// <summary>
/// Shortens a sequence whose last round has failed. The caller plays each <see cref="Candidate"/> on a
/// new cluster, and reports the result. Pure.
/// </summary>
internal sealed class Shrinker(Round[] failing)
{
    private readonly HashSet<string> _passed = [];

    /// <summary>The shortest sequence that was seen to fail.</summary>
    public Round[] Shortest { get; private set; } = failing;

    /// <summary>The next sequence to try. Null if no shorter one is left.</summary>
    public Round[]? Candidate => Shorter(Shortest).FirstOrDefault(rounds => !_passed.Contains(Round.Write(rounds)));

    /// <param name="hasFailed">True if the last round of the candidate has failed in the same way.</param>
    public void Report(bool hasFailed)
    {
        Round[] played = Candidate ?? throw new InvalidOperationException("there is no candidate");
        if (hasFailed) Shortest = played;
        else _passed.Add(Round.Write(played));
    }

    /// <summary>A try takes minutes, so the shortest candidates come first. Each keeps a move of the last round.</summary>
    private static IEnumerable<Round[]> Shorter(Round[] rounds)
    {
        for (int kept = 1; kept < rounds.Length; kept *= 2) yield return rounds[^kept..];
        foreach (Round[] earlier in PartsOf(rounds[..^1])) yield return [.. earlier, rounds[^1]];
        for (int at = rounds.Length - 1; at >= 0; at--)
        {
            foreach (Move[] moves in PartsOf(rounds[at].Moves).Where(moves => moves.Length > 0))
            {
                yield return [.. rounds[..at], new Round(moves), .. rounds[(at + 1)..]];
            }
        }
    }

    /// <summary>Returns both halves, and then the array without each one of its items.</summary>
    private static IEnumerable<T[]> PartsOf<T>(T[] items)
    {
        if (items.Length == 0) return [];
        int half = items.Length / 2;
        T[][] halves = half == 0 ? [] : [items[..half], items[half..]];
        return halves.Concat(Gen.Elements(items).ToArbitrary().Array().Shrinker(items));
    }
}
