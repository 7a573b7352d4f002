using System.Net;
using System.Net.Security;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>Tests the proxy with real clients and servers on this machine.</summary>
public sealed class IngressProxyTests : IAsyncLifetime
{
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(4);
    private readonly List<WebApplication> _pods = [];
    private readonly HttpClient _client = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        SslOptions = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, _, _, _) => true },
    });
    private SslStreamCertificateContext _certificate = Certificate("first");
    private IngressProxy _proxy = null!;

    private int Http => _ports[0];

    private int Https => _ports[1];

    private int Pod => _ports[2];

    public Task InitializeAsync()
    {
        _proxy = new IngressProxy(IPAddress.Loopback, new IngressPorts(Http, Https), _ => _certificate, _ => null);
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _proxy.DisposeAsync();
        foreach (WebApplication pod in _pods) await pod.DisposeAsync();
    }

    [Fact]
    public async Task Pods_get_the_real_host_and_client_address()
    {
        await ServePodAsync(HttpProtocols.Http1,
            context => context.Response.WriteAsync(
                $"{context.Request.Host} {context.Request.Path}{context.Request.QueryString} {context.Request.Headers["X-Forwarded-For"]} {context.Request.Headers["X-Forwarded-Proto"]}"));
        Assert.Null(await _proxy.ApplyAsync(Table(), CancellationToken.None));

        using HttpRequestMessage request = Request("http", Http, "/a%20b?c=d");
        request.Headers.Add("X-Forwarded-For", "6.6.6.6");
        using HttpResponseMessage answer = await _client.SendAsync(request);

        Assert.Equal("shop.example.com /a%20b?c=d 127.0.0.1 http", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Request_without_a_route_gets_an_error_with_the_reason()
    {
        Assert.Null(await _proxy.ApplyAsync(Table(hasPods: false), CancellationToken.None));

        using HttpResponseMessage withoutPods = await _client.SendAsync(Request("http", Http, "/")),
            unknown = await _client.GetAsync(new Uri($"http://127.0.0.1:{Http}/x"));

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "503: the Service default/shop has no ready pod\n"),
            (withoutPods.StatusCode, await withoutPods.Content.ReadAsStringAsync()));
        Assert.Equal((HttpStatusCode.NotFound, "404: no Ingress has a rule for 127.0.0.1/x\n"),
            (unknown.StatusCode, await unknown.Content.ReadAsStringAsync()));
    }

    [Fact]
    public async Task Pod_that_does_not_listen_is_skipped()
    {
        await ServePodAsync(HttpProtocols.Http1, context => context.Response.WriteAsync("here"));
        Assert.Null(await _proxy.ApplyAsync(Table(alsoDead: true), CancellationToken.None));

        for (int i = 0; i < 4; i++)
        {
            using HttpResponseMessage answer = await _client.SendAsync(Request("http", Http, "/"));
            Assert.Equal("here", await answer.Content.ReadAsStringAsync());
        }
    }

    [Fact]
    public async Task New_TLS_certificate_of_a_host_is_used_at_once()
    {
        await ServePodAsync(HttpProtocols.Http1, context => context.Response.WriteAsync("secret"));
        Assert.Null(await _proxy.ApplyAsync(Table(hasTls: true), CancellationToken.None));

        using HttpResponseMessage redirected = await _client.SendAsync(Request("http", Http, "/a?b=c"));
        Assert.Equal((HttpStatusCode.PermanentRedirect, $"https://shop.example.com:{Https}/a?b=c"),
            (redirected.StatusCode, redirected.Headers.Location?.ToString()));

        Assert.Equal("CN=first", await ShownCertificateAsync());
        _certificate = Certificate("second");
        Assert.Equal("CN=second", await ShownCertificateAsync());
    }

    [Fact]
    public async Task Websockets_are_forwarded()
    {
        await ServePodAsync(HttpProtocols.Http1, async context =>
        {
            using WebSocket socket = await context.WebSockets.AcceptWebSocketAsync();
            byte[] buffer = new byte[64];
            WebSocketReceiveResult received = await socket.ReceiveAsync(buffer, CancellationToken.None);
            await socket.SendAsync(buffer.AsMemory(0, received.Count), WebSocketMessageType.Text, true, CancellationToken.None);
            await socket.CloseAsync(WebSocketCloseStatus.NormalClosure, null, CancellationToken.None);
        });
        Assert.Null(await _proxy.ApplyAsync(Table(), CancellationToken.None));
        using var client = new ClientWebSocket();
        client.Options.SetRequestHeader("Host", "shop.example.com");
        await client.ConnectAsync(new Uri($"ws://127.0.0.1:{Http}/"), CancellationToken.None);
        await client.SendAsync(Encoding.UTF8.GetBytes("hello"), WebSocketMessageType.Text, true, CancellationToken.None);
        byte[] buffer = new byte[64];
        WebSocketReceiveResult answer = await client.ReceiveAsync(buffer, CancellationToken.None);
        Assert.Equal("hello", Encoding.UTF8.GetString(buffer, 0, answer.Count));
    }

    /// <summary>gRPC needs HTTP/2 on both sides, and trailers.</summary>
    [Fact]
    public async Task HTTP_2_with_trailers_is_forwarded()
    {
        await ServePodAsync(HttpProtocols.Http2, async context =>
        {
            context.Response.DeclareTrailer("grpc-status");
            await context.Response.WriteAsync(context.Request.Protocol);
            context.Response.AppendTrailer("grpc-status", "0");
        });
        Assert.Null(await _proxy.ApplyAsync(Table(hasTls: true, protocol: "grpc"), CancellationToken.None));

        using HttpRequestMessage request = Request("https", Https, "/");
        (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        using HttpResponseMessage answer = await _client.SendAsync(request);

        Assert.Equal("HTTP/2", await answer.Content.ReadAsStringAsync());
        Assert.Equal("0", Assert.Single(answer.TrailingHeaders.GetValues("grpc-status")));
    }

    [Fact]
    public async Task Ports_are_open_only_while_an_ingress_exists_and_a_used_port_is_reported()
    {
        await using var other = MockServer.Tcp(new IPEndPoint(IPAddress.Loopback, Https));

        Assert.StartsWith($"port {Https}: ", await _proxy.ApplyAsync(Table(), CancellationToken.None), StringComparison.Ordinal);
        Assert.Equal([Http], _proxy.Open.ToArray());
        Assert.Null(await _proxy.ApplyAsync(IngressTable.Empty, CancellationToken.None));
        Assert.Empty(_proxy.Open);
    }

    private async Task<string> ShownCertificateAsync()
    {
        using var client = new System.Net.Sockets.TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, Https);
        await using var tls = new SslStream(client.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync("shop.example.com");
        return tls.RemoteCertificate!.Subject;
    }

    private static HttpRequestMessage Request(string scheme, int port, string path) =>
        new(HttpMethod.Get, new Uri($"{scheme}://127.0.0.1:{port}{path}")) { Headers = { Host = "shop.example.com" } };

    private async Task ServePodAsync(HttpProtocols protocols, RequestDelegate serve)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, Pod, listen => listen.Protocols = protocols));
        WebApplication pod = builder.Build();
        pod.UseWebSockets();
        pod.Run(serve);
        _pods.Add(pod);
        await pod.StartAsync();
    }

    private IngressTable Table(bool hasPods = true, bool alsoDead = false, bool hasTls = false, string? protocol = null)
    {
        var service = new Service
        {
            Metadata = new ObjectMeta { Namespace = "default", Name = "shop" },
            Spec = new ServiceSpec
            {
                ClusterIP = "10.43.0.9",
                Ports = [new ServicePort { Name = "http", Protocol = "TCP", Port = 80, AppProtocol = protocol }],
            },
        };
        EndpointSlice SliceOf(string name, int port, bool isReady)
        {
            EndpointSlice slice = ServiceTableTests.Slice("http", port, ("127.0.0.1", isReady));
            return slice with
            {
                Metadata = slice.Metadata with { Name = name, Labels = StringMap.Of(("kubernetes.io/service-name", "shop")) },
            };
        }

        var ingress = new Ingress
        {
            Metadata = new ObjectMeta { Namespace = "default", Name = "shop" },
            Spec = new IngressSpec
            {
                IngressClassName = HiveIngress.ClassName,
                Tls = hasTls ? [new IngressTLS { Hosts = ["shop.example.com"], SecretName = "shop" }] : [],
                Rules = [new IngressRule
                {
                    Host = "shop.example.com",
                    Http = new HTTPIngressRuleValue
                    {
                        Paths = [new HTTPIngressPath
                        {
                            Path = "/",
                            PathType = PathType.Prefix,
                            Backend = new IngressBackend
                            {
                                Service = new IngressServiceBackend { Name = "shop", Port = new ServiceBackendPort { Name = "http" } },
                            },
                        }],
                    },
                }],
            },
        };
        return IngressTable.Build([ingress], [service], [SliceOf("live", Pod, hasPods), SliceOf("dead", _ports[3], alsoDead)],
            new EndpointReach("here", []));
    }

    private static SslStreamCertificateContext Certificate(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return SslStreamCertificateContext.Create(new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1)), null, offline: true);
    }
}
