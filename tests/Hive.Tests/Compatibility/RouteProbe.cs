using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.TestKit;

namespace Hive.Tests.Compatibility;

/// <summary>
/// Asks a running cluster which routes it has. A route is a line of port, method and path, such as
/// <c>api GET /version</c>. The ports are <c>api</c>, <c>etcd</c> and <c>drone</c>.
/// </summary>
internal sealed partial class RouteProbe(TestCluster cluster) : IDisposable
{
    /// <summary>How the servers answer a path that they do not have, unlike an object that does not exist.</summary>
    private static readonly string[] Unknown =
        ["\"paths\":", "could not find the requested resource", "404 page not found", "Not Found\n", "this drone has no path"];

    private readonly HttpClient _administrator = Client(Certificate(cluster, "admin")), _queen = Client(Certificate(cluster, "queen-1"));

    public void Dispose()
    {
        _administrator.Dispose();
        _queen.Dispose();
    }

    public async Task<bool> ExistsAsync(string route)
    {
        string[] words = route.Split(' ');
        (string port, string method, string path) = (words[0], words[1], words[2]);
        bool isGrpc = method == "gRPC", isGateway = port == "etcd" && method == "POST";
        // A call of the etcd API is made so that it is refused after its method was found, because some would never end.
        using var request = new HttpRequestMessage(isGrpc ? HttpMethod.Post : isGateway ? HttpMethod.Get : new(method), Url(port, path));
        if (request.Method != HttpMethod.Get) request.Content = new StringContent("{}", null, "application/json");
        if (isGrpc)
        {
            (request.Version, request.Content!.Headers.ContentType) = (HttpVersion.Version20, new("application/grpc"));
            request.Headers.Add("grpc-timeout", "never");
        }
        using HttpResponseMessage answer = await (port == "drone" ? _queen : _administrator).SendAsync(request);
        string text = await answer.Content.ReadAsStringAsync();
        if (isGrpc)
        {
            HttpHeaders status = answer.Headers.Contains("grpc-message") ? answer.Headers : answer.TrailingHeaders;
            return status.GetValues("grpc-message").Single().Contains("grpc-timeout", StringComparison.Ordinal);
        }
        return answer.StatusCode switch
        {
            HttpStatusCode.MethodNotAllowed => isGateway,
            HttpStatusCode.NotFound => !Unknown.Any(words => text.Contains(words, StringComparison.Ordinal)),
            HttpStatusCode.Unauthorized => throw new InvalidOperationException($"{route} does not accept the test's certificate: {text}"),
            _ => true,
        };
    }

    /// <summary>
    /// Routes that may be new: those that the queen names at <c>/</c> and in its metrics, and the
    /// gateway's paths in the etcd server's assembly. <see cref="AccessTableTests"/> demands Hive's other routes.
    /// </summary>
    public async Task<IEnumerable<string>> CandidatesAsync()
    {
        string metrics = await _administrator.GetStringAsync(Url("etcd", "/metrics"));
        return
        [
            .. (await GetAsync("/"))["paths"]!.AsArray().Select(path => $"api GET {path}"),
            .. metrics.Split('\n').Where(line => line.StartsWith("grpc_server_started_total{", StringComparison.Ordinal))
                .Select(line => $"etcd gRPC /{Label(line, "grpc_service")}/{Label(line, "grpc_method")}"),
            .. Literals.Of(typeof(Hive.Etcd.EtcdServer).Assembly).Where(text => GatewayPath().IsMatch(text))
                .Select(path => $"etcd POST {path}"),
        ];
    }

    /// <summary>The verbs and short names of all Kubernetes resources, from discovery.</summary>
    public async Task<List<string>> ResourcesAsync()
    {
        var lines = new List<string>();
        IEnumerable<string> groups = (await GetAsync("/apis"))["groups"]!.AsArray()
            .SelectMany(group => group!["versions"]!.AsArray()).Select(version => $"/apis/{version!["groupVersion"]}");
        foreach (string group in groups.Prepend("/api/v1"))
        {
            foreach (JsonNode? resource in (await GetAsync(group))["resources"]!.AsArray())
            {
                lines.AddRange(resource!["verbs"]!.AsArray().Select(verb => $"{group}/{resource["name"]} {verb}"));
                lines.AddRange((resource["shortNames"]?.AsArray() ?? []).Select(name => $"{group}/{resource["name"]} is called {name}"));
            }
        }
        return lines;
    }

    private async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await _administrator.GetStringAsync(Url("api", path)))!;

    private Uri Url(string port, string path) => Url(cluster, port, path);

    public static Uri Url(TestCluster cluster, string port, string path) =>
        new($"https://{(port == "drone" ? cluster.Description["drones"]![0]!["listen"] : cluster.Description["queens"]![0]![port])}{path}");

    private static string Label(string sample, string name) => sample.Split($"{name}=\"")[1].Split('"')[0];

    public static X509Certificate2 Certificate(TestCluster cluster, string name) =>
        X509Certificate2.CreateFromPemFile(Path.Combine(cluster.Pki, name + ".crt"), Path.Combine(cluster.Pki, name + ".key"));

    public static HttpClient Client(X509Certificate2? certificate)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false };
        if (certificate is not null) handler.SslOptions.ClientCertificates = [certificate];
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => shown is not null;
        return new HttpClient(handler);
    }

    [GeneratedRegex("^/v3(/[a-z-]+)+$")]
    private static partial Regex GatewayPath();
}
