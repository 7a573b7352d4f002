using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>The dashboard in Chromium, and <c>hive status</c>, on three machines with a queen and a drone each.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class DashboardTests
{
    private const int Machines = 3;

    /// <summary>The tour has hundreds of steps, and each has its own deadline.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    [Fact]
    public async Task Pages_tell_the_truth_from_a_healthy_cluster_to_one_without_a_majority()
    {
        Needs.Root();
        Needs.Installed("busybox");
        Needs.Installed("chromium-headless-shell", "gcc", "kubectl", Path.Combine(Tool.Installed, "node_modules", "playwright-core"));
        string clients = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Clients");
        string pictures = Directory.CreateDirectory(Path.Combine(Tool.Repository, "artifacts", "dashboard")).FullName;
        await using Site site = await Site.StartAsync(machines: Machines);
        SiteCluster cluster = await site.StartClusterAsync(Machines, [.. Enumerable.Range(1, Machines).Select(Site.Address)]);
        await cluster.KubectlAsync("apply", "-f", Path.Combine(clients, "dashboard-shop.yaml"));

        ToolResult result = await Tool.RunAsync("nsenter",
            [$"--net={site.Place(Site.Client)}", "node", Path.Combine(clients, "dashboard-tour.js"), Tool.Hive, cluster.Folder, pictures,
                .. Enumerable.Range(1, Machines).Select(machine => $"{cluster.ProcessOf($"queen-{machine}")}")],
            new Dictionary<string, string> { ["NODE_PATH"] = Path.Combine(Tool.Installed, "node_modules") }, timeout: Patience);

        Assert.True(result.ExitCode == 0 && result.Output.EndsWith("ok\n", StringComparison.Ordinal), result.All);
    }
}
