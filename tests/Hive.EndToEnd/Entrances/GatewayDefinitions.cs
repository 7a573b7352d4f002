using Hive.Objects;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Entrances;

/// <summary>The kinds of Gateway API without schemas. <c>HIVE_GATEWAY_DEFINITIONS</c> may name a file with the real definitions.</summary>
internal static class GatewayDefinitions
{
    public static async Task InstallAsync(SiteCluster cluster)
    {
        string own = Path.Combine(cluster.Folder, "definitions.yaml");
        await File.WriteAllTextAsync(own, DefinitionOf("GatewayClass", GatewayApi.Classes) + DefinitionOf("Gateway", GatewayApi.Gateways)
            + DefinitionOf("HTTPRoute", GatewayApi.Routes) + DefinitionOf("ReferenceGrant", GatewayApi.Grants)
            + DefinitionOf("SecurityPolicy", "securitypolicies", "gateway.envoyproxy.io"));
        await cluster.KubectlAsync("apply", "--server-side", "-f", Environment.GetEnvironmentVariable("HIVE_GATEWAY_DEFINITIONS") ?? own);
        await cluster.KubectlAsync("wait", "--for=condition=Established", "--timeout=2m", "crd", "--all");
    }

    private static string DefinitionOf(string kind, string plural, string group = GatewayApi.Group) => $$$"""
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: {{{plural}}}.{{{group}}}, annotations: {api-approved.kubernetes.io: unapproved}}
        spec:
          group: {{{group}}}
          scope: {{{(plural == GatewayApi.Classes ? "Cluster" : "Namespaced")}}}
          names: {kind: {{{kind}}}, plural: {{{plural}}} }
          versions:
            - {name: v1, served: true, storage: true, subresources: {status: {}},
               schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}} }
        ---

        """;
}
