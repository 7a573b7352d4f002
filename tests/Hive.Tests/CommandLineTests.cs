using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>One cluster for all tests of a class.</summary>
public sealed class SmallCluster : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(queens: 1, drones: 1);

    public async Task DisposeAsync()
    {
        if (Cluster is not null) await Cluster.DisposeAsync();
    }
}

/// <summary>The output of the command line, and the exit codes that scripts use.</summary>
public sealed class CommandLineTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Pod = """
        apiVersion: v1
        kind: Pod
        metadata: {name: spelling}
        spec:
          nodeName: nowhere
          containers:
          - {name: c, image: x, resources: {requests: {cpu: 1000m, memory: 1024Ki}}}
        """;

    [Theory]
    [InlineData("-n shop get pods", "get pods -n shop")]
    [InlineData("--namespace=shop exec web -- ls -n", "exec web --namespace=shop -- ls -n")]
    [InlineData("--context a -n shop get pods", "--context a get pods -n shop")]
    [InlineData("get -n shop pods", "get -n shop pods")]
    [InlineData("-n shop", "-n shop")]
    public void Namespace_may_stand_before_the_command(string typed, string parsed) =>
        Assert.Equal(parsed.Split(' '), HiveCommandLine.WithNamespaceLast(typed.Split(' ')));

    [Theory]
    [InlineData("get", "pods", "--nosuch")]
    [InlineData("get")]
    [InlineData("nosuch")]
    [InlineData("scale", "deployment/web", "--replicas", "many")]
    [InlineData("delete", "pod", "-x")]
    public async Task Wrong_usage_exits_with_2_and_mentions_help(params string[] words)
    {
        ToolResult result = await small.Cluster.HiveAsync(words);

        Assert.True(result.ExitCode == 2, result.All);
        Assert.Contains("`hive help", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("help")]
    [InlineData("help", "get")]
    [InlineData("get", "--help")]
    [InlineData("version")]
    public async Task Help_and_version_exit_with_0(params string[] words)
    {
        ToolResult result = await Tool.RunAsync(Tool.Hive, words);

        Assert.True(result.ExitCode == 0 && result.Output.Contains("hive", StringComparison.Ordinal), result.All);
    }

    [Fact]
    public async Task Missing_object_is_named_once()
    {
        ToolResult result = await small.Cluster.HiveAsync("delete", "pod", "nosuch");

        Assert.Equal((1, "Error from server (NotFound): pods \"nosuch\" not found"), (result.ExitCode, result.Error.Trim()));
    }

    /// <summary>
    /// The server returns quantities and escaped characters in another form than in the manifest.
    /// </summary>
    [Fact]
    public async Task Applying_the_same_manifest_again_changes_nothing()
    {
        string file = Path.Combine(small.Cluster.Folder, "pod.yaml");
        await File.WriteAllTextAsync(file, Pod);

        Assert.Contains("pod/spelling created", (await small.Cluster.HiveAsync("apply", "-f", file)).Must().Output,
            StringComparison.Ordinal);
        Assert.Contains("pod/spelling unchanged", (await small.Cluster.HiveAsync("apply", "-f", file)).Must().Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_without_a_driver_has_a_CSINode() =>
        Assert.Matches("^drone-1 +0 ", (await small.Cluster.KubectlAsync("get", "csinodes", "--no-headers")).Must().Output);

    [Fact]
    public async Task Server_and_node_report_the_same_version()
    {
        string server = (await small.Cluster.KubectlAsync("get", "--raw", "/version")).Must().Output;
        string node = (await small.Cluster.KubectlAsync("get", "nodes", "--no-headers")).Must().Output;

        Assert.Contains($"\"{HiveVersion.Distribution}\"", server, StringComparison.Ordinal);
        Assert.Contains(HiveVersion.Distribution, node, StringComparison.Ordinal);
        Assert.Matches(@"^drone-1 +Ready +control-plane,drone ", node);
    }

    [Fact]
    public async Task Rejected_task_has_the_same_error_format_from_queen_and_drone()
    {
        string drone = "http://" + (string)small.Cluster.Description["drones"]![0]!["listen"]!;
        string byDrone = (await Tool.RunAsync("curl", ["-s", "-d", "{}", drone + "/submit_task"])).Output;
        string byQueen = (await Tool.RunAsync("curl", ["-sk", "-d", "{}", small.Cluster.Api("queen-1") + "do_task"])).Output;

        Assert.Contains("\"reason\":\"in drone mode", byDrone, StringComparison.Ordinal);
        Assert.Contains("\"reason\":\"in queen mode", byQueen, StringComparison.Ordinal);
    }
}
