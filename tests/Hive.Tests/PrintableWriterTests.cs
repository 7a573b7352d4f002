using Hive.Terminal;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Text from users cannot give orders to a terminal.</summary>
public sealed class PrintableWriterTests
{
    [Theory]
    [InlineData("a\u001b[2Jb", false, @"a\u001b[2Jb")]
    [InlineData("a\u202eb\u2028", false, @"a\u202eb\u2028")]
    [InlineData("a\u202eb", true, "a\u202eb", @"a\u202eb")]
    [InlineData("a\u009b2J\a\u007f", true, @"a\u009b2J\u0007\u007f")]
    [InlineData("safe\rforged", false, @"safe\u000dforged")]
    [InlineData("a\rb", true, "a\rb", @"a\u000db")]
    [InlineData("ü\t日本\r\nend\n", false, "ü\t日本\r\nend\n", "ü\t日本\\nend")]
    public async Task Control_characters_are_escaped_by_every_way_of_writing(
        string text, bool isRedirected, string shown, string? line = null)
    {
        using var inner = new StringWriter();
        await using var writer = new PrintableWriter(inner, isRedirected);

        writer.Write(text);
        writer.WriteLine(text);
        await writer.WriteLineAsync(text);
        writer.Write(text.ToCharArray());

        Assert.Equal($"{shown}{line ?? shown}\n{line ?? shown}\n{shown}", inner.ToString());
    }

    [Fact]
    public void Line_break_in_a_cell_makes_no_row()
    {
        using var table = new StringWriter();

        Output.Columns(table, ["BY", "AT"], [["a\nb", "1"]]);

        Assert.Equal("BY     AT\na\\nb   1\n", table.ToString());
    }

    [Fact]
    public async Task Program_escapes_what_it_prints()
    {
        ToolResult result = await Tool.RunAsync(Tool.Hive, ["\u001b]0;title\a"]);

        Assert.Contains(@"\u001b]0;title\u0007", result.Error, StringComparison.Ordinal);
    }
}
