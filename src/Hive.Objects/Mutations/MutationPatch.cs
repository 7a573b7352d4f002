using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>Applies the result of a mutation's expression to a document.</summary>
public static class MutationPatch
{
    /// <param name="result">A list of <c>JSONPatch</c>, an <c>Object</c>, or an error.</param>
    public static PatchOutcome Apply(JsonObject document, TypeSchema schema, object? result)
    {
        var json = new MutationJson();
        JsonNode? patch = json.Write(result);
        if (json.Problem is { } problem) return PatchOutcome.Malformed(problem);
        return patch switch
        {
            JsonArray operations => ApplyOperations(document, operations),
            JsonObject fields => Merge(document, schema, fields),
            _ => PatchOutcome.Malformed("the result is neither an Object nor a list of JSONPatch"),
        };
    }

    /// <summary>A failed <c>test</c> is a condition here: the document stays as it is.</summary>
    private static PatchOutcome ApplyOperations(JsonObject document, JsonArray operations)
    {
        PatchOutcome outcome = JsonPatch.Apply(document, HiveJson.WriteNode(operations));
        if (outcome.Ok) return outcome;
        bool isFailedTest = outcome.Error.StartsWith(JsonPatch.FailedTest, StringComparison.Ordinal);
        return isFailedTest ? PatchOutcome.Of(document) : PatchOutcome.DoesNotApply($"JSON Patch: {outcome.Error}");
    }

    private static PatchOutcome Merge(JsonObject document, TypeSchema schema, JsonObject fields)
    {
        fields.Remove("apiVersion");
        fields.Remove("kind");
        var root = Place.Root(schema);
        string? problem = AppliedDocument.Problem(fields, schema) ?? MergeProblems(fields, root, "").FirstOrDefault();
        if (problem is not null) return PatchOutcome.DoesNotApply($"error applying patch: {problem}");
        return PatchOutcome.Of(ApplyMerge.Merge(document.DeepClone(), fields, root));
    }

    /// <summary>Finds values that would replace the user's whole value.</summary>
    private static IEnumerable<string> MergeProblems(JsonNode? value, Place place, string path)
    {
        if (value is not (JsonObject or JsonArray)) return [];
        if (!place.Divides(value)) return [$"may not mutate atomic arrays, maps or structs: {path}; use a JSONPatch"];
        if (value is JsonObject map)
        {
            return map.Where(field => place.Declares(field.Key))
                .SelectMany(field => MergeProblems(field.Value, place.Property(field.Key), $"{path}.{field.Key}"));
        }
        return value.AsArray().SelectMany((item, index) => MergeProblems(item, place.Item(), $"{path}[{index}]"));
    }
}
