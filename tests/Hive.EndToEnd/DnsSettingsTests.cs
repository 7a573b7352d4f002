using System.Net;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Pods of a running cluster follow its DNS settings.</summary>
public sealed class DnsSettingsTests
{
    private const string Api = "10.43.0.1", Forwarded = "192.0.2.7";

    [Fact]
    public async Task Drone_follows_the_settings_and_keeps_them_across_its_restart_without_queens()
    {
        await using Site site = await Site.StartAsync();
        SiteCluster cluster = await site.StartClusterAsync(Site.Address(1));
        await using MockDatagramServer forwarder = StartForwarder(site);
        async Task SetAsync(string name, string value) => (await Tool.RunAsync("nsenter",
            [$"--net={site.Place(1)}", Tool.Hive, "--profile", Path.Combine(cluster.Folder, "client.json"), "config", "set", name, value]))
            .Must();
        SitePod old = await cluster.RunPodAsync("old", 1);
        Task ResolvesAsync(string name, string address) =>
            cluster.UntilAsync(() => Inside.Resolve(old.Place, SiteCluster.Dns, name) == address, $"{name} is {address}");

        await SetAsync("dnsRecords", "nas.lan=192.0.2.5");
        await SetAsync("dnsForwarders", $"corp.test={forwarder.Address}");
        await SetAsync("clusterDomain", "former.test");
        await SetAsync("clusterDomain", "k8s.test");
        await ResolvesAsync("kubernetes.default.svc.k8s.test", Api);
        SitePod young = await cluster.RunPodAsync("young", 1);
        await cluster.KubectlAsync("set", "image", "pod/old", "web=hive.io/pause:1");
        await cluster.Client.UntilAsync($"{ClusterApi.Core}/pods/old",
            pod => pod.FirstContainer() is { } web && web["state"]?["running"] is not null && (int?)web["restartCount"] == 1,
            "it runs again");

        Assert.Contains("search default.svc.k8s.test svc.k8s.test k8s.test", ResolverOf(cluster, young), StringComparison.Ordinal);
        Assert.Contains("search default.svc.cluster.local ", ResolverOf(cluster, old), StringComparison.Ordinal);

        await cluster.KillAsync(SiteCluster.Queen);
        await cluster.KillAsync(SiteCluster.Drone(1));
        cluster.Start(SiteCluster.Drone(1));

        await ResolvesAsync("nas.lan", "192.0.2.5");
        await ResolvesAsync("wiki.corp.test", Forwarded);
        await ResolvesAsync("kubernetes.default.svc.k8s.test", Api);
        await ResolvesAsync("kubernetes.default.svc.former.test", Api);
        await ResolvesAsync("kubernetes.default.svc.cluster.local", Api);
    }

    private static string ResolverOf(SiteCluster cluster, SitePod pod) => File.ReadAllText(Path.Combine(
        cluster.Folder, SiteCluster.Drone(1), "pods", Path.GetFileName(Path.GetDirectoryName(pod.Place))!, "etc-resolv.conf"));

    /// <summary>A DNS server on the loopback of machine 1. It answers each query with <see cref="Forwarded"/>.</summary>
    private static MockDatagramServer StartForwarder(Site site)
    {
        MockDatagramServer? server = null;
        Assert.Equal("", Inside.Run(site.Place(1), () =>
        {
            server = new MockDatagramServer(new IPEndPoint(IPAddress.Loopback, 0), Answer);
            return "";
        }));
        return server!;
    }

    private static byte[] Answer(byte[] query)
    {
        byte[] record = [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 5, 0, 4, .. IPAddress.Parse(Forwarded).GetAddressBytes()];
        return [.. query[..2], 0x81, 0x80, 0, 1, 0, 1, .. query[8..], .. record];
    }
}
