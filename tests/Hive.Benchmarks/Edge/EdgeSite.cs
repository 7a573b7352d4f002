using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Benchmarks.Nodes;
using Hive.TestKit;

namespace Hive.Benchmarks.Edge;

/// <summary>A server under measurement.</summary>
internal sealed record EdgeServer(string Name, int Process, int Port, int TlsPort = 0, string Address = "127.0.0.1")
{
    public TimeSpan ProcessorTime => ProcessTable.ProcessorTime(ProcessTable.Below(Process));
}

/// <summary>A queen and a drone whose Ingress leads to an nginx with two files. The peers get the same backend and certificate.</summary>
internal sealed class EdgeSite(TestCluster cluster) : IAsyncDisposable
{
    /// <summary>The address that <c>tests/isolated</c> gives. An endpoint cannot be on loopback.</summary>
    public const string Backend = "198.18.0.2";

    public const int BackendPort = 8000, Services = 100;
    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });
    private readonly List<Running> _programs = [];

    public TestCluster Cluster => cluster;

    public EdgeServer Ingress => new("Hive", cluster.ProcessId("drone-1"), 80, 443);

    public EdgeServer Dns { get; private set; } = null!;

    public static async Task<EdgeSite> StartAsync(string program)
    {
        var site = new EdgeSite(await TestCluster.CreateAsync(program, [], queens: 1, drones: 2));
        try
        {
            await site.FillAsync();
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    public static async Task<EdgeServer> UntilServesAsync(EdgeServer proxy)
    {
        await Poll.UntilAsync(async () =>
        {
            Task<byte[]> answer = Client.GetByteArrayAsync($"http://{proxy.Address}:{proxy.Port}/small");
            await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return answer.IsCompletedSuccessfully;
        }, $"{proxy.Name} serves");
        return proxy;
    }

    /// <summary>The requests that the backend has got so far.</summary>
    public static async Task<long> CountAsync()
    {
        string status = await Client.GetStringAsync($"http://{Backend}:{BackendPort}/count");
        return long.Parse(status.Split('\n')[2].Trim().Split(' ')[^1], System.Globalization.CultureInfo.InvariantCulture);
    }

    public string PathOf(string file) => Path.Combine(cluster.Folder, file);

    public string Write(string file, string text)
    {
        File.WriteAllText(PathOf(file), text);
        return PathOf(file);
    }

    public Running Start(string program, params string[] words)
    {
        _programs.Add(new Running(Tool.Start(program, words)));
        return _programs[^1];
    }

    public int StartNginx(string name, string workers, string http) => Start("nginx", "-e", "stderr", "-c", Write($"{name}.conf", $$"""
        daemon off; user root; worker_processes {{workers}}; pid {{PathOf(name)}}.pid;
        events { worker_connections 4096; }
        http { access_log off; keepalive_requests 100000000; {{http}} }
        """)).Process.Id;

    public async Task ApplyAsync(string objects) => (await cluster.HiveAsync("apply", "-f", Write("objects.yaml", objects))).Must();

    /// <summary>Adds routes that no request matches. Each tenth is a path of the called host.</summary>
    public async Task AddRoutesAsync(int count)
    {
        static string IngressOf(int i) => $$$"""
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: r{{{i}}} }
            spec:
              rules:
                - host: {{{(i % 10 == 0 ? "localhost" : $"h{i}.test")}}}
                  http: {paths: [{path: /p{{{i}}}, pathType: Prefix, backend: {service: {name: s0, port: {number: 80}} }}]}
            ---

            """;
        if (count > 0) await ApplyAsync(string.Concat(Enumerable.Range(0, count).Select(IngressOf)));
    }

    /// <summary>Starts a drone of another program, which serves the same routes on other ports.</summary>
    public Task<EdgeServer> StartSecondDroneAsync(string program)
    {
        const int Http = 8083, Https = 8443;
        var description = cluster.Description.DeepClone();
        (description["ingressHttpPort"], description["ingressHttpsPort"]) = (Http, Https);
        string file = Write("second.json", description.ToJsonString());
        cluster.Start("drone-2", [program, "drone", "--cluster", file, "--name", "drone-2", "--remove-pods-at-exit"]);
        return UntilServesAsync(new("before", cluster.ProcessId("drone-2"), Http, Https));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Running program in _programs) await program.DisposeAsync();
        await cluster.DisposeAsync();
    }

    private async Task FillAsync()
    {
        cluster.Start("queen-1");
        await cluster.UntilServingAsync("queen-1");
        if (cluster.NodeTimeout is { } timeout) await cluster.Client.SetNodeTimeoutAsync(timeout);
        cluster.Start("drone-1");
        await cluster.UntilReadyAsync("drone-1");
        Write("small", new string('x', 1_000));
        Write("large", new string('x', 1_000_000));
        Write("queries", string.Concat(Enumerable.Range(0, Services).Select(i => $"s{i}.default.svc.cluster.local A\n")));
        StartNginx("backend", "1", $"sendfile on; tcp_nopush on; open_file_cache max=10; "
            + $"server {{ listen {Backend}:{BackendPort} backlog=4096; root {cluster.Folder}; location = /count {{ stub_status; }} }}");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        string Entry(string name, string pem) => $"{name}: {Convert.ToBase64String(File.ReadAllBytes(Write(name, pem)))}";
        await ApplyAsync(string.Concat(Enumerable.Range(0, Services).Select(ServiceOf)) + $$$"""
            {apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls,
              data: { {{{Entry("tls.crt", certificate.ExportCertificatePem())}}}, {{{Entry("tls.key", key.ExportPkcs8PrivateKeyPem())}}} }}
            ---
            {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: s0, labels: {kubernetes.io/service-name: s0}},
              addressType: IPv4, endpoints: [{addresses: [{{{Backend}}}]}], ports: [{port: {{{BackendPort}}} }]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: web, annotations: {nginx.ingress.kubernetes.io/ssl-redirect: 'false'}}
            spec: {tls: [{secretName: tls}], defaultBackend: {service: {name: s0, port: {number: 80}} }}
            """);
        await UntilServesAsync(Ingress);
        var node = await cluster.Client.GetAsync("/api/v1/nodes/drone-1", CancellationToken.None);
        byte[] gateway = IPNetwork.Parse($"{node.Body?["spec"]?["podCIDR"]}").BaseAddress.GetAddressBytes();
        gateway[^1]++;
        Dns = Ingress with { Port = 10_053, Address = $"{new IPAddress(gateway)}" };
    }

    private static string ServiceOf(int i) =>
        $"apiVersion: v1\nkind: Service\nmetadata: {{name: s{i}}}\nspec: {{ports: [{{port: 80}}]}}\n---\n";
}
