using System.Text.Json;

namespace Hive.Objects;

/// <summary>
/// Finds strings that are valid in JSON's grammar but not valid Unicode: half of a surrogate pair,
/// or bytes that are not UTF-8. Check a document before you keep it as a JSON tree, because the
/// tree reports them only when it is written.
/// </summary>
public static class JsonTexts
{
    /// <summary>
    /// The first invalid string; null if there is none. Other syntax errors are ignored here,
    /// because the JSON reader reports them.
    /// </summary>
    public static string? Problem(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = ObjectLimits.MetadataDepth });
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName) reader.GetString();
            }
            return null;
        }
        catch (InvalidOperationException)
        {
            return "invalid character in string literal: not UTF-8";
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
