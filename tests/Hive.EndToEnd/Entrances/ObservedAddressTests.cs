using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Entrances;

public sealed class ObservedAddressTests : HomeCluster
{
    [Fact]
    public async Task Address_of_a_stranger_is_taken_only_after_the_stranger_has_gone()
    {
        await Site.RunAsync(Site.Client, $"ip address add {Shared}/32 dev lo");
        await SetAsync("ingressAddress", Shared);
        await UntilWhySaysAsync($"a machine outside the cluster answers for {Shared}");
        Assert.Empty(HoldersOf(Shared));
        Assert.DoesNotContain($"now answers for {Shared}", Cluster.Log, StringComparison.Ordinal);

        await Site.RunAsync(Site.Client, $"ip address del {Shared}/32 dev lo");
        await UntilAsync(FromInternet(Shared), Open, "web");

        string wall = "nft 'add table ip wall; add chain ip wall in { type filter hook prerouting priority raw; }; "
            + $"add rule ip wall in ip daddr {Shared} drop'";
        await Site.RunAsync(1, wall);
        await Site.RunAsync(2, wall);
        await UntilWhySaysAsync($"{Shared} does not serve");
    }

    [Fact]
    public async Task With_arp_ignore_an_orderly_stop_of_the_holder_costs_no_request()
    {
        await Site.RunAsync(1, "sysctl -w net.ipv4.conf.all.arp_ignore=1");
        await Site.RunAsync(2, "sysctl -w net.ipv4.conf.all.arp_ignore=2");
        // A router asks from its own address. With the value 2, a machine ignores questions from the stranger's address.
        await Site.RunAsync(Site.Client, "sysctl -w net.ipv4.conf.all.arp_announce=2");
        await SetAsync("ingressAddress", Shared);
        await Cluster.KubectlAsync("cordon", SiteCluster.Drone(2));
        await Cluster.UntilAsync(() => HoldersOf(Shared) is [1], "machine 1 holds the address");
        await Cluster.KubectlAsync("uncordon", SiteCluster.Drone(2));
        await Cluster.Client.UntilSaysAsync("/api/v1/namespaces/kube-system/services/hive-ingress", "drone-1,drone-2");
        await Site.RunAsync(Site.Client, "ip neighbour flush all");
        await UntilAsync(FromInternet(Shared), Open, "web");
        await Cluster.UntilAsync(() => HoldersOf(Shared) is [1], "only machine 1 holds the address");

        string renewals = await Site.RunAsync(1, "timeout 60 env --default-signal=PIPE ip -4 -oneline monitor address | head -n 3");
        Assert.Equal(3, renewals.Split('\n').Count(line => line.Contains($"{Shared}/24", StringComparison.Ordinal)));
        Assert.DoesNotContain(": lo ", renewals, StringComparison.Ordinal);

        var hasConnected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Entrance slowVisitor = FromInternet(Shared) with { BeforeRequest = () => HesitateUntilAfterMove(hasConnected) };
        Task<string> slowAnswer = slowVisitor.AskAsync(Open);
        await hasConnected.Task.WaitAsync(Poll.Limit);

        Task<bool> stop = Cluster.TerminateAsync(SiteCluster.Drone(1));
        Entrance visitor = FromInternet(Shared);
        while (!stop.IsCompleted)
        {
            Assert.True(await visitor.AskAsync(Open) == "web", $"{DateTime.UtcNow:O} {visitor.LastAnswer}\n{Cluster.Log}");
        }
        Assert.True(await stop);
        Assert.True(await slowAnswer == "web", $"{slowVisitor.LastAnswer}\n{Cluster.Log}");
        await Site.RunAsync(Site.Client, "ip neighbour flush all");
        Assert.Equal("web", await FromInternet(Shared).AskAsync(Open));
        Assert.Equal([2], HoldersOf(Shared));
    }

    /// <summary>Plays a distant caller, whose request arrives half a second after the holder has dropped the address.</summary>
    private void HesitateUntilAfterMove(TaskCompletionSource hasConnected)
    {
        hasConnected.SetResult();
        SpinWait.SpinUntil(() => Cluster.Log.Contains($"no longer answers for {Shared}", StringComparison.Ordinal), Poll.Limit);
        Thread.Sleep(TimeSpan.FromMilliseconds(500));
    }
}
