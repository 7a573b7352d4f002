using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.EndToEnd.Entrances;
using Hive.Objects;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>
/// The Gateway of the guide and an Ingress, behind the one address. Machine 1 has the only queen, and machine 2 the pod.
/// </summary>
public sealed class OneAddressTests : IAsyncLifetime
{
    private const string Address = "10.217.0.200", Host = "shop.example.com", Private = "private.test";
    private static readonly IPAddress Shared = IPAddress.Parse(Address);
    private Site _site = null!;
    private SiteCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _site = await Site.StartAsync();
        _cluster = await _site.StartClusterAsync(Site.Address(1), Site.Address(2));
    }

    public async Task DisposeAsync()
    {
        if (_site is not null) await _site.DisposeAsync();
    }

    [Fact]
    public async Task Sites_stay_up_through_a_planned_move_and_the_loss_of_the_holder_with_the_queen()
    {
        using X509Certificate2 certificate = await AddCertificateAsync();
        SitePod pod = await DeployAsync();
        await _cluster.UntilAsync(() => ServesAsync(certificate), "the address serves both sites");
        await _cluster.Client.UntilSaysAsync($"/apis/{GatewayApi.Group}/v1/namespaces/default/gateways/main", Address);
        Assert.Contains("refused", Inside.Get(_site.Place(Site.Client), Address, 10_250), StringComparison.Ordinal);
        string service = Inside.Resolve(pod.Place, SiteCluster.Dns, "hive-ingress.kube-system.svc.cluster.local");
        await _cluster.UntilAsync(() => pod.Connects(service, 443), "a pod reaches the Ingress by its Service");
        await CallOwnAddressAsync();
        string rival = $"{{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {{name: a}}, spec: {{rules: [{{host: {Host}}}]}}}}";
        ToolResult warned = await HiveAsync("apply", "-n", "kube-public", "-f", Write("rival.yaml", $"--- {rival}"));
        Assert.Contains("belongs to another namespace", warned.Must().All, StringComparison.Ordinal);
        await _cluster.KubectlAsync("delete", "ingress", "a", "-n", "kube-public");

        await MoveToAsync(2);
        await using (NetworkStream open = Connect())
        {
            await MoveToAsync(1);
            await open.WriteAsync("GET /a HTTP/1.1\r\nHost: a.test\r\n\r\n"u8.ToArray());
            using var answer = new StreamReader(open);
            Assert.Contains("Location: https://a.test/a", await answer.ReadToEndAsync().WaitAsync(Poll.Limit), StringComparison.Ordinal);
        }

        string[] needed = ["drone-1,drone-2", "to-https", "backendRefs", "certificateRefs", "tls.key", Private, "kube-node-lease"];
        await _cluster.UntilAsync(() => needed.All(HasStored), "machine 2 has stored the state");
        await _site.PlugAsync(1, isPlugged: false);
        await _cluster.KillAsync(SiteCluster.Drone(2));
        _cluster.Start(SiteCluster.Drone(2));
        await _cluster.UntilAsync(() => ServesAsync(certificate), "machine 2 takes the address without a queen");
    }

    private async Task<SitePod> DeployAsync()
    {
        (await HiveAsync("config", "set", "ingressAddress", Site.Address(2))).MustFail("belongs to the node drone-2");
        (await HiveAsync("config", "set", "ingressAddress", Address)).Must();
        SitePod pod = await _cluster.RunPodAsync("web", 2);
        await _cluster.ApplyAsync($$$"""
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: IngressClass
            metadata: {name: nginx}
            spec: {controller: hive.io/ingress}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: private, annotations: {nginx.ingress.kubernetes.io/allowlist-source-range: {{{Site.Address(Site.Client)}}} }}
            spec:
              ingressClassName: nginx
              rules: [{host: {{{Private}}},
                http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}} }}]}}]
            """);

        string guide = Write("site.yaml", CodeBlock.Read("docs/gateway-api.md").First().Text);
        (await HiveAsync("apply", "-f", guide)).MustFail("standard-install.yaml");
        await GatewayDefinitions.InstallAsync(_cluster);
        Assert.Contains("httproute/shop", (await HiveAsync("apply", "-f", guide, "--wait")).Must().Output, StringComparison.Ordinal);
        return pod;
    }

    private async Task<X509Certificate2> AddCertificateAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        X509Certificate2 certificate = new CertificateRequest($"CN={Host}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        await _cluster.KubectlAsync("create", "secret", "tls", "shop-tls",
            "--cert", Write("tls.crt", certificate.ExportCertificatePem()), "--key", Write("tls.key", key.ExportPkcs8PrivateKeyPem()));
        return certificate;
    }

    /// <summary>The Ingress admits only the client's own address.</summary>
    private async Task<bool> ServesAsync(X509Certificate2 trusted)
    {
        var tls = new SslClientAuthenticationOptions { RemoteCertificateValidationCallback = (_, shown, _, _) => trusted.Equals(shown) };
        using var caller = new Caller(_site, tls, Shared);
        return await caller.AskAsync($"https://{Host}/") == (true, "web") && await caller.AskAsync($"http://{Private}/") == (true, "web");
    }

    /// <summary>A node is an endpoint of the Ingress's Service, and must still be seen with its own address.</summary>
    private async Task CallOwnAddressAsync()
    {
        string own = Site.Address(2);
        await _cluster.KubectlAsync("create", "ingress", "own", "--class=nginx", "--rule=/own=web:80",
            $"--annotation=nginx.ingress.kubernetes.io/allowlist-source-range={own}",
            "--annotation=nginx.ingress.kubernetes.io/rewrite-target=/");
        await _cluster.UntilAsync(() => Inside.Get(_site.Place(2), own, 80, "/own") == "web", "a node calls its own address");
        await _cluster.KubectlAsync("delete", "ingress", "own");
    }

    private async Task MoveToAsync(int machine)
    {
        int other = 3 - machine;
        await _cluster.KubectlAsync("cordon", SiteCluster.Drone(other));
        await _cluster.UntilAsync(() => _site.HasAddress(machine, Address) && !_site.HasAddress(other, Address), "the address moves");
        await _cluster.KubectlAsync("uncordon", SiteCluster.Drone(other));
    }

    private NetworkStream Connect()
    {
        Socket socket = null!;
        Assert.Equal("", Inside.Run(_site.Place(Site.Client), () =>
        {
            socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Connect(Shared, 80);
            return "";
        }));
        return new NetworkStream(socket, ownsSocket: true);
    }

    private bool HasStored(string text) => Directory
        .EnumerateFiles(Path.Combine(_cluster.Folder, SiteCluster.Drone(2), "network", "known"), "*", SearchOption.AllDirectories)
        .Any(file => !Path.HasExtension(file) && File.ReadAllText(file).Contains(text, StringComparison.Ordinal));

    private Task<ToolResult> HiveAsync(params string[] words) =>
        Tool.RunAsync("nsenter",
            [$"--net={_site.Place(1)}", Tool.Hive, .. words, "--profile", Path.Combine(_cluster.Folder, "client.json")]);

    private string Write(string name, string text)
    {
        string path = Path.Combine(_cluster.Folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
