using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;
using Hive.Primitives;

namespace Hive.Timeline;

/// <summary>One field that differs between two versions of an object.</summary>
/// <param name="Path">Such as <c>.spec.template.spec.containers[web].image</c>.</param>
/// <param name="Before">Null if the field was added.</param>
/// <param name="After">Null if the field was removed.</param>
public sealed record FieldChange(string Path, JsonNode? Before, JsonNode? After)
{
    /// <summary>Texts are compared line by line up to this many lines. The work grows with their square.</summary>
    public const int MaxComparedLines = 4000;

    internal const int LinePairsPerStep = 64;

    /// <summary>Each listed line becomes several objects, however short it is.</summary>
    private const int LineSteps = 32;

    private static readonly JsonSerializerOptions Plain =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = DeepJson.Depth };

    /// <summary>If positive, this is no field. It ends a list that lacks this number of changes.</summary>
    public int Omitted { get; private init; }

    /// <summary>The work of <see cref="Lines"/> in the worst case.</summary>
    public long Steps
    {
        get
        {
            (string? before, string? after) = (TextOf(Before), TextOf(After));
            long lines = CountLines(before) + CountLines(after);
            if (lines > MaxComparedLines) return 0;
            long pairs = before is null || after is null ? 0 : lines * lines;
            return Math.Max(pairs / LinePairsPerStep, lines * LineSteps);
        }
    }

    /// <summary>True if one of the values is a text of several lines, such as a file in a ConfigMap.</summary>
    public bool IsText => (Before is null || TextOf(Before) is not null) && (After is null || TextOf(After) is not null)
        && $"{TextOf(Before)}{TextOf(After)}".Contains('\n', StringComparison.Ordinal);

    /// <summary>Stands for the changes beyond the <see cref="ComparisonBudget"/>.</summary>
    internal static FieldChange More(int omitted) => new($"and {omitted} more", null, null) { Omitted = omitted };

    /// <summary>A value as JSON on one line, or <c>(none)</c>.</summary>
    public static string Show(JsonNode? value) => value?.ToJsonString(Plain) ?? "(none)";

    /// <summary>
    /// The removed and added lines of a text, which begin with <c>"- "</c> and <c>"+ "</c>. Empty
    /// unless <see cref="IsText"/>.
    /// </summary>
    public IReadOnlyList<string> Lines()
    {
        if (!IsText) return [];
        string before = TextOf(Before) ?? "", after = TextOf(After) ?? "";
        int linesBefore = CountLines(before), linesAfter = CountLines(after);
        if (linesBefore + linesAfter > MaxComparedLines) return [$"- ({linesBefore} lines)", $"+ ({linesAfter} lines)"];
        string[] lines = [.. InlineDiffBuilder.Diff(before.TrimEnd('\n'), after.TrimEnd('\n'), ignoreWhiteSpace: false).Lines
            .Where(line => line.Type != ChangeType.Unchanged)
            .Select(line => $"{(line.Type == ChangeType.Deleted ? '-' : '+')} {line.Text}")];
        return lines.Length > 0 ? lines : ["(only line endings differ)"];
    }

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson()
    {
        // With empty lines, a client that does not know "omitted" prints only the path.
        if (Omitted > 0) return new JsonObject { ["path"] = Path, ["lines"] = new JsonArray(), ["omitted"] = Omitted };
        return IsText
            ? new JsonObject { ["path"] = Path, ["lines"] = new JsonArray([.. Lines().Select(line => JsonValue.Create(line))]) }
            : new JsonObject { ["path"] = Path, ["before"] = Before?.DeepClone(), ["after"] = After?.DeepClone() };
    }

    public override string ToString() => Omitted > 0 ? Path : $"{Path}: {Show(Before)} -> {Show(After)}";

    /// <summary>The comparison also ends a line at a carriage return without a line feed.</summary>
    private static int CountLines(ReadOnlySpan<char> text) => text.Count('\n') + text.Count('\r') - text.Count("\r\n");

    private static string? TextOf(JsonNode? value) => value?.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;
}
