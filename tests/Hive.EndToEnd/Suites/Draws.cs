using FsCheck;
using FsCheck.Fluent;

namespace Hive.EndToEnd.Suites;

/// <summary>Draws endless sequences of rounds from a seed. Each pass has each step once, in a new order. Pure.</summary>
internal static class Draws
{
    /// <summary>Seeds are short, because people type them.</summary>
    public const int LargestSeed = 9999;

    public static IEnumerable<Round> InTurn(IReadOnlyList<Step> steps, int seed) => Overlapping(steps, _ => false, [], seed);

    /// <summary>Most rounds of a step that may overlap also get one or two of the faults, before or after that step.</summary>
    public static IEnumerable<Round> Overlapping(IReadOnlyList<Step> steps, Func<Step, bool> mayOverlap, Step[] faults, int seed)
    {
        Gen<Round[]> pass =
            from order in Gen.Shuffle<Step>(steps)
            from rounds in Gen.CollectToArray(order, step => RoundOf(step, mayOverlap(step) ? faults : []))
            select rounds;
        return Enumerable.Range(0, int.MaxValue).SelectMany(number => Sample(pass, seed, number));
    }

    /// <summary>Returns a value that depends only on the seed and the number.</summary>
    public static T Sample<T>(Gen<T> generator, int seed, int number) =>
        generator.Sample(1, new Rnd(((ulong)seed << 32) | (uint)number), size: 1)[0];

    public static Gen<Round> Together(IEnumerable<Step> steps) =>
        from moves in Gen.CollectToArray(steps, step => Gen.Choose(1, LargestSeed).Select(seed => new Move(step, seed)))
        select new Round(moves);

    private static Gen<Round> RoundOf(Step step, Step[] faults) =>
        from count in Gen.Elements(0, 1, 1, 2)
        from others in Gen.Shuffle(faults.Except([step]))
        from order in Gen.Shuffle(others.Take(count).Append(step))
        from round in Together(order)
        select round;
}
