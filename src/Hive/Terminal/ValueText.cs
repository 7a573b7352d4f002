using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Terminal;

/// <summary>
/// Prints keys and values as text if possible, otherwise as base64 with a note. Binary data is
/// never printed directly.
/// </summary>
internal static class ValueText
{
    /// <summary>Maximum length of a table cell. Longer ones are truncated.</summary>
    private const int CellLength = 80;

    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static string Of(byte[] bytes) => TryText(bytes) ?? $"base64:{Convert.ToBase64String(bytes)}";

    /// <summary>Like <see cref="Of"/>, but any valid UTF-8 counts as text.</summary>
    public static string Lossless(byte[] bytes) => System.Text.Unicode.Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : Of(bytes);

    /// <summary>One line that fits into a column.</summary>
    public static string Cell(byte[] bytes)
    {
        string text = Of(bytes).ReplaceLineEndings("\\n").Replace("\t", "\\t", StringComparison.Ordinal);
        return text.Length <= CellLength
            ? text
            : string.Create(CultureInfo.InvariantCulture, $"{text[..(CellLength - 3)]}... ({bytes.Length} bytes)");
    }

    /// <summary>
    /// For JSON: uses the field name for text, and the name with the suffix Base64 for other
    /// values.
    /// </summary>
    public static void Put(JsonObject into, string name, byte[] bytes)
    {
        if (TryText(bytes) is { } text) into[name] = text;
        else into[name + "Base64"] = Convert.ToBase64String(bytes);
    }

    /// <summary>The value as a JSON object or list. Null if it is neither.</summary>
    public static JsonNode? Json(byte[] bytes)
    {
        if (bytes.Length == 0 || bytes[0] is not ((byte)'{' or (byte)'[')) return null;
        try
        {
            return DeepJson.Parse(bytes);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string? TryText(byte[] bytes)
    {
        try
        {
            string text = Strict.GetString(bytes);
            return text.Any(c => char.IsControl(c) && c is not ('\n' or '\r' or '\t')) ? null : text;
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
