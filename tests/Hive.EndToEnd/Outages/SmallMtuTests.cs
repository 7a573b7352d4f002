using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>The switch between the machines drops packets that their interfaces allow.</summary>
[Collection(nameof(Shop))]
public sealed class SmallMtuTests(Shop shop)
{
    [Fact]
    public async Task Path_that_loses_large_packets_is_named_until_the_interfaces_have_its_MTU()
    {
        await shop.Site.RunAsync(Site.Client, "ip link set to-2 mtu 1400");
        try
        {
            await shop.Cluster.UntilAsync(async () => (await shop.PathConditionAsync("message"))
                .Contains("large packets to these nodes are lost: drone-2", StringComparison.Ordinal), "drone-1 reports the path");
            Assert.True(shop.Front.Reaches(shop.Web));

            await SetInterfacesAsync(1400);

            await shop.Cluster.UntilAsync(async () => await shop.PathConditionAsync("status") == "False", "the path works again");
        }
        finally
        {
            await shop.Site.RunAsync(Site.Client, "ip link set to-2 mtu 1500");
            await SetInterfacesAsync(1500);
        }
    }

    private async Task SetInterfacesAsync(int mtu)
    {
        for (int machine = 1; machine <= 2; machine++) await shop.Site.RunAsync(machine, $"ip link set eth0 mtu {mtu}");
    }
}
