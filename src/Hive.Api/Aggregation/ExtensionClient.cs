using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Api.Authentication;
using Hive.Api.Drones;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Api.Subresources.Proxy;
using Hive.Objects;
using Hive.Platform.Certificates;
using Hive.Store;

namespace Hive.Api.Aggregation;

/// <summary>
/// Calls extension servers through their Service. This queen presents its own certificate, and
/// names the user in headers. The server trusts these headers because the ConfigMap
/// <c>extension-apiserver-authentication</c> contains this queen's name
/// (<see cref="ExtensionAuthentication"/>).
/// </summary>
public sealed class ExtensionClient : IDisposable
{
    private static readonly HttpRequestOptionsKey<(APIService Service, ProxyRoute Route)> TargetKey = new("extension");

    private readonly ProxyRoutes _routes;
    private readonly DroneDialer _dialer;
    private readonly ObjectStorage _storage;
    private readonly TlsIdentity _tls;
    private readonly HttpMessageInvoker _client;

    public ExtensionClient(ProxyRoutes routes, DroneDialer dialer, ObjectStorage storage, TlsIdentity tls)
    {
        (_routes, _dialer, _storage, _tls) = (routes, dialer, storage, tls);
        _client = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectCallback = ConnectAsync,
            // A RequestHeadStream supports only one request.
            PooledConnectionLifetime = TimeSpan.Zero,
            RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
        });
    }

    /// <summary>
    /// Sends a request to an address from <see cref="AddressOf"/>. Returns after the response
    /// headers have arrived.
    /// </summary>
    /// <exception cref="HttpRequestException">The server cannot be reached or is not trusted.</exception>
    public async Task<Outcome<HttpResponseMessage>> SendAsync(
        APIService service, HttpRequestMessage request, Caller user, CancellationToken cancellation)
    {
        ServiceReferenceOf(service, out string space, out string name, out int port);
        var named = new ProxyName("https", name, port.ToString(CultureInfo.InvariantCulture));
        if (!_routes.ToService(_storage.Local, space, named, $"{name}:{named.Port}").TryGet(out ProxyRoute? route, out StatusError? error))
        {
            return error;
        }
        request.Options.Set(TargetKey, (service, route));
        var facts = new List<(string Name, string Value)> { ("X-Remote-User", user.Name) };
        if (user.Uid.Length > 0) facts.Add(("X-Remote-Uid", user.Uid));
        facts.AddRange(user.Groups.Select(group => ("X-Remote-Group", group)));
        facts.AddRange((user.Extra.IsDefault ? [] : user.Extra).Select(
            fact => ("X-Remote-Extra-" + Uri.EscapeDataString(fact.Key), fact.Value)));
        if (facts.Any(fact => fact.Value.Any(char.IsControl)))
        {
            return StatusErrors.BadRequest("a name with control characters cannot be passed on to another server");
        }
        foreach (IGrouping<string, string> values in facts.GroupBy(fact => fact.Name, fact => fact.Value))
        {
            request.Headers.TryAddWithoutValidation(values.Key, string.Join($"{RequestHeadStream.Separator}{values.Key}: ", values));
        }
        return await _client.SendAsync(request, cancellation);
    }

    /// <summary>
    /// The address of a path on the server. It contains the APIService's name and revision, so that
    /// connections with outdated settings are not reused.
    /// </summary>
    public static Uri AddressOf(APIService service, string pathAndQuery) =>
        new($"http://{service.Metadata.Uid}.{service.Metadata.ResourceVersion}.extension{pathAndQuery}");

    public void Dispose() => _client.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        bool known = context.InitialRequestMessage.Options.TryGetValue(TargetKey, out (APIService Service, ProxyRoute Route) target);
        Invariant.Check(known);
        var secure = new SslStream(await target.Route.ConnectAsync(_dialer, cancellation));
        try
        {
            await secure.AuthenticateAsClientAsync(OptionsOf(target.Service), cancellation);
            return new RequestHeadStream(secure);
        }
        catch
        {
            await secure.DisposeAsync();
            throw;
        }
    }

    private SslClientAuthenticationOptions OptionsOf(APIService service)
    {
        ServiceReferenceOf(service, out string space, out string name, out _);
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = $"{name}.{space}.svc",
            ClientCertificateContext = _tls.Own.Context,
        };
        if (service.Spec.InsecureSkipTLSVerify)
        {
            options.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
            return options;
        }
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (!service.Spec.CaBundle.IsEmpty)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.ImportFromPem(UserText.Decode(service.Spec.CaBundle.Span).Text);
        }
        options.CertificateChainPolicy = policy;
        return options;
    }

    private static void ServiceReferenceOf(APIService service, out string space, out string name, out int port)
    {
        ApiServiceReference reference = service.Spec.Service!;
        (space, name, port) = (reference.Namespace, reference.Name, reference.Port ?? 443);
    }
}
