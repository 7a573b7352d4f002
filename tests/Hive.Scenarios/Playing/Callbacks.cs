using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Hive.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Hive.Scenarios;

/// <summary>The server that a cluster calls: the recording webhook, and the APIs of resource metrics and external metrics.</summary>
internal sealed class Callbacks(WebApplication server, string authority, Func<string, Scene?> sceneOf) : IAsyncDisposable
{
    private volatile bool _wasAsked;

    public bool WasAsked => _wasAsked;

    public static async Task<Callbacks> StartAsync(TestCluster cluster, Func<string, Scene?> sceneOf)
    {
        string queen = Path.Combine(cluster.Pki, cluster.Queens[0]);
        var certificate = X509Certificate2.CreateFromPemFile($"{queen}.crt", $"{queen}.key");
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel =>
        {
            // A busy machine must not make a call fail.
            (kestrel.Limits.MinRequestBodyDataRate, kestrel.Limits.MinResponseDataRate) = (null, null);
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate, https => https.HandshakeTimeout = Poll.Limit));
        });
        WebApplication server = builder.Build();
        var callbacks = new Callbacks(server, Convert.ToBase64String(await File.ReadAllBytesAsync($"{cluster.Pki}/ca.crt")), sceneOf);
        server.Run(callbacks.ServeAsync);
        await server.StartAsync();
        return callbacks;
    }

    public string FillIn(string json) => json
        .Replace("$routine", Stage.RoutineRequests, StringComparison.Ordinal)
        .Replace("$url", server.Urls.First(), StringComparison.Ordinal)
        .Replace("\"$port\"", $"{new Uri(server.Urls.First()).Port}", StringComparison.Ordinal)
        .Replace("$authority", authority, StringComparison.Ordinal);

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body);
        string? answer = $"{context.Request.Path}".Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["admit"] => Admit(await body.ReadToEndAsync(context.RequestAborted)),
            ["apis", var group, var version] => $$"""
                {"kind":"APIResourceList","apiVersion":"v1","groupVersion":"{{group}}/{{version}}",
                 "resources":[{"name":"pods","singularName":"","namespaced":true,"kind":"PodMetrics","verbs":["get"]}]}
                """,
            ["apis", "metrics.k8s.io", _, _, var space, "pods"] when sceneOf(space) is { } scene => PodMetrics(scene),
            ["apis", "external.metrics.k8s.io", _, _, var space, var name] when sceneOf(space) is { } scene => ExternalMetric(scene, name),
            _ => null,
        };
        context.Response.StatusCode = answer is null ? 404 : 200;
        context.Response.ContentType = "application/json";
        await context.Response.WriteAsync(answer ?? "", context.RequestAborted);
    }

    private string Admit(string review)
    {
        _wasAsked = true;
        JsonElement request = JsonElement.Parse(review).GetProperty("request");
        bool isAllowed = request.Text("name") == Stage.SharedNode || (sceneOf(review)?.Admit(request) ?? true);
        string verdict = isAllowed ? "true" : """false,"status":{"code":403,"message":"the scenario refuses this"}""";
        return $$$"""
            {"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview",
             "response":{"uid":"{{{request.Text("uid")}}}","allowed":{{{verdict}}}}}
            """;
    }

    private static string PodMetrics(Scene scene)
    {
        var resources = scene.Metrics.Where(one => one.Key is "cpu" or "memory");
        string usage = string.Join(',', resources.Select(one => $"\"{one.Key}\":\"{one.Value}\""));
        IEnumerable<string> items = scene.Find("Pod").Where(pod => pod.Phase == "Running" && usage.Length > 0).Select(pod => $$"""
            {"metadata":{"name":"{{pod.Name}}","namespace":"{{scene.Namespace}}"},"timestamp":"{{ScriptedNodes.Ago(default)}}",
             "window":"1s","containers":[{"name":"main","usage":{ {{usage}} } }]}
            """);
        return $$"""{"kind":"PodMetricsList","apiVersion":"metrics.k8s.io/v1beta1","items":[{{string.Join(',', items)}}]}""";
    }

    private static string? ExternalMetric(Scene scene, string name) => !scene.Metrics.TryGetValue(name, out string? value) ? null : $$"""
        {"kind":"ExternalMetricValueList","apiVersion":"external.metrics.k8s.io/v1beta1",
         "items":[{"metricName":"{{name}}","timestamp":"{{ScriptedNodes.Ago(default)}}","value":"{{value}}"}]}
        """;
}
