using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Network.FrontDoor;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Hive.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

public sealed class FrontDoorTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-door-").FullName;
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(2);
    private readonly Queen _queen = new();

    private IPEndPoint Http => new(IPAddress.Loopback, _ports[0]);

    private IPEndPoint Https => new(IPAddress.Loopback, _ports[1]);

    public void Dispose()
    {
        _queen.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public Task Taken_port_is_a_fault_and_the_host_is_not_served_in_the_clear() => RunAsync([Secured(Host, "wildcard")], async node =>
    {
        using var other = new TcpListener(Https);
        other.Start();
        await ApplyAsync(node);
        Assert.False(HiveIngress.IsServing(_queen.Node));
        Assert.StartsWith($"port {Https.Port} cannot be opened", HiveIngress.FaultOf(_queen.Node), StringComparison.Ordinal);
        Assert.Equal("308", (await Wire.GetAsync(Http, "/")).Code());

        other.Stop();
        await ApplyAsync(node);
        Assert.True(HiveIngress.IsServing(_queen.Node));
    });

    [Fact]
    public Task Taken_port_that_no_route_needs_is_no_fault() => RunAsync([Route("shop", "/")], async node =>
    {
        using var other = new TcpListener(Https);
        other.Start();
        await ApplyAsync(node);
        Assert.True(HiveIngress.IsServing(_queen.Node));
    });

    [Theory]
    [InlineData("127.0.0.1", false)]
    [InlineData("127.0.0.2", true)]
    public Task Port_of_a_drone_with_the_same_address_is_no_fault(string address, bool isFault) => RunAsync([Route("a", "/")], async node =>
    {
        using var other = new TcpListener(Http);
        other.Start();
        await ApplyAsync(node, new Node
        {
            Metadata = new() { Name = "other", Annotations = StringMap.Of((HiveIngress.PortsAnnotation, $"{Http.Port}")) },
            Status = new()
            {
                Addresses = [new() { Type = "InternalIP", Address = address }],
                Conditions = [new() { Type = "Ready", Status = "True" }],
            },
        });
        Assert.Equal(isFault, HiveIngress.FaultOf(_queen.Node).Length > 0);
    });

    [Fact]
    public Task Handshakes_tell_a_placeholder_from_a_borrowed_certificate() => RunAsync(
        [Secured("*.example.com", "wildcard"), Secured(Host, "missing"), Secured("a.example.com", ""), Secured("bare.test", "")],
        async node =>
        {
            await ApplyAsync(node);
            await Poll.UntilAsync(() => node.Look().Flaws.Count >= 2, "the hosts were called");
            Assert.Equal(
                ["bare.test gets a certificate that is Hive's placeholder", $"{Host} gets a valid certificate from another Secret"],
                node.Look().Flaws.Select(flaw => flaw.Text));
        });

    [Fact]
    public Task First_caller_after_a_start_gets_the_certificate() => RunAsync([Secured(Host, "wildcard")], async node =>
    {
        await ApplyAsync(node);
        DoorAnswer answer = await new DoorCall(Https, IsTls: true, Host).SendAsync(Poll.Limit, default);
        Assert.Null(answer.Certificate!.ProblemFor(Host, DateTimeOffset.UtcNow));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Port_is_at_fault_from_its_third_failed_call_until_it_answers(bool isTls) => RunAsync([Route("shop", "/")], async node =>
    {
        var watch = new ListenerWatch(isTls ? Https : Http, isTls, TimeProvider.System);
        for (int call = 0; call < ListenerWatch.MostFailures; call++)
        {
            Assert.Null(watch.Fault);
            await watch.LookAsync(isOpen: true, default);
        }
        Assert.NotNull(watch.Fault);

        await ApplyAsync(node);
        await watch.LookAsync(isOpen: true, default);
        Assert.Null(watch.Fault);
    });

    private static Ingress Secured(string host, string secret)
    {
        Ingress ingress = Route(host.Replace('*', 'x'), "/").On(host);
        return ingress with { Spec = ingress.Spec with { Tls = [new() { Hosts = [host], SecretName = secret }] } };
    }

    private static Task<bool> ApplyAsync(IngressNode node, params Node[] nodes) =>
        node.ApplyAsync([], [], nodes, new HashSet<string>(), default);

    private async Task RunAsync(Ingress[] ingresses, Func<IngressNode, Task> test)
    {
        _queen.Ingresses = ingresses;
        using var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], _queen));
        var options = new NodeNetworkOptions
        {
            Node = "here",
            Cluster = "test",
            Address = IPAddress.Loopback,
            ServiceRanges = AddressRanges.Parse("10.43.0.0/16"),
            DataDirectory = _folder,
            Ingress = new IngressPorts(Http.Port, Https.Port),
            Log = NullLogger.Instance,
        };
        await using var node = new IngressNode(client, options, new NetworkEvents(client, options));
        var known = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using LoopGroup loops = options.Loops.Start(node.Loops(() => known.TrySetResult()));
        await known.Task.WaitAsync(Poll.Limit);
        await test(node);
    }

    /// <summary>Has the Secret "wildcard", and keeps the node's last annotations.</summary>
    private sealed class Queen : HttpMessageHandler
    {
        public Ingress[] Ingresses { get; set; } = [];

        public Node Node { get; private set; } = new();

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            bool Is(string part) => request.RequestUri!.PathAndQuery.Contains(part, StringComparison.Ordinal);
            if (Is("watch=true")) return new(HttpStatusCode.OK) { Content = new StreamContent(new Pipe().Reader.AsStream()) };
            if (Is("/nodes/")) Note(JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken))!);
            JsonArray items = Is("/ingresses") ? [.. Ingresses.Select(HiveJson.ToNode)] : [];
            if (Is("wildcard")) items.Add(HiveJson.ToNode(Wildcard()));
            string list = $$"""{"metadata":{"resourceVersion":"5"},"items":{{items.ToJsonString()}}}""";
            return new(HttpStatusCode.OK) { Content = new StringContent(list, Encoding.UTF8, "application/json") };
        }

        private void Note(JsonNode patch)
        {
            var annotations = patch["metadata"]!["annotations"]!.AsObject().Select(pair => (pair.Key, $"{pair.Value}"));
            Node = new Node { Metadata = new() { Annotations = StringMap.Of([.. annotations]) } };
        }

        private static Secret Wildcard()
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            var request = new CertificateRequest("CN=*.example.com", key, HashAlgorithmName.SHA256);
            using X509Certificate2 made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(60));
            var secret = new Secret { Metadata = new() { Namespace = "default", Name = "wildcard" } };
            return AcmeMark.Fill(secret, made.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem(), "");
        }
    }
}
