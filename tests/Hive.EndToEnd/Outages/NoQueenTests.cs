using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A drone starts while no queen answers.</summary>
[Collection(nameof(Shop))]
public sealed class NoQueenTests(Shop shop)
{
    [Fact]
    public async Task Restarted_drone_serves_Services_DNS_policies_and_Ingresses_as_last_known()
    {
        // The drone stores what it knows every few seconds.
        foreach (string collection in new[] { "services", "endpointslices", "ingresses" })
        {
            string file = Path.Combine(shop.Cluster.Folder, "drone-2", "network", "known", collection);
            string expected = collection == "endpointslices" ? $"[\"{shop.Web.Address}\"],\"conditions\":{{\"ready\":true" : "\"web\"";
            await shop.Cluster.UntilAsync(
                () => File.Exists(file) && File.ReadAllText(file).Contains(expected, StringComparison.Ordinal),
                $"{collection} are stored");
        }
        await shop.Cluster.KillAsync(SiteCluster.Queen);
        await shop.Cluster.KillAsync("drone-2");
        await shop.Site.RunAsync(2, "nft flush ruleset");

        shop.Cluster.Start("drone-2");

        await shop.WorksAsync(hasQueen: false);
        shop.Cluster.Start(SiteCluster.Queen);
        await shop.Cluster.WaitUntilReadyAsync();
        await shop.WorksAsync();
    }
}
