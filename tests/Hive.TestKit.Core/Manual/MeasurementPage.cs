using System.Text.RegularExpressions;

namespace Hive.TestKit;

/// <summary>Puts the tables that benchmarks have printed between the markers of a page.</summary>
public static partial class MeasurementPage
{
    /// <summary>The section that names the build, the machine and the peers.</summary>
    private const string Setup = "setup";

    [GeneratedRegex(@"<!-- measured: (\S+) -->.*?<!-- end -->", RegexOptions.Singleline)]
    private static partial Regex Section { get; }

    [GeneratedRegex(@"(^\|.*\n)+", RegexOptions.Multiline)]
    private static partial Regex Table { get; }

    /// <summary>The lines by which a section on another page names its build and its peers.</summary>
    [GeneratedRegex(@"(^- \*\*.*\n)+", RegexOptions.Multiline)]
    private static partial Regex OwnSetup { get; }

    public static IEnumerable<string> SectionsOf(string page) => Section.Matches(page).Select(section => section.Groups[1].Value);

    /// <summary>Replaces every section, so that no figure of an earlier build stays.</summary>
    public static string Fill(string page, Func<string, string> outputOf) => Replace(page, name =>
    {
        string output = outputOf(name);
        if (name == Setup) return output;
        if (!Table.IsMatch(output)) throw new InvalidDataException($"{name} has printed no table; run ./test measure {name}");
        return string.Join('\n', OwnSetup.Matches(output).Concat(Table.Matches(output)).Select(block => block.Value));
    });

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

    private static string Replace(string page, Func<string, string> textOf) => Section.Replace(page, section =>
        $"<!-- measured: {section.Groups[1].Value} -->\n\n{textOf(section.Groups[1].Value)}\n<!-- end -->");
}
