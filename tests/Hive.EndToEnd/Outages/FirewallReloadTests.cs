using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A reload of a machine's firewall removes or replaces the drone's rules.</summary>
[Collection(nameof(Shop))]
public sealed class FirewallReloadTests(Shop shop)
{
    [Fact]
    public async Task All_rules_return_after_a_flush_of_the_ruleset()
    {
        await shop.Site.RunAsync(2, "nft flush ruleset; iptables -P FORWARD DROP");

        await shop.WorksAsync();
        await shop.ReportsRepairOfAsync("-pods", "-services", "-policies", "iptables chain");
    }

    [Theory]
    [InlineData("nft flush chain ip $policies to-pods")]
    [InlineData("nft flush map ip $policies ingress")]
    [InlineData("nft add table ip $policies '{ flags dormant; }'")]
    [InlineData("nft list table ip $policies | sed 's/drop$/accept/' | { echo delete table ip $policies; cat; } | nft -f -")]
    public async Task Policy_holds_again_after_its_table_was_changed(string change)
    {
        await shop.Site.RunAsync(2, $"policies=$(nft list tables | grep -o 'hive-.*-policies'); {change}");

        await shop.Cluster.UntilAsync(() => !shop.Front.Connects(shop.Vault.Address, SitePod.Port), "the policy holds");
    }
}
