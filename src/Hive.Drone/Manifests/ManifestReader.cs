using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Objects;
using Hive.Objects.Yaml;

namespace Hive.Drone.Manifests;

/// <summary>The pods of one manifest file, or the reason why it has none.</summary>
public sealed record ManifestResult(ImmutableArray<DesiredPod> Pods, string Problem);

/// <summary>
/// Reads the manifests that a node runs by itself. They are Pods of the Kubernetes API as YAML or
/// JSON, or use a short form: <c>version: v0</c>, then <c>name</c>, <c>namespace</c>,
/// <c>hostNetwork</c>, <c>ip</c> and <c>containers</c>.
/// </summary>
public static class ManifestReader
{
    private const string ShortVersion = "v0";
    private static readonly YamlBounds Bounds = new(Nodes: 100_000, ObjectLimits.Depth, Characters: 1 << 20);

    /// <param name="node">Added to the pods' names, because several nodes may have the same file.</param>
    public static ManifestResult Read(string text, string node) => Read(new UserText(text, IsExact: true), node);

    /// <inheritdoc cref="Read(string, string)"/>
    public static ManifestResult Read(UserText text, string node)
    {
        YamlDocuments read = YamlReader.Read(text, Bounds, lettersAreText: true);
        if (read.Error is { } wrong) return new ManifestResult([], $"line {wrong.Line}, column {wrong.Column}: {wrong.Message}");
        var pods = ImmutableArray.CreateBuilder<DesiredPod>();
        foreach (JsonNode? document in read.Documents)
        {
            if (document is null) continue;
            (DesiredPod? pod, string problem) = ReadOne(document, node);
            if (pod is null) return new ManifestResult([], problem);
            pods.Add(pod);
        }
        return new ManifestResult(pods.ToImmutable(), "");
    }

    private static (DesiredPod? Pod, string Problem) ReadOne(JsonNode document, string node)
    {
        if (document is not JsonObject fields) return (null, "a manifest must be a mapping");
        bool isShort = fields["apiVersion"] is null && Text(fields["version"]) == ShortVersion;
        if (isShort)
        {
            if (Text(fields["ip"]) is { Length: > 0 } address && address != "0.0.0.0")
            {
                return (null, $"ip: {address} is not allowed: the node assigns the address of a pod. Leave it out, or write 0.0.0.0");
            }
            fields = Expand(fields);
        }
        if (Text(fields["apiVersion"]) != "v1" || Text(fields["kind"]) != "Pod")
        {
            return (null, "a manifest must contain a Pod (apiVersion: v1, kind: Pod), or the short form with version: v0");
        }
        byte[] json = HiveJson.WriteNode(fields);
        Decoded<Pod> decoded = HiveJson.Read<Pod>(json, strict: true);
        if (!decoded.Ok) return (null, decoded.Error);
        if (decoded.Problems.Count > 0) return (null, string.Join("; ", decoded.Problems));
        KindDefinition kind = KindCatalog.BuiltIn.Of<Pod>();
        string uid =
            PodUid.StaticPrefix + Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes(node + "\0"), .. json]))[..32];
        var pod = (Pod)kind.PrepareForCreate(Bind(decoded.Value, node, uid));
        if (kind.ValidateCreate(pod) is [var cause, ..]) return (null, $"{cause.Field}: {cause.Message}");
        return (new DesiredPod(new PodUid(uid), pod with { Metadata = pod.Metadata with { Uid = uid } }, Revision.Zero), "");
    }

    private static Pod Bind(Pod pod, string node, string uid) => pod with
    {
        Metadata = pod.Metadata with
        {
            Name = $"{pod.Metadata.Name}-{node}",
            Namespace = pod.Metadata.Namespace.Length > 0 ? pod.Metadata.Namespace : "default",
            Annotations = pod.Metadata.Annotations.With("kubernetes.io/config.source", "file").With("kubernetes.io/config.hash", uid),
        },
        // The pod tolerates all taints, because no other node would run it.
        Spec = pod.Spec with
        {
            NodeName = node,
            Tolerations = [.. pod.Spec.Tolerations, new Toleration
            {
                Operator = TolerationOperator.Exists,
                Effect = TaintEffect.NoExecute,
            }],
        },
    };

    private static JsonObject Expand(JsonObject fields) => new()
    {
        ["apiVersion"] = "v1",
        ["kind"] = "Pod",
        ["metadata"] = new JsonObject { ["name"] = DnsName(Text(fields["name"])), ["namespace"] = DnsName(Text(fields["namespace"])) },
        ["spec"] = new JsonObject
        {
            ["hostNetwork"] = fields["hostNetwork"]?.DeepClone(),
            ["containers"] = fields["containers"]?.DeepClone(),
        },
    };

    /// <summary>
    /// The short form allows any text as a name. Characters that the API does not allow become
    /// hyphens.
    /// </summary>
    private static string DnsName(string text) =>
        new string([.. text.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-')]).Trim('-');

    private static string Text(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : "";
}
