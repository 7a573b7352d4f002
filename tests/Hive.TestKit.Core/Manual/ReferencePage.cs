using Xunit;

namespace Hive.TestKit;

/// <summary>A page of <c>docs/reference</c>.</summary>
public sealed class ReferencePage(string name)
{
    private const string Write = "HIVE_WRITE_DOCS", End = "<!-- end -->";

    private readonly string _file = Path.Combine(Tool.Repository, "docs", "reference", name + ".md");

    public string Text => File.ReadAllText(_file);

    /// <summary>The cells of each row of the page's tables, headers included.</summary>
    public IEnumerable<string[]> Rows => Text.Split('\n').Where(line => line.StartsWith("| ", StringComparison.Ordinal))
        .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries));

    /// <summary>A table in Markdown.</summary>
    public static string Table(string[] header, IEnumerable<string[]> rows) =>
        $"{Row(header)}|{string.Concat(header.Select(_ => "---|"))}\n{string.Concat(rows.Select(Row))}";

    /// <summary>Fails if the page's generated part is not this text. With the variable set, writes the part first.</summary>
    public void MustContain(string part, string generated)
    {
        string text = Text, mark = $"<!-- generated: {part} -->\n";
        Assert.Contains(mark, text, StringComparison.Ordinal);
        int begin = text.IndexOf(mark, StringComparison.Ordinal) + mark.Length, end = text.IndexOf(End, begin, StringComparison.Ordinal);
        string wanted = $"{text[..begin]}\n{generated}\n{text[end..]}";
        if (Environment.GetEnvironmentVariable(Write) == "1") File.WriteAllText(_file, wanted);
        Assert.True(wanted == Text, $"{_file} is outdated. Run `{Write}=1 ./test fast --filter Reference`, and commit the page.");
    }

    private static string Row(string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|", StringComparison.Ordinal)))} |\n";
}
