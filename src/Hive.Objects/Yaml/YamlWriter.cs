using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.Objects.Yaml;

/// <summary>Writes JSON as block-style YAML that reads back as the same JSON, also in Kubernetes.</summary>
/// <remarks>The emitter of the YAML library loses quotes and control characters, so it is not used.</remarks>
public static class YamlWriter
{
    private const int DeepestJson = 256, Step = 2;

    /// <summary>A reader looks for the colon after a key only within 1,024 characters.</summary>
    private const int LongestSimpleKey = 1000;

    /// <summary>The node as one document, ended by a newline.</summary>
    public static string Write(JsonNode? node) => Encoding.UTF8.GetString(FromJson(Encoding.UTF8.GetBytes(node?.ToJsonString() ?? "null")));

    /// <summary>JSON text as one document in UTF-8, ended by a newline.</summary>
    public static byte[] FromJson(ReadOnlyMemory<byte> json)
    {
        using JsonDocument document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = DeepestJson });
        var text = new StringBuilder();
        Value(text, document.RootElement, 0);
        return Encoding.UTF8.GetBytes(text.ToString());
    }

    /// <summary>Continues the current line. Each further line of the value begins with the indent.</summary>
    private static void Value(StringBuilder text, JsonElement value, int indent)
    {
        if (value.ValueKind == JsonValueKind.String) Text(text, value.GetString()!, Math.Max(indent, Step));
        else if (!HasParts(value))
        {
            text.Append(value.ValueKind switch { JsonValueKind.Object => "{}", JsonValueKind.Array => "[]", _ => value.GetRawText() })
                .Append('\n');
        }
        else if (value.ValueKind == JsonValueKind.Array)
        {
            foreach (var (at, item) in value.EnumerateArray().Index())
            {
                Value(text.Append(' ', at == 0 ? 0 : indent).Append("- "), item, indent + Step);
            }
        }
        else
        {
            foreach (var (at, field) in value.EnumerateObject().Index()) Field(text.Append(' ', at == 0 ? 0 : indent), field, indent);
        }
    }

    private static void Field(StringBuilder text, JsonProperty field, int indent)
    {
        string key = Quoted(field.Name);
        if (key.Length > LongestSimpleKey) text.Append("? ").Append(key).Append('\n').Append(' ', indent).Append(':');
        else text.Append(key).Append(':');
        int inner = field.Value.ValueKind == JsonValueKind.Array ? indent : indent + Step;
        Value(HasParts(field.Value) ? text.Append('\n').Append(' ', inner) : text.Append(' '), field.Value, inner);
    }

    private static bool HasParts(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.GetPropertyCount() > 0,
        JsonValueKind.Array => value.GetArrayLength() > 0,
        _ => false,
    };

    private static void Text(StringBuilder text, string value, int indent)
    {
        if (!value.Contains('\n') || value[0] is ' ' or '\n' or '\t'
            || value.Any(letter => letter is not ('\n' or '\t') && NeedsEscape(letter)))
        {
            text.Append(Quoted(value)).Append('\n');
            return;
        }
        text.Append(value.EndsWith("\n\n", StringComparison.Ordinal) ? "|+\n" : value[^1] == '\n' ? "|\n" : "|-\n");
        foreach (string line in (value[^1] == '\n' ? value[..^1] : value).Split('\n'))
        {
            text.Append(' ', line.Length > 0 ? indent : 0).Append(line).Append('\n');
        }
    }

    private static bool NeedsEscape(char letter) => TerminalText.IsUnprintable(letter) || letter >= '\uFFFE';

    /// <summary>The text on one line, with as few quotes as it needs.</summary>
    private static string Quoted(string value)
    {
        if (YamlScalars.IsPlainString(value) && !value.Any(NeedsEscape))
        {
            return LooksLikeSyntax(value) ? $"'{value.Replace("'", "''", StringComparison.Ordinal)}'" : value;
        }
        return '"' + string.Concat(value.Select(letter => letter switch
        {
            '"' or '\\' => $"\\{letter}",
            '\n' => "\\n",
            '\r' => "\\r",
            '\t' => "\\t",
            _ => NeedsEscape(letter) ? string.Create(CultureInfo.InvariantCulture, $"\\u{(int)letter:X4}") : $"{letter}",
        })) + '"';
    }

    private static bool LooksLikeSyntax(string value) =>
        " #,[]{}&*!|>'\"%@`".Contains(value[0])
            || value is ['-' or '?'] or ['-' or '?', ' ', ..] or ['-', '-', '-', ..] or ['.', '.', '.', ..]
        || value[^1] is ' ' or ':' || value.Contains(": ", StringComparison.Ordinal) || value.Contains(" #", StringComparison.Ordinal);
}
