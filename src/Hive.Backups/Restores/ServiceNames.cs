using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Text.Unicode;
using Hive.Transfer.Copying;

namespace Hive.Backups.Restores;

/// <summary>
/// Rewrites names such as <c>db.shop.svc</c> for the copy of a namespace. Charts often spell them out, and the copy
/// would then write to the database of its original. Pure.
/// </summary>
internal sealed partial class ServiceNames(HashSet<string> services, string from, string to)
{
    /// <summary>The fields whose texts a program reads as its configuration.</summary>
    private static readonly string[] Settings = ["value", "command", "args", "externalName", "host", "searches"];

    /// <summary>Returns true if the object has changed.</summary>
    public bool Rewrite(SavedObject item)
    {
        bool hasChanged = false;
        foreach (JsonValue value in SettingsOf(item).ToArray())
        {
            string text = (string)value!;
            string next = item.Type == "Secret" ? RewriteEncoded(text) : Rewrite(text);
            if (next == text) continue;
            if (value.Parent is JsonArray list) list[value.GetElementIndex()] = next;
            else value.Parent![value.GetPropertyName()] = next;
            hasChanged = true;
        }
        return hasChanged;
    }

    /// <summary>Finds what no rule can tell from another word, such as <c>-hdb.shop</c> or <c>$(HOST).shop</c>.</summary>
    public bool MayNameOriginal(SavedObject item) =>
        HostsOf(item).Any(host => host.EndsWith($".{from}", StringComparison.OrdinalIgnoreCase));

    /// <summary>The words of an object's configuration that may be names or IPv4 addresses.</summary>
    public static IEnumerable<string> HostsOf(SavedObject item) => SettingsOf(item)
        .Select(value => item.Type == "Secret" ? Encoding.UTF8.GetString(Convert.FromBase64String((string)value!)) : (string)value!)
        .SelectMany(text => HostName().Matches(text))
        .Select(host => host.Value);

    private static IEnumerable<JsonValue> SettingsOf(SavedObject item) => item.Type is "Secret" or "ConfigMap"
        ? TextsOf(item.Json["data"], counts: true)
        : TextsOf(item.Json["spec"], counts: item.IsCustom);

    private static IEnumerable<JsonValue> TextsOf(JsonNode? node, bool counts) => node switch
    {
        JsonObject map => map.SelectMany(field => TextsOf(field.Value, counts || Settings.Contains(field.Key))),
        JsonArray list => list.SelectMany(item => TextsOf(item, counts)),
        JsonValue value when counts && value.TryGetValue(out string? _) => [value],
        _ => [],
    };

    private string RewriteEncoded(string encoded)
    {
        byte[] bytes = Convert.FromBase64String(encoded);
        return Utf8.IsValid(bytes) ? Convert.ToBase64String(Encoding.UTF8.GetBytes(Rewrite(Encoding.UTF8.GetString(bytes)))) : encoded;
    }

    private string Rewrite(string text) => HostName().Replace(text, host =>
    {
        string[] labels = host.Value.Split('.'), lower = host.Value.ToLowerInvariant().Split('.');
        for (int at = 0; at < labels.Length; at++)
        {
            bool isFull = lower.ElementAtOrDefault(at + 1) == "svc";
            bool isShort = at > 0 && at == labels.Length - 1 && services.Contains(lower[at - 1].TrimStart('-'));
            if (lower[at] == from && (isFull || isShort)) labels[at] = to;
        }
        return string.Join('.', labels);
    });

    [GeneratedRegex(@"[\w.-]+")]
    private static partial Regex HostName();
}
