using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Xunit;

namespace Hive.Peers;

/// <summary>Compares the controllers that work for the whole cluster, so that no scenario can show them.</summary>
public sealed class HousekeepingTests(Servers servers) : IClassFixture<Servers>
{
    private const string Secrets = "/api/v1/namespaces/kube-system/secrets";
    private const string Past = "2020-01-01T00:00:00Z", Future = "2200-01-01T00:00:00Z";

    [Theory]
    [InlineData("/api/v1/namespaces/default/services/kubernetes")]
    [InlineData("/apis/networking.k8s.io/v1/servicecidrs/kubernetes")]
    [InlineData("/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical")]
    [InlineData("/apis/scheduling.k8s.io/v1/priorityclasses/system-cluster-critical")]
    public async Task Own_object_of_the_cluster_is_the_same(string path)
    {
        await Poll.UntilAsync(async () => await servers.AskAsync(HttpMethod.Get, path, null) is ({ Ok: true }, { Ok: true }), path);

        var (kube, hive) = await servers.AskAsync(HttpMethod.Get, path, null);

        Assert.Empty(Differences.Between(Content(kube), Content(hive), ""));
    }

    [Fact]
    public async Task Same_join_tokens_are_deleted()
    {
        string[] kept = [await TokenAsync("aaaaaa", Future), await TokenAsync("bbbbbb", null), await TokenAsync("cccccc", Past, "Opaque")];
        string[] deleted = [await TokenAsync("yyyyyy", Past), await TokenAsync("zzzzzz", "tomorrow")];

        servers.StartControllers("--controllers=*,tokencleaner");

        foreach (string path in deleted)
        {
            await Poll.UntilAsync(async () => (await servers.Kube.GetAsync(path, default)).Code == 404, $"Kubernetes deletes {path}");
            await Poll.UntilAsync(async () => (await servers.Hive.GetAsync(path, default)).Code == 404, $"Hive deletes {path}");
        }
        foreach (string path in kept) await SendAsync(HttpMethod.Get, path, null);
    }

    /// <summary>Without the server's own port, and without texts for people.</summary>
    private static JsonObject Content(ApiAnswer answer)
    {
        JsonObject item = answer.Body!.AsObject();
        item["metadata"] = item["metadata"]!["labels"]?.DeepClone();
        item.Remove("description");
        item.Remove("status");
        item["spec"]?["ports"]?[0]!.AsObject().Remove("targetPort");
        return item;
    }

    private async Task<string> TokenAsync(string id, string? expiration, string type = "bootstrap.kubernetes.io/token")
    {
        var data = new JsonObject { ["token-id"] = id, ["token-secret"] = "0123456789abcdef" };
        if (expiration is not null) data["expiration"] = expiration;
        await SendAsync(HttpMethod.Post, Secrets,
            $$"""{"metadata": {"name": "bootstrap-token-{{id}}"}, "type": "{{type}}", "stringData": {{data}} }""");
        return $"{Secrets}/bootstrap-token-{id}";
    }

    private async Task SendAsync(HttpMethod method, string path, string? body)
    {
        var (kube, hive) = await servers.AskAsync(method, path, body is null ? null : JsonNode.Parse(body));
        Assert.True(kube.Ok && hive.Ok, $"{path}: Kubernetes {kube.Code} {kube.Message}, Hive {hive.Code} {hive.Message}");
    }
}
