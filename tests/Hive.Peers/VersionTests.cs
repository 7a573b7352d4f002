using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Xunit;

namespace Hive.Peers;

/// <summary>Lists what kube-apiserver has and Hive lacks. For a new version of Kubernetes, the failures are the work to do.</summary>
[Collection(nameof(Servers))]
public sealed class VersionTests(Servers servers)
{
    [Fact]
    public Task Hive_has_every_field() => MustLackNothingAsync("/openapi/v2", document =>
        from type in document["definitions"]!.AsObject()
        // Hive does not list the answers of discovery and watches.
        where !type.Key.Contains(".meta.v1.API", StringComparison.Ordinal)
        where type.Key.Split('.')[^1] is not ("GroupVersionForDiscovery" or "ServerAddressByClientCIDR" or "Info" or "WatchEvent")
        from field in type.Value!["properties"] as JsonObject ?? []
        select $"{type.Key}.{field.Key}");

    [Fact]
    public Task Hive_has_every_resource_with_its_verbs() => MustLackNothingAsync("/openapi/v2", document =>
        from path in document["paths"]!.AsObject()
        where !path.Key.EndsWith("/proxy/{path}", StringComparison.Ordinal) && !path.Key.Contains("/watch/", StringComparison.Ordinal)
        from method in path.Value!.AsObject()
        where method.Key is not ("head" or "options")
        where method.Value is JsonObject operation && operation.ContainsKey("x-kubernetes-action")
        select $"{method.Key} {path.Key}");

    [Fact]
    public Task Hive_has_every_field_of_the_version() =>
        MustLackNothingAsync("/version", version => version.AsObject().Select(field => field.Key));

    [Fact]
    public async Task The_same_features_are_on()
    {
        string metrics = await KubectlAsync(servers.KubeConfig, "get", "--raw", "/metrics");
        string[] enabled =
        [
            .. from line in metrics.Split('\n')
               where line.StartsWith("kubernetes_feature_enabled{", StringComparison.Ordinal) && line.EndsWith('1')
               select line.Split('"')[1],
        ];
        // A feature of the node that has no field does not concern kube-apiserver.
        IEnumerable<Objects.ApiFeature> comparable = Objects.ApiFeatures.All
            .Except(Objects.KubeletFeatures.All.Where(feature => feature.Fields.Count == 0))
            .Where(feature => feature.Since <= PeerGates.Minor || metrics.Contains($"\"{feature.Name}\"", StringComparison.Ordinal));
        Assert.All(comparable, feature => Assert.Equal(enabled.Contains(feature.Name), feature.IsOn));
    }

    [Theory]
    [InlineData("pod", "fieldsV1\t<FieldsV1>")]
    [InlineData("customresourcedefinition", "default\t<JSON>")]
    [InlineData("deviceclass", "parameters\t<RawExtension>")]
    public async Task Kubectl_explains_raw_json(string kind, string line)
    {
        Assert.Contains(line, await KubectlAsync(servers.KubeConfig, "explain", kind, "--recursive"), StringComparison.Ordinal);
        Assert.Contains(line, await KubectlAsync(servers.Cluster.Kubeconfig, "explain", kind, "--recursive"), StringComparison.Ordinal);
    }

    private async Task<string> KubectlAsync(string config, params string[] words) =>
        (await servers.Cluster.KubectlOfAsync(Servers.Program("kubectl"), null, [.. words, $"--kubeconfig={config}"])).Must().Output;

    private async Task MustLackNothingAsync(string path, Func<JsonNode, IEnumerable<string>> parts)
    {
        (ApiAnswer kube, ApiAnswer hive) = await servers.AskAsync(HttpMethod.Get, path, null);
        Assert.NotEmpty(parts(kube.Body!));
        IEnumerable<string> wanted =
            parts(kube.Body!).Select(part => part.Replace(PeerGates.PolicyVersion, "v1", StringComparison.Ordinal));
        string[] lacking = [.. wanted.Except(parts(hive.Body!))];
        Assert.True(lacking.Length == 0, $"Hive lacks {lacking.Length}:\n{string.Join('\n', lacking)}");
    }
}
