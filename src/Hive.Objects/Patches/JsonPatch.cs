using System.Globalization;
using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>
/// JSON Patch (RFC 6902): a list of operations. Either all of them are applied or none. As in
/// Kubernetes, a missing value or last key counts as null, and a negative index counts from the end.
/// </summary>
public sealed class JsonPatch
{
    /// <summary>The start of the error of a failed <c>test</c>.</summary>
    internal const string FailedTest = "testing path";

    private readonly long _mostCopied;
    private JsonNode? _root;
    private long _copiedBytes;
    private long _steps;

    private JsonPatch(JsonNode? root, long mostCopied) => (_root, _mostCopied) = (root, mostCopied);

    public static PatchOutcome Apply(JsonObject document, ReadOnlyMemory<byte> patch) => Apply(document, patch, long.MaxValue);

    /// <param name="mostCopied">A lower limit than <see cref="ObjectLimits.JsonPatchCopiedBytes"/>.</param>
    public static PatchOutcome Apply(JsonObject document, ReadOnlyMemory<byte> patch, long mostCopied) =>
        PatchOutcome.Run(document, patch, (target, parsed) =>
        {
            // Go writes null for a list that was never filled.
            if (parsed is null) return target;
            if (parsed is not JsonArray operations)
            {
                var found = parsed.GetValueKind().ToString().ToLowerInvariant();
                throw new PatchException(PatchFailure.Malformed, $"json: cannot unmarshal {found} into Go value of type jsonpatch.Patch");
            }
            if (operations.Count > ObjectLimits.JsonPatchOperations)
            {
                throw new PatchException(PatchFailure.Malformed,
                    $"The allowed maximum operations in a JSON patch is {ObjectLimits.JsonPatchOperations}, got {operations.Count}");
            }
            var run = new JsonPatch(target, Math.Min(mostCopied, ObjectLimits.JsonPatchCopiedBytes));
            foreach (var operation in operations) run.Apply(operation as JsonObject ?? throw Bad("an operation must be an object"));
            return run._root;
        });

    private void Apply(JsonObject operation)
    {
        var path = Pointer(operation, "path");
        switch (Text(operation, "op"))
        {
            case "add":
                Add(path, Value(operation));
                break;
            case "remove":
                Remove(path);
                break;
            case "replace":
                Replace(path, Value(operation));
                break;
            case "move":
                var from = Pointer(operation, "from");
                if (path.Length > from.Length && path.AsSpan(0, from.Length).SequenceEqual(from))
                {
                    throw Fails("a value cannot be moved into itself");
                }
                Add(path, Remove(from));
                break;
            case "copy":
                Add(path, Copy(GetOrNull(Pointer(operation, "from"))));
                break;
            case "test":
                if (JsonNode.DeepEquals(GetOrNull(path), Value(operation))) break;
                throw Fails($"{FailedTest} {Text(operation, "path")} failed");
            case var other:
                throw Bad($"unexpected kind: {other}");
        }
    }

    private void Add(string[] path, JsonNode? value)
    {
        CheckDepth(path, value);
        if (path.Length == 0)
        {
            _root = value;
            return;
        }
        var last = path[^1];
        switch (Get(path[..^1]))
        {
            case JsonObject parent:
                parent[last] = value;
                break;
            case JsonArray parent:
                var at = last == "-" ? parent.Count : Index(last, parent.Count);
                Step(parent.Count - at);
                parent.Insert(at, value);
                break;
            default:
                throw Missing("add", path);
        }
    }

    private void Replace(string[] path, JsonNode? value)
    {
        CheckDepth(path, value);
        // Kubernetes also replaces a key that is missing, unlike RFC 6902.
        if (path.Length == 0) _root = value;
        else if (Get(path[..^1]) is JsonObject parent) parent[path[^1]] = value;
        else if (Get(path[..^1]) is JsonArray list) list[Index(path[^1], list.Count - 1)] = value;
        else throw Missing("replace", path);
    }

    private JsonNode? Remove(string[] path)
    {
        var removed = Get(path);
        if (path.Length == 0) _root = null;
        else if (Get(path[..^1]) is JsonObject parent)
        {
            Step(parent.Count);
            parent.Remove(path[^1]);
        }
        else if (Get(path[..^1]) is JsonArray list)
        {
            var at = Index(path[^1], list.Count - 1);
            Step(list.Count - at);
            list.RemoveAt(at);
        }
        return removed;
    }

    private JsonNode? GetOrNull(string[] path) => path.Length > 0 && Get(path[..^1]) is JsonObject parent ? parent[path[^1]] : Get(path);

    private JsonNode? Get(string[] path)
    {
        var node = _root;
        foreach (var part in path)
        {
            switch (node)
            {
                case JsonObject parent when parent.TryGetPropertyValue(part, out var child):
                    node = child;
                    break;
                case JsonArray list:
                    node = list[Index(part, list.Count - 1)];
                    break;
                default:
                    throw Missing("get", path);
            }
        }
        return node;
    }

    private JsonNode? Copy(JsonNode? value)
    {
        _copiedBytes += Size(value);
        if (_copiedBytes <= _mostCopied) return value?.DeepClone();
        throw Fails($"Unable to complete the copy, the accumulated size increase of copy is {_copiedBytes}, exceeding the limit {_mostCopied}");
    }

    /// <summary>The size of the value as JSON, without counting escapes.</summary>
    private long Size(JsonNode? node)
    {
        Step(1);
        return node switch
        {
            JsonObject map => 2 + map.Sum(pair => pair.Key.Length + 4 + Size(pair.Value)),
            JsonArray list => 2 + list.Sum(item => 1 + Size(item)),
            JsonValue value => value.TryGetValue<string>(out var text) ? text.Length + 2 : value.ToJsonString().Length,
            _ => 4,
        };
    }

    private void CheckDepth(string[] path, JsonNode? value)
    {
        if (path.Length + Height(value) > ObjectLimits.Depth)
        {
            throw Fails($"the result would be nested more than {ObjectLimits.Depth} deep");
        }
    }

    private int Height(JsonNode? node)
    {
        Step(1);
        return node switch
        {
            JsonObject map => 1 + map.Select(pair => Height(pair.Value)).DefaultIfEmpty().Max(),
            JsonArray list => 1 + list.Select(Height).DefaultIfEmpty().Max(),
            _ => 0,
        };
    }

    private void Step(long elements)
    {
        _steps += elements;
        if (_steps > ObjectLimits.JsonPatchSteps)
        {
            throw Fails("the patch takes too many steps: it removes or moves too much within large lists or maps");
        }
    }

    /// <param name="most">The last valid position, which -1 stands for.</param>
    private static int Index(string part, int most)
    {
        var isNumber = int.TryParse(part, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var index);
        if (index < 0) index += most + 1;
        return isNumber && index >= 0 && index <= most ? index : throw Fails($"Unable to access invalid index: {part}");
    }

    private static string[] Pointer(JsonObject operation, string name)
    {
        var text = Text(operation, name);
        if (text.Length == 0) return [];
        if (text[0] != '/') throw Bad($"\"{text}\" is no JSON pointer");
        return [.. text[1..].Split('/')
            .Select(part => part.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal))];
    }

    private static string Text(JsonObject operation, string name) =>
        operation[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : throw Bad($"an operation has no \"{name}\"");

    private static JsonNode? Value(JsonObject operation) => operation["value"]?.DeepClone();

    private static PatchException Bad(string message) => new(PatchFailure.Malformed, $"error decoding patch: {message}");

    private static PatchException Fails(string message) => new(PatchFailure.DoesNotApply, message);

    private static PatchException Missing(string what, string[] path) =>
        Fails($"{what} operation does not apply: doc is missing path: \"/{string.Join('/', path)}\": missing value");
}
