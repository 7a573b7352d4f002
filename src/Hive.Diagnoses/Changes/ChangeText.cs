using System.Text.Json.Nodes;

namespace Hive.Diagnoses;

/// <summary>Tells an entry of the timeline in one sentence.</summary>
internal static class ChangeText
{
    private const int ValueLength = 60;

    /// <param name="subject">The object that "it" stands for.</param>
    public static string Of(Suspect suspect, ObjectName subject)
    {
        TimelineEntry entry = suspect.Entry;
        string who = AuthorOf(entry);
        if (suspect.Deed is { } deed) return $"{who} {deed}";
        bool isOwn = entry.Subject?.Path == subject.Path;
        string what = isOwn ? "it" : $"{entry.Subject}";
        if (entry.Type == EntryType.NodeLost) return $"{what} was lost";
        if (suspect.Fields.Count == 0) return $"{who} {entry.Type.ToString().ToLowerInvariant()} {what}";
        FieldChange first = suspect.Fields[0];
        string field = isOwn ? $"its {NameOf(first)}" : $"{NameOf(first)} of {what}";
        string more = suspect.Fields.Count > 1 ? $", and {Words.Count(suspect.Fields.Count - 1, "more field")}" : "";
        bool isShown = entry.Subject?.Resource != "secrets" && !first.IsText;
        (string before, string after) = (TextOf(first.Before), TextOf(first.After));
        // Of long values, the part from the first difference on is shown.
        int same = Math.Max(before.Length, after.Length) > ValueLength ? before.AsSpan().CommonPrefixLength(after) : 0;
        same = before.AsSpan(0, same).LastIndexOfAny(" /,:") + 1;
        string Show(string value) => $"{(same > 0 ? "..." : "")}{Words.Quote(value[same..], ValueLength)}";

        return first switch
        {
            { After: null } => $"{who} removed {field}{more}",
            { Before: null } => $"{who} set {field}{(isShown ? $" to {Show(after)}" : "")}{more}",
            _ => $"{who} changed {field}{(isShown ? $" from {Show(before)} to {Show(after)}" : "")}{more}",
        };
    }

    /// <summary>Tells the command, and then one of its writes.</summary>
    /// <param name="write">The sentence of that write. Null leaves it out.</param>
    public static string Of(Change change, TimelineEntry entry, string? write)
    {
        string who = AuthorOf(entry);
        return write?.StartsWith($"{who} ", StringComparison.Ordinal) == true
            ? $"{who} {change.Summary}, and{write[who.Length..]}"
            : $"{who} {change.Summary}";
    }

    private static string AuthorOf(TimelineEntry entry) =>
        entry.User.Length > 0 ? entry.User : entry.Program.Length > 0 ? entry.Program : "somebody";

    /// <summary>The path without the steps that every such field has.</summary>
    private static string NameOf(FieldChange change)
    {
        string path = change.Path;
        int container = path.IndexOf("ontainers[", StringComparison.Ordinal);
        int end = container < 0 ? -1 : path.IndexOf("].", container, StringComparison.Ordinal);
        if (end > 0) return path[(end + 2)..];
        string? prefix = ((string[])[".spec.jobTemplate.spec.template.spec.", ".spec.template.spec.", ".spec.", ".metadata."])
            .FirstOrDefault(known => path.StartsWith(known, StringComparison.Ordinal));
        return path[(prefix?.Length ?? 1)..];
    }

    private static string TextOf(JsonNode? value) => Fields.Text(value) is { Length: > 0 } text ? text : FieldChange.Show(value);
}
