using System.Globalization;
using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>Reads a part of a custom resource. It never throws, because the user chooses the schema.</summary>
public readonly record struct SpecReader(JsonNode? Node)
{
    public SpecReader this[string field] => new((Node as JsonObject)?[field]);

    public static SpecReader Of(CustomObject value) => new(value["spec"]);

    public bool Has(string field) => this[field].Node is not null;

    public string? Text(string field) => (this[field].Node as JsonValue)?.ToString();

    public int? Number(string field) =>
        int.TryParse(Text(field), NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;

    public IEnumerable<SpecReader> Items(string field) => (this[field].Node as JsonArray ?? []).Select(item => new SpecReader(item));

    public IEnumerable<string> Texts(string field) => Items(field).Select(item => $"{item.Node}");

    /// <summary>Finds a field with content that is none of these. Returns null if there is none.</summary>
    public string? FindUnknown(params string[] known) => (Node as JsonObject ?? [])
        .Where(field => field.Value is not (null or JsonObject { Count: 0 } or JsonArray { Count: 0 }))
        .Select(field => field.Key)
        .FirstOrDefault(name => !known.Contains(name));
}
