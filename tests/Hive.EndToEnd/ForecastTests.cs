using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Tests plan, why, and past states with the command line, kubectl and a browser.</summary>
public sealed class ForecastTests(ForecastTests.World world) : IClassFixture<ForecastTests.World>
{
    private const string Shop = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: shop}
        spec:
          replicas: 2
          selector: {matchLabels: {app: shop}}
          template:
            metadata: {labels: {app: shop}}
            spec:
              containers: [{name: web, image: "hive.io/sample-web:1", resources: {requests: {cpu: 10m}}}]
        """;

    private const string Shell = """
        apiVersion: v1
        kind: Pod
        metadata: {name: shell}
        spec: {containers: [{name: shell, image: "hive.io/host:1", command: [sleep, "1000"]}]}
        """;

    private const string Viewer = """
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: viewer}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: viewer}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
        subjects: [{kind: ServiceAccount, name: viewer, namespace: default}]
        """;

    /// <summary>Two nodes, a running Deployment, and a pod with a shell.</summary>
    public sealed class World : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public string Manifest { get; private set; } = "";

        public async Task InitializeAsync()
        {
            Cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
            Manifest = Path.Combine(Cluster.Folder, "shop.yaml");
            await File.WriteAllTextAsync(Manifest, $"{Shop}\n---\n{Shell}\n---\n{Viewer}");
            Assert.Equal(0, (await Cluster.HiveAsync("apply", "-f", Manifest)).ExitCode);
            await Cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", pods => pods.Items().Count(ClusterApi.IsReady) == 3, "all pods run");
            Assert.Equal(4, (await Cluster.HiveAsync("get", "pods")).Output.Split("Running").Length);
        }

        public async Task DisposeAsync()
        {
            if (Cluster is not null) await Cluster.DisposeAsync();
        }
    }

    [Fact]
    public async Task Plan_shows_the_effect_of_manifests_without_changes()
    {
        string manifest = Path.Combine(world.Cluster.Folder, "large.yaml");
        await File.WriteAllTextAsync(manifest, Shop.Replace("shop", "large", StringComparison.Ordinal)
            .Replace("cpu: 10m", "cpu: 900", StringComparison.Ordinal));
        ToolResult plan = await world.Cluster.HiveAsync("plan", "-f", manifest);
        Assert.Equal(1, plan.ExitCode);
        Assert.Contains("0/2 nodes are available: 2 Insufficient cpu.", plan.Output, StringComparison.Ordinal);
        Assert.EndsWith("0 would start, 0 would end, 2 would stay pending. Nothing was changed.\n", plan.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("large", (await world.Cluster.HiveAsync("get", "deployments")).Output, StringComparison.Ordinal);
        Assert.Equal(0, (await world.Cluster.HiveAsync("plan", "-f", world.Manifest)).ExitCode);
    }

    [Fact]
    public async Task Why_explains_the_placement_of_a_pod()
    {
        string pod = (await world.Cluster.HiveAsync("get", "pods", "-o", "name")).Output.Split('\n')
            .First(name => name.StartsWith("pod/shop-", StringComparison.Ordinal));
        ToolResult why = await world.Cluster.HiveAsync("why", pod);
        Assert.Matches(@"^pod/shop-\S+ runs on drone-\d, which was the best node at revision \d+:\n", why.Output);
        Assert.Equal(2, why.Output.Split("takes the pod").Length - 1);
    }

    [Fact]
    public async Task Every_dashboard_page_works_in_a_real_browser()
    {
        Needs.Installed("chromium-headless-shell", "gcc", Path.Combine(Tool.Installed, "node_modules", "playwright-core"));
        string pictures = Path.Combine(Tool.Repository, "artifacts", "dashboard");
        Directory.CreateDirectory(pictures);
        var environment = new Dictionary<string, string> { ["NODE_PATH"] = Path.Combine(Tool.Installed, "node_modules") };
        string viewer =
            (await Tool.RunAsync("kubectl", ["--kubeconfig", world.Cluster.Kubeconfig, "create", "token", "viewer"])).Must().Output.Trim();
        string link = (await world.Cluster.HiveAsync("ui")).Output.Trim();
        string script = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Clients", "dashboard.js");
        ToolResult result = await Tool.RunAsync("node", [script, link, pictures, viewer], environment);
        Assert.True(result.ExitCode == 0 && result.Output.EndsWith("ok\n", StringComparison.Ordinal), result.All);
    }
}
