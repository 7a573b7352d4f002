using System.Net;
using Hive.Objects;
using Hive.Timeline;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>Rules that the test on a real cluster does not reach, and states that must have no diagnosis.</summary>
public sealed class RuleTests
{
    private const string Long = "'2025-12-31T00:00:00Z'";
    private const string Needy = "containers: [{name: main, image: w, envFrom: [{secretRef: {name: token}}]}]";
    private const string Probed = "containers: [{name: main, image: w, readinessProbe: {httpGet: {path: /, port: 80}}}]";
    private const string Pod = "{kind: Pod, metadata: {name: p, labels: {app: p}}, spec: {" + World.Web + ", ";
    private const string Unplaced = "}, status: {phase: Pending, conditions: [{type: PodScheduled, status: 'False', message: ";
    private const string Cordoned =
        "{kind: Node, metadata: {name: n1}, spec: {unschedulable: true}, status: {conditions: [{type: Ready, status: 'True'}]}}";
    private const string Webhook = "{kind: ValidatingWebhookConfiguration, metadata: {name: w}, "
        + "webhooks: [{name: a.io, clientConfig: {service: {namespace: shop, name: hook}}}]}";
    private readonly World _world = new();

    [Theory]
    [InlineData("node-pressure", "disk is full", "{kind: Node, metadata: {name: n1}, status: {conditions: [{type: Ready, status: 'True'}, "
        + "{type: DiskPressure, status: 'True', message: disk is full}]}}")]
    [InlineData("node-fault", "read-only", "{kind: Node, metadata: {name: n1}, status: {conditions: [{type: Ready, status: 'True'}, "
        + "{type: CannotStartPods, status: 'True', message: read-only}]}}")]
    [InlineData("node-fault", "no way to n2", "{kind: Node, metadata: {name: n1}, status: {conditions: [{type: Ready, status: 'True'}, "
        + "{type: PodNetworkDegraded, status: 'True', message: no way to n2}]}}")]
    [InlineData("node-not-ready", "last reported that the disk hangs", "{kind: Node, metadata: {name: n1}, status: {conditions: ["
        + "{type: Ready, status: Unknown}, {type: CannotStartPods, status: 'True', message: the disk hangs}]}}")]
    [InlineData("node-missing", "node n9 does not exist", Pod + "nodeName: n9}}")]
    [InlineData("evicted", "low on memory", Pod + "}, status: {phase: Failed, reason: Evicted, message: low on memory}}")]
    [InlineData("pod-rejected", "OutOfcpu", Pod + "}, status: {phase: Failed, reason: OutOfcpu}}")]
    [InlineData("unschedulable", "host port", Pod + Unplaced + SchedulerReasons.Port + "}]}}")]
    [InlineData("unschedulable", "taints of the nodes: n1", Pod + Unplaced + "1 node(s) had untolerated taint}]}}",
        "{kind: Node, metadata: {name: n1}, spec: {taints: [{key: a, effect: NoSchedule}]}, "
        + "status: {conditions: [{type: Ready, status: 'True'}]}}")]
    [InlineData("readiness-gate", "a.io/lb", Pod + "nodeName: n1, readinessGates: [{conditionType: a.io/lb}]}, "
        + "status: {phase: Running, containerStatuses: [{name: main, ready: true}]}}")]
    [InlineData("init-waits", "init container wait", Pod + "nodeName: n1, initContainers: [{name: wait, image: w}]}, "
        + "status: {phase: Pending, initContainerStatuses: [{name: wait, state: {running: {}}}]}}")]
    [InlineData("unknown", "does not know", Pod + "nodeName: n1}, status: {phase: Pending}}")]
    [InlineData("pod-not-ending", "node n1", "{kind: Pod, metadata: {name: p, deletionTimestamp: " + Long + "}, spec: {nodeName: n1}}")]
    [InlineData("finalizer", "service/s waits for its finalizer a.io/lb",
        "{kind: Service, metadata: {name: s, deletionTimestamp: " + Long + ", finalizers: [a.io/lb]}}")]
    [InlineData("claim-in-use", "pod p still uses it",
        Pod + "nodeName: n1, volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]}, status: {" + World.Ready + "}}",
        "{kind: PersistentVolumeClaim, metadata: {name: c, deletionTimestamp: " + Long + "}, status: {phase: Bound}}")]
    [InlineData("claim-lost", "lost its volume v",
        "{kind: PersistentVolumeClaim, metadata: {name: c}, spec: {volumeName: v}, status: {phase: Lost}}")]
    [InlineData("ingress-backend", "Service s does not exist",
        "{kind: Ingress, metadata: {name: i}, spec: {ingressClassName: hive, defaultBackend: {service: {name: s}}}}")]
    [InlineData("paused", "paused", "{kind: Deployment, metadata: {name: d}, spec: {paused: true}, "
        + "status: {conditions: [{type: Progressing, status: Unknown, lastTransitionTime: " + Long + "}]}}")]
    [InlineData("unknown", "deadline", "{kind: Deployment, metadata: {name: d}, "
        + "status: {conditions: [{type: Progressing, status: 'False', reason: ProgressDeadlineExceeded}]}}")]
    [InlineData("pods-refused", "the webhook says no", "{kind: Deployment, metadata: {name: d}, "
        + "status: {conditions: [{type: ReplicaFailure, status: 'True', message: the webhook says no, lastTransitionTime: " + Long
            + "}]}}")]
    [InlineData("pods-refused", "no more sets", "{kind: Deployment, metadata: {name: d}, status: {conditions: [{type: Progressing, "
        + "status: 'False', reason: ReplicaSetCreateError, message: no more sets, lastTransitionTime: " + Long + "}]}}")]
    [InlineData("pods-refused", "no more jobs", "{kind: CronJob, metadata: {name: c, uid: c}}",
        "{kind: Job, metadata: {name: earlier}, status: {succeeded: 1}}",
        "{kind: Event, metadata: {name: c.1}, involvedObject: {kind: CronJob, name: c, uid: c}, type: Warning, reason: FailedCreate, "
        + "message: no more jobs, firstTimestamp: " + Long + "}")]
    [InlineData("disruption-budget", "no scale", Cordoned, Pod + "nodeName: n1}, status: {" + World.Ready + "}}",
        "{kind: PodDisruptionBudget, metadata: {name: b}, spec: {selector: {}}, "
        + "status: {conditions: [{type: DisruptionAllowed, status: 'False', reason: SyncFailed, message: no scale}]}}")]
    [InlineData("ingress-class", "IngressClass other", "{kind: Ingress, metadata: {name: i}, spec: {ingressClassName: other}}")]
    [InlineData("autoscaler", "missing request for cpu", "{kind: Deployment, metadata: {name: d}, status: {readyReplicas: 1}}",
        "{kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: d}}, "
        + "status: {conditions: [{type: ScalingActive, status: 'False', message: missing request for cpu}]}}")]
    [InlineData("disruption-budget", "needs 1 of 1 pods", Cordoned, Pod + "nodeName: n1}, status: {" + World.Ready + "}}",
        "{kind: PodDisruptionBudget, metadata: {name: b}, spec: {selector: {}}, status: {expectedPods: 1, desiredHealthy: 1}}")]
    [InlineData("webhook", "Service shop/hook does not exist", "{kind: ValidatingWebhookConfiguration, metadata: {name: w}, "
        + "webhooks: [{name: a.io, clientConfig: {service: {namespace: shop, name: hook}}}]}")]
    [InlineData("node-disputed", "two machines", "{kind: Node, metadata: {name: n1}, status: {conditions: [{type: Ready, status: 'True'}, "
        + "{type: NameDisputed, status: 'True', message: two machines}]}}")]
    [InlineData("condition", "MissingEndpoints", "{kind: APIService, metadata: {name: v1.a.io}, "
        + "status: {conditions: [{type: Available, status: 'False', reason: MissingEndpoints}]}}")]
    public void State_has_one_diagnosis(string rule, string cause, params string[] objects)
    {
        foreach (string manifest in objects) _world.Put(manifest);
        _world.Pass(300);
        Diagnosis found = _world.Later();
        Assert.Equal(rule, found.Rule);
        Assert.Contains(cause, found.Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Required_webhook_is_named_until_it_has_a_ready_pod()
    {
        _world.Service("hook", "hook");
        _world.Put(Webhook);
        _world.Pass(60);
        Assert.Contains(_world.Why().Diagnoses, found => found is { Rule: "webhook", Cause: "Service shop/hook has no ready pod" });

        _world.PodOf("hook", "a");
        Assert.DoesNotContain(_world.Why().Diagnoses, found => found.Rule == "webhook");
    }

    [Fact]
    public void Webhook_whose_server_was_deleted_is_blamed_on_that_deletion()
    {
        HiveObject server = _world.Put("{kind: Deployment, metadata: {name: hook}}");
        _world.Service("hook", "hook");
        _world.Put(Webhook);
        _world.Pass(3600);
        _world.Delete(server);
        _world.Pass(60);

        Diagnosis found = Assert.Single(_world.Why().Diagnoses, one => one.Rule == "webhook");

        Assert.Equal("ada deleted deployment/hook", found.Since?.Text);
    }

    [Theory]
    [InlineData(0, "ada created it")]
    [InlineData(3600, null)]
    public void Webhook_is_blamed_on_its_creation_only_if_its_pods_were_down_then(int secondsUntilDown, string? since)
    {
        _world.Service("hook", "hook");
        _world.Put(Webhook);
        _world.Pass(secondsUntilDown);
        _world.PodOf("hook", "a", status: "phase: Pending");
        _world.Pass(60);

        Assert.Equal(since, Assert.Single(_world.Why().Diagnoses, one => one.Rule == "webhook").Since?.Text);
    }

    [Fact]
    public void Slow_start_is_unknown_at_first_and_a_trouble_after_minutes()
    {
        HiveObject pod = _world.PodOf("web", "a", Probed, _world.Running(isReady: false));
        _world.Warn(pod.Name, "Unhealthy", "Readiness probe failed: connection refused");
        _world.Pass(100);
        Assert.Equal((0, Health.Unknown), (_world.Why(pod).Diagnoses.Count, _world.Why(pod).Verdict));
        Assert.Equal("readiness probe GET / fails: connection refused", _world.Later().Cause);
    }

    [Fact]
    public void Old_pod_of_a_rollout_may_use_a_Secret_that_is_gone()
    {
        _world.Deploy("web", "a", Needy);
        _world.PodOf("web", "a", Needy);
        Assert.Equal("runs, but cannot start again", _world.Later().Summary);
        _world.Deploy("web", "b");
        Assert.Empty(_world.Why().Diagnoses);
    }

    [Fact]
    public void Only_the_last_run_of_a_CronJob_counts()
    {
        void Run(string name, string status) =>
            _world.Put($"{{kind: Job, metadata: {{name: {name}, {World.Owner("CronJob", "nightly")}}}, status: {{{status}}}}}");

        _world.Put("{kind: CronJob, metadata: {name: nightly}}");
        Run("first", "conditions: [{type: Failed, status: 'True', message: too late}]");
        Diagnosis found = _world.Later();
        Assert.Equal(("cronjob/nightly", "too late"), ($"{found.Subject}", found.Cause));
        Run("second", "succeeded: 1, conditions: [{type: Complete, status: 'True'}]");
        Assert.Equal(Health.Healthy, _world.Why().Verdict);
    }

    [Fact]
    public void Secret_that_two_workloads_lack_is_named_once()
    {
        HiveObject secret = _world.Put("{kind: Secret, metadata: {name: token}}");
        foreach (string app in new[] { "web", "api" })
        {
            _world.Deploy(app, "a", Needy);
            for (int number = 0; number < 3; number++) _world.PodOf(app, "a", Needy, "phase: Pending", number);
        }
        _world.Delete(secret);
        Diagnosis found = _world.Later();
        Assert.Equal(("holds up deployment/api, deployment/web", "hive undelete -n shop secret/token"),
            (found.Summary, found.Undo?.Command));
    }

    [Fact]
    public void Ingress_is_followed_to_a_lost_node()
    {
        _world.Deploy("web", "a");
        _world.PodOf("web", "a", World.Web, "phase: Running, conditions: [{type: Ready, status: 'False', reason: NodeNotReady}]");
        _world.Service("web", "web");
        HiveObject ingress =
            _world.Put("{kind: Ingress, metadata: {name: i}, spec: {ingressClassName: hive, "
                + "defaultBackend: {service: {name: web, port: {number: 80}}}}}");
        _world.Record(EntryType.NodeLost,
            _world.Put("{kind: Node, metadata: {name: n1}, status: {conditions: [{type: Ready, status: Unknown}]}}"));
        Assert.Equal("it was lost", _world.Later().Since?.Text);
        Assert.Equal("node n1 does not answer", Assert.Single(_world.Why(ingress).Diagnoses).Cause);
        _world.Denied.Add("nodes");
        Assert.Equal(("pod-on-lost-node", null), (_world.Later().Rule, _world.Later().Since));
        Assert.Equal(["nodes"], _world.Why().Unreadable);
    }

    [Fact]
    public void Caller_who_may_not_read_Secrets_does_not_learn_that_one_is_missing()
    {
        _world.PodOf("web", "a", Needy);
        _world.Denied.Add("secrets");
        _world.Pass(60);
        Assert.Empty(_world.Why().Diagnoses);
        Assert.Equal(["secrets"], _world.Why().Unreadable);
    }

    [Fact]
    public void Service_is_unknown_for_a_caller_who_may_not_list_pods()
    {
        HiveObject service = _world.Service("api", "api");
        _world.Denied.Add("pods");
        _world.Pass(60);
        Assert.Equal((Health.Unknown, Health.Unknown), (_world.Why(service).Verdict, _world.Why().Verdict));
    }

    [Fact]
    public void Plan_reports_at_once_and_only_what_it_causes()
    {
        var after = new World();
        foreach (World world in new[] { _world, after })
        {
            world.Service("broken", "nothing");
            world.PodOf("db", "a");
            world.Service("db", "db");
            world.Service("api", world == after ? "dc" : "db");
        }
        after.Deploy("web", "a", Needy);
        after.PodOf("web", "a", Needy);
        after.Put("{kind: NetworkPolicy, metadata: {name: closed}, spec: {podSelector: {}}}");
        Assert.Equal(["deployment/web would wait for Secret token", "service/api would lose all its endpoints",
            "service/db would be cut off from all callers"],
            Diagnoser.Caused(new ClusterView(_world, _world.Now) { IsPlan = true }, new ClusterView(after, after.Now) { IsPlan = true })
                .Select(found => $"{found.Subject} {found.Summary}"));
    }

    [Fact]
    public void Policy_that_admits_only_a_CronJob_cuts_nothing_off()
    {
        _world.PodOf("db", "a");
        _world.Service("db", "db");
        _world.Put("{kind: NetworkPolicy, metadata: {name: db}, "
            + "spec: {podSelector: {}, ingress: [{from: [{podSelector: {matchLabels: {app: dump}}}]}]}}");
        Assert.Equal("network-policy", _world.Later().Rule);
        _world.Put("{kind: CronJob, metadata: {name: dump}, spec: {jobTemplate: {spec: {template: {metadata: {labels: {app: dump}}}}}}}");
        Assert.Empty(_world.Why().Diagnoses);
    }

    [Theory]
    [InlineData("policyTypes: [Egress]", "does not let pod web-a-0 call port 8080")]
    [InlineData("policyTypes: [Egress], egress: [{ports: [{port: http}]}]", "ask DNS")]
    [InlineData("ingress: [{ports: [{port: 80}]}]", "does not admit pod web-a-0 (app=web) on port 8080")]
    [InlineData("ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/24, except: [10.0.0.1/32]}}]}]", "does not admit")]
    [InlineData("ingress: [{from: [{ipBlock: {cidr: 10.0.0.0/24}}], ports: [{port: http}]}]", "Nothing stops it")]
    [InlineData("egress: [{ports: [{port: 8080}, {port: 53, protocol: UDP}]}], ingress: [{}]", "Nothing stops it")]
    public void Connection_is_judged_by_the_policies_of_both_sides(string policy, string told)
    {
        var from = (Pod)_world.PodOf("web", "a", World.Web, $"{World.Ready}, podIP: 10.0.0.1");
        _world.PodOf("db", "a", World.Web, $"{World.Ready}, podIP: 10.0.0.2");
        _world.Service("db", "db");
        _world.Put($"{{kind: NetworkPolicy, metadata: {{name: p}}, spec: {{podSelector: {{}}, {policy}}}}}");
        Report report = new Connection(from, "shop", "db", "", IPAddress.Parse("10.96.0.10"))
            .Examine(new ClusterView(_world, _world.Now), _world);
        Assert.Contains(told, report.Diagnoses is [var one] ? one.Cause : report.Note, StringComparison.Ordinal);
    }
}
