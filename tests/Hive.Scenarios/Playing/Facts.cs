using System.Text.Json;
using System.Text.RegularExpressions;

namespace Hive.Scenarios;

/// <summary>
/// Turns the objects of one scenario into lines that are equal in every run. Identifiers, times,
/// addresses and random endings are masked. Hashes are numbered in the order of their appearance.
/// </summary>
internal sealed partial class Facts
{
    private readonly Dictionary<string, string> _hashes = [];
    private readonly Dictionary<string, int> _hashesOfOwners = [];

    /// <summary>Numbers the hash or the minute at the end of an object's name. Returns false if there is no new one.</summary>
    public bool Learn(string kind, string name)
    {
        if (kind is not ("ReplicaSet" or "ControllerRevision" or "Job")) return false;
        if (Hashed().Match(name) is not { Success: true } match) return false;
        string owner = match.Groups[1].Value, hash = match.Groups[2].Value;
        if (_hashes.ContainsKey(hash)) return false;
        _hashesOfOwners[owner] = _hashesOfOwners.GetValueOrDefault(owner) + 1;
        _hashes[hash] = $"h{_hashesOfOwners[owner]}";
        return true;
    }

    public string Mask(string text) => text.Length < 6 ? text : Varying().Replace(text, match =>
        match.Groups["hash"].Success ? _hashes.GetValueOrDefault(match.Value, match.Value)
        : match.Groups["space"].Success ? "$ns" : "*");

    public List<string> Of(string kind, JsonElement item)
    {
        var facts = new List<string>();
        Add(facts, "", item, item.Text("metadata", "generation"));
        // kubectl compares these bytes to find the revision of a template.
        if (kind == "ControllerRevision") facts.Add($"bytes {Scenario.DigestOf(Mask(item.Text("data")))}");
        return facts;
    }

    private void Add(List<string> facts, string path, JsonElement value, string generation)
    {
        if (path is "kind" or "apiVersion" or "metadata.name" or "metadata.namespace" or "metadata.generation") return;
        if (path == "status.containerStatuses") return;
        if (path == "metadata.managedFields") facts.AddRange(value.EnumerateArray().SelectMany(Owned));
        else if (value.ValueKind == JsonValueKind.Array)
        {
            facts.AddRange(value.EnumerateArray().Select(entry => $"{path}[] {Print("", entry, generation)}"));
        }
        else if (value.ValueKind == JsonValueKind.Object && Fields(value).Any())
        {
            foreach (JsonProperty field in Fields(value))
            {
                Add(facts, path.Length == 0 ? field.Name : $"{path}.{Mask(field.Name)}", field.Value, generation);
            }
        }
        else facts.Add($"{path} {Print(path[(path.LastIndexOf('.') + 1)..], value, generation)}");
    }

    private string Print(string name, JsonElement value, string generation)
    {
        if (value.ValueKind == JsonValueKind.Object)
        {
            return $"{{{Sorted(Fields(value).Select(field => $"{Mask(field.Name)}:{Print(field.Name, field.Value, generation)}"))}}}";
        }
        if (value.ValueKind == JsonValueKind.Array)
        {
            IEnumerable<string> entries = value.EnumerateArray().Select(entry => Print("", entry, generation));
            return $"[{(name is "args" or "command" ? string.Join(',', entries) : Sorted(entries))}]";
        }
        string text = value.ToString();
        if (name == "observedGeneration") return text == generation ? "current" : "earlier";
        if (name is "schedule" or "nodePort" or "healthCheckNodePort" or "crt" or "token" or "certificate") return "*";
        return text.Length == 0 ? "\"\"" : Mask(text).ReplaceLineEndings(" ");
    }

    /// <summary>One fact for each field of the second level, such as <c>spec.replicas</c>.</summary>
    private IEnumerable<string> Owned(JsonElement entry)
    {
        if (entry.Text("manager") == ScriptedNodes.Manager) return [];
        string owner = $"owner {entry.Text("manager")} {entry.Text("operation")}/{entry.Text("subresource")}".TrimEnd('/');
        return from top in entry.GetProperty("fieldsV1").EnumerateObject()
               from field in top.Value.EnumerateObject().Select(field => $".{FieldSet(field)}").DefaultIfEmpty("")
               select $"{owner} {top.Name[2..]}{field}";
    }

    private string FieldSet(JsonProperty field)
    {
        string name = field.Name == "." ? "." : Mask(field.Name[2..]).Replace("\"", "", StringComparison.Ordinal);
        return field.Value.GetPropertyCount() == 0 ? name : $"{name}({Sorted(field.Value.EnumerateObject().Select(FieldSet))})";
    }

    private static IEnumerable<JsonProperty> Fields(JsonElement map) => map.EnumerateObject().Where(field =>
        field.Value.ValueKind != JsonValueKind.Null && !field.NameEquals("message") && !field.NameEquals("resourceVersion"));

    private static string Sorted(IEnumerable<string> parts) => string.Join(',', parts.Order(StringComparer.Ordinal));

    [GeneratedRegex("^(.+)-([bcdfghjklmnpqrstvwxz0-9]{6,10})$")]
    private static partial Regex Hashed();

    [GeneratedRegex(@"\b(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{64}|\d{4}-\d\d-\d\dT[\d:.]+Z|10\.\d+\.\d+\.\d+"
        + @"|(?<space>case\d{4})|(?<hash>[bcdfghjklmnpqrstvwxz0-9]{6,10})|(?<=-)[bcdfghjklmnpqrstvwxz0-9]{5})\b")]
    private static partial Regex Varying();
}
