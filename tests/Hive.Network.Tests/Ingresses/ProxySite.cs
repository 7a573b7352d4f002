using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Objects.Yaml;
using Hive.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

/// <summary>A proxy with both ports, and pods on loopback that name themselves in the header <c>X-Pod</c>.</summary>
internal sealed class ProxySite : IAsyncDisposable
{
    private static readonly X509Certificate2 Certificate =
        new CertificateRequest("CN=site", ECDsa.Create(ECCurve.NamedCurves.nistP256), HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));

    private static readonly IngressState State = new() { IngressClasses = ["traefik"], GatewayClasses = ["hive"] };

    private readonly IReadOnlyList<int> _ports = FreePorts.Take(2);
    private readonly Dictionary<string, WebApplication> _pods = [];
    private readonly HttpClient _client;

    public ProxySite()
    {
        var certificate = SslStreamCertificateContext.Create(Certificate, null, offline: true);
        Proxy = new IngressProxy(IPAddress.Loopback, new IngressPorts(_ports[0], _ports[1]), _ => certificate, _ => null);
        _client = new HttpClient(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => Certificate.Equals(shown) },
            ConnectCallback = async (to, cancellation) =>
            {
                Connections++;
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(IPAddress.Loopback, _ports[to.DnsEndPoint.Port == 443 ? 1 : 0], cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        });
    }

    public IngressProxy Proxy { get; }

    public IPEndPoint Address => new(IPAddress.Loopback, _ports[0]);

    public int Connections { get; private set; }

    public RequestDelegate Pod { get; set; } = Wire.EchoAsync;

    public List<HiveObject> Objects { get; } = [];

    public IngressTable Table { get; private set; } = IngressTable.Empty;

    public GatewaySource Source => new(
        State,
        (plural, space) => Objects.Where(one => plural.Equals(one.Kind + "s", StringComparison.OrdinalIgnoreCase))
            .Where(one => space == "" || one.Namespace == space),
        name => Objects.OfType<Namespace>().FirstOrDefault(one => one.Name == name));

    /// <summary>Adds objects, each newer than the last. Their usual namespace is <c>default</c>.</summary>
    public void Add(string yaml)
    {
        foreach (var json in YamlReader.Read(yaml, new YamlBounds(1_000_000, 100, 1 << 24)).Documents)
        {
            byte[] bytes = HiveJson.WriteNode(json!);
            HiveObject? value = $"{json!["kind"]}" switch
            {
                "Ingress" => HiveJson.Read<Ingress>(bytes).Value,
                "Service" => HiveJson.Read<Service>(bytes).Value,
                "Namespace" => HiveJson.Read<Namespace>(bytes).Value,
                _ => HiveJson.Read<CustomObject>(bytes).Value,
            };
            string space = value!.Namespace == "" ? "default" : value.Namespace;
            Objects.Add(value with { Metadata = value.Metadata with { Namespace = space, CreationTimestamp = new Time(Objects.Count) } });
        }
    }

    /// <param name="names">Each is [NAMESPACE/]SERVICE[-NUMBER].</param>
    public async Task StartPodsAsync(params string[] names)
    {
        foreach ((string name, int port) in names.Zip(FreePorts.Take(names.Length)))
        {
            _pods[name] = await Wire.ServeAsync(new(IPAddress.Loopback, port), context =>
            {
                context.Response.Headers["X-Pod"] = name;
                return Pod(context);
            });
            AddEndpoint(name.Split('-')[0], port);
        }
    }

    public Task StopPodAsync(string name) => _pods[name].StopAsync();

    public void AddEndpoint(string service, int port)
    {
        (string space, string name) = service.Split('/') is [var first, var last] ? (first, last) : ("default", service);
        var at = new IPEndPoint(IPAddress.Loopback, port);
        bool isKnown = Objects.Any(one => one is Service && (one.Namespace, one.Name) == (space, name));
        HiveObject[] added = isKnown ? [Site.SliceOf(name, at)] : [Site.SliceOf(name, at), Site.ServiceOf(name, at)];
        Objects.AddRange(added.Select(one => one with { Metadata = one.Metadata with { Namespace = space } }));
    }

    public async Task ApplyAsync(params Ingress[] more)
    {
        Objects.AddRange(more);
        Table = IngressTable.Build(Objects.OfType<Ingress>(), Objects.OfType<Service>(), Objects.OfType<EndpointSlice>(),
            new EndpointReach("here", []), previous: Table, state: State, gateways: GatewayRoutes.Of(Source));
        Assert.Null(await Proxy.ApplyAsync(Table, CancellationToken.None));
    }

    /// <summary>Returns as soon as the head has arrived. Calls with TLS use HTTP/2.</summary>
    /// <param name="call">[METHOD] ADDRESS [NAME:VALUE]... An address without a host has <see cref="Site.Host"/>.</param>
    public async Task<HttpResponseMessage> SendAsync(string call)
    {
        string[] words = (char.IsUpper(call[0]) ? call : "GET " + call).Split(' ');
        string address = words[1][0] == '/' ? Site.Host + words[1] : words[1];
        bool isTls = address.StartsWith("https:", StringComparison.Ordinal);
        using var request = new HttpRequestMessage(new(words[0]), ForwardedHeaders.AddressOf(isTls ? "" : "http://", address))
        {
            Version = isTls ? HttpVersion.Version20 : HttpVersion.Version11,
            Content = words[0] == "POST" ? new StringContent("hi") : null,
        };
        foreach (string[] pair in words.Skip(2).Select(word => word.Split(':', 2)))
        {
            request.Headers.TryAddWithoutValidation(pair[0], pair[1]);
        }
        return await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    /// <summary>The lines of the answer. The first is the pod's name, or else the status.</summary>
    public async Task<string[]> CallAsync(string call)
    {
        using HttpResponseMessage answer = await SendAsync(call);
        return
        [
            answer.Headers.TryGetValues("X-Pod", out var pod) ? pod.Single() : $"{(int)answer.StatusCode}",
            .. answer.Headers.NonValidated.Select(header => $"{header.Key}: {header.Value}"),
            .. (await answer.Content.ReadAsStringAsync()).Split('\n'),
        ];
    }

    /// <param name="table">Each line is <c>CALL => LINE | LINE...</c>. With an exclamation mark, no line may begin so.</param>
    public async Task ExpectAsync(string table)
    {
        await ApplyAsync();
        foreach (string[] row in table.Split('\n').Select(line => line.Split("=>", StringSplitOptions.TrimEntries)))
        {
            string[] lines = await CallAsync(row[0]);
            bool Holds(string part) =>
                part[0] == '!' ? !lines.Any(line => line.StartsWith(part[1..], StringComparison.Ordinal)) : lines.Contains(part);
            Assert.True(row[1].Split(" | ").All(Holds), $"{row[0]} must give {row[1]}, but gives:\n{string.Join('\n', lines)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await Proxy.DisposeAsync();
        foreach (WebApplication pod in _pods.Values) await pod.DisposeAsync();
    }
}
