using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;
using Hive.Primitives;

namespace Hive.Commands.Moving;

/// <summary>
/// The connection to the cluster that is imported. It can only send GET, so an import cannot change that cluster. Hive's own client
/// does not serve here, because it accepts only queens.
/// </summary>
internal sealed class OldCluster : IDisposable
{
    private const int Attempts = 4;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(15), RequestTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private static readonly string[] Honoured =
        [.. KubeconfigReader.Honoured, "insecure-skip-tls-verify", "tls-server-name", "proxy-url", "exec"];

    private readonly HttpClient _http;

    private OldCluster(string server, HttpClient http) => (Server, _http) = (server, http);

    public string Server { get; }

    /// <param name="context">Null: the current one.</param>
    /// <exception cref="UsageException">The kubeconfig cannot be used.</exception>
    public static async Task<OldCluster> OpenAsync(string kubeconfig, string? context, CancellationToken cancellation)
    {
        if (!File.Exists(kubeconfig)) throw new UsageException($"the kubeconfig {kubeconfig} does not exist");
        try
        {
            var (connection, cluster, user) = new KubeconfigReader([kubeconfig]).Open(context, Honoured, "--from-context");
            ClientProfile profile = user["exec"] is JsonObject plugin
                ? await CredentialPlugin.RunAsync(plugin, kubeconfig, cluster, connection.Profile, cancellation)
                : connection.Profile;
            return new OldCluster(profile.Queens[0] + connection.Prefix, Connect(profile, cluster));
        }
        catch (Exception wrong) when (wrong is CryptographicException or FormatException or ArgumentException or IOException)
        {
            throw new UsageException($"{kubeconfig} cannot be used: {wrong.Message}");
        }
    }

    /// <summary>Repeats the request if the server is busy or the connection broke.</summary>
    public async Task<ApiAnswer> GetAsync(string path, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            var (answer, mayPass) = await TryAsync(path, cancellation);
            if (!mayPass || attempt == Attempts) return answer;
            await Task.Delay(Pause * attempt, cancellation);
        }
    }

    public void Dispose() => _http.Dispose();

    private static HttpClient Connect(ClientProfile profile, JsonObject cluster)
    {
        bool trustsAll = $"{cluster["insecure-skip-tls-verify"]}" == "true";
        var handler = new OutsideHandler(trustsAll ? null : ForeignTrust.OfBundle(profile.ReadAuthority()));
        handler.Sockets.SslOptions.ClientCertificateContext = CertificateOf(profile);
        handler.Sockets.ConnectTimeout = ConnectTimeout;
        handler.Sockets.AutomaticDecompression = DecompressionMethods.GZip;
        if ($"{cluster["proxy-url"]}" is { Length: > 0 } address)
        {
            string proxy = new Uri(address).AbsoluteUri;
            handler.Sockets.Proxy = new ProxyRules(proxy, proxy, exceptions: null);
        }
        var http = new HttpClient(handler) { Timeout = RequestTimeout };
        http.DefaultRequestHeaders.Accept.Add(new(KubernetesClient.Json));
        http.DefaultRequestHeaders.UserAgent.Add(new ProductInfoHeaderValue("hive-import", HiveVersion.Text));
        if (profile.ReadToken() is { } token) http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        // The handshake takes the server's name from this header.
        if ($"{cluster["tls-server-name"]}" is { Length: > 0 } name) http.DefaultRequestHeaders.Host = name;
        return http;
    }

    private static SslStreamCertificateContext? CertificateOf(ClientProfile profile)
    {
        if (profile.ReadCertificate() is not { } certificates || profile.ReadKey() is not { } key) return null;
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(certificates);
        return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificates, key), chain, offline: true);
    }

    private async Task<(ApiAnswer Answer, bool MayPass)> TryAsync(string path, CancellationToken cancellation)
    {
        // With another fate, the message would speak of queens.
        static ApiAnswer Failed(int code, string problem) => new(code, null, Fate.Answered, problem);
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri(Server + path), cancellation);
            byte[] body = await response.Content.ReadAsByteArrayAsync(cancellation);
            int code = (int)response.StatusCode;
            JsonObject? json = Parse(body);
            ApiAnswer answer = json is not null ? new(code, json, Fate.Answered, "")
                : response.IsSuccessStatusCode ? Failed(0, "the answer is not from a Kubernetes API")
                : Failed(code, Encoding.UTF8.GetString(body.AsSpan(0, Math.Min(body.Length, 200))).Trim());
            return (answer, code is 429 or 502 or 503 or 504);
        }
        catch (HttpRequestException failure)
        {
            return (Failed(0, failure.GetBaseException().Message),
                failure.HttpRequestError is HttpRequestError.ResponseEnded or HttpRequestError.Unknown);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (Failed(0, "no answer in time"), false);
        }
    }

    private static JsonObject? Parse(byte[] body)
    {
        try
        {
            return DeepJson.Parse(body) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
