using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>One of two machines lacks the program nft.</summary>
public sealed class MissingNftablesTests
{
    [Fact]
    public async Task Node_is_not_ready_and_names_the_remedy()
    {
        await using Site site = await Site.StartAsync();
        SiteCluster cluster = await site.StartClusterAsync(Site.Address(1), Site.Address(2));
        string drone = SiteCluster.Drone(2);

        await cluster.KillAsync(drone);
        cluster.Start(drone, path: "/usr/bin:/bin");

        await cluster.Client.UntilAsync($"/api/v1/nodes/{drone}", node => node.Condition("Ready") is { } ready
            && $"{ready["status"]}" == "False" && $"{ready["message"]}".Contains("install nftables", StringComparison.Ordinal),
            "the node says what it lacks");
        await cluster.KillAsync(drone);
        cluster.Start(drone);
        await cluster.WaitUntilReadyAsync();
    }
}
