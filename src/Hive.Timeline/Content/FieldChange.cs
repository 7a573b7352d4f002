using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;

namespace Hive.Timeline;

/// <summary>One field that differs between two versions of an object.</summary>
/// <param name="Path">Such as <c>.spec.template.spec.containers[web].image</c>.</param>
/// <param name="Before">Null if the field was added.</param>
/// <param name="After">Null if the field was removed.</param>
public sealed record FieldChange(string Path, JsonNode? Before, JsonNode? After)
{
    /// <summary>Texts are compared line by line up to this many lines. The work grows with their square.</summary>
    public const int MaxComparedLines = 4000;

    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>True if one of the values is a text of several lines, such as a file in a ConfigMap.</summary>
    public bool IsText => (Before is null || TextOf(Before) is not null) && (After is null || TextOf(After) is not null)
        && $"{TextOf(Before)}{TextOf(After)}".Contains('\n', StringComparison.Ordinal);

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
        int linesBefore = before.AsSpan().Count('\n'), linesAfter = after.AsSpan().Count('\n');
        if (linesBefore + linesAfter > MaxComparedLines) return [$"- ({linesBefore} lines)", $"+ ({linesAfter} lines)"];
        string[] lines = [.. InlineDiffBuilder.Diff(before.TrimEnd('\n'), after.TrimEnd('\n'), ignoreWhiteSpace: false).Lines
            .Where(line => line.Type != ChangeType.Unchanged)
            .Select(line => $"{(line.Type == ChangeType.Deleted ? '-' : '+')} {line.Text}")];
        return lines.Length > 0 ? lines : ["(only line endings differ)"];
    }

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson() => IsText
        ? new JsonObject { ["path"] = Path, ["lines"] = new JsonArray([.. Lines().Select(line => JsonValue.Create(line))]) }
        : new JsonObject { ["path"] = Path, ["before"] = Before?.DeepClone(), ["after"] = After?.DeepClone() };

    public override string ToString() => $"{Path}: {Show(Before)} -> {Show(After)}";

    private static string? TextOf(JsonNode? value) => value?.GetValueKind() == JsonValueKind.String ? value.GetValue<string>() : null;
}
