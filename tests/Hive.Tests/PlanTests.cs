using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>A plan shows changed fields and diagnoses, only what the change causes, and only what the user may read.</summary>
public sealed class PlanTests(PlanTests.World world) : IClassFixture<PlanTests.World>
{
    private TestCluster Cluster => world.Cluster;

    /// <summary>A running application with a Service, and in another namespace a pod that waits for ever.</summary>
    public sealed class World : IAsyncLifetime
    {
        public TestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            Cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
            (await Cluster.KubectlAsync("create", "namespace", "shop")).Must();
            await Cluster.ApplyAsync("shop", Deployment("web"), Service("web"));
            await Cluster.ApplyAsync("default", Deployment("waiting", pod: "nodeSelector: {disk: none},"));
            (await Cluster.KubectlAsync("rollout", "status", "deployment/web", "-n", "shop", "--timeout=100s")).Must();
        }

        public async Task DisposeAsync()
        {
            if (Cluster is not null) await Cluster.DisposeAsync();
        }
    }

    [Fact]
    public async Task A_harmless_change_shows_its_fields_and_no_trouble_of_others()
    {
        string plan = (await PlanAsync(Deployment("web", container: "env: [{name: MODE, value: fast}],"), Service("web"))).Must().Output;

        Assert.StartsWith("~ deployment.apps/web would change\n    .spec.template.spec.containers[web].env: (none) -> "
            + "[{\"name\":\"MODE\",\"value\":\"fast\"}]\n1 object would not change\n", plan, StringComparison.Ordinal);
        Assert.EndsWith("2 would start, 2 would end, 0 would stay pending. Nothing was changed.\n", plan, StringComparison.Ordinal);
        Assert.DoesNotContain("waiting", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pod_that_needs_a_missing_Secret_would_wait_unless_the_plan_brings_it()
    {
        string needs = Deployment("web", container: "envFrom: [{secretRef: {name: token}}],");

        ToolResult plan = await PlanAsync(needs);

        Assert.Equal(1, plan.ExitCode);
        Assert.Contains("deployment/web in shop would wait for Secret token", plan.Output, StringComparison.Ordinal);
        Assert.Contains("0 would start, 0 would end, 0 would stay pending, 1 would not become ready", plan.Output,
            StringComparison.Ordinal);
        (await PlanAsync(needs, "{apiVersion: v1, kind: Secret, metadata: {name: token}}")).Must();
    }

    [Fact]
    public async Task A_Service_with_a_misspelt_selector_would_lose_its_endpoints()
    {
        ToolResult plan = await PlanAsync(Service("wep"));

        Assert.Equal(1, plan.ExitCode);
        Assert.Contains("service/web in shop would lose all its endpoints", plan.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_quota_that_strikes_at_the_next_restart_names_the_workload_and_the_CronJob_once()
    {
        ToolResult plan = await PlanAsync("{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {limits.memory: 1Gi}}}",
            "{apiVersion: batch/v1, kind: CronJob, metadata: {name: often}, spec: {schedule: '* * * * *', jobTemplate: {spec: {template: "
            + "{spec: {restartPolicy: Never, containers: [{name: main, image: 'hive.io/host:1'}]}}}}}}");

        Assert.Equal(1, plan.ExitCode);
        Assert.Contains("deployment/web in shop would keep running, but could not start a pod again", plan.Output,
            StringComparison.Ordinal);
        Assert.Contains("cronjob/often in shop would not get its pods", plan.Output, StringComparison.Ordinal);
        Assert.DoesNotMatch("job/often-|\n    failed quota.*main", plan.Output);
    }

    [Fact]
    public async Task A_new_value_of_a_Secret_names_its_readers()
    {
        static string Secret(string value) => $"{{apiVersion: v1, kind: Secret, metadata: {{name: login}}, stringData: {{KEY: {value}}}}}";
        await Cluster.ApplyAsync("shop", Secret("one"), Deployment("reader", 0, container: "envFrom: [{secretRef: {name: login}}],"));

        Assert.Contains("deployment/reader in shop reads secret/login as variables, when a container next starts",
            (await PlanAsync(Secret("two"))).Must().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_warning_is_accepted_with_hive_alone()
    {
        await Cluster.ApplyAsync("default", Service("nothing"));
        await Cluster.Client.UntilSaysAsync("/hive/v1/why", "app=nothing");
        Assert.Contains("hive.io/accept: selector", (await Cluster.HiveAsync("why", "-A")).Must().Output, StringComparison.Ordinal);

        (await Cluster.HiveAsync("patch", "service/web", "-p", "{")).MustFail("takes a JSON object");
        (await Cluster.HiveAsync("patch", "service/web", "-p", """{"metadata":{"annotations":{"hive.io/accept":"selector"}}}""")).Must();

        Assert.DoesNotContain("app=nothing", (await Cluster.HiveAsync("why", "-A")).Must().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_plan_of_many_pods_and_objects_fits_one_screen_and_its_JSON_has_all()
    {
        string[] documents = [Deployment("many", replicas: 150),
            .. Enumerable.Range(0, 40).Select(at => $"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: c{at}}}}}")];

        string plan = (await PlanAsync(documents)).Must().Output;

        Assert.InRange(plan.Split('\n').Length, 1, 24);
        Assert.Matches("shop +150 of deployment/many +drone-1, drone-2", plan);
        JsonNode all = JsonNode.Parse(
            (await Cluster.HiveAsync("plan", "-n", "shop", "-o", "json", "-f", await Cluster.ManifestAsync(documents))).Must().Output)!;
        Assert.Equal((150, 41), (all["pods"]!.AsArray().Count, all["changes"]!.AsArray().Count));
    }

    [Fact]
    public async Task A_template_that_fails_now_goes_on_failing_on_another_node()
    {
        (await Cluster.KubectlAsync("create", "namespace", "stuck")).Must();
        // Without a probe, the container would be ready for a moment at each restart.
        const string Crashing = "command: ['false'], readinessProbe: {tcpSocket: {port: 80}, initialDelaySeconds: 600},";
        await Cluster.ApplyAsync("stuck", Deployment("bad", replicas: 1, image: "hive.io/host:1", container: Crashing));
        JsonNode pods = await Cluster.Client.UntilAsync("/api/v1/namespaces/stuck/pods",
            list => list.Items().Any(pod => $"{pod.FirstContainer()?["state"]?["waiting"]?["reason"]}" == "CrashLoopBackOff"),
            "it crashes");
        string node = $"{pods.Items().Single()["spec"]!["nodeName"]}";

        ToolResult plan = await Cluster.HiveAsync("plan", "--lose-node", node, "-o", "json");

        Assert.Equal(["ends", "fails"], JsonNode.Parse(plan.Output)!["pods"]!.AsArray()
            .Where(pod => (string?)pod!["namespace"] == "stuck").Select(pod => (string?)pod!["fate"]));
    }

    [Fact]
    public async Task The_loss_of_a_node_is_no_diagnosis_of_its_own_plan()
    {
        JsonNode plan = JsonNode.Parse((await Cluster.HiveAsync("plan", "--lose-node", "drone-2", "-o", "json")).Output)!;
        Assert.DoesNotContain(plan["diagnoses"]!.AsArray(), found => (string?)found!["object"]!["kind"] == "Node");
    }

    [Fact]
    public async Task An_editor_plans_within_their_rights_and_a_viewer_may_not()
    {
        Func<string[], Task<ToolResult>> editor = await Cluster.UserAsync("shop", "edit"), viewer = await Cluster.UserAsync("shop", "view");
        (await Cluster.KubectlAsync("create", "priorityclass", "urgent", "--value=1000")).Must();
        const string Scarce = "resources: {limits: {example.com/seat: 1}},";
        (await Cluster.KubectlAsync("patch", "node", "drone-1", "--subresource=status", "-p",
            """{"status":{"capacity":{"example.com/seat":"1"},"allocatable":{"example.com/seat":"1"}}}""")).Must();
        await Cluster.ApplyAsync("default", Deployment("private", replicas: 1, container: Scarce));
        (await Cluster.KubectlAsync("rollout", "status", "deployment/private", "--timeout=100s")).Must();
        string file = await Cluster.ManifestAsync(Deployment("mine", replicas: 1, pod: "priorityClassName: urgent,", container: Scarce));

        ToolResult plan = await editor(["plan", "-n", "shop", "-o", "json", "-f", file]);

        Assert.Contains("deployment/mine", plan.Must().Output, StringComparison.Ordinal);
        Assert.DoesNotContain("private", plan.All, StringComparison.Ordinal);
        Assert.Contains("private", (await Cluster.HiveAsync("plan", "-n", "shop", "-f", file)).Output, StringComparison.Ordinal);
        (await editor(["plan", "-n", "default", "-f", file])).MustFail("forbidden");
        (await editor(["plan", "--lose-node", "drone-1"])).MustFail("cannot get resource \"nodes\"");
        (await editor(["apply", "--atomic", "-n", "shop", "-f", file])).MustFail("a transaction needs a role");
        (await viewer(["plan", "-n", "shop", "-f", file])).MustFail("forbidden");
    }

    private static string Service(string selector) =>
        $"{{apiVersion: v1, kind: Service, metadata: {{name: web}}, spec: {{selector: {{app: {selector}}}, ports: [{{port: 8080}}]}}}}";

    private static string Deployment(
        string name, int replicas = 2, string pod = "", string container = "", string image = "hive.io/sample-web:1") => $$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: {{name}} }
        spec:
          replicas: {{replicas}}
          selector: {matchLabels: {app: {{name}} } }
          template:
            metadata: {labels: {app: {{name}} } }
            spec: { {{pod}} containers: [{ {{container}} name: web, image: "{{image}}" }] }
        """;

    private async Task<ToolResult> PlanAsync(params string[] documents) =>
        await Cluster.HiveAsync("plan", "-n", "shop", "-f", await Cluster.ManifestAsync(documents));
}
