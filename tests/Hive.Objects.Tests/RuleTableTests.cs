using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Objects.Yaml;
using Xunit;

namespace Hive.Objects.Tests;

/// <summary>
/// Runs the cases in <c>testdata/rules</c>. Their verdicts are those of kube-apiserver 1.34.3. A
/// line that starts with a space continues the one before. There are three sorts of lines:
/// <c>object YAML</c> sets the valid object for the following cases. <c>at a.0.b</c> chooses a part
/// of it. <c>create|update|status PATCH => RESULT</c> writes it with a merge patch of that part.
/// RESULT is <c>ok</c>, <c>refuses FIELD</c>, <c>warns START</c>, <c>has YAML</c>, or
/// <c>drops FIELD</c>, for which only Hive warns. A field that
/// starts with a dot, and the YAML, are relative to the part.
/// </summary>
public sealed partial class RuleTableTests
{
    private static readonly Time Now = new(1_800_000_000);

    [Theory]
    [InlineData("pods")]
    [InlineData("workloads")]
    [InlineData("network")]
    [InlineData("storage")]
    [InlineData("cluster")]
    [InlineData("features")]
    public void Writes_get_the_answers_of_kubernetes(string table)
    {
        var wrong = new List<string>();
        JsonNode valid = new JsonObject();
        string[] part = [];
        var cases = 0;
        foreach (var line in LineEnd().Split(TestData.Text($"rules/{table}.txt")).Where(line => line.Length > 0))
        {
            var (verb, rest) = Split(line, " ");
            if (verb == "object") valid = Merge(Yaml("{metadata: {name: a}}"), Yaml(rest))!;
            else if (verb == "at") part = rest.Split('.', StringSplitOptions.RemoveEmptyEntries);
            else
            {
                cases++;
                if (Difference(verb, valid, part, rest) is { } found) wrong.Add($"{valid["kind"]}: {line}\n    got {found}");
            }
        }
        Assert.True(cases > 0 && wrong.Count == 0, string.Join('\n', wrong));
    }

    private static string? Difference(string verb, JsonNode valid, string[] part, string text)
    {
        var (patch, result) = Split(text, " => ");
        Assert.True(KindCatalog.BuiltIn.TryFindKind((string)valid["apiVersion"]!, (string)valid["kind"]!, out var kind));
        var current = verb == "create" ? null : ObjectLifecycle.Create(kind, Read(kind, valid), "uid", Now);
        var submitted = Read(kind, Patched(current is null ? valid : HiveJson.ToNode(current), part, Yaml(patch)));
        var subresource = verb == "status" ? verb : "";
        var written = current is null
            ? ObjectLifecycle.Create(kind, submitted, "uid", Now)
            : ObjectLifecycle.Update(kind, submitted, current, subresource);
        var errors = ObjectLifecycle.Validate(kind, written, current, subresource);
        string[] warnings = [.. kind.WarningsOf(written), .. kind.WarningsOfChange(written, current)];
        var stored = part.Aggregate<string, JsonNode?>(HiveJson.ToNode(written), Child);

        var (sort, detail) = Split(result, " ");
        if (detail.StartsWith('.')) detail = string.Concat(part.Select(step => IsIndex(step) ? $"[{step}]" : $".{step}"))[1..] + detail;
        var agrees = sort == "refuses" ? errors.Any(error => error.Field == detail) : errors.Count == 0 && sort switch
        {
            "warns" => warnings.Any(warning => warning.StartsWith(detail, StringComparison.Ordinal)),
            "drops" => kind.WarningsOfDropped(submitted, current).Any(text => text.StartsWith($"{detail}: ", StringComparison.Ordinal))
                && !kind.WarningsOfDropped(written, null).Any(),
            "has" => Contains(stored, Yaml(detail)),
            _ => sort == "ok" && warnings.Length == 0,
        };
        if (agrees) return null;
        return errors.Count > 0 ? FieldErrors.Describe(errors) : $"[{string.Join("; ", warnings)}] {stored?.ToJsonString()}";
    }

    private static HiveObject Read(KindDefinition kind, JsonNode document)
    {
        var read = kind.Read(HiveJson.WriteNode(document), BodyFormat.Json, strict: true);
        Assert.True(read.Ok, read.Error);
        Assert.Empty(read.Problems);
        return read.Value with { Metadata = read.Value.Metadata with { Namespace = kind.Namespaced ? "default" : "" } };
    }

    private static JsonNode Patched(JsonNode? document, string[] part, JsonNode patch)
    {
        if (part is not [var step, .. var below]) return Merge(document, patch)!;
        var copy = document?.DeepClone() ?? new JsonObject();
        var changed = Patched(Child(copy, step), below, patch);
        if (IsIndex(step)) copy[int.Parse(step, CultureInfo.InvariantCulture)] = changed;
        else copy[step] = changed;
        return copy;
    }

    private static JsonObject? Merge(JsonNode? document, JsonNode patch) =>
        MergePatch.Apply(document?.DeepClone().AsObject() ?? [], HiveJson.WriteNode(patch)).Value;

    private static bool Contains(JsonNode? found, JsonNode? wanted) => wanted switch
    {
        JsonObject fields => fields.All(field => Contains(found?[field.Key], field.Value)),
        JsonArray items => found is JsonArray list && list.Count == items.Count && list.Zip(items, Contains).All(agrees => agrees),
        _ => found?.ToJsonString() == wanted?.ToJsonString(),
    };

    private static JsonNode? Child(JsonNode? node, string step) =>
        IsIndex(step) ? node?[int.Parse(step, CultureInfo.InvariantCulture)] : node?[step];

    private static bool IsIndex(string step) => char.IsAsciiDigit(step[0]);

    private static JsonNode Yaml(string text) =>
        YamlReader.Read(text, new YamlBounds(Nodes: 1000, Depth: 32, Characters: 10_000)).Documents[0]!;

    private static (string First, string Others) Split(string text, string separator) =>
        text.Split(separator, 2) is [var first, var others] ? (first, others) : (text, "");

    [GeneratedRegex(@"\n(?! )")]
    private static partial Regex LineEnd();
}
