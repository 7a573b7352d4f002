using System.Text.RegularExpressions;

namespace Hive.TestKit;

/// <summary>Puts the tables that benchmarks have printed between the markers of a page.</summary>
public static partial class MeasurementPage
{
    /// <summary>The section that names the build, the machine and the peers.</summary>
    public const string Setup = "setup";

    [GeneratedRegex(@"<!-- measured: (\S+) -->.*?<!-- end -->", RegexOptions.Singleline)]
    private static partial Regex Section { get; }

    [GeneratedRegex(@"(^\|.*\n)+", RegexOptions.Multiline)]
    private static partial Regex Table { get; }

    [GeneratedRegex(@"(^- \*\*.*\n)+", RegexOptions.Multiline)]
    private static partial Regex SetupLines { get; }

    public static IEnumerable<string> SectionsOf(string page) => Section.Matches(page).Select(section => section.Groups[1].Value);

    /// <summary>Replaces every section, so that no figure of an earlier build stays.</summary>
    public static string Fill(string page, Func<string, string> outputOf) =>
        Replace(page, name => name == Setup ? outputOf(name) : FiguresOf(name, outputOf(name)));

    /// <summary>True if a section's output names its build and its peers, so that it needs no other section.</summary>
    public static bool HasOwnSetup(string output) => SetupLines.IsMatch(output);

    /// <summary>Replaces one section, whose output has its own setup.</summary>
    public static string FillOne(string page, string name, string output) =>
        page.Replace(Find(page, name).Value, Marked(name, FiguresOf(name, output)), StringComparison.Ordinal);

    /// <summary>Repeats the medians of some rows of a filled page, each with its heading and its first peer.</summary>
    public static string FillHeadlines(string readme, string page, IEnumerable<(string Section, string Row)> rows) => Replace(readme, _ =>
        "| subject | median | Hive | peer | ratio | beside |\n|---|---|---|---|---|---|\n"
        + string.Concat(rows.Select(one => $"| {string.Join(" | ", Headline(page, one.Section, one.Row))} |\n")));

    private static string[] Headline(string page, string name, string row)
    {
        Match section = Find(page, name);
        string heading = page[..section.Index].Split("\n## ")[^1].Split('\n')[0];
        string[][] table = [.. Table.Match(section.Value).Value.Split('\n')
            .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries))];
        string[] cells = Array.Find(table, line => line[0] == row) ?? throw new InvalidDataException($"{name} has no row \"{row}\"");
        string Median(int column) => cells[column].Split(' ')[0];
        // A row has its name, a cell for each side, and a ratio for each side but the first.
        int sides = cells.Length / 2;
        if (sides == 1) return [heading, row, Median(1), "", "", ""];
        Match peer = Regex.Match(Find(page, Setup).Value, Regex.Escape(table[0][2]) + @" [\d.]+\d");
        if (!peer.Success) throw new InvalidDataException($"the setup has no version of {table[0][2]}");
        return [heading, row, Median(1), Median(2), cells[sides + 1], peer.Value];
    }

    private static Match Find(string page, string name) => Section.Matches(page).Single(section => section.Groups[1].Value == name);

    private static string Replace(string page, Func<string, string> textOf) =>
        Section.Replace(page, section => Marked(section.Groups[1].Value, textOf(section.Groups[1].Value)));

    private static string Marked(string name, string text) => $"<!-- measured: {name} -->\n\n{text}\n<!-- end -->";

    private static string FiguresOf(string name, string output)
    {
        if (!Table.IsMatch(output)) throw new InvalidDataException($"{name} has printed no table; run ./test measure {name}");
        return string.Join('\n', SetupLines.Matches(output).Concat(Table.Matches(output)).Select(block => block.Value));
    }
}
