using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Upgrading;

/// <summary><c>hive upgrade</c> under a real systemd. <c>HIVE_UPGRADE_FAULTS</c> is <c>all</c>, or names faults with commas.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class UpgradeCommandTests(UpgradeCluster cluster, ITestOutputHelper output) : IClassFixture<UpgradeCluster>
{
    public static TheoryData<string> Faults => Environment.GetEnvironmentVariable("HIVE_UPGRADE_FAULTS") switch
    {
        null or "" => ["crash"],
        "all" => [.. UpgradeFaults.All.Keys],
        var names => [.. names.Split(',')],
    };

    [Fact]
    public async Task All_machines_get_the_program_without_a_failed_request()
    {
        string digest = await cluster.BuildAsync(), before = await cluster.DigestAsync(4);
        string[] containers = await cluster.ContainersAsync();
        await using var load = new UpgradeLoad(cluster);

        ToolResult upgrade = (await cluster.UpgradeAsync()).Must();

        output.WriteLine(upgrade.All);
        await load.CheckAsync();
        Assert.All(await cluster.DigestsAsync(), runs => Assert.Equal(digest, runs));
        Assert.Equal(containers, await cluster.ContainersAsync());
        Assert.Equal(before, await cluster.KeptDigestAsync(4));
        string log = await cluster.ShellAsync(4, "journalctl -u hive-upgrade");
        Assert.Matches("certificate 1, dns .*, drone-loops 1, http 2, https 2, pod-start 1, ready-pods 1, runtime 1, service", log);
        await cluster.ShellAsync(1, "for file in before-upgrade-*.snapshot; do hive snapshot verify $file; done");
        Assert.DoesNotContain("upgrade", await cluster.ShellAsync(1, "hive status"), StringComparison.Ordinal);
        await cluster.UntilWellAsync();
    }

    [Fact]
    public async Task Stopped_drone_refuses_connections_to_its_Ingress()
    {
        using HttpClient browser = UpgradeCluster.Browser();
        await cluster.ShellAsync(4, "systemctl stop hive-drone@drone-4");

        string? failure = await UpgradeLoad.VisitAsync(browser, UpgradeCluster.SiteOf(4));

        await cluster.ShellAsync(4, "systemctl start hive-drone@drone-4");
        await cluster.UntilWellAsync();
        Assert.Matches("refused|reset", failure);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task Cluster_ends_healthy_after(string fault)
    {
        try
        {
            await UpgradeFaults.All[fault](new UpgradeFaults(cluster));
        }
        finally
        {
            await cluster.ShellAsync(1, "hive upgrade --abandon");
        }
        await cluster.UntilWellAsync();
        Assert.DoesNotContain("upgrade", await cluster.ShellAsync(1, "hive status"), StringComparison.Ordinal);
    }
}
