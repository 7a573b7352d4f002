using System.Text.Json;

namespace Hive.Scenarios;

/// <summary>The last version of an object that a watch has shown.</summary>
internal sealed record SeenObject(string Kind, JsonElement Value)
{
    public string Name { get; } = Value.Text("metadata", "name");

    public string Uid => Value.Text("metadata", "uid");

    public string Phase => Value.Text("status", "phase");

    public bool IsTerminating => Value.Text("metadata", "deletionTimestamp").Length > 0;

    public bool HasEnded => Phase is "Succeeded" or "Failed";

    public bool IsReady => Value.Entries("status", "conditions").Any(one => one.Text("type") == "Ready" && one.Text("status") == "True");

    /// <summary>Null until the facts are needed.</summary>
    public List<string>? Facts { get; set; }
}

internal static class JsonPaths
{
    /// <summary>The value at a path as text. Empty if there is none.</summary>
    public static string Text(this JsonElement value, params ReadOnlySpan<string> path) => At(value, path).ToString();

    public static JsonElement[] Entries(this JsonElement value, params ReadOnlySpan<string> path) =>
        At(value, path) is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [];

    private static JsonElement At(JsonElement value, ReadOnlySpan<string> path)
    {
        foreach (string name in path)
        {
            if (value.ValueKind != JsonValueKind.Object || !value.TryGetProperty(name, out JsonElement inner)) return default;
            value = inner;
        }
        return value;
    }
}
