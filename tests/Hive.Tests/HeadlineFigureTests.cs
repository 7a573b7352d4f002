using System.Text.RegularExpressions;
using Xunit;

namespace Hive.Tests;

/// <summary>The README repeats figures of docs/measurements.md, and has none of its own.</summary>
public sealed partial class HeadlineFigureTests
{
    /// <summary>A comparison has the work, both rates and their ratio. Its client and etcd's version follow.</summary>
    private const int FigureCells = 4;

    [Fact]
    public async Task Each_row_about_speed_in_the_readme_begins_a_row_of_the_measurements()
    {
        string[] measured = (await Documents.ReadAsync("docs/measurements.md")).Split('\n');
        string[] figures = await FiguresAsync();

        Assert.NotEmpty(figures);
        Assert.All(figures, line => Assert.Contains(measured, row => Begins(line, row)));
    }

    [Fact]
    public async Task Each_comparison_names_the_client_and_the_version_of_etcd_of_its_measurement()
    {
        string[] paragraphs = (await Documents.ReadAsync("docs/measurements.md")).Split("\n\n");
        string[] comparisons = [.. (await FiguresAsync()).Where(line => Cells(line).Length >= FigureCells)];

        Assert.Contains("etcd's Go client", comparisons[0], StringComparison.Ordinal);
        Assert.All(comparisons, line =>
        {
            int table = Array.FindIndex(paragraphs, paragraph => paragraph.Split('\n').Any(row => Begins(line, row)));
            string method = paragraphs[table - 1].ReplaceLineEndings(" ");
            Assert.Equal([Client().Match(method).Value, EtcdVersion().Match(method).Value], Cells(line)[FigureCells..]);
        });
    }

    private static async Task<string[]> FiguresAsync()
    {
        string[] section = [.. (await Documents.ReadAsync("README.md")).Split('\n')
            .SkipWhile(line => line != "## Speed").Skip(1).TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))];
        return [.. section.Where((line, at) => line.Any(char.IsDigit) && !IsHeader(section, at))];
    }

    private static bool Begins(string line, string row)
    {
        string[] figures = [.. Cells(line).Take(FigureCells)];
        return line.StartsWith('|') && Cells(Spread().Replace(row, "")).Take(figures.Length).SequenceEqual(figures);
    }

    private static string[] Cells(string row) => row.Trim('|').Split('|', StringSplitOptions.TrimEntries);

    private static bool IsHeader(string[] lines, int at) => at + 1 < lines.Length && lines[at + 1].StartsWith("|---", StringComparison.Ordinal);

    /// <summary>The least and the most of several rounds, after their median.</summary>
    [GeneratedRegex(@" \([\d,]+ to [\d,]+\)")]
    private static partial Regex Spread();

    [GeneratedRegex("(?<=The client is )[^,.]+")]
    private static partial Regex Client();

    [GeneratedRegex(@"(?<=[Cc]ommit \w+ and )etcd \d+\.\d+\.\d+")]
    private static partial Regex EtcdVersion();
}
