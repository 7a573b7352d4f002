using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>The owner gives <c>serviceRange</c> another first address in a running cluster.</summary>
public sealed class MovedServiceRangeTests
{
    private const string ApiName = "kubernetes.default.svc.cluster.local", Api = "10.43.0.1";

    /// <summary>It asks for the address of DNS, and its name comes before that of <c>kube-dns</c>.</summary>
    private const string Rival = """
        apiVersion: v1
        kind: Service
        metadata: {name: rival}
        spec: {externalIPs: [10.43.0.10], ports: [{port: 53, protocol: UDP}]}
        """;

    /// <summary>The pods may ask DNS only at its first address. The range of ports has that of the queen, and not those of DNS.</summary>
    private const string Policy = """
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: dns-by-address}
        spec:
          podSelector: {}
          policyTypes: [Egress]
          egress:
            - to: [{ipBlock: {cidr: 10.43.0.10/32}}]
            - ports: [{port: 16000, endPort: 17000}]
        """;

    [Fact]
    public async Task Old_and_new_pods_reach_DNS_and_the_API_after_each_of_two_changes()
    {
        await using Site site = await Site.StartRoutedAsync(machines: 1);
        SiteCluster cluster = await site.StartClusterAtClientAsync(queens: 1, usesDocker: false);
        await cluster.ApplyAsync(Policy);
        List<SitePod> pods = [await cluster.RunPodAsync("first", machine: 1)];

        await MoveAsync(cluster, from: "10.43.0.0/16", to: "10.96.0.0/16");
        await cluster.ApplyAsync(Rival);
        pods.Add(await cluster.RunPodAsync("second", machine: 1));
        await UntilServedAsync(cluster, pods);

        await MoveAsync(cluster, from: "10.96.0.0/16", to: "10.97.0.0/16");
        pods.Add(await cluster.RunPodAsync("third", machine: 1));
        await UntilServedAsync(cluster, pods);

        await site.RunAsync(machine: 1, "ip route del default");
        await cluster.UntilAsync(() => Inside.Resolve(site.Place(1), "10.43.0.10", ApiName) == Api, "the machine reaches DNS");

        // The machine joins a network that has hosts at the former addresses.
        await site.RunAsync(machine: 1, "ip link add lan up type veth peer name lan-peer");
        await site.RunAsync(machine: 1, "ip route add 10.43.0.0/24 dev lan");
        await cluster.UntilAsync(() => !HasOwnRoute(site.Place(1), Api), $"the machine has no route to {Api} alone");
        Assert.Contains(" dev lan ", await site.RunAsync(machine: 1, $"ip route get {Api}"), StringComparison.Ordinal);

        ToolResult loop = await cluster.HiveAsync("config", "set", "dnsForwarders", "10.43.0.10");
        Assert.Contains("the cluster's own DNS server", loop.Error, StringComparison.Ordinal);
    }

    private static async Task MoveAsync(SiteCluster cluster, string from, string to)
    {
        string file = await File.ReadAllTextAsync(cluster.ClusterFile);
        Assert.Contains(from, file, StringComparison.Ordinal);
        await File.WriteAllTextAsync(cluster.ClusterFile, file.Replace(from, to, StringComparison.Ordinal));
        foreach (string member in new[] { SiteCluster.Queen, SiteCluster.Drone(1) })
        {
            await cluster.KillAsync(member);
            await cluster.RestartAsync(member);
        }
    }

    private static async Task UntilServedAsync(SiteCluster cluster, List<SitePod> pods)
    {
        foreach (SitePod pod in pods)
        {
            string server = FindNameServer(cluster, pod);
            await cluster.UntilAsync(() => Inside.Resolve(pod.Place, server, ApiName) == Api, $"{pod.Name} gets an answer from {server}");
            await cluster.UntilAsync(() => IsApiCertified(pod), $"{pod.Name} gets a certificate for {Api}");
        }
    }

    private static bool HasOwnRoute(string place, string address)
    {
        uint destination = BitConverter.ToUInt32(IPAddress.Parse(address).GetAddressBytes());
        string routes = Inside.Run(place, () => File.ReadAllText("/proc/thread-self/net/route"));
        return routes.Contains($"lo\t{destination:X8}\t", StringComparison.Ordinal);
    }

    private static string FindNameServer(SiteCluster cluster, SitePod pod)
    {
        string uid = Path.GetFileName(Path.GetDirectoryName(pod.Place))!;
        string file = Path.Combine(cluster.Folder, SiteCluster.Drone(1), "pods", uid, "etc-resolv.conf");
        return File.ReadLines(file).First(line => line.StartsWith("nameserver ", StringComparison.Ordinal)).Split(' ')[1];
    }

    private static bool IsApiCertified(SitePod pod) => "certified" == Inside.Run(pod.Place, () =>
    {
        using var client = new TcpClient();
        if (!Inside.Connects(client, IPAddress.Parse(Api), 443, Poll.Limit)) return "no connection";

        bool hasAddress = false;
        using var tls = new SslStream(client.GetStream(), leaveInnerStreamOpen: false, (_, certificate, _, _) =>
        {
            hasAddress = certificate is X509Certificate2 served && served.MatchesHostname(Api);
            return certificate is not null;
        });
        tls.AuthenticateAsClient(Api);
        return hasAddress ? "certified" : "another address";
    });
}
