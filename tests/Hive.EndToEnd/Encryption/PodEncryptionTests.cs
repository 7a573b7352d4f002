using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Encryption;

/// <summary>One cluster goes through all steps, because its start costs most of the time.</summary>
public sealed class PodEncryptionTests(ITestOutputHelper output)
{
    private const string Why = "/hive/v1/why", Nodes = "/api/v1/nodes", Published = "hive.io/wireguard";
    private const string DeleteRules = "for f in -4 -6; do for p in $(ip $f rule | grep 'lookup [0-9]' | cut -d: -f1); do "
        + "ip $f rule delete priority $p; done; done";
    private readonly Dictionary<int, SitePod> _pods = [];
    private readonly long _begun = Stopwatch.GetTimestamp();

    [Fact]
    public async Task No_payload_of_a_pod_crosses_in_the_clear_while_the_setting_is_on()
    {
        Needs.Root();
        Needs.Installed("wireguard-go", "wg", "nft", "pgrep");
        await using var sites = new Sites();
        await sites.StartAsync();
        (_pods[1], _pods[2]) = (await sites.PodAsync(1), await sites.PodAsync(2));
        await EachCallIsCapturedAsync(sites);
        await SwitchAsync(sites, "true", keys: 2);
        if (int.TryParse(Environment.GetEnvironmentVariable("HIVE_ENCRYPTION_ROUNDS"), out int rounds) && rounds > 0)
        {
            await ReachAsync(1, 2);
            await Throughput.CompareAsync(sites, _pods[1], _pods[2], rounds, output.WriteLine);
        }
        await using var wire = new Wire(sites.Place(0));
        foreach (SitePod pod in _pods.Values) wire.AddSender(pod);
        Func<Sites, Wire, Task>[] steps =
        [
            EachCallWorksAsync, ClearPacketIsDroppedAsync, EachGuardHoldsAloneAsync, BlockedPathIsATroubleAsync,
            DronesBehindNatJoinAsync, PrivateKeyStaysOnItsNodeAsync, AnotherRelayTakesOverAsync,
        ];
        foreach (Func<Sites, Wire, Task> step in steps)
        {
            await step(sites, wire);
            await MustBeSilentAsync(wire, step.Method.Name);
        }
        await DeletedNodeLosesItsPeerAndReturnsAsync(sites);
        await SwitchOffAsync(sites);
    }

    /// <summary>Calls from machine 1 that machine 2 answers, on each kind of path.</summary>
    private (string Place, string Address, int Port, string Path)[] Calls(Sites sites)
    {
        string pod = _pods[1].Place, node = sites.Place(1), client = sites.Place(Sites.Client);
        return
        [
            .. from place in new[] { pod, node } from address in _pods[2].Addresses select (place, address, 8080, "/"),
            // Services of a pod, and of one with hostNetwork.
            (pod, "10.43.0.80", 8080, "/"), (pod, "10.43.0.81", 8080, "/"), (node, "10.43.0.81", 8080, "/"),
            (pod, Sites.Balancer, 8080, "/"), (client, Sites.Balancer, 8080, "/"),
            // The other machine's node port and host port.
            (pod, "10.217.0.2", 30080, "/"), (node, "10.217.0.2", 30080, "/"), (pod, "10.217.0.2", 8081, "/"), (pod, "fd17::2", 8081, "/"),
            // Node ports and the Ingress, which machine 1 forwards.
            (client, "10.217.0.1", 30080, "/"), (client, "10.217.0.1", 30081, "/"), (node, "10.217.0.1", 30081, "/"),
            (client, "10.217.0.1", 80, "/far"), (client, "10.217.0.1", 80, "/host"), (client, "10.217.0.1", 80, "/guarded"),
        ];
    }

    private async Task EachCallIsCapturedAsync(Sites sites)
    {
        await using var wire = new Wire(sites.Place(0));
        foreach (var (place, address, port, path) in Calls(sites))
        {
            await CallAsync(place, address, port, path);
            Assert.NotEmpty(await wire.TakeClearAsync());
        }
        wire.AddSender(_pods[1]);
        await Poll.UntilAsync(async () => (await wire.TakeClearAsync()).Count > 0, "the datagrams are captured");
    }

    private async Task EachCallWorksAsync(Sites sites, Wire wire)
    {
        foreach (var (place, address, port, path) in Calls(sites)) await CallAsync(place, address, port, path);
        // Machine 1 sends this call back through the tunnel.
        await CallAsync(_pods[2].Place, "10.217.0.1", 30080);
        // The pods have kept an MTU that is larger than the tunnel's.
        using Socket sender = Sites.UdpIn(_pods[1].Place);
        foreach (string address in _pods[2].Addresses)
        {
            using Socket receiver = Sites.UdpIn(_pods[2].Place, 7000);
            var target = new IPEndPoint(IPAddress.Parse(address), 7000);
            await Poll.UntilAsync(() => sender.SendTo(new byte[1450], target) == receiver.Available, $"a large datagram reaches {address}");
        }
    }

    private async Task ClearPacketIsDroppedAsync(Sites sites, Wire wire)
    {
        using Socket receiver = Sites.UdpIn(_pods[2].Place, 7001), outsider = Sites.UdpIn(sites.Place(0));
        using Socket pod = Sites.UdpIn(_pods[1].Place);
        var target = new IPEndPoint(IPAddress.Parse(_pods[2].Addresses[0]), 7001);
        await sites.ShellAsync(0, $"ip route add {target.Address} via 10.217.0.2");
        await outsider.SendToAsync(new byte[1], target);
        await Poll.UntilAsync(() => pod.SendTo(new byte[2], target) > 0 && receiver.Available > 0, "a datagram arrives");
        Assert.Equal(2, receiver.Available);
        await sites.ShellAsync(0, $"ip route delete {target.Address}");
    }

    private async Task EachGuardHoldsAloneAsync(Sites sites, Wire wire)
    {
        string device = await sites.DeviceAsync(2);
        Signals.Send(sites.Cluster.ProcessOf("drone-2"), Signal.Stop);
        foreach (int daemon in await sites.DaemonsAsync(2)) Signals.Send(daemon, Signal.Kill);
        await sites.ShellAsync(2, $"nft flush ruleset; ip link delete {device} || true");
        await MustBeSilentAsync(wire, "only the routes guard");
        Signals.Send(sites.Cluster.ProcessOf("drone-2"), Signal.Continue);
        await ReachAsync(2, 1);
        await sites.Api.UntilSaysAsync($"{ClusterApi.Core}/events", "-encryption");

        await Task.WhenAll(sites.Cluster.KillAsync(SiteCluster.Queen), sites.Cluster.KillAsync("drone-2"));
        await ReachAsync(2, 1);
        await sites.ShellAsync(2, DeleteRules);
        await MustBeSilentAsync(wire, "only nftables guards");

        // The kernel is as after a reboot, no queen answers, and the drone has lost its copy of the settings.
        await sites.ShellAsync(2, "grep -oE 'h(v|wg)[0-9a-f]+' /proc/self/net/dev | sort | xargs -n 1 ip link delete; "
            + $"ip route flush table all proto 72; nft flush ruleset; rm {sites.DataOf(2)}/settings.json");
        sites.Cluster.Start("drone-2");
        await ReachAsync(2, 1);
        sites.Cluster.Start(SiteCluster.Queen);
    }

    private async Task BlockedPathIsATroubleAsync(Sites sites, Wire wire)
    {
        await sites.Api.UntilAsync(Nodes, nodes => !Has(nodes.ToJsonString(), "does not answer"), "no earlier fault is reported");
        await sites.ShellAsync(2, "nft 'table inet block { chain in { type filter hook input priority 0; udp dport 51872 drop; }; }'");
        await UntilTroubleAsync(sites, "Allow UDP port 51872");
        await sites.ShellAsync(2, "nft delete table inet block");
        await ReachAsync(1, 2);
    }

    private async Task DronesBehindNatJoinAsync(Sites sites, Wire wire)
    {
        await sites.JoinAsync(3, 4);
        for (int machine = 3; machine <= 4; machine++) wire.AddSender(_pods[machine] = await sites.PodAsync(machine));
        bool lacksModule = (await sites.DaemonsAsync(1)).Length > 0;
        if (lacksModule)
        {
            await UntilTroubleAsync(sites, "install the package wireguard-go");
            await UntilTroubleAsync(sites, "has not applied encryptPodNetwork");
        }
        await sites.InstallAsync("wireguard-go");
        for (int machine = 3; machine <= 4; machine++)
        {
            string pod = $"{ClusterApi.Core}/pods/{_pods[machine].Name}";
            await ReachAsync(1, machine);
            await ReachAsync(machine, 2);
            await sites.Api.UntilSaysAsync($"{pod}/log?container=shell", "confidential log");
            await sites.Api.UntilSaysAsync($"{pod}:8080/proxy/", _pods[machine].Name);
            await sites.Api.UntilSaysAsync($"{Nodes}/drone-{machine}/proxy/metrics", $"drone-{machine}");
        }
        string lines = await sites.HiveAsync("exec", _pods[4].Name, "-c", "shell", "--", "seq", "200000");
        Assert.Equal(string.Join('\n', Enumerable.Range(1, 200_000)), lines.Trim());
        await ReachAsync(3, 4);
        // Other drones fetch images there.
        string gateway = _pods[4].Addresses[0][.._pods[4].Addresses[0].LastIndexOf('.')] + ".1";
        await Poll.UntilAsync(() => Has(Inside.Get(sites.Place(3), gateway, 10250, "/healthz"), "DRONE"), "one drone reaches the other");
    }

    private static async Task PrivateKeyStaysOnItsNodeAsync(Sites sites, Wire wire)
    {
        string file = Path.Combine(sites.DataOf(1), "network", "wireguard", "key"), device = await sites.DeviceAsync(1);
        Assert.Equal("600", await sites.ShellAsync(1, $"stat -c %a {file}"));
        string logs = await sites.Cluster.KeepLogAsync();
        string search = $"find {Path.GetDirectoryName(sites.DataOf(1))} '{logs}' -xdev -type f -print0 | "
            + $"xargs -0 grep -lsFf <(wg show {device} private-key) || true";
        Assert.Equal(file, await sites.ShellAsync(1, search));
    }

    private async Task AnotherRelayTakesOverAsync(Sites sites, Wire wire)
    {
        string peers = await sites.ShellAsync(3, $"wg show {await sites.DeviceAsync(3)} dump | tail -n +2");
        string range = _pods[4].Addresses[0][.._pods[4].Addresses[0].LastIndexOf('.')] + ".0/";
        int relay = Has(peers.Split('\n').Single(peer => Has(peer, range)), "10.217.0.1:") ? 1 : 2;
        int[] daemons = await sites.DaemonsAsync(relay);
        Assert.True(await sites.Cluster.TerminateAsync($"drone-{relay}"));
        await MustBeCleanAsync(sites, relay, daemons);
        // The queen would say this only after the test's long nodeTimeout.
        JsonNode lost = JsonNode.Parse("""{"status": {"conditions": [{"type": "Ready", "status": "False"}]}}""")!;
        await sites.Api.PatchAsync($"{Nodes}/drone-{relay}/status", lost, KubernetesClient.StrategicMergePatch, default);
        await ReachAsync(3, 4);
    }

    /// <summary>The machine is outside the cluster meanwhile, so pods may call it in the clear.</summary>
    private async Task DeletedNodeLosesItsPeerAndReturnsAsync(Sites sites)
    {
        int relay = sites.Cluster.IsRunning("drone-1") ? 2 : 1;
        JsonNode node = await sites.Api.UntilAsync($"{Nodes}/drone-{relay}", _ => true, "it exists");
        string key = $"{node["metadata"]!["annotations"]![Published]}".Split(' ')[0], device = await sites.DeviceAsync(3);
        Assert.Contains(key, await sites.PeersAsync(3, device));
        await sites.Api.DeleteAsync($"{Nodes}/drone-{relay}", null, default);
        await Poll.UntilAsync(async () => !(await sites.PeersAsync(3, device)).Contains(key), "the peer is removed");
        Assert.DoesNotContain($"10.217.0.{relay}:", await sites.ShellAsync(3, $"wg show {device} endpoints"), StringComparison.Ordinal);
        await sites.Api.DeleteAsync($"{ClusterApi.Core}/pods/{_pods[relay].Name}?gracePeriodSeconds=0", null, default);
        sites.Cluster.Start($"drone-{relay}");
        _pods[relay] = await sites.PodAsync(relay);
        await ReachAsync(1, 2);
    }

    private async Task SwitchOffAsync(Sites sites)
    {
        int[] daemons = await sites.DaemonsAsync(1);
        await SwitchAsync(sites, "false", keys: 0);
        await ReachAsync(1, 2);
        await MustBeCleanAsync(sites, 1, daemons);
        await using var wire = new Wire(sites.Place(0));
        await ReachAsync(2, 1);
        Assert.NotEmpty(await wire.TakeClearAsync());
        await sites.Api.DeleteAsync($"{ClusterApi.Apps}/daemonsets/confidential", null, default);
        await sites.Api.UntilAsync($"{ClusterApi.Core}/pods?labelSelector=app=web", pods => !pods.Items().Any(), "the pods have ended");
    }

    private static async Task MustBeCleanAsync(Sites sites, int machine, int[] daemons)
    {
        Assert.DoesNotMatch(@"hwg\w|-encryption|lookup \d|table \d",
            await sites.ShellAsync(machine, "ip link; nft list tables; ip rule; ip -6 rule; ip route show table all"));
        await Poll.UntilAsync(() => daemons.All(id => !Directory.Exists($"/proc/{id}/cwd")), "wireguard-go has ended");
    }

    private static async Task SwitchAsync(Sites sites, string value, int keys)
    {
        await sites.HiveAsync("config", "set", "encryptPodNetwork", value);
        await sites.Api.UntilAsync(Nodes, nodes => nodes.Items().Count(n => n["metadata"]!["annotations"]?[Published] is not null) == keys,
            $"{keys} nodes have a key");
    }

    private static async Task UntilTroubleAsync(Sites sites, string text) =>
        await sites.Api.UntilAsync(Why, why => Has(why.ToJsonString(), text), text, rest: TimeSpan.FromMilliseconds(500));

    private async Task MustBeSilentAsync(Wire wire, string step)
    {
        List<string> clear = await wire.TakeClearAsync();
        Assert.True(clear.Count == 0, $"{step}: {clear.Count} packets in the clear:\n{string.Join('\n', clear.Distinct().Take(10))}");
        output.WriteLine($"{Stopwatch.GetElapsedTime(_begun).TotalSeconds:F0} s: {step}");
    }

    private async Task ReachAsync(int from, int to)
    {
        foreach (string address in _pods[to].Addresses) await CallAsync(_pods[from].Place, address, 8080);
    }

    private static Task CallAsync(string place, string address, int port, string path = "/")
    {
        string last = "";
        return Poll.UntilAsync(() => Task.FromResult(Has(last = Inside.Get(place, address, port, $"{path}?{Wire.Secret}"), Wire.Secret)),
            () => $"{place} reaches {address} {port} {path}; the last answer: {last}");
    }

    private static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);
}
