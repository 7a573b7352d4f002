using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>The load tests of etcdctl against a queen. One of them always takes a minute.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class EtcdctlCheckTests
{
    [Fact]
    public async Task Performance_checks_complete()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, plain: true);
        Etcdctl etcdctl = Etcdctl.Plain(cluster, "queen-1");
        ToolResult scale = await etcdctl.RunAsync(["check", "datascale", "--load=s"]);
        Assert.True(scale.ExitCode == 0 && scale.Output.Contains("PASS: Approximate system memory used", StringComparison.Ordinal),
            scale.All);
        // The speed is not checked here, only that the command runs for a minute, prints a result, and cleans up.
        ToolResult rate = await etcdctl.RunAsync(["check", "perf", "--load=s", "--auto-compact", "--auto-defrag"]);
        foreach (string judged in (string[])["Throughput", "Slowest request took", "Stddev"])
        {
            Assert.Contains(judged, rate.Output, StringComparison.Ordinal);
        }
        Assert.Equal("", await etcdctl.MustAsync("get", "--prefix", "/etcdctl-check-perf/", "--keys-only"));
    }
}
