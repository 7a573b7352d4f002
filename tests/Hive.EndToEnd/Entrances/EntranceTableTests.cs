using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Entrances;

/// <summary>
/// Each protection meets each way in, with machine 1 in each state. No caller is at home, so none may be served.
/// A way counts in a state if it serves the open site, and some ways must do so in all states.
/// </summary>
public sealed class EntranceTableTests : HomeCluster
{
    private const string Home = "10.217.0.0/24", Private = "10.217.0.201";
    private const int BalancerPort = 8000, GuardedPort = 8001, NodePort = 30_080;

    private static readonly string Drone = SiteCluster.Drone(1);

    /// <summary>The host of each protection, and the answer that it must give.</summary>
    private static readonly (string Protection, string Host, string Answer)[] Protections =
    [
        ("a source range", "range.test", "403"),
        ("a denied range", "denied.test", "403"),
        ("a login", "login.test", "401"),
        ("a login or a source range", "either.test", "401"),
        ("a client certificate", "certificate.test", "503"),
        ("a route's source range", "route.test", "403"),
        ("a route's policy object", "policy.test", "503"),
        ("a private Gateway", "internal.test", "404"),
        ("a host's owner", "shop.test", "web"),
        ("a network policy", "guarded.test", Entrance.NoPod),
    ];

    private readonly List<string> _faults = [];
    private Entrance[] _entrances = [], _needed = [], _toGuarded = [];

    [Fact]
    public async Task Caller_that_is_refused_one_way_is_refused_in_all()
    {
        await DeployAsync();
        await JudgeAsync("healthy", _entrances);

        await Cluster.KubectlAsync("cordon", Drone);
        await UntilEndpointsAsync(ready: 1);
        await JudgeAsync("cordoned", _entrances);
        await Cluster.KubectlAsync("uncordon", Drone);
        await UntilEndpointsAsync(ready: 2);

        await Cluster.KillAsync(SiteCluster.Queen);
        await JudgeAsync("without queens", _entrances);
        await Cluster.RestartAsync(SiteCluster.Queen);
        await Cluster.WaitUntilReadyAsync();

        await Cluster.KillAsync(Drone);
        await JudgeAsync("restarting", [FromInternet(Site.Address(2)), FromInternet(Shared)]);

        using Socket rival = await TakePortAsync();
        await Cluster.RestartAsync(Drone);
        await UntilEndpointsAsync(ready: 1);
        await JudgeAsync("without its port", _needed);
        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
    }

    private async Task JudgeAsync(string state, Entrance[] needed)
    {
        await Task.WhenAll(needed.Select(entrance => UntilAsync(entrance, Open, "web")));
        string[][] faults = await Task.WhenAll(_entrances.Select(JudgeAsync).Concat(_toGuarded.Select(JudgePolicyAsync)));
        _faults.AddRange(faults.SelectMany(ofEntrance => ofEntrance).Select(fault => $"machine 1 is {state}: {fault}"));
    }

    private static async Task<string[]> JudgeAsync(Entrance entrance)
    {
        if (await entrance.AskAsync(Open) != "web") return [];
        string[] answers = await Task.WhenAll(Protections.Select(row => entrance.AskAsync(row.Host)));
        return
        [
            .. from cell in Protections.Zip(answers)
               where cell.Second != cell.First.Answer && cell.Second != Entrance.NoAnswer
               select $"with {cell.First.Protection}, {entrance.Name} gets {cell.Second}, and not {cell.First.Answer}",
        ];
    }

    private static async Task<string[]> JudgePolicyAsync(Entrance entrance) =>
        await entrance.AskAsync(Open) == "guarded" ? [$"with a network policy, {entrance.Name} is served"] : [];

    private async Task DeployAsync()
    {
        await SetAsync("ingressAddress", Shared);
        await SetAsync("trustedProxies", $"10.42.0.0/16,{Site.Address(Site.Client)}/32");
        SitePod tunnel = await Cluster.RunPodAsync("tunnel", 1);
        SitePod guarded = await Cluster.RunPodAsync("guarded", 2);
        await ProtectIngressesAsync();
        await ProtectRoutesAsync();
        await AddEditorAsync();
        await AttemptToTakeHostAsync("shop", "shop.test");
        await AttemptToTakeReservedHostAsync();
        await AddBalancersAsync();
        await Cluster.ApplyAsync(IngressOf("guarded", "proxy-connect-timeout: '1'")
            .Replace("name: web", "name: guarded", StringComparison.Ordinal)
            .Replace("number: 80", $"number: {GuardedPort}", StringComparison.Ordinal));
        ListEntrances(tunnel, guarded, await ClusterAddressOfAsync("kube-system", "hive-ingress"));
        await Site.RunAsync(Site.Client, $"ip route add 10.43.0.0/16 via {Site.Address(1)}");

        await Task.WhenAll(_toGuarded.Select(entrance => UntilAsync(entrance, Open, "guarded")));
        await UntilAsync(FromInternet(Site.Address(2)), "guarded.test", "guarded");
        await Cluster.ApplyAsync("""
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: guarded}
            spec: {podSelector: {matchLabels: {app: guarded}}, policyTypes: [Ingress]}
            """);
        await UntilAsync(_toGuarded[0], Open, Entrance.NoAnswer);
        await UntilAsync(FromInternet(Site.Address(2)), "guarded.test", Entrance.NoPod);

        // Machine 2 holds the address, so that a pod's call of it leaves its node.
        await Cluster.KubectlAsync("cordon", Drone);
        await Cluster.UntilAsync(() => HoldersOf(Shared) is [2], "machine 2 holds the address");
        await Cluster.KubectlAsync("uncordon", Drone);
        await UntilEndpointsAsync(ready: 2);
        var atHome = new Entrance("a caller at home", Router, Shared);
        foreach (string host in (string[])["range.test", "either.test", "route.test"]) await UntilAsync(atHome, host, "web");
    }

    private void ListEntrances(SitePod tunnel, SitePod guarded, string service)
    {
        (string Address, int Port)[] doors =
        [
            (service, 80), (Shared, 80), (Site.Address(1), 80), (Site.Address(2), 80),
            (Site.Address(1), BalancerPort), (Site.Address(2), BalancerPort), (Site.Address(2), NodePort),
        ];
        Entrance OfPod(string address, int port) => new($"a pod at {address}:{port}", tunnel.Place, address, port);
        Entrance OfTunnel(string address, int port) =>
            new($"a tunnel at {address}:{port}", tunnel.Place, address, port) { Visitor = Stranger };
        Entrance OfCloud(int machine) => new($"a cloud's load balancer at {machine}", Router, Site.Address(machine)) { Visitor = Stranger };

        _entrances =
        [
            .. doors.Select(door => FromInternet(door.Address, door.Port)),
            .. doors.Select(door => OfPod(door.Address, door.Port)),
            .. doors.Select(door => OfTunnel(door.Address, door.Port)),
            OfCloud(1), OfCloud(2),
        ];
        _needed = [FromInternet(Shared), OfTunnel(service, 80), OfPod(Shared, 80), OfCloud(2)];
        _toGuarded =
        [
            OfPod(guarded.Address, SitePod.Port), OfPod(Site.Address(1), GuardedPort), OfPod(Site.Address(2), GuardedPort),
            FromInternet(Site.Address(1), GuardedPort), FromInternet(Site.Address(2), GuardedPort),
        ];
    }

    private async Task ProtectIngressesAsync()
    {
        string[] login = ["auth-type: basic", "auth-secret: users"];
        await Cluster.KubectlAsync("create", "secret", "generic", "users", "--from-literal=auth=ann:{PLAIN}secret");
        await Cluster.ApplyAsync(
            IngressOf("range", $"whitelist-source-range: {Home}")
            + IngressOf("denied", $"denylist-source-range: '{Stranger}/32,10.42.0.0/16'")
            + IngressOf("login", login)
            + IngressOf("either", [.. login, $"whitelist-source-range: {Home}", "satisfy: any"])
            + IngressOf("certificate", "auth-tls-secret: default/authority", "auth-tls-verify-client: 'on'"));
    }

    private async Task ProtectRoutesAsync()
    {
        const string Listener = "protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: All}}";
        await InstallGatewaysAsync();
        await Cluster.ApplyAsync(
            Gateways("Gateway", "name: main", $"gatewayClassName: hive, listeners: [{{name: http, {Listener}}}]")
            + Gateways("Gateway", "name: shop", $"gatewayClassName: hive, listeners: [{{name: http, hostname: shop.test, {Listener}}}]")
            + Gateways("Gateway", $"name: internal, annotations: {{metallb.io/loadBalancerIPs: {Private}}}",
                $"gatewayClassName: hive, listeners: [{{name: http, {Listener}}}]")
            + RouteOf("internal", "internal", "internal.test")
            + RouteOf("shop", "shop", host: "")
            + RouteOf("route", "main", "route.test", annotations: $"nginx.ingress.kubernetes.io/whitelist-source-range: {Home}")
            + RouteOf("policy", "main", "policy.test")
            + """
            apiVersion: gateway.envoyproxy.io/v1
            kind: SecurityPolicy
            metadata: {name: login}
            spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: policy}], basicAuth: {users: {name: users}}}
            """);
        await UntilAsync(FromInternet(Site.Address(1)), "shop.test", "web");
    }

    private async Task AddEditorAsync()
    {
        await Cluster.KubectlAsync("create", "namespace", "team");
        await Cluster.KubectlAsync("label", "namespace", "team", "hive.io/confined=true");
        await Cluster.KubectlAsync("create", "role", "routes", "-n", "team", "--verb=create", "--resource=httproutes");
        await Cluster.KubectlAsync("create", "rolebinding", "routes", "-n", "team", "--role=routes", "--user=ed");
    }

    /// <summary>The editor of a confined namespace asks for an exact path. The table shows whether that has an effect.</summary>
    private async Task AttemptToTakeHostAsync(string gateway, string host)
    {
        string spec = $"parentRefs: [{{name: {gateway}, namespace: default}}], hostnames: [{host}], rules: [{{"
            + "matches: [{path: {type: Exact, value: /}}], filters: [{type: RequestRedirect, requestRedirect: {hostname: team.test}}]}]";
        ToolResult result = await Cluster.TryKubectlAsync(
            Gateways("HTTPRoute", $"name: {host}, namespace: team", spec), "create", "--as=ed", "--validate=false", "-f", "-");
        bool isRefused = result.All.Contains("belongs to another namespace", StringComparison.Ordinal);
        if (!isRefused) _faults.Add($"the editor is not told that {host} is taken: {result.All}");
    }

    /// <summary>A host stays with its owner after the owner's route or Ingress is deleted.</summary>
    private async Task AttemptToTakeReservedHostAsync()
    {
        static bool HasBoth(JsonNode secret)
        {
            string holds = Encoding.UTF8.GetString(Convert.FromBase64String($"{secret["data"]?["hosts"]}"));
            return holds.Contains("blog.test", StringComparison.Ordinal) && holds.Contains("bank.test", StringComparison.Ordinal);
        }

        await Cluster.ApplyAsync(RouteOf("blog", "main", "blog.test") + IngressOf("bank"));
        await Cluster.Client.UntilAsync("/api/v1/namespaces/kube-system/secrets/hive-acme-hosts", HasBoth, "the holds are stored");
        await Cluster.KubectlAsync("delete", "httproute/blog", "ingress/bank");
        await AttemptToTakeHostAsync("main", "blog.test");
        await AttemptToTakeHostAsync("main", "bank.test");
    }

    /// <summary>One load balancer leads to the proxies, and one to the guarded pod.</summary>
    private Task AddBalancersAsync() => Cluster.ApplyAsync($$$"""
        apiVersion: v1
        kind: Service
        metadata: {name: front}
        spec: {type: LoadBalancer, ports: [{port: {{{BalancerPort}}}, nodePort: {{{NodePort}}} }]}
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: {name: front, labels: {kubernetes.io/service-name: front}}
        addressType: IPv4
        ports: [{name: '', port: 80}]
        endpoints: [{addresses: [{{{Site.Address(2)}}}], nodeName: {{{SiteCluster.Drone(2)}}} }]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: guarded}
        spec: {type: LoadBalancer, selector: {app: guarded}, ports: [{port: {{{GuardedPort}}}, targetPort: 8080}]}
        """);

    private Task<string> ClusterAddressOfAsync(string space, string service) =>
        Cluster.KubectlAsync("get", "service", "-n", space, service, "-o", "jsonpath={.spec.clusterIP}");

    private async Task UntilEndpointsAsync(int ready)
    {
        const string Slices = "/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices";
        static int CountReady(JsonNode list) => list["items"]!.AsArray().SelectMany(slice => slice!["endpoints"]!.AsArray())
            .Count(endpoint => $"{endpoint!["conditions"]?["ready"]}" == "true");

        await Cluster.Client.UntilAsync(Slices, list => CountReady(list) == ready, $"{ready} nodes are endpoints of the Ingress");
    }

    /// <summary>Opens port 80 on machine 1, as another program would, and accepts no connection.</summary>
    private async Task<Socket> TakePortAsync()
    {
        Socket socket = null!;
        Inside.Run(Site.Place(1), () => $"{socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)}");
        await Cluster.UntilAsync(() => Inside.Run(Site.Place(1), () =>
        {
            socket.Bind(new IPEndPoint(IPAddress.Any, 80));
            socket.Listen();
            return "";
        }) == "", "the port of the killed drone is free");
        return socket;
    }
}
