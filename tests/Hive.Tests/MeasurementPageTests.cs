using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>How <c>./test measure</c> writes its pages.</summary>
public sealed class MeasurementPageTests
{
    private const string Setup = "first 1.2.3, second 4.5.6.\n", Alone = "| median | Hive |\n|---|---|\n| gap | 7 (6–9) |\n",
        Compared = "| median | Hive | first | second | to first | to second |\n|---|\n| rate | 10 (9–11) | 20 | 5 | 0.50 | 2.00 |\n";

    [Fact]
    public void Tables_replace_all_old_figures_and_the_prose_stays()
    {
        var outputs = new Dictionary<string, string> { ["setup"] = Setup, ["a"] = $"round 1\n{Compared}\n{Alone}done\n", ["b"] = Alone };

        string page = MeasurementPage.Fill(PageOf("old", "| old |", ""), name => outputs[name]);

        Assert.Equal(PageOf(Setup, $"{Compared}\n{Alone}", Alone), page);
    }

    [Fact]
    public void Own_setup_of_a_section_stands_above_its_table()
    {
        const string Own = "- **Build:** commit 1.\n";

        string page = MeasurementPage.Fill(Marked("b", "| old |"), _ => $"round 1\n{Alone}{Own}");

        Assert.Equal(Marked("b", $"{Own}\n{Alone}"), page);
    }

    [Fact]
    public void Output_without_a_table_is_refused() =>
        Assert.Throws<InvalidDataException>(() => MeasurementPage.Fill(PageOf(Setup, Compared, Alone), _ => "round 1\n"));

    [Fact]
    public void Headlines_have_the_medians_and_the_first_peer_with_its_version()
    {
        string readme = MeasurementPage.FillHeadlines(Marked("top", ""), PageOf(Setup, Compared, Alone), [("a", "rate"), ("b", "gap")]);

        Assert.Contains("| Proxy | rate | 10 | 20 | 0.50 | first 1.2.3 |\n| Kills | gap | 7 |  |  |  |", readme, StringComparison.Ordinal);
    }

    [Fact]
    public void Headline_that_was_not_measured_is_refused() => Assert.Throws<InvalidDataException>(
        () => MeasurementPage.FillHeadlines(Marked("top", ""), PageOf(Setup, Compared, Alone), [("a", "gap")]));

    private static string PageOf(string setup, string a, string b) =>
        $"{Marked("setup", setup)}\n## Proxy\nProse.\n{Marked("a", a)}\n## Kills\n{Marked("b", b)}\n";

    private static string Marked(string name, string text) => $"<!-- measured: {name} -->\n\n{text}\n<!-- end -->";
}
