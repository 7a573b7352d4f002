using System.Globalization;

namespace Hive.EndToEnd.Holdings;

/// <summary>An amount of one holding.</summary>
/// <param name="Noise">A growth of at most this much says nothing, because a small amount varies by more than a tenth.</param>
internal sealed record Amount(string Holding, long Value, long Noise = 0)
{
    /// <summary>True if the holding reaches its bound only after thousands of pods.</summary>
    public bool FillsSlowly { get; init; }
}

/// <summary>Compares the amounts at the end of a run with those at half time. Pure.</summary>
internal static class Tally
{
    private const int AllowedPercent = 10;

    /// <summary>
    /// Returns a line for each holding that has grown. Logs, journals and heaps rise and fall, so this compares
    /// the peaks of the second and the fourth quarter.
    /// </summary>
    /// <param name="counts">The amounts after each round.</param>
    public static IEnumerable<string> FindGrowth(IReadOnlyList<Amount[]> counts)
    {
        Amount[] half = PeaksOf(counts.Take((counts.Count / 4)..(counts.Count / 2)));
        Amount[] end = PeaksOf(counts.Skip(counts.Count - (counts.Count / 2) + (counts.Count / 4)));
        return half.Zip(end)
            .Where(pair => pair.Second.Value - pair.First.Value > Math.Max(pair.First.Noise, pair.First.Value * AllowedPercent / 100))
            .Select(pair => $"{pair.First.Holding}: {pair.First.Value} at half time, and {pair.Second.Value} at the end");
    }

    public static string Describe(Amount[] count) =>
        string.Join(", ", count.Select(amount => string.Create(CultureInfo.InvariantCulture, $"{amount.Holding} {amount.Value}")));

    private static Amount[] PeaksOf(IEnumerable<Amount[]> counts) =>
        [.. counts.SelectMany(count => count).GroupBy(amount => amount.Holding).Select(all => all.MaxBy(amount => amount.Value)!)];
}
