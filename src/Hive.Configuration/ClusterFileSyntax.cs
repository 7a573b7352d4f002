using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Configuration;

/// <summary>
/// Compares the text of a cluster file with the keys and types of <see cref="ClusterFile"/>, so that a
/// mistake is told with its line and in the user's words.
/// </summary>
internal sealed partial class ClusterFileSyntax
{
    private static readonly JsonReaderOptions Lenient =
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true, MaxDepth = DeepJson.Depth };

    private readonly string _file;
    private readonly byte[] _text;

    /// <summary>The line of each key and each string. Of those that appear twice, the last one.</summary>
    private readonly Dictionary<string, int> _lines = new(StringComparer.Ordinal);

    /// <exception cref="UsageException">The text has a mistake that cannot be passed over.</exception>
    public ClusterFileSyntax(string file, UserText text)
    {
        (_file, _text) = (file, Encoding.UTF8.GetBytes(text.Text));
        var reader = new Utf8JsonReader(_text, Lenient);
        try
        {
            reader.Read();
            ReadValue(ref reader, ClusterFileJson.Default.ClusterFile, "the file");
            reader.Read();
        }
        catch (JsonException wrong)
        {
            throw new UsageException(At((int)(wrong.LineNumber ?? 0) + 1, "this is not JSON: " + wrong.Message.Split(" LineNumber:")[0]));
        }
        if (_lines.Keys.FirstOrDefault(value => text.Spoils(value)) is { } spoiled)
        {
            throw new UsageException(At(_lines[spoiled],
                $"{UserText.WrongEncoding}. If an earlier release has made a folder \"{spoiled}\", rename that too"));
        }
        if (_lines.Keys.FirstOrDefault(value => value.Contains('\0')) is { } withZero)
        {
            throw new UsageException(At(_lines[withZero], "a text has a zero byte; remove it"));
        }
    }

    /// <summary>Mistakes that earlier releases have passed over, each with its place.</summary>
    public List<string> Ignored { get; } = [];

    /// <summary>The problem with its place, which is the line of the last key or value that it quotes.</summary>
    public string Locate(string problem) =>
        At(Quoted().Matches(problem).Select(match => _lines.GetValueOrDefault(match.Groups[1].Value))
            .LastOrDefault(line => line > 0), problem);

    private void ReadValue(ref Utf8JsonReader reader, JsonTypeInfo type, string what)
    {
        switch (type.Kind, reader.TokenType)
        {
            case (JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary, JsonTokenType.StartObject):
                ReadObject(ref reader, type, what);
                return;
            case (JsonTypeInfoKind.Enumerable, JsonTokenType.StartArray):
                JsonTypeInfo element = type.Options.GetTypeInfo(type.ElementType!);
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray) ReadValue(ref reader, element, $"an entry of {what}");
                return;
            case (JsonTypeInfoKind.None, _) when Fits(ref reader, Nullable.GetUnderlyingType(type.Type) ?? type.Type):
                if (reader.TokenType == JsonTokenType.String) _lines[reader.GetString()!] = LineOf(reader);
                return;
            default:
                throw new UsageException(At(LineOf(reader), $"{what} must be {Expected(type)}"));
        }
    }

    private void ReadObject(ref Utf8JsonReader reader, JsonTypeInfo type, string what)
    {
        int first = LineOf(reader);
        var seen = new HashSet<string>(StringComparer.Ordinal);
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            string key = reader.GetString()!;
            int line = _lines[key] = LineOf(reader);
            if (!seen.Add(key)) Ignored.Add(At(line, $"\"{key}\" is given twice; keep one of them"));
            JsonPropertyInfo? property = type.Properties.FirstOrDefault(known => known.Name == key);
            reader.Read();
            if (type.Kind == JsonTypeInfoKind.Dictionary) ReadValue(ref reader, type.Options.GetTypeInfo(type.ElementType!), $"\"{key}\"");
            else if (property is null) throw new UsageException(At(line, Unknown(key, type)));
            else if (!IsKey(property))
            {
                Ignored.Add(At(line, Unknown(key, type)));
                reader.Skip();
            }
            else if (reader.TokenType != JsonTokenType.Null || !MayBeNull(property))
            {
                ReadValue(ref reader, type.Options.GetTypeInfo(property.PropertyType), $"\"{key}\"");
            }
        }
        if (type.Properties.FirstOrDefault(known => known.IsRequired && !seen.Contains(known.Name)) is { } missing)
        {
            throw new UsageException(At(first, $"{what} needs the key \"{missing.Name}\""));
        }
    }

    /// <summary>False for a property that is computed.</summary>
    private static bool IsKey(JsonPropertyInfo property) => property.Set is not null || property.AssociatedParameter is not null;

    /// <summary>A list or a map that is null is empty.</summary>
    private static bool MayBeNull(JsonPropertyInfo property) =>
        property.IsGetNullable || (property.PropertyType != typeof(string) && !property.PropertyType.IsValueType);

    private static string Unknown(string key, JsonTypeInfo type)
    {
        string[] keys = [.. type.Properties.Where(IsKey).Select(property => property.Name)];
        if (type.Type == typeof(ClusterFile) && SettingTable.Find(key) is not null)
        {
            return $"\"{key}\" is a setting of the running cluster; remove it here, "
                + $"and use {ShellCommand.Cite($"hive config set {key} VALUE")}";
        }
        string? nearest = keys.FirstOrDefault(known => key.Length > 0 && known.StartsWith(key, StringComparison.OrdinalIgnoreCase))
            ?? Spelling.Nearest(key, keys);
        return $"there is no key \"{key}\"; "
            + (nearest is null ? $"the keys are: {string.Join(", ", keys)}" : $"did you mean \"{nearest}\"?");
    }

    private static bool Fits(ref Utf8JsonReader reader, Type type) => reader.TokenType switch
    {
        JsonTokenType.String => type == typeof(string) || (type == typeof(TimeSpan) && WrittenSpan.TryParse(reader.GetString()!, out _)),
        JsonTokenType.Number => type == typeof(int) && reader.TryGetInt32(out _),
        JsonTokenType.True or JsonTokenType.False => type == typeof(bool),
        _ => false,
    };

    private static string Expected(JsonTypeInfo type) => (type.Kind, Nullable.GetUnderlyingType(type.Type) ?? type.Type) switch
    {
        (JsonTypeInfoKind.Enumerable, _) => "a list in [ ]",
        (not JsonTypeInfoKind.None, _) => "an object in { }",
        (_, var plain) when plain == typeof(int) => "a whole number without quotes",
        (_, var plain) when plain == typeof(bool) => "true or false without quotes",
        (_, var plain) when plain == typeof(TimeSpan) => "a duration such as \"90d\" or \"8760h\"",
        _ => "a text in quotes",
    };

    private int LineOf(in Utf8JsonReader reader) => _text.AsSpan(0, (int)reader.TokenStartIndex).Count((byte)'\n') + 1;

    private string At(int line, string problem) =>
        line == 0 ? $"{_file}: {problem}" : string.Create(CultureInfo.InvariantCulture, $"{_file}, line {line}: {problem}");

    [GeneratedRegex("\"([^\"]*)\"")]
    private static partial Regex Quoted();
}

/// <summary>Reads a duration such as <c>90d</c>, or as D.HH:MM:SS. Writes the second form, which all releases read.</summary>
internal sealed class WrittenSpan : JsonConverter<TimeSpan>
{
    public static bool TryParse(string text, out TimeSpan span) =>
        Moment.TrySpan(text, out span) || TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out span);

    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        TryParse(reader.GetString() ?? "", out TimeSpan span) ? span : throw new JsonException("not a duration");

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString("c", CultureInfo.InvariantCulture));
}
