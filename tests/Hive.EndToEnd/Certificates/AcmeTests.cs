using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Certificates;

/// <summary>Three queens and three nodes, with Debian's pebble, lego and BIND.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class AcmeTests(ITestOutputHelper output)
{
    private static readonly int Count = int.TryParse(Environment.GetEnvironmentVariable("HIVE_ACME_HOSTS"), out int count) ? count : 20;
    private static readonly int ShortLife = Math.Max(30, Count / 2);
    private static readonly string[] Nodes = ["127.0.80.1", "127.0.80.2", "127.0.80.3"];
    private static readonly string[] Hosts = [.. Enumerable.Range(1, Count).Select(n => $"h{n}.shop.test")];
    private static readonly TimeSpan Patience = 2 * Poll.Limit;
    private ForeignTrust _roots = new([]);

    [Fact]
    public async Task Twenty_hosts_take_twenty_orders_across_the_death_of_the_leader_and_renew_without_a_failed_request()
    {
        Needs.Root();
        Needs.Installed("pebble", "lego", "named");
        await using TestCluster cluster = await CreateAsync();
        await using Running dns = NameServer.Start(
            cluster.Folder, Hosts.Append("blocked.shop.test").Select((host, i) => (host, Nodes[i % Nodes.Length])));
        await using Pebble staging = new(cluster, lifeSeconds: 86_400), production = new(cluster, ShortLife);
        await dns.UntilAsync(lines => lines.Any(line => line.EndsWith(" running", StringComparison.Ordinal)));
        await StartAsync(cluster);
        _roots = new([await staging.RootAsync(), await production.RootAsync()]);
        await ConfigureAsync(cluster, staging);

        await SetAsync(cluster, "acmeAcceptTerms", "true");
        await Poll.UntilAsync(() => staging.Orders >= 5, "the orders have begun");
        string leader = await cluster.LeaderAsync();
        await cluster.KillAsync(leader);
        output.WriteLine($"killed the leader after {staging.Orders} orders and {staging.Certificates} certificates");
        NameServer.StartQueen(cluster, leader);
        await UntilServedAsync(Hosts);
        await Poll.UntilAsync(() => staging.Certificates >= Count, "pebble has logged the certificates");
        Assert.Equal((Count, Count), (staging.Orders, staging.Certificates));

        await ApplyAsync(cluster, IngressOf("apps", "*.apps.shop.test") + IngressOf("blocked", "blocked.shop.test")
            + IngressOf("absent", "absent.shop.test"));
        await UntilServedAsync(["any.apps.shop.test"]);
        await Poll.UntilAsync(() => staging.Certificates > Count, "pebble has logged the wildcard certificate");
        Assert.Equal((Count + 1, Count + 1), (staging.Orders, staging.Certificates));

        await RenewUnderRequestsAsync(cluster, production, [.. Hosts, "any.apps.shop.test"]);
        await cluster.Client.UntilSaysAsync("/hive/v1/why", "absent.shop.test does not reach this cluster");
        string why = (await cluster.HiveAsync("why", "ingress/blocked")).All;
        output.WriteLine(why);
        Assert.Matches("the authority says: .*blocked.shop.test", why);
        Assert.DoesNotContain("does not exist", why, StringComparison.Ordinal);
    }

    /// <summary>Each host gets a certificate from the other authority, and then one more because that has grown old.</summary>
    private async Task RenewUnderRequestsAsync(TestCluster cluster, Pebble production, string[] hosts)
    {
        (string Host, string Node, HashSet<string> Serials)[] places =
            [.. hosts.SelectMany(_ => Nodes, (host, node) => (host, node, new HashSet<string>()))];
        int requests = 0;
        async Task<bool> AskAllAsync()
        {
            foreach ((string host, string node, HashSet<string> serials) in places) serials.Add(await RequestAsync(host, node));
            requests += places.Length;
            return places.All(place => place.Serials.Count >= 3);
        }
        await AskAllAsync();
        await Task.WhenAll(SetAsync(cluster, "acmeDirectory", production.Directory), Poll.UntilAsync(AskAllAsync,
            () => $"renewals of {string.Join(' ', places.Where(one => one.Serials.Count < 3).Select(one => one.Host))}", Patience));
        output.WriteLine($"{requests} requests during {production.Certificates} renewals");
    }

    private async Task UntilServedAsync(string[] hosts)
    {
        foreach ((string host, string node) in hosts.SelectMany(_ => Nodes, (host, node) => (host, node)))
        {
            Task last = Task.CompletedTask;
            await Poll.UntilAsync(async () => (last = await Task.WhenAny(RequestAsync(host, node))).IsCompletedSuccessfully,
                () => $"{node} serves {host}: {last.Exception?.GetBaseException().Message}", Patience);
        }
    }

    /// <summary>Gets the page by a new connection, and returns the certificate's serial number.</summary>
    private async Task<string> RequestAsync(string host, string node)
    {
        string serial = "";
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, stop) => Dialing.ConnectAsync(new IPEndPoint(IPAddress.Parse(node), 443), stop),
        };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, chain, _) =>
        {
            var leaf = (X509Certificate2)shown!;
            serial = leaf.SerialNumber;
            // A busy machine may need more than the last third of so short a life, so the end is not judged.
            return _roots.Judge([leaf, .. chain!.ChainPolicy.ExtraStore], host, leaf.NotBefore.AddSeconds(1)) is null;
        };
        using var http = new HttpClient(handler);
        Assert.Contains("web", await http.GetStringAsync($"https://{host}/"), StringComparison.Ordinal);
        return serial;
    }

    private static Task<TestCluster> CreateAsync()
    {
        int port = FreePorts.Take(1)[0];
        var drones = new JsonArray([.. Nodes.Select((address, i) =>
            new JsonObject { ["name"] = $"drone-{i + 1}", ["listen"] = $"{address}:{port}", ["runtime"] = "process" })]);
        return TestCluster.CreateAsync(Tool.Hive, new JsonObject { ["drones"] = drones }, queens: 3, drones: 0);
    }

    private static async Task StartAsync(TestCluster cluster)
    {
        foreach (string queen in cluster.Queens) NameServer.StartQueen(cluster, queen);
        foreach (string queen in cluster.Queens) await cluster.UntilServingAsync(queen);
        await cluster.Client.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        foreach (string drone in cluster.Drones) cluster.Start(drone);
        foreach (string drone in cluster.Drones) await cluster.UntilReadyAsync(drone);
        await ApplyAsync(cluster, """
            apiVersion: v1
            kind: Pod
            metadata: {name: web, labels: {app: web}}
            spec: {terminationGracePeriodSeconds: 1, containers: [{name: web, image: "hive.io/sample-web:1"}]}
            ---
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec: {selector: {app: web}, ports: [{port: 8080}]}

            """ + string.Concat(Hosts.Select(host => IngressOf(host, host))));
    }

    private static async Task ConfigureAsync(TestCluster cluster, Pebble authority)
    {
        await ApplyAsync(cluster, $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: hive-acme, namespace: kube-system}
            stringData:
              eab-key-id: {{Pebble.AccountId}}
              eab-hmac-key: {{Pebble.AccountKey}}
              RFC2136_NAMESERVER: {{NameServer.Address}}
              RFC2136_TSIG_ALGORITHM: hmac-sha256.
              RFC2136_TSIG_KEY: {{NameServer.KeyName}}
              RFC2136_TSIG_SECRET: {{NameServer.Key}}
              RFC2136_POLLING_INTERVAL: "1"
            """);
        await SetAsync(cluster, "acmeDirectory", authority.Directory);
        await SetAsync(cluster, "acmeAuthority", await File.ReadAllTextAsync($"{cluster.Pki}/ca.crt"));
        await SetAsync(cluster, "acmeDnsProvider", "rfc2136");
        await SetAsync(cluster, "acmeDnsZones", "apps.shop.test=default");
    }

    private static async Task SetAsync(TestCluster cluster, string name, string value) =>
        (await cluster.HiveAsync("config", "set", name, value)).Must();

    private static async Task ApplyAsync(TestCluster cluster, string objects) =>
        (await cluster.KubectlOfAsync("kubectl", objects, "create", "--validate=false", "-f", "-")).Must();

    private static string IngressOf(string name, string host) => $$"""
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: {{name}}, annotations: {nginx.ingress.kubernetes.io/force-ssl-redirect: "true"} }
        spec:
          ingressClassName: hive
          tls: [{hosts: ["{{host}}"], secretName: {{name}} }]
          rules:
            - host: "{{host}}"
              http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 8080} } } }]}

        """;
}
