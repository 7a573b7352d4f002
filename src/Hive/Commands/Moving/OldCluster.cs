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
        WebProxy? proxy = $"{cluster["proxy-url"]}" is { Length: > 0 } address ? ProxyAt(new Uri(address)) : null;
        var handler = new SocketsHttpHandler
        {
            SslOptions = TlsOf(profile, $"{cluster["insecure-skip-tls-verify"]}" == "true"),
            // Like kubectl, it takes HTTPS_PROXY for all servers that are not on this machine.
            UseProxy = proxy is not null || !new Uri(profile.Queens[0]).IsLoopback,
            Proxy = proxy,
            ConnectTimeout = ConnectTimeout,
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.GZip,
        };
        var http = new HttpClient(handler) { Timeout = RequestTimeout };
        http.DefaultRequestHeaders.Accept.Add(new(KubernetesClient.Json));
        http.DefaultRequestHeaders.UserAgent.Add(new ProductInfoHeaderValue("hive-import", HiveVersion.Text));
        if (profile.ReadToken() is { } token) http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        // The handshake takes the server's name from this header.
        if ($"{cluster["tls-server-name"]}" is { Length: > 0 } name) http.DefaultRequestHeaders.Host = name;
        return http;
    }

    /// <summary>.NET takes no login from the address, and would print its password in errors.</summary>
    private static WebProxy ProxyAt(Uri address)
    {
        var proxy = new WebProxy(address.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped));
        if (address.UserInfo.Length == 0) return proxy;
        string[] login = [.. address.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString)];
        proxy.Credentials = new NetworkCredential(login[0], login.ElementAtOrDefault(1));
        return proxy;
    }

    private static SslClientAuthenticationOptions TlsOf(ClientProfile profile, bool trustsAll)
    {
        SslClientAuthenticationOptions options = SecureStreams.OptionsForOutside(Encoding.UTF8.GetBytes(profile.ReadAuthority() ?? ""));
#pragma warning disable CA5359 // The kubeconfig says insecure-skip-tls-verify.
        if (trustsAll) options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
#pragma warning restore CA5359
        if (profile.ReadCertificate() is { } certificates && profile.ReadKey() is { } key)
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(certificates);
            options.ClientCertificateContext =
                SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificates, key), chain, offline: true);
        }
        return options;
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
