namespace Hive.TestKit;

/// <summary>Collects the rounds of a comparison, and prints them as a table in Markdown. The first side is Hive.</summary>
public sealed class FigureTable(params string[] sides)
{
    private readonly OrderedDictionary<string, List<double>[]> _rows = [];

    public void Add(string row, int side, double value)
    {
        _rows.TryAdd(row, [.. sides.Select(_ => new List<double>())]);
        _rows[row][side].Add(value);
    }

    public void Print()
    {
        string[] heads = ["median (range)", .. sides, .. sides.Skip(1).Select(peer => sides.Length == 2 ? "ratio" : $"to {peer}")];
        Console.WriteLine($"\n| {string.Join(" | ", heads)} |\n|{string.Concat(heads.Select(_ => "---|"))}");
        foreach ((string name, List<double>[] values) in _rows)
        {
            IEnumerable<string> ratios = values.Skip(1).Select(peer => Distribution.Median(values[0]) / Distribution.Median(peer))
                .Select(ratio => double.IsFinite(ratio) ? $"{ratio:n2}" : "");
            Console.WriteLine($"| {string.Join(" | ", [name, .. values.Select(Spread), .. ratios])} |");
        }
    }

    private static string Spread(List<double> values) => values.Count == 0 ? ""
        : values.Min() == values.Max() ? Rounded(values[0])
        : $"{Rounded(Distribution.Median(values))} ({Rounded(values.Min())}–{Rounded(values.Max())})";

    private static string Rounded(double value) =>
        Math.Abs(value) switch { >= 20 => $"{value:n0}", >= 2 => $"{value:0.#}", _ => $"{value:0.##}" };
}
