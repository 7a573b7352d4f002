using System.Text.Json.Nodes;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>
/// Converts the result of a mutation to JSON. Size and depth are limited here, because a cheap
/// expression can use one large value many times.
/// </summary>
internal sealed class MutationJson
{
    /// <summary>What a value counts besides its text.</summary>
    private const int ValueBytes = 16;

    private long _bytes;

    /// <summary>The first problem. The result is then incomplete.</summary>
    public string? Problem { get; private set; }

    public JsonNode? Write(object? value) => Write(value, typeName: null, depth: 0);

    /// <param name="typeName">The type that an object literal must have at this place. Null for any.</param>
    private JsonNode? Write(object? value, string? typeName, int depth)
    {
        _bytes += ValueBytes + ((value as string)?.Length ?? (value as CelBytes)?.Memory.Length ?? 0);
        if (_bytes > ObjectLimits.JsonPatchCopiedBytes) return Fail("the result is too large");
        if (depth > ObjectLimits.Depth) return Fail($"the result is nested more than {ObjectLimits.Depth} deep");
        return value switch
        {
            null => null,
            bool flag => JsonValue.Create(flag),
            long number => JsonValue.Create(number),
            ulong number => JsonValue.Create(number),
            double number when double.IsFinite(number) => JsonValue.Create(number),
            string text => JsonValue.Create(text),
            CelBytes bytes => JsonValue.Create(Convert.ToBase64String(bytes.Memory.Span)),
            CelTimestamp or CelDuration => JsonValue.Create(value.ToString()),
            CelOptional { HasValue: true } optional => Write(optional.Value, typeName, depth + 1),
            CelMessage message when message.Type != MutationTypes.Operation => WriteObject(message, typeName, depth),
            CelMap map => WriteFields(map, _ => typeName, depth),
            IReadOnlyList<object?> list => WriteItems(list, typeName, depth),
            CelError error => Fail(error.Message),
            _ => Fail("the result has a value that JSON cannot hold; convert it with string()"),
        };
    }

    private JsonNode? WriteObject(CelMessage message, string? typeName, int depth)
    {
        string name = message.Type.Name;
        if (typeName is null || typeName == name) return WriteFields(message, field => $"{name}.{field}", depth);
        return Fail($"type mismatch: unexpected type name \"{name}\", expected \"{typeName}\"");
    }

    private JsonNode? WriteFields(CelMap map, Func<string, string?> typeNameOf, int depth)
    {
        var fields = new JsonObject();
        foreach (object? key in map.Keys.TakeWhile(_ => Problem is null))
        {
            if (key is not string name) return Fail("the keys of a map must be strings");
            _bytes += name.Length;
            if (map.TryGet(name, out object? value)) fields[name] = Write(value, typeNameOf(name), depth + 1);
        }
        return fields;
    }

    private JsonArray WriteItems(IReadOnlyList<object?> list, string? typeName, int depth) =>
        new([.. list.TakeWhile(_ => Problem is null).Select(item => Write(item, typeName, depth + 1))]);

    private JsonNode? Fail(string problem)
    {
        Problem ??= problem;
        return null;
    }
}
