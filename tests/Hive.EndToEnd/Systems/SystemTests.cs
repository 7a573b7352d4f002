using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Systems;

/// <summary>Machines that differ from a plain Debian.</summary>
public sealed class SystemTests
{
    [Theory]
    [InlineData("user-namespace")]
    [InlineData("ipv6")]
    [InlineData("strict-umask")]
    public async Task Workload_runs(string trait)
    {
        await using LoneMachine machine = await LoneMachine.StartAsync("runc", trait);

        await Workload.CheckAsync(machine);
    }

    [Fact]
    public async Task Node_needs_the_modules_of_iptables_only_while_its_chain_drops()
    {
        await using LoneMachine machine = await LoneMachine.StartAsync("runc", "no-xtables");
        await machine.Client.UntilAsync(LoneMachine.Node,
            node => !node.IsReady() && $"{node.Condition("Ready")}".Contains("missing kernel module", StringComparison.Ordinal),
            "the node quotes iptables");

        await File.WriteAllTextAsync(Path.Combine(machine.Folder, "policies"), "-P FORWARD ACCEPT\n");

        await machine.Client.UntilNodesAreReadyAsync(1);
    }
}
