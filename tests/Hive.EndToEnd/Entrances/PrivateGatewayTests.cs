using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Entrances;

/// <summary>Three Gateways with equal listeners, written as home clusters write them. The router forwards to the one address.</summary>
public sealed class PrivateGatewayTests : HomeCluster
{
    private const string Internal = "10.217.0.201", Lab = "10.217.0.202", Both = "both.test";

    [Fact]
    public async Task Each_Gateway_serves_only_at_its_address_through_a_move_and_the_loss_of_its_holder()
    {
        await SetAsync("ingressAddress", Shared);
        SitePod lab = await Cluster.RunPodAsync("lab", 2);
        await InstallGatewaysAsync();
        await Cluster.ApplyAsync(
            ServiceOf("lab")
            + GatewayOf("external", $"infrastructure: {{annotations: {{lbipam.cilium.io/ips: {Shared}}}}}")
            + GatewayOf("internal", $"infrastructure: {{annotations: {{lbipam.cilium.io/ips: {Internal}}}}}")
            + GatewayOf("lab", $"addresses: [{{type: IPAddress, value: {Lab}}}]")
            + RouteOf("blog", "external", "blog.test")
            + RouteOf("home", "internal", Both)
            + RouteOf("lab", "lab", Both, service: "lab"));
        await CheckAsync();
        await UntilAsync(new Entrance("a pod", lab.Place, Internal), Both, "web");
        await Cluster.ApplyAsync($$$"""
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: lab}
            spec: {podSelector: {matchLabels: {app: lab}}, policyTypes: [Egress], egress: [{to: [{ipBlock: {cidr: {{{Lab}}}/32}}]}]}
            """);
        await UntilAsync(new Entrance("a restricted pod", lab.Place, Internal), Both, Entrance.NoAnswer);
        Assert.Equal(Entrance.NoAnswer, await new Entrance("a restricted pod", lab.Place, Site.Address(1)).AskAsync(Open));
        Assert.Equal("lab", await new Entrance("a restricted pod", lab.Place, Lab).AskAsync(Both));
        Assert.DoesNotContain("gateway", (await Cluster.HiveAsync("why", "-A")).All, StringComparison.OrdinalIgnoreCase);

        (await Cluster.HiveAsync("config", "set", "ingressAddress", "10.217.0.210")).MustFail("external names the present address");
        (await Cluster.HiveAsync("config", "set", "ingressAddress", Lab)).MustFail("the Gateway default/");

        await Cluster.KubectlAsync("cordon", SiteCluster.Drone(2));
        await Cluster.UntilAsync(() => HoldersOf(Internal) is [1] && HoldersOf(Lab) is [1], "the addresses move");
        await Cluster.KubectlAsync("uncordon", SiteCluster.Drone(2));
        await CheckAsync();

        await Site.PlugAsync(1, isPlugged: false);
        await CheckAsync();
    }

    [Fact]
    public async Task Gateways_that_share_addresses_get_a_warning_until_each_says_what_it_is()
    {
        await SetAsync("ingressAddress", Shared);
        await InstallGatewaysAsync();
        await Cluster.ApplyAsync(GatewayOf("external", $"addresses: [{{value: {Shared}}}]"));
        await Cluster.Client.UntilSaysAsync("/apis/gateway.networking.k8s.io/v1/namespaces/default/gateways/external", "Programmed");

        ToolResult shared = await Cluster.TryKubectlAsync(GatewayOf("internal") + RouteOf("home", "internal", Both), "apply", "-f", "-");
        Assert.Contains("can ask for the hosts of both", shared.Must().All, StringComparison.Ordinal);
        await UntilWhySaysAsync("is not private");
        await UntilAsync(FromInternet(Shared), Both, "web");

        ToolResult annotated = await Cluster.TryKubectlAsync(
            null, "annotate", "gateway", "internal", "nginx.ingress.kubernetes.io/whitelist-source-range=10.217.0.0/24");
        Assert.DoesNotContain("Warning", annotated.Must().All, StringComparison.Ordinal);
        await UntilAsync(FromInternet(Shared), Both, "403");
        await UntilAsync(new Entrance("a caller at home", Router, Shared), Both, "web");
    }

    [Fact]
    public async Task Gateway_is_not_ready_while_a_stranger_has_its_address()
    {
        await Site.RunAsync(Site.Client, $"ip address add {Internal}/32 dev lo");
        await InstallGatewaysAsync();
        string file = Path.Combine(Cluster.Folder, "internal.yaml");
        string gateway = GatewayOf("internal", $"addresses: [{{value: {Internal}}}]");
        await File.WriteAllTextAsync(file, gateway + RouteOf("home", "internal", Both));

        (await Cluster.HiveAsync("apply", "-f", file, "--wait", "--timeout", "8s")).MustFail("internal");
        await UntilWhySaysAsync($"a machine outside the cluster answers for {Internal}");
        Assert.Contains("outside the cluster", (await Cluster.HiveAsync("why", "httproute/home")).All, StringComparison.Ordinal);

        await Site.RunAsync(Site.Client, $"ip address del {Internal}/32 dev lo");
        await UntilAsync(new Entrance("a caller at home", Router, Internal), Both, "web");
    }

    private static string GatewayOf(string name, string more = "") =>
        Gateways("Gateway", $"name: {name}", $"gatewayClassName: hive, listeners: [{{name: http, protocol: HTTP, port: 80}}], {more}");

    private async Task CheckAsync()
    {
        Entrance AtHome(string address) => new($"a caller at {address}", Router, address);

        await UntilAsync(AtHome(Internal), Both, "web");
        await UntilAsync(AtHome(Lab), Both, "lab");
        await UntilAsync(FromInternet(Shared), "blog.test", "web");
        Assert.Equal("404", await FromInternet(Shared).AskAsync(Both));
        Assert.Equal("404", await AtHome(Site.Address(2)).AskAsync(Both));
        Assert.Equal("404", await AtHome(Internal).AskAsync(Open));
    }
}
