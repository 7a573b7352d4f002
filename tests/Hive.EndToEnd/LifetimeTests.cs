using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>How the processes of a cluster end.</summary>
public sealed class LifetimeTests
{
    /// <summary>
    /// Stops the queen as soon as its data folder exists, long before it is ready. A service
    /// manager treats exit codes other than 0 as a failure.
    /// </summary>
    [Fact]
    public async Task Queen_that_is_stopped_during_its_start_exits_with_0()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        await cluster.StopAsync("queen-1");
        string held = Path.Combine(cluster.Folder, "queen-1", "lock");
        for (int start = 0; start < 3; start++)
        {
            File.Delete(held);
            ToolResult ended = await Tool.RunAsync("sh",
                ["-c", "\"$@\" & queen=$!; until [ -e \"$held\" ] || ! kill -0 $queen; do :; done; kill -TERM $queen; wait $queen", "sh",
                    Tool.Hive, "queen", "--cluster", Path.Combine(cluster.Folder, "cluster.json"), "--name", "queen-1"],
                new Dictionary<string, string> { ["held"] = held });
            Assert.True(ended.ExitCode == 0, ended.All);
        }
    }
}
