using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>Reads the hosts that an Ingress or an HTTPRoute names, for its paths and for its certificates.</summary>
internal static class RouteHosts
{
    /// <summary>Stands for a rule or a certificate without a host.</summary>
    public const string All = "";

    public static bool IsOfGatewayApi(HiveObject item) =>
        item.ApiVersion.StartsWith("gateway.networking.k8s.io/", StringComparison.Ordinal);

    public static IEnumerable<string> Of(HiveObject? item) => Named(item).Select(host => host.TrimEnd('.').ToLowerInvariant()).Distinct();

    private static IEnumerable<string> Named(HiveObject? item) => item switch
    {
        Ingress { Spec: var spec } => spec.Rules.Select(rule => rule.Host)
            .Concat(spec.Tls.SelectMany(tls => tls.Hosts.DefaultIfEmpty(All)))
            .Concat(spec.DefaultBackend is null ? [] : [All]),
        CustomObject { Kind: "HTTPRoute" } when IsOfGatewayApi(item) =>
            ListOf(item, "hostnames").Select(host => $"{host}").DefaultIfEmpty(All),
        _ => [],
    };

    private static JsonArray ListOf(HiveObject item, string field) =>
        item is CustomObject && HiveJson.ToNode(item)["spec"] is JsonObject spec && spec[field] is JsonArray list ? list : [];
}
