using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Kubernetes;
using Hive.TestKit;

namespace Hive.Benchmarks.History;

/// <summary>What the benchmarks of the past and of the timeline share.</summary>
internal static class BenchmarkCluster
{
    public const string Maps = "/api/v1/namespaces/default/configmaps";

    /// <summary>Starts the queens. The result owns the cluster.</summary>
    public static async Task<ApiTarget> StartAsync(TestCluster cluster, string name)
    {
        try
        {
            await cluster.StartAllAsync();
            await cluster.Client.UntilExistsAsync($"{ClusterApi.Core}/serviceaccounts/default");
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
        var certificate = X509Certificate2.CreateFromPemFile(cluster.Profile.CertificateFile!, cluster.Profile.KeyFile);
        return new ApiTarget(name, [.. cluster.Queens.Select(cluster.Api)], certificate, [.. cluster.Queens.Select(cluster.ProcessId)],
            cluster);
    }

    /// <summary>Creates or replaces a ConfigMap.</summary>
    public static async Task<string> WriteAsync(HttpClient client, string name, string value, bool isNew, CancellationToken cancellation)
    {
        using var body = new StringContent(
            $$$"""{"metadata":{"name":"{{{name}}}"},"data":{"value":"{{{value}}}"}}""", Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = await (isNew
            ? client.PostAsync(new Uri(Maps, UriKind.Relative), body, cancellation)
            : client.PutAsync(new Uri($"{Maps}/{name}", UriKind.Relative), body, cancellation));
        string text = await answer.Content.ReadAsStringAsync(cancellation);
        return answer.IsSuccessStatusCode ? text : throw new InvalidOperationException($"{name} was not written: {text}");
    }

    public static async Task<JsonNode> GetAsync(HttpClient client, string path, CancellationToken cancellation) =>
        JsonNode.Parse(await client.GetStringAsync(new Uri(path, UriKind.Relative), cancellation))!;
}
