using Xunit;

namespace Hive.Tests;

/// <summary>The README repeats figures of docs/measurements.md, and has none of its own.</summary>
public sealed class HeadlineFigureTests
{
    [Fact]
    public async Task Each_row_about_speed_in_the_readme_begins_a_row_of_the_measurements()
    {
        string[] measured = (await Documents.ReadAsync("docs/measurements.md")).Split('\n');
        string[] section = [.. (await Documents.ReadAsync("README.md")).Split('\n')
            .SkipWhile(line => line != "## Speed").Skip(1).TakeWhile(line => !line.StartsWith("## ", StringComparison.Ordinal))];
        string[] figures = [.. section.Where((line, at) => line.Any(char.IsDigit) && !IsHeader(section, at))];

        Assert.NotEmpty(figures);
        Assert.All(figures, line => Assert.Contains(measured, row => line.StartsWith('|') && row.StartsWith(line, StringComparison.Ordinal)));
    }

    private static bool IsHeader(string[] lines, int at) => at + 1 < lines.Length && lines[at + 1].StartsWith("|---", StringComparison.Ordinal);
}
