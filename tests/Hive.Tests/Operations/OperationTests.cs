using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Operations;

/// <summary>Each test begins with a drain that a disruption budget holds up.</summary>
public sealed class OperationTests : IAsyncLifetime
{
    private const string First = OperationRequest.Path + "/1";
    private const string Node = "drone-1";

    private const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {terminationGracePeriodSeconds: 1, containers: [{name: c, image: "hive.io/sample-web:1"}]}
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: whole}
        spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
        """;

    private const string Drainer = """
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: drainer}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: drainer}
        rules:
        - {apiGroups: [""], resources: [nodes], verbs: [patch]}
        - {apiGroups: [""], resources: [pods], verbs: [list]}
        - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: drainer}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: drainer}
        subjects: [{kind: ServiceAccount, name: drainer, namespace: default}]
        """;

    private static readonly JsonObject Drain = OperationJson.ToNode(new OperationRequest(new NodeDrain(Node, false, false, 600)));

    private TestCluster _cluster = null!;

    private KubernetesClient Admin => _cluster.Client;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Drain_outlasts_its_command_and_the_leader()
    {
        await StartAsync(queens: 3);
        using Process command = await BeginByCommandAsync();
        command.Kill();
        await _cluster.KillAsync(await _cluster.LeaderAsync());
        await _cluster.LeaderAsync();

        Assert.Matches($"1 +Hindered .* drain {Node} .*whole", (await _cluster.HiveAsync("operation", "list")).Must().Output);
        (await _cluster.HiveAsync("delete", "pdb/whole")).Must();

        Assert.Contains($"{Node} is drained", (await _cluster.HiveAsync("operation", "follow", "1")).Must().Output);
        Assert.Empty(await PodsOnNodeAsync());
    }

    [Fact]
    public async Task Interrupted_command_says_that_the_work_goes_on_and_a_cancel_of_its_repetition_ends_it()
    {
        await StartAsync(queens: 1);
        using Process command = await BeginByCommandAsync();

        (await Tool.RunAsync("kill", ["-TERM", $"{command.Id}"])).Must();

        Assert.Contains("hive operation cancel 1", await command.StandardError.ReadToEndAsync());
        Assert.Equal(200, (await Admin.CreateAsync(OperationRequest.Path, Drain, default)).Code);
        (await _cluster.HiveAsync("operation", "cancel", "2")).Must();
        Assert.Contains("cordoned, but not drained", (await UntilStateAsync(OperationState.Cancelled)).ToJsonString());
        Assert.Equal(1, (await _cluster.HiveAsync("operation", "follow", "1")).ExitCode);
        Assert.Single(await PodsOnNodeAsync());
    }

    [Theory]
    [InlineData("clusterrolebinding/drainer", "forbidden")]
    [InlineData("serviceaccount/drainer", "revoked")]
    public async Task Operation_fails_when_its_creator_loses_the_right(string deleted, string cause)
    {
        await StartAsync(queens: 1);
        using KubernetesClient drainer = await ConnectDrainerAsync();
        Assert.Equal(200, (await drainer.CreateAsync(OperationRequest.Path, Drain, default)).Code);
        await UntilStateAsync(OperationState.Hindered);

        (await _cluster.HiveAsync("delete", deleted)).Must();

        Assert.Contains(cause, (await UntilStateAsync(OperationState.Failed)).ToJsonString(), StringComparison.OrdinalIgnoreCase);
        Assert.Single(await PodsOnNodeAsync());
    }

    [Fact]
    public async Task Account_reaches_neither_the_rights_nor_the_operations_of_others()
    {
        await StartAsync(queens: 1);
        using KubernetesClient drainer = await ConnectDrainerAsync();
        Assert.Equal(200, (await Admin.CreateAsync(OperationRequest.Path, Drain, default)).Code);
        JsonObject move = OperationJson.ToNode(new OperationRequest(new ClaimMove("default", "data", Node)));

        Assert.Equal(403, (await drainer.CreateAsync(OperationRequest.Path, move, default)).Code);
        Assert.Equal(404, (await drainer.GetAsync(First, default)).Code);
        Assert.Equal(404, (await drainer.DeleteAsync(First, null, default)).Code);
        Assert.Empty((await drainer.GetAsync(OperationRequest.Path, default)).Body!.Items());

        using var http = new HttpClient(ClientHandlers.Create(_cluster.Profile.LoadCredentials()));
        var asMaster = new Delegation(new DelegatedUser("other", ["system:masters"], "", []), Term: 1);
        http.DefaultRequestHeaders.Add(Delegation.Header, Convert.ToBase64String(OperationJson.Write(asMaster)));
        using HttpResponseMessage delegated = await http.GetAsync(new Uri(_cluster.Api(_cluster.Queens[0]), "/api/v1/secrets"));
        Assert.Contains("only a queen", await delegated.Content.ReadAsStringAsync());
    }

    private async Task StartAsync(int queens)
    {
        _cluster = await TestCluster.StartAsync(queens, drones: 1);
        await _cluster.ApplyAsync("default", Web, Drainer);
        await Admin.UntilAsync($"{ClusterApi.Core}/pods", pods => pods.Items().Any(pod => pod.IsReady()), "the pod is ready");
    }

    private async Task<Process> BeginByCommandAsync()
    {
        Process command = Tool.Start(Tool.Hive, ["--profile", Path.Combine(_cluster.Folder, "client.json"), "node", "drain", Node]);
        await UntilStateAsync(OperationState.Hindered);

        // The command follows the operation once it has printed its first line.
        Assert.Equal($"{Node} is cordoned", await command.StandardOutput.ReadLineAsync());
        return command;
    }

    private async Task<KubernetesClient> ConnectDrainerAsync()
    {
        var request = new JsonObject { ["apiVersion"] = "authentication.k8s.io/v1", ["kind"] = "TokenRequest" };
        ApiAnswer answer = await Admin.CreateAsync($"{ClusterApi.Core}/serviceaccounts/drainer/token", request, default);
        string token = (string)answer.Body!["status"]!["token"]!;
        var client = KubernetesClient.Connect(_cluster.Profile with { CertificateFile = null, KeyFile = null, Token = token });
        await client.UntilExistsAsync("/api/v1/pods");
        return client;
    }

    private Task<JsonNode> UntilStateAsync(OperationState state) =>
        Admin.UntilAsync(First, operation => (string?)operation["state"] == $"{state}", $"the operation is {state}");

    private async Task<IEnumerable<JsonNode>> PodsOnNodeAsync() =>
        (await Admin.GetAsync($"/api/v1/pods?fieldSelector=spec.nodeName={Node}", default)).Body!.Items();
}
