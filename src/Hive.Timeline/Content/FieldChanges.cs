using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Timeline;

/// <summary>Finds the fields in which two JSON values differ.</summary>
public sealed class FieldChanges
{
    /// <summary>Fields that identify an item of a list, in the order in which they are tried.</summary>
    private static readonly string[] Keys = ["name", "mountPath", "containerPort", "port", "host", "path", "key", "type"];

    private readonly WorkBudget _request;
    private readonly WorkBudget _listing = new(ComparisonBudget.MaxSteps, ComparisonBudget.MaxPathLength);
    private readonly List<FieldChange> _listed = [];

    /// <summary>The parts of the present path. They are joined only for a change that is listed.</summary>
    private readonly List<string> _path = [];

    private int _found;

    private FieldChanges(WorkBudget request) => _request = request;

    /// <summary>
    /// The changes of what users set in an object. The values of a Secret are hidden, and the copy
    /// that <c>kubectl apply</c> keeps in an annotation is left out.
    /// </summary>
    public static IReadOnlyList<FieldChange> OfObject(JsonObject before, JsonObject after, WorkBudget? budget = null)
    {
        budget?.Charge(ComparisonBudget.ValueSteps * (CountAnnotations(before) + CountAnnotations(after)));
        (JsonObject left, JsonObject right) = ObjectContent.Shown(ObjectContent.Of(before), ObjectContent.Of(after));
        foreach (JsonObject metadata in new[] { left, right }.Select(side => side["metadata"]).OfType<JsonObject>())
        {
            if (metadata["annotations"] is not JsonObject annotations) continue;
            annotations.Remove(Objects.LastApplied.Annotation);
            if (annotations.Count == 0) metadata.Remove("annotations");
        }
        return Between(left, right, budget);
    }

    /// <summary>
    /// The items of a list are matched by their names if they have any, and by their positions
    /// otherwise. Changes beyond the <see cref="ComparisonBudget"/> are counted in one last item.
    /// </summary>
    public static IReadOnlyList<FieldChange> Between(JsonNode? before, JsonNode? after, WorkBudget? budget = null)
    {
        var run = new FieldChanges(budget ?? new WorkBudget());
        run.Compare("", before, after);
        int omitted = run._found - run._listed.Count;
        if (omitted > 0) run._listed.Add(FieldChange.More(omitted));
        return run._listed;
    }

    private static int CountAnnotations(JsonObject value) => (value["metadata"]?["annotations"] as JsonObject)?.Count ?? 0;

    private void Compare(string part, JsonNode? before, JsonNode? after)
    {
        _request.Charge(ComparisonBudget.ValueSteps);
        _path.Add(part);
        int found = _found;
        bool isAlike = (before, after) switch
        {
            (JsonObject left, JsonObject right) => CompareFields(left, right),
            (JsonArray from, JsonArray to) => CompareLists(from, to),
            _ => JsonNode.DeepEquals(before, after),
        };
        // Lists that differ only in their order, and all other values, are one change.
        if (!isAlike && _found == found) Add(before, after);
        _path.RemoveAt(_path.Count - 1);
    }

    private void Add(JsonNode? before, JsonNode? after)
    {
        _found++;
        if (_listed.Count >= ComparisonBudget.MaxChanges || _listing.IsSpent || _request.IsSpent) return;
        string path = string.Concat(_path);
        var change = new FieldChange(path.Length == 0 ? "." : path, before?.DeepClone(), after?.DeepClone());
        long steps = change.Steps;
        _listing.Charge(steps, path.Length);
        _request.Charge(steps, path.Length);
        _listed.Add(change);
    }

    /// <summary>Returns whether both have the same keys.</summary>
    private bool CompareFields(JsonObject left, JsonObject right)
    {
        string[] names = [.. left.Select(field => field.Key).Union(right.Select(field => field.Key)).Order(StringComparer.Ordinal)];
        foreach (string name in names) Compare($".{name}", left[name], right[name]);
        return names.Length == left.Count && names.Length == right.Count;
    }

    /// <summary>Returns whether each item has its counterpart at the same position.</summary>
    private bool CompareLists(JsonArray from, JsonArray to)
    {
        foreach (string key in Keys)
        {
            if (ByKey(from, key) is not { } left || ByKey(to, key) is not { } right) continue;
            // One port that got another number is a changed field, not a removed and an added item.
            if (key != "name" && from.Count == to.Count) break;
            foreach (string name in left.Keys.Union(right.Keys))
            {
                Compare($"[{name}]", left.GetValueOrDefault(name), right.GetValueOrDefault(name));
            }
            return left.Keys.SequenceEqual(right.Keys);
        }
        if (from.Count != to.Count) return false;
        for (int at = 0; at < from.Count; at++) Compare($"[{at}]", from[at], to[at]);
        return true;
    }

    /// <summary>Null unless each item has its own value of the key.</summary>
    private static OrderedDictionary<string, JsonNode?>? ByKey(JsonArray items, string key)
    {
        var named = new OrderedDictionary<string, JsonNode?>(StringComparer.Ordinal);
        return items.All(item => (item as JsonObject)?[key] is JsonValue name && named.TryAdd(name.ToString(), item)) ? named : null;
    }
}
