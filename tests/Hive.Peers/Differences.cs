using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Xunit;

namespace Hive.Peers;

/// <summary>Collects the differences between answers. It leaves out what differs in each run, and what controllers write.</summary>
internal sealed partial class Differences
{
    private const int MostShown = 25;
    private static readonly string[] Volatile = ["resourceVersion", "time", "creationTimestamp", "namespace", "generation"];

    private readonly List<string> _found = [];

    /// <summary>False if they differ, also on purpose. Two refusals agree if their codes do.</summary>
    public bool Compare(string request, ApiAnswer kube, ApiAnswer hive)
    {
        // kube-apiserver answers 500 if an applied object does not fit its schema.
        if (kube.Code == 500 && hive.Code is 400 or 422) return true;
        if (hive.Ok ? RefusedOnlyByKubernetes().IsMatch(kube.Ok ? "" : kube.Message) : kube.Ok && RefusedOnlyByHive().IsMatch(hive.Message))
        {
            return false;
        }
        if (!kube.Ok && hive.Warnings.Any(WarningInPlaceOfRefusal().IsMatch)) return false;
        if (hive.Ok && !kube.Ok && RefusesEmptyList(request, kube.Message)) return false;
        if (kube.Code != hive.Code)
        {
            return Add(request, [$"kube {kube.Code} {(kube.Ok ? "" : kube.Message)}", $"hive {hive.Code} {(hive.Ok ? "" : hive.Message)}"]);
        }
        if (!kube.Ok) return true;
        static JsonNode Warned(ApiAnswer answer) =>
            string.Join(", ", answer.Warnings.Where(text => !OwnWarning().IsMatch(text))
                .Where(text => !text.Contains(": dropped, because ", StringComparison.Ordinal))
                .Select(text => text.Split(": ")[0]).Distinct().Order());
        return Add(request, [.. Between(Plain(kube.Body!), Plain(hive.Body!), ""), .. Between(Warned(kube), Warned(hive), "warnings")]);
    }

    public void Compare(string request, JsonNode original, JsonNode ours) => Add(request, [.. Between(Plain(original), Plain(ours), "")]);

    public void MustBeNone() => Assert.True(_found.Count == 0,
        $"{_found.Count} differences with HIVE_PEER_SEED={Seeds.Number}:\n{string.Join('\n', _found.OrderBy(text => text.Length).Take(MostShown))}");

    /// <summary>Kubernetes forbids a few lists even if they are empty. For Hive, an empty list is absent.</summary>
    private static bool RefusesEmptyList(string request, string message)
    {
        Match forbidden = OnlyForbiddenField().Match(message);
        string field = forbidden.Groups["field"].Value;
        string[] emptied = [$"\"{field}\":[]", $".{field}: []"];
        return forbidden.Success && emptied.Any(edit => request.Contains(edit, StringComparison.Ordinal));
    }

    private static JsonObject Plain(JsonNode body)
    {
        JsonObject item = JsonNode.Parse(Allocated().Replace(body.ToJsonString(), ""))!.AsObject();
        item.Remove("status");
        (item["spec"]?["taints"] as JsonArray)?.RemoveAll(taint => $"{taint!["key"]}" == "node.kubernetes.io/not-ready");
        JsonObject metadata = item["metadata"]!.AsObject();
        foreach (string name in Volatile) metadata.Remove(name);
        (metadata["annotations"] as JsonObject)?.Remove("deployment.kubernetes.io/revision");
        if (metadata["annotations"] is JsonObject { Count: 0 }) metadata.Remove("annotations");
        // Only Hive runs controllers here. That of Deployments is the first to write an annotation.
        if ($"{item["kind"]}" == "Deployment" && metadata["managedFields"] is JsonArray owners)
        {
            owners.RemoveAll(entry => $"{entry!["manager"]}" == "kube-controller-manager");
            foreach (JsonNode? entry in owners) (entry!["fieldsV1"]!["f:metadata"]?["f:annotations"] as JsonObject)?.Remove(".");
        }
        metadata["managedFields"] = new JsonObject((metadata["managedFields"] as JsonArray ?? [])
            .Select(entry => KeyValuePair.Create($"{entry!["manager"]}/{entry["operation"]}", Present(entry["fieldsV1"]!, item)))
            .Where(entry => entry.Value is not null));
        return item;
    }

    /// <summary>The owned fields without those that are null or an empty list. Null if none is left.</summary>
    private static JsonNode? Present(JsonNode fields, JsonNode? value)
    {
        if (value is null or JsonArray { Count: 0 }) return null;
        if (value is not JsonObject map || fields.AsObject().Count == 0) return fields.DeepClone();
        var present = new JsonObject(fields.AsObject()
            .Select(pair => KeyValuePair.Create(pair.Key, pair.Key == "." ? new JsonObject() : Present(pair.Value!, map[pair.Key[2..]])))
            .Where(pair => pair.Value is not null));
        return present.Count == 0 ? null : present;
    }

    /// <summary>A null and an empty list count as absent.</summary>
    public static IEnumerable<string> Between(JsonNode? original, JsonNode? ours, string path) => (original, ours) switch
    {
        (null or JsonArray { Count: 0 }, null or JsonArray { Count: 0 }) => [],
        (JsonObject left, JsonObject right) => left.Select(pair => pair.Key).Union(right.Select(pair => pair.Key))
            .SelectMany(name => Between(left[name], right[name], $"{path}.{name}")),
        (JsonArray left, JsonArray right) when left.Count == right.Count =>
            left.Zip(right).SelectMany(pair => Between(pair.First, pair.Second, path + "[]")),
        _ => JsonNode.DeepEquals(original, ours) ? [] : [$"{path}: original {original?.ToJsonString()}, hive {ours?.ToJsonString()}"],
    };

    [GeneratedRegex(@"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<=clusterIPs?"":\[?"")10\.[\d.]+"
        + @"|(?<=kube-api-access-)\w{5}|(?<=[nN]odePort"":3)\d{4}|(?<=by-)(hive|kubectl)")]
    private static partial Regex Allocated();

    /// <summary>Kubernetes makes an emptied object null, and then refuses the result.</summary>
    [GeneratedRegex("""Invalid value: "null": \S+ in body must be of type object""")]
    private static partial Regex RefusedOnlyByKubernetes();

    [GeneratedRegex(@"^EndpointSlice\S+ \S+ is invalid: ports\[\d+\]\.port:|is invalid: webhooks\[\d+\]\.clientConfig\.service\.name")]
    private static partial Regex RefusedOnlyByHive();

    /// <summary>Advice that only Hive gives.</summary>
    [GeneratedRegex(" pods are requested, but | has its own restartPolicy ")]
    private static partial Regex OwnWarning();

    /// <summary>Earlier releases accepted these mistakes, so Hive only warns.</summary>
    [GeneratedRegex("because Kubernetes would refuse|finds its target only with an API group")]
    private static partial Regex WarningInPlaceOfRefusal();

    [GeneratedRegex(@"is invalid: \w\S*\.(?<field>\w+): Forbidden: ")]
    private static partial Regex OnlyForbiddenField();

    private bool Add(string request, string[] lines)
    {
        if (lines.Length > 0) _found.Add($"{request}\n    {string.Join("\n    ", lines.Take(5))}");
        return lines.Length == 0;
    }
}
