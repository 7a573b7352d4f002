using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>What a person reads who asks <c>hive why</c> and <c>hive plan</c>, in the situations that people ask about.</summary>
public sealed partial class SituationTests(SituationTests.World world) : IClassFixture<SituationTests.World>, IAsyncLifetime
{
    private const string Program = "containers: [{name: web, image: \"hive.io/sample-web:1\"}]";

    /// <summary>Two nodes without pods.</summary>
    public sealed class World : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(queens: 1, drones: 2);

        public async Task DisposeAsync()
        {
            if (Cluster is not null) await Cluster.DisposeAsync();
        }

        /// <summary>Without the first line, kubectl 1.32 takes a text that begins with a brace for JSON.</summary>
        public async Task ApplyAsync(string manifest) =>
            (await Cluster.KubectlOfAsync("kubectl", "---\n" + manifest, "apply", "-f", "-")).Must();

        /// <summary>Milli-processors that a node offers.</summary>
        public async Task<int> RoomAsync() =>
            int.Parse((await Cluster.KubectlAsync("get", "node", "drone-1", "-o", "jsonpath={.status.allocatable.cpu}")).Must().Output,
                CultureInfo.InvariantCulture) * 1000;
    }

    public Task InitializeAsync() => Task.CompletedTask;

    /// <summary>A plan names every pod that waits, and each situation is to have the cluster to itself.</summary>
    public async Task DisposeAsync()
    {
        using KubernetesClient client = world.Cluster.Kubernetes();
        await client.DeleteAsync("/api/v1/namespaces/default/pods", new JsonObject { ["gracePeriodSeconds"] = 0 }, CancellationToken.None);
    }

    [Theory]
    [InlineData("large", "{containers: [{name: web, image: \"hive.io/sample-web:1\", resources: {requests: {cpu: 900}}}]}",
        "pod/large waits: no node is suitable.|drone-1 Insufficient cpu|drone-2 Insufficient cpu")]
    [InlineData("picky", "{nodeSelector: {disk: ssd}, " + Program + "}",
        "pod/picky waits: no node is suitable.|drone-1 node(s) didn't match Pod's node affinity/selector|drone-2 node(s) didn't match Pod's node affinity/selector")]
    [InlineData("stores", "{volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], " + Program + "}",
        "pod/stores waits: 0/2 nodes are available: persistentvolumeclaim \"data\" not found."
            + "|drone-1 has room for the pod|drone-2 has room for the pod")]
    [InlineData("gated", "{schedulingGates: [{name: example.com/later}], " + Program + "}",
        "pod/gated waits: Scheduling is blocked due to non-empty scheduling gates"
            + "|drone-1 has room for the pod|drone-2 has room for the pod")]
    [InlineData("fixed", "{nodeName: drone-1, " + Program + "}",
        "pod/fixed runs on drone-1, as its spec says. The scheduler would decide now:|drone-1 takes the pod|drone-2 takes the pod")]
    public async Task Why_a_pod_waits_or_runs_where_it_does(string pod, string spec, string told)
    {
        await world.ApplyAsync($"{{apiVersion: v1, kind: Pod, metadata: {{name: {pod}}}, spec: {spec}}}");
        await TellsAsync(pod, told);
    }

    [Fact]
    public async Task Why_the_third_pod_of_an_application_waits_that_wants_a_node_for_each()
    {
        for (int i = 1; i <= 3; i++)
        {
            await world.ApplyAsync($$$$"""
                apiVersion: v1
                kind: Pod
                metadata: {name: apart-{{{{i}}}}, labels: {app: apart}}
                spec:
                  affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: apart}}}]}}
                  {{{{Program}}}}
                """);
        }
        await TellsAsync("apart-3",
            "pod/apart-3 waits: no node is suitable.|drone-1 node(s) didn't match pod anti-affinity rules|drone-2 node(s) didn't match pod anti-affinity rules");
    }

    [Fact]
    public async Task Why_a_pod_of_a_group_waits_for_the_others()
    {
        await world.ApplyAsync("{apiVersion: scheduling.x-k8s.io/v1alpha1, kind: PodGroup, metadata: {name: train}, spec: {minMember: 2}}");
        await world.ApplyAsync(
            $"{{apiVersion: v1, kind: Pod, metadata: {{name: first, labels: {{scheduling.x-k8s.io/pod-group: train}}}}, spec: {{{Program}}}}}");
        await TellsAsync("first",
            "pod/first waits: pod group \"train\" needs 2 pods and has 1|drone-1 has room for the pod|drone-2 has room for the pod");
    }

    [Fact]
    public async Task What_an_urgent_pod_displaces_and_why_it_waits_until_then()
    {
        int room = await world.RoomAsync();
        string Pod(string name, string more) => $$$$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{{{name}}}}}
            spec:
              {{{{more}}}}
              nodeSelector: {kubernetes.io/hostname: drone-2}
              terminationGracePeriodSeconds: 60
              containers: [{name: main, image: "hive.io/host:1", command: [/bin/sh, -c, "trap : TERM; while :; do sleep 1; done"], resources: {requests: {cpu: {{{{room * 6 / 10}}}}m}}}]
            """;
        await world.ApplyAsync("{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 1000}");
        await world.ApplyAsync(Pod("common", "restartPolicy: Always"));
        (await world.Cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/common", "--timeout=60s")).Must();

        string manifest = Path.Combine(world.Cluster.Folder, "urgent.yaml");
        await File.WriteAllTextAsync(manifest, Pod("urgent", "priorityClassName: urgent"));
        string plan = Text((await world.Cluster.HiveAsync("plan", "-f", manifest)).Must());
        Assert.Contains("These pods would start:|NAMESPACE POD NODE|default urgent drone-2|", plan, StringComparison.Ordinal);
        Assert.Contains("These pods would end:|NAMESPACE POD NODE|default common drone-2|", plan, StringComparison.Ordinal);
        Assert.EndsWith("1 would start, 1 would end, 0 would stay pending. Nothing was changed.", plan, StringComparison.Ordinal);

        (await world.Cluster.HiveAsync("apply", "-f", manifest)).Must();
        await world.Cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/pods/urgent", "nominatedNodeName");
        await world.Cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/pods/common", "deletionTimestamp");
        await TellsAsync("urgent",
            "pod/urgent waits: no node is suitable.|It starts on drone-2 when these pods of lower priority have ended: default/common.|drone-1 node(s) didn't match Pod's node affinity/selector|drone-2 Insufficient cpu");
        await TellsAsync("common", "It is being stopped. default-scheduler: preempting to accommodate a higher priority pod.",
            begins: false);
    }

    [Fact]
    public async Task What_a_quota_would_refuse()
    {
        (await world.Cluster.KubectlAsync("create", "namespace", "tight")).Must();
        (await world.Cluster.KubectlAsync("-n", "tight", "create", "quota", "few", "--hard=pods=1")).Must();
        ToolResult plan = await PlanAsync("tight", "shop", 3);
        Assert.Equal(1, plan.ExitCode);
        Assert.Matches(
            "These would not get all their pods:\\|NAMESPACE WORKLOAD WHY\\|tight replicaset/shop-\\S+ Error creating: pods \"shop-\\S+\" is forbidden: exceeded quota: few, requested: pods=1, used: pods=1, limited: pods=1\\|", Text(plan));
        Assert.EndsWith("1 would start, 0 would end, 0 would stay pending. Nothing was changed.", Text(plan), StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_the_loss_of_a_node_would_do()
    {
        await world.ApplyAsync(
            $"{{apiVersion: v1, kind: Pod, metadata: {{name: lonely}}, spec: {{nodeSelector: {{kubernetes.io/hostname: drone-1}}, {Program}}}}}");
        (await world.Cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/lonely", "--timeout=60s")).Must();
        ToolResult plan = await world.Cluster.HiveAsync("plan", "--lose-node", "drone-1");
        Assert.Matches("These pods would end:\\|NAMESPACE POD NODE\\|(default \\S+ drone-1\\|)*default lonely drone-1\\|", Text(plan));
        Assert.Contains("drone-1", (await world.Cluster.KubectlAsync("get", "pod", "lonely", "-o", "wide")).Must().Output,
            StringComparison.Ordinal);
    }

    private async Task<ToolResult> PlanAsync(string space, string name, int replicas)
    {
        string manifest = Path.Combine(world.Cluster.Folder, $"{name}.yaml");
        await File.WriteAllTextAsync(manifest, $$$$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: {{{{name}}}}}
            spec: {replicas: {{{{replicas}}}}, selector: {matchLabels: {app: {{{{name}}}} } }, template: {metadata: {labels: {app: {{{{name}}}} } }, spec: { {{{{Program}}}} } } }
            """);
        return await world.Cluster.HiveAsync("plan", "-n", space, "-f", manifest);
    }

    /// <summary>Asserts what <c>hive why</c> says once the scheduler has decided. Lines are parted by bars.</summary>
    private async Task TellsAsync(string pod, string told, bool begins = true)
    {
        await world.Cluster.Client.UntilAsync(
            $"{ClusterApi.Core}/pods/{pod}", found => found.Condition("PodScheduled") is not null, "the scheduler has decided");
        string said = await PlacementAsync(pod);
        if (begins) Assert.Equal(told, said);
        else Assert.Contains(told, said, StringComparison.Ordinal);
    }

    /// <summary>The scheduler's part of the answer. After a grace period, a diagnosis and an empty line stand before it.</summary>
    private async Task<string> PlacementAsync(string pod) =>
        Text((await world.Cluster.HiveAsync("why", $"pod/{pod}")).Must()).Split("||")[^1];

    /// <summary>The output with one blank between columns, and without the scores, which depend on the machine.</summary>
    private static string Text(ToolResult result) =>
        Blanks().Replace(Scores().Replace(result.Output, " "), " ").Replace("NODE SCORE VERDICT\n", "", StringComparison.Ordinal).TrimEnd()
            .Replace(" \n", "\n", StringComparison.Ordinal).Replace('\n', '|');

    [GeneratedRegex(" {2,}")]
    private static partial Regex Blanks();

    [GeneratedRegex(@"(?<=^\S+) +(\d+|-) +", RegexOptions.Multiline)]
    private static partial Regex Scores();
}
