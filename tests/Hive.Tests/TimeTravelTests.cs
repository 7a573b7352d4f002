using System.Text.Json.Nodes;
using Hive.TestKit;
using Hive.Timeline;
using Xunit;

namespace Hive.Tests;

/// <summary>Commands that show, compare and restore past states.</summary>
public sealed class TimeTravelTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Everything = """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: settings}
        data: {colour: blue}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {selector: {app: web}, ports: [{port: 80}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 1
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {containers: [{name: web, image: "hive.io/sample-web:1"}]}
        """;

    private Task<ToolResult> HiveAsync(params string[] words) => small.Cluster.HiveAsync(words);

    /// <summary>
    /// Creates the objects in a new namespace. Returns the revision at which all of them exist.
    /// </summary>
    private async Task<string> MakeAsync(string space)
    {
        string file = Path.Combine(small.Cluster.Folder, $"{space}.yaml");
        await File.WriteAllTextAsync(file, Everything);
        (await small.Cluster.KubectlAsync("create", "namespace", space)).Must();
        (await HiveAsync("apply", "-f", file, "-n", space)).Must();
        await small.Cluster.Client.UntilNamespaceIsFilledAsync(space);
        return (string)JsonNode.Parse((await small.Cluster.KubectlAsync("get", "--raw", "/api/v1/namespaces")).Must().Output)![
            "metadata"]!["resourceVersion"]!;
    }

    [Fact]
    public async Task Kubectl_can_read_past_state_with_a_printed_kubeconfig()
    {
        string then = await MakeAsync("past");
        (await HiveAsync("delete", "configmap", "settings", "-n", "past")).Must();
        string kubeconfig = Path.Combine(small.Cluster.Folder, "past.kubeconfig");
        await File.WriteAllTextAsync(kubeconfig, (await HiveAsync("kubeconfig", "--at", then, "-n", "past")).Must().Output);

        ToolResult read = await Tool.RunAsync("kubectl",
            ["--kubeconfig", kubeconfig, "--cache-dir", Path.Combine(small.Cluster.Folder, "past-cache"), "get", "configmap", "settings",
                "-o", "jsonpath={.data.colour}"]);

        Assert.Equal("blue", read.Must().Output);
    }

    [Theory]
    [InlineData("get", "pods", "--at", "30d")]
    [InlineData("kubeconfig", "--at", "30d")]
    [InlineData("diff", "--from", "30d", "--to", "29d")]
    [InlineData("rollback", "namespace/default", "--to", "30d")]
    public async Task Time_before_the_kept_history_is_rejected_with_the_oldest_time(params string[] words) =>
        (await HiveAsync(words)).MustFail("the cluster's history begins at revision");

    [Fact]
    public async Task Get_can_show_an_earlier_version_of_an_object()
    {
        string then = await MakeAsync("look");
        (await HiveAsync("scale", "deployment/web", "--replicas", "0", "-n", "look")).Must();

        Assert.Contains("replicas: 1", (await HiveAsync("get", "deployment", "web", "-n", "look", "-o", "yaml", "--at",
            then)).Must().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Diff_shows_changes_except_for_the_status()
    {
        string then = await MakeAsync("compare");
        (await HiveAsync("scale", "deployment/web", "--replicas", "0", "-n", "compare")).Must();
        (await HiveAsync("delete", "configmap", "settings", "-n", "compare")).Must();

        ToolResult diff = await HiveAsync("diff", "--from", then, "-n", "compare");

        Assert.Equal(
            (1, "- configmap/settings  (namespace compare)\n~ deployment.apps/web  (namespace compare)\n    .spec.replicas: 1 -> 0\n2 objects changed.\n"), (diff.ExitCode, diff.Output));
    }

    [Fact]
    public async Task Deleted_object_can_be_restored()
    {
        await MakeAsync("mourn");
        (await HiveAsync("undelete", "configmap", "settings", "-n", "mourn")).MustFail("configmap/settings exists");
        (await HiveAsync("delete", "configmap", "settings", "-n", "mourn")).Must();
        (await HiveAsync("undelete", "configmap", "settings", "-n", "mourn")).Must();

        Assert.Equal("blue", (await small.Cluster.KubectlAsync("get", "configmap", "settings", "-n", "mourn", "-o",
            "jsonpath={.data.colour}")).Must().Output);
        (await HiveAsync("undelete", "configmap", "nosuch", "-n", "mourn")).MustFail("the history contains no configmap/nosuch");
    }

    [Fact]
    public async Task Rollback_of_a_namespace_keeps_new_objects()
    {
        string then = await MakeAsync("back");
        (await HiveAsync("scale", "deployment/web", "--replicas", "0", "-n", "back")).Must();
        (await HiveAsync("delete", "service", "web", "-n", "back")).Must();
        (await small.Cluster.KubectlAsync("create", "configmap", "new", "-n", "back")).Must();

        ToolResult asked = await HiveAsync("rollback", "namespace/back", "--to", then);
        asked.MustFail("nothing was restored");
        Assert.Contains("! configmap/new: was created later and is not changed", asked.Output, StringComparison.Ordinal);
        Assert.Contains("+ service/web\n~ deployment.apps/web\n    .spec.replicas: 0 -> 1\n", asked.Output, StringComparison.Ordinal);

        Assert.EndsWith("2 objects restored.\n", (await HiveAsync("rollback", "namespace/back", "--to", then, "--yes")).Must().Output,
            StringComparison.Ordinal);
        ToolResult diff = await HiveAsync("diff", "--from", then, "-n", "back");
        Assert.Equal("+ configmap/new  (namespace back)\n1 object changed.\n", diff.Output);
    }

    [Fact]
    public async Task Deleted_namespace_can_be_restored_with_its_content()
    {
        await MakeAsync("lost");
        (await small.Cluster.KubectlAsync("delete", "namespace", "lost")).Must();

        (await HiveAsync("undelete", "namespace", "lost")).Must();

        (await small.Cluster.KubectlAsync("wait", "--for=condition=Available", "deployment/web", "-n", "lost", "--timeout=60s")).Must();
    }

    [Fact]
    public async Task Objects_that_cannot_be_restored_are_listed_with_a_reason()
    {
        string then = await MakeAsync("stuck");
        (await small.Cluster.KubectlAsync("delete", "configmap", "settings", "-n", "stuck")).Must();
        (await small.Cluster.KubectlOfAsync("kubectl",
            """{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"settings","namespace":"stuck"},"immutable":true,"data":{"colour":"red"}}""", "create", "-f", "-")).Must();

        ToolResult refused = await HiveAsync("rollback", "configmap/settings", "-n", "stuck", "--to", then, "--yes");

        Assert.True(refused.ExitCode == 1 && refused.Output.Contains("! configmap/settings: cannot be restored: ",
            StringComparison.Ordinal) && refused.Output.Contains("immutable", StringComparison.Ordinal), refused.All);
    }

    [Fact]
    public void Values_of_a_secret_are_not_shown()
    {
        static JsonObject Secret(string value) => new()
        {
            ["kind"] = "Secret",
            ["data"] = new JsonObject { ["same"] = "c2FtZQ==", ["password"] = value },
        };

        (JsonObject before, JsonObject after) = ObjectContent.Shown(Secret("b25l"), Secret("dHdv"));

        Assert.Equal("""{"same":"***","password":"*** (before)"}""", before["data"]!.ToJsonString());
        Assert.Equal("""{"same":"***","password":"*** (after)"}""", after["data"]!.ToJsonString());
    }
}
