using System.Net;
using System.Net.Sockets;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>Two machines have a web pod each. Machine 1 has the only queen, and machine 2 must work without it.</summary>
public sealed class SurvivorTests : IAsyncLifetime
{
    private const int Ssh = 22, GitPort = 9418, InARow = 20;

    /// <summary>The hash of this address gives it to machine 1.</summary>
    private const string Balancer = "10.217.0.204";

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
    public async Task Survivor_avoids_a_silent_node_and_takes_its_address_only_while_it_is_off_the_network()
    {
        await DeployAsync();
        await _cluster.UntilAsync(() => Holds(1) && Get(Balancer) == "one", "machine 1 has the address");
        await _cluster.UntilAsync(() => Get(Site.Address(2)) == "one", "the Ingress of machine 2 uses the other pod");
        await RestartWithoutQueenAsync(
            ("services", Balancer), ("ingresses", "web"), ("endpointslices", "\"one\""), ("endpointslices", "\"two\""));
        await _cluster.UntilAsync(() => Get(Site.Address(2), 30_080) == "one", "a node that answers keeps its traffic");

        // A firewall parts the machines, and the client still reaches both.
        await _site.RunAsync(1, "nft 'add table inet cut; add chain inet cut in { type filter hook prerouting priority -400; }; "
            + "add rule inet cut in iifname eth0 ip saddr != " + Site.Address(Site.Client) + " drop'");
        await _cluster.UntilAsync(() => IsOnlySecond(Site.Address(2), 30_080), "the Service avoids machine 1");
        await _cluster.UntilAsync(() => IsOnlySecond(Site.Address(2), 80), "the Ingress avoids machine 1");
        await UntilAskedTwiceAsync();
        Assert.False(Holds(2));

        await _site.PlugAsync(1, isPlugged: false);
        await _cluster.UntilAsync(() => IsOnlySecond(Balancer, 80), "machine 2 serves the address");

        await _site.RunAsync(1, "nft delete table inet cut");
        await _site.PlugAsync(1, isPlugged: true);
        await _cluster.UntilAsync(() => !Holds(2), "machine 2 gives the address back");
        await _cluster.UntilAsync(() => Get(Site.Address(2), 30_080) == "one", "the Service uses machine 1 again");
        await _cluster.UntilAsync(() => Get(Balancer) == "one", "the address works");
    }

    [Fact]
    public async Task SSH_and_the_API_keep_their_ports_also_in_rules_from_the_disk()
    {
        await using MockServer ssh = ListenAsSsh();
        await _cluster.RunPodAsync("git", 2, $"[{{containerPort: 8080, hostPort: {Ssh}}}]");
        int api = _cluster.Client.Pool.Preferred.Port;
        string ports = string.Join(", ", new[] { Ssh, api, GitPort }.Select(port => $"{{name: p{port}, port: {port}, targetPort: 8080}}"));
        await _cluster.ApplyAsync($$$"""
            apiVersion: v1
            kind: Service
            metadata: {name: git}
            spec: {selector: {app: git}, externalIPs: [{{{Site.Address(1)}}}, {{{Site.Address(2)}}}], ports: [{{{ports}}}]}
            """);
        await _cluster.UntilAsync(() => Get(Site.Address(1), GitPort) == "git" && Get(Site.Address(2), GitPort) == "git", "it serves");
        await _cluster.UntilAsync(() => Get(Site.Address(2), Ssh) == "ssh", "SSH has its port");
        await _cluster.KubectlAsync("get", "service", "git");

        await RestartWithoutQueenAsync(("services", "externalIPs"), ("endpointslices", "drone-2"));

        await _cluster.UntilAsync(() => Get(Site.Address(2), GitPort) == "git", "the rules are restored");
        await _cluster.UntilAsync(() => Get(Site.Address(2), Ssh) == "ssh", "SSH has its port");
    }

    private async Task DeployAsync()
    {
        await _cluster.ApplyAsync("""
            apiVersion: v1
            kind: Service
            metadata: {name: web}
            spec:
              type: LoadBalancer
              loadBalancerClass: a.io/b
              selector: {tier: web}
              ports: [{port: 80, targetPort: 8080, nodePort: 30080}]
            ---
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: web}
            spec: {defaultBackend: {service: {name: web, port: {number: 80}}}}
            """);
        await _cluster.KubectlAsync("patch", "service", "web", "--subresource=status", "-p",
            $"status: {{loadBalancer: {{ingress: [{{ip: {Balancer}}}]}}}}");
        await Task.WhenAll(_cluster.RunPodAsync("one", 1), _cluster.RunPodAsync("two", 2));
        await _cluster.KubectlAsync("label", "pods", "one", "two", "tier=web");
    }

    /// <summary>Waits until the drone of machine 2 has stored these texts. Then starts it without rules and without a queen.</summary>
    private async Task RestartWithoutQueenAsync(params (string Collection, string Text)[] stored)
    {
        foreach ((string collection, string text) in stored)
        {
            string file = Path.Combine(_cluster.Folder, "drone-2", "network", "known", collection);
            await _cluster.UntilAsync(() => File.Exists(file) && File.ReadAllText(file).Contains(text, StringComparison.Ordinal), text);
        }
        await _cluster.KillAsync(SiteCluster.Queen);
        await _cluster.KillAsync("drone-2");
        await _site.RunAsync(2, "nft flush ruleset");
        _cluster.Start("drone-2");
    }

    /// <summary>Waits for two ARP probes of machine 2. It has then acted on the answer to the first.</summary>
    private async Task UntilAskedTwiceAsync()
    {
        var arp = (ProtocolType)IPAddress.HostToNetworkOrder((short)0x0806);
        using Socket wire = MakeOn(1, () => new Socket(AddressFamily.Packet, SocketType.Dgram, arp));
        using var limit = new CancellationTokenSource(Poll.Limit);
        byte[] packet = new byte[64];
        for (int probes = 0; probes < 2;)
        {
            await wire.ReceiveAsync(packet, limit.Token);
            if (new IPAddress(packet.AsSpan(14, 4)).Equals(IPAddress.Any)) probes++;
        }
    }

    private MockServer ListenAsSsh() => MakeOn(2, () =>
        MockServer.Tcp(new IPEndPoint(IPAddress.Any, Ssh), (caller, closing) => MockHttp.AnswerAsync(caller, "200 OK", "ssh", closing)));

    private T MakeOn<T>(int machine, Func<T> make) where T : class
    {
        T? made = null;
        string problem = Inside.Run(_site.Place(machine), () =>
        {
            made = make();
            return "";
        });
        return made ?? throw new InvalidOperationException(problem);
    }

    private bool Holds(int machine) => Inside.Run(_site.Place(machine), () => File.ReadAllText("/proc/thread-self/net/fib_trie"))
        .Contains($"-- {Balancer}\n", StringComparison.Ordinal);

    private bool IsOnlySecond(string address, int port) => Enumerable.Range(0, InARow).All(_ => Get(address, port) == "two");

    private string Get(string address, int port = 80) => Inside.Get(_site.Place(Site.Client), address, port, mayBeSilent: true);
}
