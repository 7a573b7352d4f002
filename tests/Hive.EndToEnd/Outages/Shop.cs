using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>
/// An application on two machines that uses each part of a node's network. The situations share it, and
/// each leaves it working. The pod <c>vault</c> accepts no connections.
/// </summary>
public sealed class Shop : IAsyncLifetime
{
    private const string Service = "10.43.7.7";
    private const int NodePort = 30_080, HostPort = 18_080;

    public Site Site { get; private set; } = null!;

    public SiteCluster Cluster { get; private set; } = null!;

    /// <summary>On machine 1.</summary>
    public SitePod Front { get; private set; } = null!;

    /// <summary>On machine 2, behind the Service <c>web</c>, a host port and an Ingress.</summary>
    public SitePod Web { get; private set; } = null!;

    /// <summary>On machine 2.</summary>
    public SitePod Vault { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Site = await Site.StartAsync();
        Cluster = await Site.StartClusterAsync(Site.Address(1), Site.Address(2));
        await Cluster.ApplyAsync($$$"""
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec:
              type: NodePort
              clusterIP: {{{Service}}}
              selector: {app: web}
              ports: [{port: 80, targetPort: 8080, nodePort: {{{NodePort}}}}]
            ---
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: vault}
            spec: {podSelector: {matchLabels: {app: vault}}, policyTypes: [Ingress]}
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: web}
            spec:
              defaultBackend: {service: {name: web, port: {number: 80}} }
            """);
        SitePod[] pods = await Task.WhenAll(Cluster.RunPodAsync("front", 1), Cluster.RunPodAsync("vault", 2),
            Cluster.RunPodAsync("web", 2, $"[{{containerPort: 8080, hostPort: {HostPort}}}]"));
        (Front, Vault, Web) = (pods[0], pods[1], pods[2]);
        await WorksAsync();
    }

    /// <summary>Waits until everything answers. Then fails if the vault is open, or if a container was restarted.</summary>
    public async Task WorksAsync(bool hasQueen = true)
    {
        (string What, Func<bool> Works)[] parts =
        [
            ("pods of different nodes reach each other", () => Front.Reaches(Web) && Web.Reaches(Front)),
            ("pods reach the Service", () => new[] { Front, Web, Vault }.All(pod => Inside.Get(pod.Place, Service, 80) == "web")),
            ("pods resolve names", () => new[] { Front, Web }.All(
                pod => Inside.Resolve(pod.Place, SiteCluster.Dns, "web.default.svc.cluster.local") == Service)),
            ("pods reach a machine outside", () => Refuses(Front, Site.Address(Site.Client)) && Refuses(Web, Site.Address(Site.Client))),
            ("node ports answer", () => FromClient(1, NodePort) && FromClient(2, NodePort)),
            ("the host port answers", () => FromClient(2, HostPort)),
            ("the Ingress answers", () => FromClient(2, 80)),
        ];
        foreach ((string what, Func<bool> works) in parts) await Cluster.UntilAsync(works, what);
        await Cluster.UntilAsync(() => !Front.Connects(Vault.Address, SitePod.Port), "the policy holds");
        if (!hasQueen) return;
        Assert.Equal("0 0 0", await Cluster.KubectlAsync("get", "pods", "front", "web", "vault", "-o",
            "jsonpath={.items[*].status.containerStatuses[0].restartCount}"));
    }

    /// <summary>Waits until the drone of machine 2 has named each of these in its log and in an event.</summary>
    public Task ReportsRepairOfAsync(params string[] restored) => Cluster.UntilAsync(async () =>
    {
        const string Repairs = "/api/v1/events?fieldSelector=reason%3DNetworkRepaired,involvedObject.name%3Ddrone-2";
        JsonNode? list = (await Cluster.Client.GetAsync(Repairs, CancellationToken.None)).Body;
        string events = string.Join('\n', list?.Items().Select(told => $"{told["message"]}") ?? []);
        return restored.All(
            what => events.Contains(what, StringComparison.Ordinal) && Cluster.Log.Contains(what, StringComparison.Ordinal));
    }, $"the repair of {string.Join(", ", restored)} is reported");

    /// <summary>A field of the condition in which drone-1 reports its paths.</summary>
    public async Task<string> PathConditionAsync(string field) =>
        $"{(await Cluster.Client.GetAsync("/api/v1/nodes/drone-1", CancellationToken.None)).Body?.Condition("PodNetworkDegraded")?[field]}";

    public async Task DisposeAsync()
    {
        if (Site is not null) await Site.DisposeAsync();
    }

    private bool FromClient(int machine, int port) =>
        Inside.Get(Site.Place(Site.Client), Site.Address(machine), port).Contains("web", StringComparison.Ordinal);

    /// <summary>Nothing listens on this port. The refusal only arrives if the pod's source address was translated.</summary>
    private static bool Refuses(SitePod pod, string address) =>
        Inside.Get(pod.Place, address, 9).Contains("refused", StringComparison.Ordinal);
}

[CollectionDefinition(nameof(Shop))]
public sealed class SharedShop : ICollectionFixture<Shop>;
