using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Entrances;

/// <summary>
/// Two machines behind a router, with the one address and the site <c>open.test</c>. The queen runs at the router,
/// and the site's pod on machine 2. The router also has the address of a caller from the internet.
/// </summary>
public abstract class HomeCluster : IAsyncLifetime
{
    protected const string Shared = "10.217.0.200", Stranger = "203.0.113.9", Open = "open.test";

    protected Site Site { get; private set; } = null!;

    protected SiteCluster Cluster { get; private set; } = null!;

    protected string Router => Site.Place(Site.Client);

    public async Task InitializeAsync()
    {
        Site = await Site.StartAsync();
        await Site.RunAsync(Site.Client, $"ip address add {Stranger}/32 dev lo");
        await Site.RunAsync(1, $"ip route add {Stranger} via {Site.Address(Site.Client)}");
        await Site.RunAsync(2, $"ip route add {Stranger} via {Site.Address(Site.Client)}");
        Cluster = await Site.StartClusterAtClientAsync(queens: 1, usesDocker: false);
        await Cluster.RunPodAsync("web", 2);
        await Cluster.ApplyAsync(ServiceOf("web") + IngressOf("open"));
    }

    public async Task DisposeAsync()
    {
        if (Site is not null) await Site.DisposeAsync();
    }

    protected static string ServiceOf(string name) => $$$"""
        apiVersion: v1
        kind: Service
        metadata: {name: {{{name}}} }
        spec: {selector: {app: {{{name}}} }, ports: [{port: 80, targetPort: 8080}]}
        ---

        """;

    /// <summary>Serves the host <c>NAME.test</c>.</summary>
    /// <param name="annotations">Those of ingress-nginx, without their prefix.</param>
    protected static string IngressOf(string name, params string[] annotations) => $$$"""
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata:
          name: {{{name}}}
          annotations: { {{{string.Join(", ", annotations.Select(one => "nginx.ingress.kubernetes.io/" + one))}}} }
        spec:
          rules:
            - host: {{{name}}}.test
              http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}} }}]}
        ---

        """;

    /// <summary>Returns an object of Gateway API.</summary>
    protected static string Gateways(string kind, string metadata, string spec) =>
        $"apiVersion: gateway.networking.k8s.io/v1\nkind: {kind}\nmetadata: {{{metadata}}}\nspec: {{{spec}}}\n---\n";

    protected static string RouteOf(string name, string gateway, string host, string service = "web", string annotations = "") => Gateways(
        "HTTPRoute", $"name: {name}, annotations: {{{annotations}}}",
        $"parentRefs: [{{name: {gateway}}}], hostnames: [{host}], rules: [{{backendRefs: [{{name: {service}, port: 80}}]}}]");

    protected async Task InstallGatewaysAsync()
    {
        await GatewayDefinitions.InstallAsync(Cluster);
        await Cluster.ApplyAsync(Gateways("GatewayClass", "name: hive", "controllerName: hive.io/gateway"));
    }

    protected async Task SetAsync(string setting, string value) => (await Cluster.HiveAsync("config", "set", setting, value)).Must();

    protected Task UntilWhySaysAsync(string words) => Cluster.Client.UntilSaysAsync("/hive/v1/why", words);

    protected int[] HoldersOf(string address) => [.. Enumerable.Range(1, 2).Where(machine => Site.HasAddress(machine, address))];

    private protected Entrance FromInternet(string address, int port = 80) =>
        new($"the internet at {address}:{port}", Router, address, port) { Source = Stranger };

    private protected async Task UntilAsync(Entrance entrance, string host, string answer)
    {
        string last = "";
        await Poll.UntilAsync(async () => (last = await entrance.AskAsync(host)) == answer,
            () => $"{entrance.Name} gets {answer} for {host}, and not {last}\n{string.Join('\n', Cluster.Log.Split('\n').TakeLast(40))}");
    }
}
