using Hive.TestKit;
using Xunit;

namespace Hive.Peers.Programs;

public sealed class PeprTests : Workbench
{
    [Fact]
    public async Task Pepr_changes_and_refuses_pods_and_reconciles_them()
    {
        Directory.CreateSymbolicLink(Path.Combine(Folder, "node_modules"), $"{Installed}/pepr/node_modules");
        Start("pepr", "node node_modules/pepr/dist/cli.js dev -H localhost -y");
        await Poll.UntilAsync(() => Cluster.Printed("pepr").Contains("Server listening", StringComparison.Ordinal),
            () => $"Pepr serves: {Cluster.Printed("pepr")} {Cluster.Printed("pepr", "log")}", Tool.Timeout);

        await StartShellAsync();

        Assert.Equal("pepr", await RunAsync("kubectl get pod shell-0 -o jsonpath={.metadata.labels.seen-by}"));
        (await TryAsync("kubectl run banned --image=hive.io/host:1")).MustFail("this name is banned");
        await Cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/configmaps/shell-0", "Running");
    }
}
