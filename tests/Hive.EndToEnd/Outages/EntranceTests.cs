using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A pod on machine 2 is called through machine 1. Each machine has a queen and a drone.</summary>
public sealed class EntranceTests : IAsyncLifetime
{
    private const int NodePort = 30_080;
    private const string Traefik = "{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}, "
        + "podSelector: {matchLabels: {app.kubernetes.io/name: traefik}}}";

    private Site _site = null!;
    private SiteCluster _cluster = null!;
    private SitePod _web = null!;

    public async Task InitializeAsync()
    {
        _site = await Site.StartAsync(isDualStack: true);
        _cluster = await _site.StartClusterAsync(2, [Site.Address(1), Site.Address(2)]);
        await _cluster.ApplyAsync(string.Join("\n---\n",
            Service("web", "type: LoadBalancer, loadBalancerClass: a.io/b, "
                + $"ports: [{{port: 80, targetPort: 8080, nodePort: {NodePort}}}]"),
            Service("six", "ipFamilies: [IPv6], ports: [{port: 80, targetPort: 8080}]"),
            Service("wrong", "ports: [{port: 80}]"), Ingress("web", "web", "/"), Ingress("six", "six", "/six")));
        await _cluster.KubectlAsync("patch", "service", "web", "--subresource=status", "-p",
            $"status: {{loadBalancer: {{ingress: [{{ip: {Balancer(1)}}}, {{ip: {Balancer(2)}}}]}}}}");
        for (int i = 1; i <= 2; i++) await _site.RunAsync(Site.Client, $"ip route add {Balancer(i)} via {Site.Address(i)}");
        _web = await _cluster.RunPodAsync("web", 2);
    }

    public async Task DisposeAsync()
    {
        if (_site is not null) await _site.DisposeAsync();
    }

    [Fact]
    public async Task Policy_admits_only_the_Ingress_and_each_queen_knows_what_drones_see()
    {
        string manifests = Directory.CreateDirectory(Path.Combine(_cluster.Folder, "drone-1", "manifests")).FullName;
        await File.WriteAllTextAsync(Path.Combine(manifests, "app.yaml"), "{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}");
        await File.WriteAllTextAsync(Path.Combine(manifests, "lost.yaml"), "{apiVersion: v1, kind: Pod, metadata: {name: lost, "
            + "namespace: nowhere}, spec: {terminationGracePeriodSeconds: 1, containers: [{name: c, image: 'hive.io/sample-web:1'}]}}");
        await _cluster.UntilAsync(IsServed, "the Ingress answers without a policy");
        await NodesBalanceOnlyTheirFreePortsAsync();

        await AdmitAsync(Traefik);
        await OnlyTheIngressGetsInAsync();
        // A queen calls webhooks on the same way as it calls this proxy's pods.
        Assert.Equal("web", (await _cluster.KubectlAsync("get", "--raw", $"{ClusterApi.Core}/services/web:80/proxy/")).Trim());

        await AdmitAsync("{ipBlock: {cidr: 10.217.0.0/24}}");
        await _cluster.UntilAsync(() => Connects(1, _web.Address, SitePod.Port) && IsServed(), "a rule for the nodes admits the Ingress");
        await _cluster.UntilAsync(() => Connects(Site.Client, Balancer(1), 80), "it also admits what they pass on");

        await RuleForCallersHoldsOnlyAtThePodsNodeAsync();

        await _cluster.KubectlAsync("label", "node", "drone-2", "hive.io/tunnel=true");
        await _cluster.UntilAsync(() => _cluster.Log.Split("through a tunnel").Length > 4, "both nodes tunnel both families");
        await AdmitAsync("{namespaceSelector: {}}");
        await OnlyTheIngressGetsInAsync();

        await DeletedRouteIsKnownToBothQueensAsync();
    }

    private async Task NodesBalanceOnlyTheirFreePortsAsync()
    {
        bool Serves(int machine) => Inside.Get(_site.Place(Site.Client), Site.Address(machine), 5432) == "web";
        TcpListener program = null!;
        Inside.Run(_site.Place(1), () =>
        {
            (program = TcpListener.Create(5432)).Start();
            return "";
        });
        using (program)
        {
            await _cluster.ApplyAsync(Service("plain", "type: LoadBalancer, ports: [{port: 5432, targetPort: 8080}]"));
            await _cluster.UntilAsync(() => Serves(2), "the node with the free port serves the load balancer");
            await UntilSaysAsync(_cluster.Client, "on drone-1, another program has the port 5432/TCP");
            await _cluster.UntilAsync(() => Connects(2, Site.Address(1), 5432) && program.Pending(), "the program keeps its callers");
        }
        await _cluster.UntilAsync(() => Serves(1), "the other node serves once its port is free");
        await _cluster.KubectlAsync("delete", "service", "plain");
    }

    private async Task OnlyTheIngressGetsInAsync()
    {
        await _cluster.UntilAsync(() => !Connects(1, _web.Address, SitePod.Port), "programs of the other machine are stopped");
        await _cluster.UntilAsync(IsServed, "the Ingress of the other machine is admitted");
        await _cluster.UntilAsync(() => IsServed("/six"), "it is admitted over IPv6");
        Assert.False(Connects(1, _web.Address, SitePod.Port));
        Assert.False(Connects(Site.Client, Site.Address(1), NodePort));
        Assert.False(Connects(Site.Client, Site.Address(2), NodePort));
        Assert.False(Connects(Site.Client, Balancer(1), 80));
    }

    private async Task RuleForCallersHoldsOnlyAtThePodsNodeAsync()
    {
        await AdmitAsync($"{{ipBlock: {{cidr: {Site.Address(Site.Client)}/32}}}}");
        await UntilSaysAsync(_cluster.Client, "does not admit Hive's Ingress of any node");

        // A policy from before 0.4.0 has this effect.
        await _cluster.KubectlAsync("annotate", "--overwrite", "networkpolicy/web", "hive.io/binds-ingress=false");
        await UntilSaysAsync(_cluster.Client, "which gets in only from drone-2", "does not admit the calls that other nodes pass on");
        await _cluster.UntilAsync(() => !Connects(Site.Client, Site.Address(1), NodePort), "the other node's port is closed");
        Assert.False(Connects(Site.Client, Balancer(1), 80));
        Assert.False(IsServed());
        await _cluster.UntilAsync(() => Connects(Site.Client, Site.Address(2), NodePort) && Connects(Site.Client, Balancer(2), 80),
            "the pod's own node admits the client");
    }

    private async Task DeletedRouteIsKnownToBothQueensAsync()
    {
        const string Gone = "the Ingress was deleted, and callers still ask for it";
        using var second = new KubernetesClient(new QueenPool(
            [new UriBuilder(_cluster.Client.Pool.Preferred) { Host = Site.Address(2) }.Uri],
            Probe.Handler(Path.Combine(_cluster.Folder, "pki", "admin"), _site.Place(2))));
        await _cluster.KubectlAsync("delete", "ingress", "web");
        foreach (KubernetesClient queen in new[] { _cluster.Client, second })
        {
            await _cluster.UntilAsync(async () => !IsServed() && (await WhyAsync(queen)).Contains(Gone, StringComparison.Ordinal), Gone);
        }
        await _cluster.ApplyAsync(Ingress("web", "web", "/"));
        await _cluster.UntilAsync(async () => IsServed() && !(await WhyAsync(second)).Contains("route-fails", StringComparison.Ordinal),
            "the symptom ends");
        await UntilSaysAsync(second, "connections to port 80 are refused; pod/web listens on 8080", "app.yaml", "static pod nowhere/lost");
    }

    private Task AdmitAsync(string peer) => _cluster.ApplyAsync("apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\n"
        + $"metadata: {{name: web}}\nspec: {{podSelector: {{}}, ingress: [{{from: [{peer}]}}]}}");

    /// <summary>An address of the load balancer that the client reaches through this machine.</summary>
    private static string Balancer(int machine) => $"10.217.9.{machine}";

    private bool IsServed() => IsServed("/");

    private bool IsServed(string path) => Inside.Get(_site.Place(Site.Client), Site.Address(1), 80, path, mayBeSilent: true) == "web";

    private bool Connects(int machine, string address, int port) => new SitePod("", "", _site.Place(machine)).Connects(address, port);

    private static async Task<string> WhyAsync(KubernetesClient queen) =>
        (await queen.GetAsync("/hive/v1/why", CancellationToken.None)).Body is JsonNode report ? report.ToJsonString() : "";

    private static async Task UntilSaysAsync(KubernetesClient queen, params string[] texts)
    {
        foreach (string text in texts) await queen.UntilSaysAsync("/hive/v1/why", text);
    }

    private static string Service(string name, string spec) =>
        $"apiVersion: v1\nkind: Service\nmetadata: {{name: {name}}}\nspec: {{selector: {{app: web}}, {spec}}}";

    private static string Ingress(string name, string service, string path) => $$$"""
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: {{{name}}}, annotations: {nginx.ingress.kubernetes.io/rewrite-target: /}}
        spec:
          rules:
            - http:
                paths:
                  - {path: {{{path}}}, pathType: Prefix, backend: {service: {name: {{{service}}}, port: {number: 80}} }}
        """;
}
