using System.Text.Json.Nodes;
using Hive.Terminal;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>Prints entries of the timeline, one row for each changed field or line.</summary>
/// <param name="objects">Whether there is a column for the object.</param>
/// <param name="namespaces">Whether objects are shown with their namespaces.</param>
/// <param name="wide">Whether all details are shown, and the command that undoes an entry.</param>
internal sealed class TimelineTable(bool objects, bool namespaces, bool wide)
{
    private const int DetailsShown = 4, LongestValue = 60, LongestLine = 160;

    /// <summary>The changes that a newer row has named.</summary>
    private readonly HashSet<long> _told = [];

    public void Print(TextWriter output, IEnumerable<ListedEntry> entries)
    {
        string[] header = ["REVISION", "TIME", "BY", .. objects ? ["OBJECT"] : Array.Empty<string>(), "WHAT"];
        Output.Columns(output, header, [.. entries.SelectMany(entry => Rows(entry, header.Length))]);
    }

    private IEnumerable<string[]> Rows(ListedEntry entry, int columns)
    {
        string time = MomentText.Show(entry.Time, seconds: true);
        string[] what = [.. What(entry)];
        yield return [$"{entry.Revision}", time, By(entry), .. objects ? [Subject(entry.Subject)] : Array.Empty<string>(), what[0]];
        foreach (string more in what.Skip(1)) yield return [.. Enumerable.Repeat("", columns - 1), more];
    }

    private static string By(ListedEntry entry) => (entry.User, entry.Program) switch
    {
        ("", _) => entry.IsWrite ? "unknown" : "",
        (var user, "" or "unknown") => user,
        var (user, program) => $"{user} ({program})",
    };

    private string Subject(ObjectName? name) => name is null ? "" : $"{Undo.WordsOf(namespaces ? name : name with { Namespace = "" })}";

    private IEnumerable<string> What(ListedEntry entry)
    {
        (string type, string summary) = (entry.Type, entry.Summary);
        string[] changes = [.. entry.Changes.SelectMany(Describe)];
        string[] lines = [.. entry.Lines.Select(line => $"  | {Cut(line, LongestLine)}")];
        if (changes.Length == 0) yield return summary.Length == 0 ? type : type is "crashed" or "changed" ? $"{type}: {summary}" : summary;
        bool isCut = !wide && changes.Length > DetailsShown + 1;
        foreach (string change in isCut ? changes.Take(DetailsShown) : changes) yield return change;
        if (isCut) yield return $"({changes.Length - DetailsShown} more lines; -o wide shows them)";
        foreach (string line in wide ? lines : lines.TakeLast(DetailsShown)) yield return line;
        if (wide && entry.Undo?.Command is { Length: > 0 } undo) yield return $"undo: {undo}";
        if (entry.Change is { Undo: { } whole } mark && _told.Add(mark.Number))
        {
            yield return $"(change {mark.Number}: {mark.Summary}; `{whole}` undoes all of it)";
        }
    }

    private IEnumerable<string> Describe(ListedChange change)
    {
        string path = change.Path;
        // A custom resource may have a field whose row would look like that of the command.
        if (path.TrimStart().StartsWith("undo", StringComparison.OrdinalIgnoreCase)) path = "." + path;
        if (change.Omitted is not null) return [path];
        return change.Lines is { } lines
            ? [$"{path}:", .. lines.Select(line => $"  {Cut(line, LongestLine)}")]
            : [$"{path}: {Value(change.Before)} -> {Value(change.After)}"];
    }

    private string Value(JsonNode? value) => Cut(FieldChange.Show(value), LongestValue);

    private string Cut(string text, int longest) => wide || text.Length <= longest ? text : $"{text[..(longest - 3)]}...";
}
