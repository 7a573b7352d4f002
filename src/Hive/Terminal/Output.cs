using System.Text;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Objects.Yaml;

namespace Hive.Terminal;

/// <summary>The output format of a command.</summary>
public enum OutputForm { Table, Wide, Json, Yaml, Name }

/// <summary>Writes JSON objects in the selected format.</summary>
internal static class Output
{
    public static string Json(JsonNode node) => ReadableJson.Write(node);

    /// <summary>Prints a document, a stored value or a paragraph of Hive's own. <c>Console.WriteLine</c> prints only one line.</summary>
    public static void Lines(string text) => Console.Write(text + "\n");

    /// <summary>Prints an error. Its later lines begin with a bar, because they may be a user's text.</summary>
    public static void Error(string text) =>
        Console.Error.Write(string.Join("\n  | ", text.TrimEnd().Split('\n').Select(TerminalText.Line)) + "\n");

    /// <summary>
    /// Prints in a machine-readable format. Returns false and prints nothing for the other formats.
    /// </summary>
    public static bool TryWrite(OutputForm form, JsonNode node)
    {
        if (form == OutputForm.Json) Lines(Json(node));
        else if (form == OutputForm.Yaml) Console.Write(YamlWriter.Write(node));
        return form is OutputForm.Json or OutputForm.Yaml;
    }

    /// <summary>
    /// Prints columns that are as wide as their widest cell, separated by three blanks, as kubectl
    /// does.
    /// </summary>
    public static void Columns(TextWriter output, IReadOnlyList<string> header, IReadOnlyList<IReadOnlyList<string>> rows)
    {
        int[] widths = Widths(header, rows);
        WriteRow(output, header, widths);
        foreach (IReadOnlyList<string> row in rows) WriteRow(output, row, widths);
    }

    public static int[] Widths(IReadOnlyList<string> header, IReadOnlyList<IReadOnlyList<string>> rows) =>
        [.. Enumerable.Range(0, header.Count).Select(i => rows.Select(r => TerminalText.Line(r[i]).Length).Append(header[i].Length).Max())];

    public static void WriteRow(TextWriter output, IReadOnlyList<string> row, int[] widths)
    {
        var line = new StringBuilder();
        for (int i = 0; i < row.Count; i++)
        {
            string cell = TerminalText.Line(row[i]);
            line.Append(cell);
            if (i < row.Count - 1) line.Append(' ', Math.Max(0, widths[i] - cell.Length) + 3);
        }
        output.WriteLine(line.ToString().TrimEnd());
    }

    internal static OutputForm ParseForm(string word) => word switch
    {
        "table" or "" => OutputForm.Table,
        "wide" => OutputForm.Wide,
        "json" => OutputForm.Json,
        "yaml" => OutputForm.Yaml,
        "name" => OutputForm.Name,
        _ => throw new UsageException($"unknown output format \"{word}\"; use wide, json, yaml or name"),
    };
}
