using System.Net.Security;
using System.Text;
using Hive.Api.Callers;
using Hive.Api.Protocol;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Platform.Certificates;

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
    private readonly TlsIdentity _tls;
    private readonly HttpMessageInvoker _client;

    public ExtensionClient(ProxyRoutes routes, DroneDialer dialer, TlsIdentity tls)
    {
        (_routes, _dialer, _tls) = (routes, dialer, tls);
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
        if (!_routes.ToServer(space, name, port).TryGet(out ProxyRoute? route, out StatusError? error)) return error;
        if (!request.Headers.Contains("User-Agent")) request.Headers.UserAgent.Add(new("hive", HiveVersion.Text));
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
        ForeignTrust? trust = service.Spec.InsecureSkipTLSVerify ? null : ForeignTrust.OfBundle(service.Spec.CaBundle.Span);
        SslClientAuthenticationOptions options = ForeignTrust.ForClient(trust);
        (options.TargetHost, options.ClientCertificateContext) = ($"{name}.{space}.svc", _tls.Own.Context);
        return options;
    }

    private static void ServiceReferenceOf(APIService service, out string space, out string name, out int port)
    {
        ApiServiceReference reference = service.Spec.Service!;
        (space, name, port) = (reference.Namespace, reference.Name, reference.Port ?? 443);
    }
}
