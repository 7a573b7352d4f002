using System.Buffers.Text;
using System.Text.Json.Nodes;

namespace Hive.Objects;

/// <summary>An object that a policy names.</summary>
/// <param name="Section">A listener of a Gateway. Empty for the whole object.</param>
public sealed record PolicyTarget(string Kind, string Namespace, string Name, string Section = "")
{
    /// <summary>The labels of the object, for policies that select their targets.</summary>
    public StringMap Labels { get; init; } = StringMap.Empty;

    /// <summary>The query by which a policy selects objects of this kind. The name is then empty. Null for one object.</summary>
    public SpecReader? Selector { get; init; }

    /// <summary>Stands for the target in <see cref="IngressState.Policies"/>.</summary>
    public string Mark => GatewayApi.MarkOf(Kind, Namespace, Name, Section);

    /// <summary>Stands for all objects of a namespace.</summary>
    public static PolicyTarget AllOf(string space) => new("", space, "");
}

/// <summary>One target of one policy object, as <see cref="IngressState.Policies"/> has it.</summary>
/// <param name="Version">Changes with the policy's spec.</param>
/// <param name="Selector">As JSON in Base64Url, or empty. Drones judge it, so that a new route is closed at once.</param>
public sealed record PolicyEntry(string TargetMark, string Kind, string Version, string Selector = "")
{
    public static PolicyEntry Of(PolicyTarget target, CustomObject policy)
    {
        string selector = target.Selector?.Node is { } node ? Base64Url.EncodeToString(HiveJson.WriteNode(node)) : "";
        return new(target.Mark, policy.Kind, GatewayApi.MarkOf(policy), selector);
    }

    /// <summary>Beyond about this length, each of the largest namespaces gets one entry, which closes all of its routes.</summary>
    public static IEnumerable<string> Write(ILookup<string, PolicyEntry> byNamespace, int mostCharacters)
    {
        static long LengthOf(IEnumerable<PolicyEntry> entries) => entries.Distinct().Sum(entry => (long)entry.ToString().Length);

        long used = 0;
        foreach (IGrouping<string, PolicyEntry> entries in byNamespace.OrderBy(LengthOf))
        {
            used += LengthOf(entries);
            PolicyEntry forAll = new(PolicyTarget.AllOf(entries.Key).Mark, entries.First().Kind, Version: "");
            IEnumerable<PolicyEntry> kept = used <= mostCharacters ? entries.Distinct() : [forAll];
            foreach (PolicyEntry entry in kept) yield return entry.ToString();
        }
    }

    /// <summary>Reads the form of <see cref="ToString"/>. Returns null if the text is malformed.</summary>
    public static PolicyEntry? Read(string text) =>
        text.Split('=') is [var mark, var kind, var version, var selector] ? new(mark, kind, version, selector) : null;

    /// <summary>A selector that cannot be read selects all objects.</summary>
    public bool Selects(StringMap labels)
    {
        LabelSelector? read = Base64Url.IsValid(Selector) ? HiveJson.Read<LabelSelector>(Base64Url.DecodeFromChars(Selector)).Value : null;
        return read is null || !LabelQuery.TryCompile(read, out LabelQuery? query) || query.Matches(labels);
    }

    public override string ToString() => $"{TargetMark}={Kind}={Version}={Selector}";
}

/// <summary>
/// Reads the policy objects of other proxies, such as Envoy's SecurityPolicy. Hive carries none of them out.
/// It judges by their words whether they protect their targets, as it does with annotations.
/// </summary>
public static class RoutePolicies
{
    private const string Label = "gateway.networking.k8s.io/policy";

    private static readonly string[] TargetFields = ["targetRef", "targetRefs", "targetSelectors"];

    /// <summary>These fields and all below them protect nothing.</summary>
    private static readonly string[] HarmlessFields = [.. TargetFields, "cors", "accessLog", "telemetry", "clientIPDetection"];

    private static readonly string[] WordsOfKinds = ["access", "auth", "backendtls", "extension", "patch", "ratelimit", "secur", "snippet"];

    private static readonly string[] WordsOfFields =
    [
        "allowlist", "apikey", "auth", "clientvalidation", "deny", "extproc", "iprestriction", "jwt", "lua", "mtls", "oidc", "plugin",
        "ratelimit", "rbac", "waf", "wasm", "whitelist",
    ];

    /// <summary>Not all proxies give their definitions the label.</summary>
    public static bool IsDefinedBy(CustomResourceDefinition definition) =>
        definition.Metadata.Labels.ContainsKey(Label) || definition.Spec.Names.Kind.EndsWith("Policy", StringComparison.Ordinal);

    public static bool HasTargets(CustomObject value) => TargetFields.Any(SpecReader.Of(value).Has);

    /// <summary>True if the policy names a target outside its own namespace. Another namespace must not be able to close a route.</summary>
    public static bool HasForeignTarget(CustomObject policy)
    {
        var spec = SpecReader.Of(policy);
        IEnumerable<SpecReader> references = spec.Items("targetRefs").Append(spec["targetRef"]);
        return references.Any(one => (one.Text("namespace") ?? policy.Namespace) != policy.Namespace);
    }

    public static bool Protects(CustomObject policy)
    {
        string[] fields = [.. FieldsOf(policy["spec"])];
        return fields.Length > 0 && (HasWord(policy.Kind, WordsOfKinds) || fields.Any(field => HasWord(field, WordsOfFields)));
    }

    /// <summary>Returns the Gateways, HTTPRoutes and Services of its own namespace that a policy names or selects.</summary>
    public static IEnumerable<PolicyTarget> TargetsOf(CustomObject policy)
    {
        var spec = SpecReader.Of(policy);
        foreach (SpecReader reference in spec.Items("targetRefs").Append(spec["targetRef"]))
        {
            string? kind = reference.Text("kind");
            bool isElsewhere = (reference.Text("namespace") ?? policy.Namespace) != policy.Namespace;
            if (kind is not ("Gateway" or "HTTPRoute" or "Service") || isElsewhere) continue;
            string section = kind == "Gateway" ? reference.Text("sectionName") ?? "" : "";
            yield return new PolicyTarget(kind, policy.Namespace, reference.Text("name") ?? "", section);
        }
        foreach (SpecReader selector in spec.Items("targetSelectors").Where(one => one.Text("kind") is "Gateway" or "HTTPRoute"))
        {
            yield return new PolicyTarget(selector.Text("kind")!, policy.Namespace, "") { Selector = selector };
        }
    }

    private static bool HasWord(string name, string[] words) => words.Any(word => name.Contains(word, StringComparison.OrdinalIgnoreCase));

    private static IEnumerable<string> FieldsOf(JsonNode? node) => node switch
    {
        JsonArray items => items.SelectMany(FieldsOf),
        JsonObject fields => fields.Where(one => !HarmlessFields.Contains(one.Key)).SelectMany(one => FieldsOf(one.Value).Append(one.Key)),
        _ => [],
    };
}
