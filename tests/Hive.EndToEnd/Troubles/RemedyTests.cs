using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;
using static Hive.Client.Kubernetes.KubernetesClient;

namespace Hive.EndToEnd.Troubles;

/// <summary>The commands that <c>hive why</c> prints as remedies are typed into a shell, and must mend.</summary>
public sealed partial class RemedyTests : IAsyncLifetime
{
    private const string Program = "name: c, image: 'hive.io/host:1'";
    private const string Why = "/hive/v1/why", Apps = "/apis/apps/v1/namespaces/default", Batch = "/apis/batch/v1/namespaces/default";
    private const string Sleeper = "image: 'hive.io/host:1', command: [sleep, '600']";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3), Rest = TimeSpan.FromSeconds(1);

    private TestCluster _cluster = null!;

    public Task InitializeAsync()
    {
        Needs.Root();
        Needs.Program("busybox");
        Needs.Program("python3");
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Printed_remedies_mend()
    {
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);

        await Task.WhenAll(
            ReleasedVolumeAsync(), HostPortAsync(), ServiceVariableAsync(), AwaitedServiceAsync(), PausedRolloutAsync(), FinalizerAsync(),
            CronJobAsync(), ServicesAsync(), IngressClassAsync(), OutgrownClaimAsync(), SecondStepsAsync(), HangingRunAsync(),
            PushedImagesAsync(), StrayManifestAsync(), NewPolicyAsync());
    }

    [Fact]
    public async Task Remedies_for_a_removed_and_a_cordoned_node_mend()
    {
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
        const string Claims = "volumeClaimTemplates: [{metadata: {name: rows}, "
            + "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}],";
        (await _cluster.HiveAsync("node", "cordon", "drone-1")).Must();
        await ApplyAsync(AsStatefulSet(TroubleCatalog.App("db", $"{Sleeper}, volumeMounts: [{{name: rows, mountPath: /mnt}}]"), Claims));
        await UntilReadyAsync("statefulsets/db");
        (await _cluster.HiveAsync("node", "remove", "drone-2")).Must();

        await TypeRemedyAsync("lies on node drone-2, which was removed");
        await TypeRemedyAsync("are cordoned: drone-1");

        await _cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/pods/db-0", "drone-1");
        await UntilReadyAsync("statefulsets/db");
    }

    private async Task PausedRolloutAsync()
    {
        await ApplyAsync(TroubleCatalog.App("halted", Sleeper).Replace("replicas:", "paused: true, replicas:", StringComparison.Ordinal));

        await MendAsync("halted", "the rollout is paused");

        await UntilRolledOutAsync("halted");
    }

    private async Task FinalizerAsync()
    {
        await ApplyAsync("{apiVersion: v1, kind: Service, metadata: {name: held, finalizers: [a.test/gone]}, spec: {ports: [{port: 80}]}}");
        (await _cluster.KubectlAsync("delete", "service/held", "--wait=false")).Must();

        await MendAsync("held", "waits for its finalizer");

        await _cluster.Client.UntilGoneAsync($"{ClusterApi.Core}/services/held");
    }

    /// <summary>The run that follows the first remedy hangs, and needs the second one.</summary>
    private async Task CronJobAsync()
    {
        await ApplyAsync(CronJob("nightly", "sleep 600", isSuspended: true));
        await SkipRunsAsync("nightly");
        await MendAsync("nightly", "it is suspended");
        string hanging = await UntilRunAsync("nightly", other: "");
        await SkipRunsAsync("nightly");

        await MendAsync("nightly", "concurrencyPolicy is Forbid");

        await UntilRunAsync("nightly", other: hanging);
    }

    /// <summary>The undo of a CronJob does not reach its running Job.</summary>
    private async Task HangingRunAsync()
    {
        const string Unpulled = "name: c, image: 'registry.invalid/absent:1', imagePullPolicy: Never";
        await ApplyAsync(CronJob("report", "true"));
        await ApplyAsync(CronJob("report", "true").Replace(Program, Unpulled, StringComparison.Ordinal));
        await SkipRunsAsync("report");
        await UntilRunAsync("report", other: "");

        await MendAsync("report", "needs a second step");

        await SkipRunsAsync("report");
        await _cluster.Client.UntilSaysAsync($"{Batch}/cronjobs/report", "lastSuccessfulTime");
    }

    /// <summary>It runs once a year, so only <see cref="SkipRunsAsync"/> makes a run due.</summary>
    private static string CronJob(string name, string script, bool isSuspended = false) => $$"""
        {apiVersion: batch/v1, kind: CronJob, metadata: {name: {{name}} }, spec: {schedule: '@yearly', concurrencyPolicy: Forbid,
         suspend: {{(isSuspended ? "true" : "false")}}, jobTemplate: {spec: {template: {spec: {restartPolicy: Never,
           terminationGracePeriodSeconds: 1, containers: [{ {{Program}}, command: [sh, -c, '{{script}}'] }]} } } } } }
        """;

    private async Task SkipRunsAsync(string name)
    {
        JsonNode patch = JsonNode.Parse($$"""{"status": {"lastScheduleTime": "{{DateTime.UtcNow.AddYears(-2):s}}Z"} }""")!;
        Assert.True((await _cluster.Client.PatchAsync($"{Batch}/cronjobs/{name}/status", patch, MergePatch, default)).Ok);
    }

    /// <summary>Returns the UID of the Job.</summary>
    private async Task<string> UntilRunAsync(string name, string other)
    {
        static string RunOf(JsonNode cron) => $"{(cron["status"]?["active"] as JsonArray)?.FirstOrDefault()?["uid"]}";
        bool IsNew(JsonNode cron) => RunOf(cron).Length > 0 && RunOf(cron) != other;

        return RunOf(await _cluster.Client.UntilAsync($"{Batch}/cronjobs/{name}", IsNew, "a new run begins"));
    }

    private async Task ServicesAsync()
    {
        const string Datagrams = "image: 'hive.io/host:1', command: [python3, -c, 'import socket, time; "
            + "s = socket.socket(type=socket.SOCK_DGRAM); s.bind((\"\", 8125)); time.sleep(600)']";
        await ApplyAsync(string.Join("\n---\n",
            TroubleCatalog.App("api"),
            TroubleCatalog.App("stats", Datagrams),
            TroubleCatalog.App("syslog", $"{Sleeper}, ports: [{{name: log, containerPort: 514, protocol: UDP}}]"),
            TroubleCatalog.Service("misspelt", "apl"),
            TroubleCatalog.Service("named", "api", "web"),
            TroubleCatalog.Service("numbered", "api", "9090"),
            TroubleCatalog.Service("stats", "stats", "8125"),
            TroubleCatalog.Service("syslog", "syslog", "log")));

        await Task.WhenAll(
            MendServiceAsync("misspelt", "app=api would", "8080/TCP"),
            MendServiceAsync("named", "targetPort web is not a port", "8080/TCP"),
            MendServiceAsync("numbered", "listens on 8080", "8080/TCP"),
            MendServiceAsync("stats", "listens on 8125/UDP", "8125/UDP"),
            MendServiceAsync("syslog", "targetPort log is not a port", "514/UDP"));
    }

    private async Task MendServiceAsync(string name, string cause, string endpoint)
    {
        bool Serves(JsonNode slice) => slice["endpoints"] is JsonArray { Count: > 0 }
            && slice["ports"] is JsonArray and [{ } port] && $"{port["port"]}/{port["protocol"]}" == endpoint;

        await MendAsync(name, cause);
        string slices = $"/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name%3D{name}";
        await _cluster.Client.UntilAsync(slices, list => list.Items().Any(Serves), $"{name} leads to {endpoint}");
    }

    private async Task IngressClassAsync()
    {
        await ApplyAsync(string.Join("\n---\n",
            TroubleCatalog.App("pages"), TroubleCatalog.Service("pages"),
            TroubleCatalog.Ingress("site", "pages", more: "ingressClassName: absent,")));

        await MendAsync("site", "no controller serves it");
    }

    private async Task OutgrownClaimAsync()
    {
        const string Writer = "image: 'hive.io/host:1', command: [sh, -c, 'head -c 3000000 /dev/urandom >/mnt/rows; exec sleep 600'], "
            + "volumeMounts: [{name: v, mountPath: /mnt}]";
        await ApplyAsync(TroubleCatalog.Object(
            "v1", "PersistentVolumeClaim", "small", "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}"));
        await ApplyAsync(TroubleCatalog.App("writer", Writer, "volumes: [{name: v, persistentVolumeClaim: {claimName: small}}],"));

        await MendAsync("small", "has requested 1Mi");
    }

    /// <summary>A program that names no change writes several objects at once. So the undo of one of them names its restart.</summary>
    private Task SecondStepsAsync() => Task.WhenAll(
        SecondStepAsync("rolling", "deployments", "hive restart", manifest => manifest),
        SecondStepAsync("ordered", "statefulsets", "hive delete", manifest => AsStatefulSet(manifest)));

    private async Task SecondStepAsync(string name, string kind, string step, Func<string, string> form)
    {
        string reader = $"{Sleeper}, envFrom: [{{configMapRef: {{name: {name}}}}}], "
            + "readinessProbe: {exec: {command: [sh, -c, 'test $MODE = good']}, periodSeconds: 1, timeoutSeconds: 30}";
        await ApplyAsync(TroubleCatalog.Object("v1", "ConfigMap", name, "data: {MODE: good}"));
        await ApplyAsync(form(TroubleCatalog.App(name, reader)));
        await UntilReadyAsync($"{kind}/{name}");

        JsonObject unrelated = new() { ["metadata"] = new JsonObject { ["name"] = $"beside-{name}" } };
        await _cluster.Client.CreateAsync($"{ClusterApi.Core}/configmaps", unrelated, default);
        JsonNode bad = JsonNode.Parse("""{"data": {"MODE": "bad"}}""")!;
        await _cluster.Client.PatchAsync($"{ClusterApi.Core}/configmaps/{name}", bad, MergePatch, default);
        (await _cluster.KubectlAsync("delete", "pods", "-l", $"app={name}")).Must();

        await MendAsync(name, step);

        await UntilReadyAsync($"{kind}/{name}");
    }

    /// <summary>The pod calls a plain address, so no rule can tell that the policy blocks it.</summary>
    private async Task NewPolicyAsync()
    {
        const string OnlyDns = "spec: {podSelector: {matchLabels: {app: caller}}, policyTypes: [Egress], "
            + "egress: [{ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]}]}";
        await ApplyAsync(TroubleCatalog.App("called"));
        await UntilReadyAsync("deployments/called");
        ApiAnswer pods = await _cluster.Client.GetAsync($"{ClusterApi.Core}/pods?labelSelector=app%3Dcalled", default);
        string call = $"busybox, nc, -w, '3', '{pods.Body!.Items().Single()["status"]!["podIP"]}', '8080', -e, /bin/true";
        string probe = $"readinessProbe: {{exec: {{command: [{call}]}}, periodSeconds: 1, timeoutSeconds: 30}}";
        await ApplyAsync(TroubleCatalog.App("caller", $"{Sleeper}, {probe}"));
        await UntilReadyAsync("deployments/caller");
        DateTimeOffset later = DateTimeOffset.UtcNow.AddSeconds(6);
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > later, "a new object no longer counts as part of the same apply");
        await ApplyAsync(TroubleCatalog.Object("networking.k8s.io/v1", "NetworkPolicy", "only-dns", OnlyDns));

        await MendAsync("caller", "Correct networkpolicy/only-dns, or delete it");

        await UntilReadyAsync("deployments/caller");
    }

    private async Task ReleasedVolumeAsync()
    {
        const string Claim = """
            {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
             spec: {storageClassName: manual, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
            """;
        const string Path = $"{ClusterApi.Core}/persistentvolumeclaims/data";
        Task UntilBoundAsync() => _cluster.Client.UntilAsync(Path, claim => $"{claim["status"]?["phase"]}" == "Bound", "it is bound");
        await ApplyAsync("""
            {apiVersion: v1, kind: PersistentVolume, metadata: {name: disk},
             spec: {storageClassName: manual, accessModes: [ReadWriteOnce], capacity: {storage: 1Mi}, hostPath: {path: /mnt}}}
            """);
        await ApplyAsync(Claim);
        await UntilBoundAsync();
        (await _cluster.KubectlAsync("delete", "pvc/data")).Must();
        await ApplyAsync(Claim);

        await TypeRemedyAsync("is Released");

        await UntilBoundAsync();
    }

    private async Task HostPortAsync()
    {
        string port = TestCluster.FreeAddresses(1)[0].Split(':')[1];
        Task DeployAsync(int seconds) =>
            ApplyAsync(Deployment("edge", $"command: [sleep, '{seconds}'], ports: [{{containerPort: 80, hostPort: {port}}}]"));
        await DeployAsync(600);
        await UntilRolledOutAsync("edge");
        await DeployAsync(700);

        await TypeRemedyAsync("its own old pod has the host port");

        await UntilRolledOutAsync("edge");
    }

    private async Task ServiceVariableAsync()
    {
        await ApplyAsync("{apiVersion: v1, kind: Service, metadata: {name: notes}, spec: {ports: [{port: 80}]}}");
        // A container that starts before its node knows the Service lacks the variable, so this one ends in any case.
        await ApplyAsync(Deployment("notes", "command: [sh, -c, 'echo \"port ${NOTES_PORT:-8080}\"; exit 1']"));

        await TypeRemedyAsync("sets NOTES_PORT");

        static bool IsMended(JsonNode pod) => (bool?)pod["spec"]!["enableServiceLinks"] == false;
        JsonNode pods = await _cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", list => list.Items().Any(IsMended), "a new pod");
        await _cluster.Client.UntilPrintsAsync($"{pods.Items().First(IsMended)["metadata"]!["name"]}", "port 8080");
    }

    private async Task AwaitedServiceAsync()
    {
        const string Script = "until busybox nslookup store.default.svc.cluster.local >/dev/null; do echo still alone; sleep 1; done";
        await ApplyAsync($$"""
            {apiVersion: v1, kind: Pod, metadata: {name: early}, spec: {terminationGracePeriodSeconds: 1,
             initContainers: [{name: wait, image: 'hive.io/host:1', command: [sh, -c, '{{Script}}']}],
             containers: [{ {{Program}}, command: [sleep, '600'] }] } }
            """);
        await UntilToldAsync("keeps asking DNS for store");
        await _cluster.Client.UntilSaysAsync(Why, "log: still alone");

        await ApplyAsync("{apiVersion: v1, kind: Service, metadata: {name: store}, spec: {ports: [{port: 80}]}}");

        await _cluster.Client.UntilAsync($"{ClusterApi.Core}/pods/early", pod => $"{pod["status"]?["phase"]}" == "Running", "it runs");
    }

    private static string Deployment(string name, string fields) => $$"""
        {apiVersion: apps/v1, kind: Deployment, metadata: {name: {{name}} }, spec: {selector: {matchLabels: {app: {{name}} } },
         template: {metadata: {labels: {app: {{name}} } },
                    spec: {terminationGracePeriodSeconds: 1, containers: [{ {{Program}}, {{fields}} }]} } } }
        """;

    private static string AsStatefulSet(string deployment, string fields = "") => deployment
        .Replace("kind: Deployment", "kind: StatefulSet", StringComparison.Ordinal)
        .Replace("replicas:", $"{fields} replicas:", StringComparison.Ordinal);

    /// <summary>Types the remedy of an object's diagnosis, and waits until the object has none.</summary>
    /// <param name="text">A part of the cause or of the remedy.</param>
    private async Task MendAsync(string name, string text)
    {
        IEnumerable<JsonNode?> Own(JsonNode why) => DiagnosesOf(name, why);
        bool IsAwaited(JsonNode? one) => $"{one!["cause"]} {one["remedy"]}".Contains(text, StringComparison.Ordinal);

        JsonNode report = await _cluster.Client.UntilAsync(Why, why => Own(why).Any(IsAwaited), $"{name}: {text}", Patience, Rest);
        await TypeAsync($"{Own(report).First(IsAwaited)!["remedy"]}");
        await UntilHasNoTroubleAsync(name);
    }

    private Task<JsonNode> UntilHasNoTroubleAsync(string name) =>
        _cluster.Client.UntilAsync(Why, why => !DiagnosesOf(name, why).Any(), $"{name} is mended", Patience, Rest);

    private static IEnumerable<JsonNode?> DiagnosesOf(string name, JsonNode why) =>
        why["diagnoses"]!.AsArray().Where(one => $"{one!["object"]!["name"]}" == name);

    private async Task TypeRemedyAsync(string cause) => await TypeAsync($"{(await UntilToldAsync(cause))["remedy"]}");

    private async Task<JsonNode> UntilToldAsync(string cause)
    {
        JsonNode? Find(JsonNode why) =>
            why["diagnoses"]!.AsArray().FirstOrDefault(one => $"{one!["cause"]}".Contains(cause, StringComparison.Ordinal));
        JsonNode report = await _cluster.Client.UntilAsync(Why, why => Find(why) is not null, cause, Patience, Rest);
        return Find(report)!;
    }

    private Task<ToolResult> TypeAsync(string advice) => PrintedCommand.RunAsync(_cluster, $"hive {advice.Split(": hive ", 2)[1]}");

    private Task<JsonNode> UntilReadyAsync(string workload) =>
        _cluster.Client.UntilAsync($"{Apps}/{workload}", one => (int?)one["status"]?["readyReplicas"] == 1, "its pod is ready");

    private async Task ApplyAsync(string manifest) =>
        (await _cluster.KubectlOfAsync("kubectl", $"---\n{manifest}", "apply", "--validate=false", "-f", "-")).Must();

    private async Task UntilRolledOutAsync(string name) => (await _cluster.KubectlAsync("rollout", "status", $"deployment/{name}")).Must();
}
