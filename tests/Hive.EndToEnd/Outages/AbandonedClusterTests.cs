using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A new cluster starts on a machine on which other clusters and programs have used its addresses.</summary>
public sealed class AbandonedClusterTests
{
    [Fact]
    public async Task Pods_get_only_free_addresses_and_only_a_cluster_without_a_folder_is_cleared()
    {
        await using Site site = await Site.StartAsync();
        SiteCluster stopped = await site.StartClusterAsync(Site.Address(1));
        SitePod survivor = await stopped.RunPodAsync("survivor", 1);
        await KillAsync(stopped);
        string ofStopped = await site.RunAsync(1, "nft list tables | grep -o 'hive-.*-services'");
        SiteCluster gone = await site.StartClusterAsync(Site.Address(1));
        await KillAsync(gone);
        string id = (await site.RunAsync(1, $"nft list tables | grep -o 'hive-.*-services' | grep -v {ofStopped}"))[5..10];
        gone.Delete();
        // An address that an earlier release has left without a record, and a route of another program.
        await site.RunAsync(1, "ip addr add 10.42.0.4/32 dev lo label lo:hv00000; ip route add 10.42.0.6/31 dev eth0");

        SiteCluster fresh = await site.StartClusterAsync(Site.Address(1));
        SitePod[] pods = await Task.WhenAll(fresh.RunPodAsync("one", 1), fresh.RunPodAsync("two", 1));

        Assert.Equal("10.42.0.2", survivor.Address);
        Assert.Equal(["10.42.0.5", "10.42.0.8"], pods.Select(pod => pod.Address).Order(StringComparer.Ordinal));
        string kernel = await site.RunAsync(1, "ip addr; nft list tables; iptables -S");
        Assert.DoesNotContain($"hv{id}", kernel, StringComparison.Ordinal);
        Assert.DoesNotContain($"hive-{id}", kernel, StringComparison.Ordinal);
        Assert.Equal("2\n", await site.RunAsync(1, "ip route show 10.43.0.0/16 | wc -l"));
        Assert.Contains(ofStopped, kernel, StringComparison.Ordinal);
        Assert.True(pods[0].Reaches(survivor));
        Assert.DoesNotContain("restored", fresh.Log, StringComparison.Ordinal);
    }

    private static async Task KillAsync(SiteCluster cluster)
    {
        await cluster.KillAsync("drone-1");
        await cluster.KillAsync(SiteCluster.Queen);
    }
}
