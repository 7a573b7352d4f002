using Hive.Primitives;
using Hive.Timeline;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>
/// Grows a namespace tenfold in each dimension, and runs all rules. Allocated bytes are compared too,
/// because they show work that a rule does not charge.
/// </summary>
public sealed class GrowthTests
{
    private const int Small = 20;
    private const string Unplaced = "conditions: [{type: PodScheduled, status: 'False', message: 'Insufficient a.b/r#.'}]";
    private const string Template = "template: {metadata: {labels: {app: a#}}}";
    private const string Ended = "deletionTimestamp: '2026-01-01T00:00:00Z'";

    /// <summary>
    /// A rule that must find something, and manifests. A manifest with <c>#</c> is repeated with a number in its
    /// place, and so is a part between <c>&lt;</c> and <c>&gt;</c>.
    /// </summary>
    private static readonly Dictionary<string, (string Rule, string[] Manifests)> Shapes = new()
    {
        ["selectors that match no pod"] = ("selector", [Pod("app: a#"), Service("app: b#")]),
        ["selectors and workloads"] = ("selector", [Make("Deployment", Template), Service("app: b#")]),
        ["workloads without pods"] = ("scaled-to-zero",
            [Make("Deployment", "replicas: 0, template: {metadata: {labels: {app: a}}}"), Service("app: a")]),
        ["Services of the same pods"] = ("target-port", [Pod("app: a"), Service("app: a", 81)]),
        ["Services with a common label"] = ("missing-reference", [Broken("all: x, app: a#"), Service("all: x, app: a#")]),
        ["Ingresses"] = ("selector", [Service("app: b#"), Make("Ingress", "defaultBackend: {service: {name: x#, port: {number: 80}}}")]),
        ["claims"] = ("missing-storage-class", [Broken("app: a#"), Make("PersistentVolumeClaim", "storageClassName: none")]),
        ["deleted claims"] = ("claim-in-use", [Make("PersistentVolumeClaim", "", metadata: Ended),
            Pod("app: a", World.Web + ", volumes: [{name: v, persistentVolumeClaim: {claimName: x#}}]")]),
        ["Jobs"] = ("job-failed", [Broken("app: a#"), Make("Job", Template, "failed: 2")]),
        ["rollouts"] = ("unknown", [Broken("app: b#"),
            Make("Deployment", Template, "conditions: [{type: Progressing, status: 'False', reason: ProgressDeadlineExceeded}]")]),
        ["refused workloads"] = ("missing-service-account", [Make("Deployment", "template: {spec: {serviceAccountName: none}}"),
            Make("ReplicaSet", Template, metadata: World.Owner("Deployment", "x#"))]),
        ["autoscalers"] = ("autoscaler", [Broken("app: b#"), Make("Deployment", Template),
            Make("HorizontalPodAutoscaler", "scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: x#}",
                "conditions: [{type: ScalingActive, status: 'False', message: missing request}]")]),
        ["disruption budgets"] = ("disruption-budget", [Pod("app: a#"),
            Make("Node", "unschedulable: true", "conditions: [{type: Ready, status: 'True'}]", name: "n1"),
            Make("PodDisruptionBudget", "selector: {matchLabels: {app: a#}}", "expectedPods: 1, desiredHealthy: 1")]),
        ["network policies"] = ("network-policy", [Service("app: a#"), Make("StatefulSet", Template),
            Pod("app: a#", "containers: [{name: c, args: ['x0:80']}]", World.Owner("StatefulSet", "x#")),
            Make("NetworkPolicy", "podSelector: {matchLabels: {app: a#}}, ingress: [{from: [{podSelector: {matchLabels: {app: b#}}}]}]")]),
        ["pending pods, resources and nodes"] = ("unschedulable", [Make("StatefulSet", "", name: "set"),
            Make("Node", "", "conditions: [{type: Ready, status: 'True'}]"),
            Make("Pod", "containers: [{name: c, resources: {requests: {a.b/r#: 1}}}]", Unplaced, World.Owner("StatefulSet", "set"))]),
        ["pods that suit no node"] = ("unschedulable", [Make("Node", "", "conditions: [{type: Ready, status: 'True'}]"),
            Make("Pod", "nodeSelector: {a: b}", Unplaced, World.Owner("StatefulSet", "set"))]),
        ["events"] = ("load-balancer", [Make("Service", "type: LoadBalancer"),
            "{kind: Event, metadata: {name: x#.1}, type: Warning, message: full, involvedObject: {uid: x#}}"]),
        ["keys"] = ("missing-key", ["{kind: ConfigMap, metadata: {name: m}, data: {<k#: v>}}",
            Pod("app: a", "containers: [{name: c, env: [{name: V, valueFrom: {configMapKeyRef: {name: m, key: none}}}]}]")]),
        ["ports"] = ("target-port", [Make("Service", "selector: {app: a}, ports: [<{port: 1#, targetPort: n#}>]", name: "s"),
            Make("Pod", "containers: [<{name: c#, ports: [{containerPort: 2#}]}>]", World.Ready, "labels: {app: a}", "p")]),
        ["paths"] = ("ingress-port", [Make("Service", "ports: [<{port: 1#}>]", name: "s"),
            Make("Ingress", "rules: [{http: {paths: [<{path: /#, backend: {service: {name: s, port: {number: 2#}}}}>]}}]", name: "i")]),
        ["labels"] = ("selector", [Make("Service", "selector: {<k#: a>}", name: "s"),
            Make("Pod", World.Web, World.Ready, "labels: {<k#: b>}", "p")]),
        ["containers"] = ("crash", [Make("Pod", "nodeName: n1, containers: [<{name: c#}>]",
            "phase: Running, containerStatuses: [<{name: c#, restartCount: 3, lastState: {terminated: {exitCode: 1}}}>]", name: "p")]),
    };

    public static TheoryData<string> Dimensions => [.. Shapes.Keys];

    [Theory]
    [MemberData(nameof(Dimensions))]
    public void Ten_times_the_size_takes_at_most_15_times_the_work(string dimension)
    {
        (string rule, string[] manifests) = Shapes[dimension];
        (World small, World large) = (Build(manifests, Small), Build(manifests, 10 * Small));
        Assert.Contains(rule, small.Why().Diagnoses.Select(one => one.Rule));
        foreach (bool isPlan in (bool[])[false, true])
        {
            (long steps, long bytes) = Measure(small, isPlan);
            (long moreSteps, long moreBytes) = Measure(large, isPlan);
            Assert.InRange(moreSteps, steps, 15 * steps);
            Assert.InRange(moreBytes, 0, 15 * bytes);
        }
    }

    private static (long Steps, long Bytes) Measure(World world, bool isPlan)
    {
        var budget = new WorkBudget();
        long before = GC.GetAllocatedBytesForCurrentThread();
        Report report = Diagnoser.Examine(new ClusterView(world, world.Now) { Budget = budget, IsPlan = isPlan }, new NoTimeline());
        Assert.False(report.IsCut, report.Note);
        return (budget.Steps, GC.GetAllocatedBytesForCurrentThread() - before);
    }

    private static World Build(string[] manifests, int size)
    {
        IEnumerable<string> Repeat(string text) =>
            Enumerable.Range(0, size).Select(number => text.Replace("#", $"{number}", StringComparison.Ordinal)).Distinct();

        var world = new World();
        foreach (string manifest in manifests)
        {
            var parts = manifest.Split('<', '>').Select((part, at) => at % 2 == 0 ? part : string.Join(", ", Repeat(part)));
            foreach (string one in Repeat(string.Concat(parts))) world.Put(one);
        }
        world.Pass(60);
        return world;
    }

    private static string Make(string kind, string spec, string status = "", string metadata = "labels: {}", string name = "x#") =>
        $"{{kind: {kind}, metadata: {{name: {name}, {metadata}}}, spec: {{{spec}}}, status: {{{status}}}}}";

    private static string Pod(string labels, string spec = World.Web, string metadata = "annotations: {}") =>
        Make("Pod", $"nodeName: n1, {spec}", World.Ready, $"labels: {{{labels}}}, {metadata}", "p#");

    private static string Broken(string labels) => Pod(labels, "containers: [{name: c, envFrom: [{configMapRef: {name: m#}}]}]");

    private static string Service(string selector, int target = 8080) =>
        Make("Service", $"selector: {{{selector}}}, ports: [{{port: 80, targetPort: {target}}}]");

    private sealed class NoTimeline : ITimeline
    {
        public IEnumerable<TimelineEntry> Read(TimelineQuery query) => [];
    }
}
