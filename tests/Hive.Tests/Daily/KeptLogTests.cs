using Hive.Drone.Usage;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>The bounds of the logs that outlive their pods.</summary>
public sealed class KeptLogTests
{
    /// <param name="logs">The namespace and the age in days of each log. All have one size.</param>
    [Theory]
    [InlineData("a1 a7 b8", 9, "a7 b8")]
    [InlineData("a3 a1 a2", 2, "a3")]
    [InlineData("a1 a2 a3 a4 b5 b6", 4, "a3 a4")]
    [InlineData("a1 a2 a3 b6", 4, "")]
    public void Old_logs_go_and_then_those_of_the_largest_namespace(string logs, int room, string removed)
    {
        FormerLog[] all = [.. logs.Split(' ').Select(log => new FormerLog(log, log[..1], TimeSpan.FromDays(log[1] - '0'), Bytes: 1))];

        List<FormerLog> surplus = LogRetention.Surplus(all, TimeSpan.FromDays(7), room * LogRetention.LeastBytes);

        Assert.Equal(removed, string.Join(' ', surplus.Select(log => log.Path)));
    }

    [Fact]
    public void A_window_keeps_the_newest_lines_in_their_order()
    {
        var window = new LogWindow(mostLines: 3);

        foreach (string text in "5a 5b 1c 4d 2e".Split(' ')) window.Add(Line(text[0], text));

        Assert.Equal(["4d", "5a", "5b"], window.Lines.Select(line => line.Text));
        Assert.False(window.IsCut);
    }

    [Fact]
    public void A_full_window_says_so_and_has_no_gap()
    {
        var window = new LogWindow();

        window.Add(Line(2, new string('x', LogWindow.MostCharacters)));
        window.Add(Line(1, "before"));
        window.Add(Line(3, "after"));

        Assert.Equal("after", Assert.Single(window.Lines).Text);
        Assert.True(window.IsCut);
    }

    private static PodLogLine Line(int second, string text) => new(DateTimeOffset.FromUnixTimeSeconds(second), "pod", "main", text);
}
