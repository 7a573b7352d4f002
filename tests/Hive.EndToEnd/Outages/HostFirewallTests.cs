using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>The machines have firewalls of their own.</summary>
[Collection(nameof(Shop))]
public sealed class HostFirewallTests(Shop shop)
{
    [Fact]
    public async Task Pods_reach_DNS_and_the_API_behind_a_firewall_like_ufw_but_no_other_port_of_the_node()
    {
        await shop.Site.RunAsync(1, """
            iptables -A INPUT -i lo -j ACCEPT
            iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
            iptables -A INPUT -s 10.217.0.0/24 -j ACCEPT
            iptables -P INPUT DROP; iptables -P FORWARD DROP
            """);

        await shop.WorksAsync();
        await shop.Cluster.UntilAsync(() => shop.Front.Connects("10.43.0.1", 443), "the pod reaches the API");
        Assert.False(shop.Front.Connects(Site.Address(1), 80));
        await shop.Site.RunAsync(1, "iptables -P INPUT ACCEPT");
    }

    [Fact]
    public async Task Firewall_that_blocks_pods_is_named_in_the_condition_and_by_the_doctor()
    {
        await shop.Site.RunAsync(2, """
            nft 'table inet own { chain input { type filter hook input priority 0; policy drop;
              iif lo accept; ct state established,related accept; ip saddr 10.217.0.0/24 accept; }; }'
            """);

        await shop.Cluster.UntilAsync(async () => await shop.PathConditionAsync("status") == "True", "drone-1 reports the path");
        Assert.Contains("drone-2 (10.42.", await shop.PathConditionAsync("message"), StringComparison.Ordinal);
        ToolResult doctor = await Tool.RunAsync("nsenter",
            [$"--net={shop.Site.Place(2)}", Tool.Hive, "doctor", "--profile", Path.Combine(shop.Cluster.Folder, "client.json")]);
        Assert.Contains("on drone-1, the pods' network of these nodes does not answer: drone-2", doctor.All, StringComparison.Ordinal);
        Assert.Contains("the chain input of the nftables table inet own drops", doctor.All, StringComparison.Ordinal);
        // The tunnel does not help here, so the plain route stays.
        Assert.Contains($"via {Site.Address(2)}", await shop.Site.RunAsync(1, $"ip route get {shop.Web.Address}"),
            StringComparison.Ordinal);

        await shop.Site.RunAsync(2, "nft delete table inet own");
        await shop.Cluster.UntilAsync(async () => await shop.PathConditionAsync("status") == "False", "the path works again");
    }
}
