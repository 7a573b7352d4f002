using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>The commands of an application's owner, on a node without isolation.</summary>
public sealed partial class DailyCommandTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Sleeper = "image: hive.io/host:1, command: [sleep, '600']";

    private KubernetesClient Client => small.Cluster.Client;

    private Task<ToolResult> RunAsync(string line, string input = "") => Tool.RunAsync(
        Tool.Hive, ["--profile", $"{small.Cluster.Folder}/client.json", .. line.Split(' ')], input: input, folder: small.Cluster.Folder);

    private static string Workload(string kind, string name, string container) => $$"""
        apiVersion: apps/v1
        kind: {{kind}}
        metadata: {name: {{name}} }
        spec:
          selector: {matchLabels: {app: {{name}} } }
          template:
            metadata: {labels: {app: {{name}} } }
            spec: {containers: [{name: main, {{container}} }]}
        ---

        """;

    [Fact]
    public async Task A_wait_tells_a_pod_that_listens_from_one_that_does_not()
    {
        static string Service(string name) =>
            $"{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {{selector: {{app: {name}}}, ports: [{{port: 8080}}]}}}}";
        string good = Workload("StatefulSet", "open", "image: hive.io/sample-web:1") + Workload("DaemonSet", "closed", Sleeper);

        (await RunAsync("apply -f - --wait --settle 0s", good + Service("open"))).Must();
        ToolResult closed = await RunAsync("apply -f - --wait --timeout 0s", Service("closed"));

        closed.MustFail("does not listen on port 8080");
        Assert.Equal(1, closed.ExitCode);
    }

    [Fact]
    public async Task A_new_secret_reaches_its_reader_and_the_old_log_stays()
    {
        const string Reader = "image: hive.io/host:1, command: [sh, -c, 'echo \"<$WORD>\"; exec sleep 600'], "
            + "envFrom: [{secretRef: {name: door}}]";
        (await RunAsync("secret set door WORD", "first\n")).Must();
        (await RunAsync("apply -f - --wait --settle 0s", Workload("Deployment", "reader", Reader))).Must();
        string old = await UntilReaderPrintsAsync("<first>");

        ToolResult named = await RunAsync("secret set door WORD", "second");
        (await RunAsync("secret set door WORD --restart --wait --settle 0s", "third\r\n")).Must();
        await Client.UntilGoneAsync($"{ClusterApi.Core}/pods/{old}");
        string present = await UntilReaderPrintsAsync("<third>");

        Assert.Contains("hive restart -n default deployment/reader", named.Must().Output, StringComparison.Ordinal);
        Assert.Equal($"{old} | <first>\n{present} | <third>\n", (await RunAsync("logs deploy/reader --since 1h")).Must().Output);
        Assert.Equal($"{old} | <first>\n", (await RunAsync($"logs {old} -p")).Must().Output);
    }

    [Theory]
    [InlineData("mixed", "matchLabels: {app: mixed},")]
    [InlineData("expressions", "")]
    public async Task Logs_of_a_workload_come_from_a_pod_that_its_whole_selector_matches(string name, string matchLabels)
    {
        static string Printing(string word) =>
            $"containers: [{{name: main, image: hive.io/host:1, command: [sh, -c, 'echo {word}; exec sleep 600']}}]";
        string manifests = $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: a-{{name}}, labels: {app: {{name}} } }
            spec: { {{Printing("foreign")}} }
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: {{name}} }
            spec:
              selector: { {{matchLabels}} matchExpressions: [{key: tier, operator: In, values: [{{name}}]}] }
              template:
                metadata: {labels: {app: {{name}}, tier: {{name}} } }
                spec: { {{Printing("own")}} }
            """;
        (await RunAsync("apply -f - --wait --settle 1s", manifests)).Must();
        await Client.UntilSaysAsync($"{ClusterApi.Core}/pods/-/log?merged=true&labelSelector=tier%3D{name}", "own");

        Assert.Equal("own\n", (await RunAsync($"logs deploy/{name}")).Must().Output);
    }

    [Fact]
    public async Task A_new_owner_of_a_namespace_gets_no_logs_of_the_former_one()
    {
        const string Space = "/api/v1/namespaces/reused", Log = Space + "/pods/-/log?merged=true";
        const string Job = "services: {once: {image: hive.io/host:1, command: echo private, x-hive: {job: true}}}";
        const string NewOwner = """
            {apiVersion: v1, kind: Namespace, metadata: {name: reused}}
            ---
            {apiVersion: v1, kind: ServiceAccount, metadata: {name: ann}}
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: RoleBinding
            metadata: {name: ann}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
            subjects: [{kind: ServiceAccount, name: ann, namespace: reused}]
            """;
        (await RunAsync("apply -n reused -f - --wait --settle 1s", Job)).Must();
        await Client.DeleteAsync(Space, null, default);
        await Client.UntilGoneAsync(Space);
        (await RunAsync("apply -n reused -f -", NewOwner)).Must();
        ApiAnswer token = await Client.CreateAsync(Space + "/serviceaccounts/ann/token", [], default);
        using var ann = KubernetesClient.Connect(
            small.Cluster.Profile with { CertificateFile = null, KeyFile = null, Token = $"{token.Body!["status"]!["token"]}" });

        await Client.UntilSaysAsync(Log, "private");
        Assert.Empty((await ann.GetAsync(Log, default)).Body!["lines"]!.AsArray());
        Assert.Equal(403, (await ann.GetAsync(ClusterApi.Core + "/pods/-/log?merged=true", default)).Code);
    }

    [Fact]
    public async Task A_rollback_without_a_time_passes_over_scaling()
    {
        (await RunAsync("apply -f -", Workload("Deployment", "back", Sleeper))).Must();
        (await RunAsync("rollback deploy/back --yes")).MustFail("no earlier version");
        (await RunAsync("apply -f -", Workload("Deployment", "back", "image: hive.io/pause:1"))).Must();
        (await RunAsync("scale deploy/back --replicas 0")).Must();

        (await RunAsync("rollback deploy/back --yes")).Must();

        JsonNode spec = (await Client.GetAsync(ClusterApi.Apps + "/deployments/back", default)).Body!["spec"]!;
        Assert.Equal("hive.io/host:1", $"{spec["template"]!["spec"]!["containers"]![0]!["image"]}");
    }

    [Fact]
    public async Task A_Compose_file_that_the_server_refuses_changes_nothing()
    {
        const string File = $"services: {{a: {{{Sleeper}}}, b: {{{Sleeper}, mem_limit: 1m, mem_reservation: 2m}}}}";

        (await RunAsync("apply -n refused -f -", File)).MustFail("nothing was changed");

        Assert.Equal(404, (await Client.GetAsync("/api/v1/namespaces/refused", default)).Code);
    }

    [Fact]
    public async Task A_Compose_file_takes_neither_the_objects_of_others_nor_a_volume_in_use()
    {
        static string File(string project, string service) =>
            $"name: {project}\nservices: {{{service}: {{{Sleeper}, volumes: [data:/data]}}}}\nvolumes: {{data: }}";
        (await RunAsync("apply -f -", File("one", "db"))).Must();

        (await RunAsync("apply -n one -f -", File("two", "db"))).MustFail("is not of the project two");
        (await RunAsync("apply -f -", File("one", "renamed"))).MustFail("two writers");
        ToolResult renamed = await RunAsync("apply -f - --remove-orphans", File("one", "renamed"));

        Assert.Matches("(?s)deployment/db deleted.*deployment.apps/renamed created", renamed.Must().Output);
    }

    [Fact]
    public async Task The_help_begins_with_the_daily_commands() =>
        Assert.Matches(@"(?s)Run applications:\n  apply .*Run one process:.*larve.*--kubeconfig", (await RunAsync("--help")).Must().Output);

    private async Task<string> UntilReaderPrintsAsync(string text)
    {
        JsonNode pods = (await Client.GetAsync(ClusterApi.Core + "/pods?labelSelector=app=reader", default)).Body!;
        string name = $"{pods.Items().Single()["metadata"]!["name"]}";
        await Client.UntilPrintsAsync(name, text);
        return name;
    }
}
