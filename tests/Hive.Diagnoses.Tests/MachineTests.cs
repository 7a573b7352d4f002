using Hive.Objects;
using Hive.Store;
using Hive.Timeline;
using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>The rules about queens, nodes and the cluster itself.</summary>
public sealed class MachineTests
{
    private const Severity Failure = Severity.Failure, Warning = Severity.Warning;
    private const string Ready = "{type: Ready, status: 'True'}";
    private readonly World _world = new();

    [Theory]
    [InlineData("not answering", false, "queen-down", Failure)]
    [InlineData("not answering", true, "queen-down", Warning)]
    [InlineData("stalled", false, "queen-stalled", Failure)]
    [InlineData("no leader", false, "queen-stalled", Failure)]
    [InlineData("rebuilding", false, "queen-rebuilding", Warning)]
    [InlineData("follower", false, "queen-alarm", Failure)]
    public void Queen_is_named_with_its_problem(string state, bool isExcused, string rule, Severity severity)
    {
        QueenFacts[] queens = [new("q1", "", "leader", []), new("q2", "https://q2", state, ["its disk"]) { IsExcused = isExcused }];

        Assert.Equal("q2 https://q2: its disk", Expect(rule, severity, new() { Queens = queens }).Cause);
    }

    [Fact]
    public void Queen_that_waits_for_a_majority_is_not_blamed() =>
        Expect("no-majority", Failure, new() { NoMajority = "1 of 3", Queens = [new("q", "", "no leader", [])] });

    [Fact]
    public void Slow_disk_is_named_with_its_delay() => Assert.Equal(
        "the disk of q is slow: writes wait up to 2.5 s", Expect("queen-slow-disk", Warning, new() { SlowDisks = [new("q", 2500)] }).Cause);

    [Fact]
    public void Failing_loop_is_named_with_its_problem() => Assert.Equal(
        "the loop backups of q keeps failing: a bug",
        Expect("loop-fails", Warning, new() { FailingLoops = [new(ClusterFacts.Queen("q"), "backups", "a bug")] }).Cause);

    [Fact]
    public void Stuck_operation_names_its_obstacle_and_the_way_to_end_it()
    {
        ClusterFacts facts = new() { StuckOperations = [new("7", "drain n1", "a budget", CanCancel: true)] };
        Diagnosis found = Expect("operation-stuck", Warning, facts);

        Assert.Equal("operation 7 cannot drain n1: a budget", found.Cause);
        Assert.Contains("`hive operation cancel 7`", found.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no leader", "slow disks")]
    [InlineData("not answering", "start the missing queens")]
    public void Slow_disks_explain_a_missing_leader_only_if_a_majority_answers(string second, string advice)
    {
        QueenFacts[] queens = [new("q1", "", "no leader", []), new("q2", "", second, []), new("q3", "", "not answering", [])];
        var facts = new ClusterFacts { NoMajority = "No leader.", Queens = queens, SlowDisks = [new("q1", 8000)] };

        Assert.Contains(advice, Vitals.OfMajority(facts)!.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public void Backups_fail_only_when_no_recent_one_can_be_trusted()
    {
        var good = new BackupHealth(Interval: 100, Age: 200);
        Assert.Empty(Why(new() { Backups = good, Snapshots = [new("q", 5, false)] }));
        Expect("no-backups", Warning, new() { Snapshots = [new("q", 5, false)] });
        Expect("snapshot-failed", Warning, new() { Backups = good, Snapshots = [new("q", 5, true)] });
        Expect("backup-overdue", Warning, new() { Backups = good with { Age = 201 } });
        Expect("backup-last-copy", Warning, new() { Backups = good with { GoneClaims = [("deleted", "restore")] } });
        Expect("backup-suspect", Warning, new() { Backups = good with { Warnings = [("empty", "look"), ("old", "look")] } });
        Expect("backup-failed", Warning, new() { Backups = good with { Problem = "no folder" } });
        Expect("backup-failed", Failure, new() { Backups = good with { Problem = "no folder", Age = null } });
        Expect("backup-damaged", Failure, new() { Backups = good with { Damage = ("a pack", "repair it") } });
        Expect("backup-damaged", Failure, new() { Backups = good with { FailedVerification = "it differs" } });
    }

    [Fact]
    public void Store_disk_and_certificate_warn_before_they_fail()
    {
        ObjectName node = ClusterFacts.Node("n1");
        ClusterFacts Disk(long free) => new() { Disks = [new(node, 1000 << 20, free << 20)] };
        ClusterFacts Ending(int days, int life) => new() { Certificates = [new(node, _world.Now.AddDays(days), TimeSpan.FromDays(life))] };

        Assert.All([Disk(300), Ending(31, 365), Ending(3, 7)], facts => Assert.Empty(Why(facts)));
        Expect("store-full", Warning, new() { Store = new StoreSpace(900, 0, 1000) });
        Expect("store-full", Failure, new() { Store = new StoreSpace(1000, 0, 1000) });
        Expect("disk-full", Warning, Disk(100));
        Expect("disk-full", Failure, Disk(0));
        Expect("cluster-certificate", Warning, Ending(29, 365));
        Expect("cluster-certificate", Failure, Ending(-1, 365));
    }

    [Fact]
    public void Annotation_of_kube_system_accepts_warnings_and_no_failure()
    {
        _world.Put("{kind: Namespace, metadata: {name: kube-system, annotations: {hive.io/accept: 'no-backups,store-full'}}}");

        Expect("store-full", Failure, new() { Snapshots = [new("q", 5, false)], Store = new StoreSpace(1000, 0, 1000) });
    }

    [Fact]
    public void Failing_receiver_is_a_warning() => Expect("receiver-fails", Warning, new() { FailingReceivers = [("mail", "it is away")] });

    [Fact]
    public void Upgrade_is_a_warning_while_it_advances_and_a_failure_otherwise()
    {
        Expect("upgrade-unfinished", Warning, new() { Upgrade = new(1, 3, null, IsResting: false) });
        Expect("upgrade-unfinished", Failure, new() { Upgrade = new(1, 3, null, IsResting: true) });
        Expect("upgrade-stopped", Failure, new() { Upgrade = new(1, 3, "queen-2 has crashed", IsResting: false) });
    }

    [Fact]
    public void Busy_writer_is_named_to_those_who_may_read_its_object()
    {
        _world.Put("{kind: ConfigMap, metadata: {name: big}}");
        var busy = new BusyObject(new("", "v1", "configmaps", "ConfigMap", "shop", "big"), 300, 30 << 20, TimeSpan.FromSeconds(9));

        Assert.Contains("the last writer: ada", Expect("busy-writer", Warning, new() { Busiest = busy }).Evidence);
        Assert.Empty(Why(new() { Busiest = busy with { Within = TimeSpan.FromMinutes(1) } }));
        _world.Denied.Add("configmaps");
        Assert.Empty(Why(new() { Busiest = busy }));
    }

    [Fact]
    public void Planned_restarts_of_a_drone_are_no_trouble()
    {
        HiveObject node = Node($"{{type: Ready, status: 'True', lastTransitionTime: {_world.Stamp}}}");
        for (int restart = 0; restart < 3; restart++)
        {
            _world.Record(EntryType.NodeLost, node);
            _world.SummarizeLast(NodeAbsences.Announced);
        }
        Assert.Empty(Why(ClusterFacts.None));

        _world.Record(EntryType.NodeLost, node);
        Assert.Equal("node n1 was lost 1 time in the last 10 min", Expect("node-was-lost", Warning).Cause);
    }

    [Fact]
    public void Node_that_keeps_getting_lost_is_named_while_it_is_ready()
    {
        HiveObject node = Node($"{{type: Ready, status: 'True', lastTransitionTime: {_world.Stamp}}}");
        _world.Record(EntryType.NodeLost, node);
        Expect("node-was-lost", Warning);
        _world.Record(EntryType.NodeLost, node);
        _world.Record(EntryType.NodeLost, node);
        _world.Pass(9);
        Assert.Equal("node n1 was lost 3 times in the last 10 min", Expect("node-flapping", Failure).Cause);
        _world.Pass(120);
        Assert.Empty(Why(ClusterFacts.None));
    }

    [Theory]
    [InlineData("Error", true)]
    [InlineData(NodeLoss.ExitReason, false)]
    [InlineData(ContainerEnds.UnobservedReason, false)]
    [InlineData(Fencing.ExitReason, false)]
    public void Container_that_runs_again_after_a_second_outage_has_not_crashed(string reason, bool hasCrashed)
    {
        Node(Ready);
        var start = Time.From(_world.Now.AddMinutes(-3));
        string end = $"{{exitCode: 255, reason: {reason}, startedAt: '{start}', finishedAt: {_world.Stamp}}}";
        _world.Put("{kind: Pod, metadata: {name: p}, spec: {nodeName: n1, containers: [{name: main}]}, status: {phase: Running, "
            + "conditions: [" + Ready + "], containerStatuses: [{name: main, ready: true, restartCount: 2, "
            + "state: {running: {startedAt: " + _world.Stamp + "}}, lastState: {terminated: " + end + "}}]}}");
        _world.Pass(2);

        Assert.Equal(hasCrashed, Why(ClusterFacts.None).Any(diagnosis => diagnosis.Rule is "crash" or "fenced"));
    }

    [Theory]
    [InlineData(NodeLoss.ExitReason, 255, "ContainerCreating", false)]
    [InlineData(ContainerEnds.UnobservedReason, 137, "ContainerCreating", false)]
    [InlineData(NodeLoss.ExitReason, 255, "CrashLoopBackOff", true)]
    [InlineData(ContainerEnds.UnobservedReason, 137, "CrashLoopBackOff", true)]
    public void Container_whose_end_was_not_seen_is_not_blamed_for_its_exit_code(string reason, int code, string waits, bool isTold)
    {
        Node(Ready);
        const string Containers = "containers: [{name: main, resources: {limits: {memory: 1Gi}}}]";
        string end = $"{{exitCode: {code}, reason: {reason}}}";
        _world.Put("{kind: Pod, metadata: {name: p}, spec: {nodeName: n1, " + Containers + "}, status: {phase: Running, "
            + "containerStatuses: [{name: main, restartCount: 2, state: {waiting: {reason: " + waits + "}}, "
            + "lastState: {terminated: " + end + "}}]}}");
        _world.Pass(2);

        IEnumerable<string> causes = Why(ClusterFacts.None).Where(one => one.Rule is "crash" or "out-of-memory").Select(one => one.Cause);

        Assert.Equal(isTold ? ["container main was lost with its machine or its runtime"] : [], causes);
    }

    [Theory]
    [InlineData("NodeShutdown", "node n1 was shut down")]
    [InlineData("NodeStatusUnknown", "the drone of node n1 was stopped; its pods keep their traffic, and are replaced in 3 min")]
    [InlineData("MachineSilent", "node n1 does not answer")]
    public void Shutdown_and_announced_absence_are_told(string reason, string cause)
    {
        Node($"{{type: Ready, status: Unknown, reason: {reason}}}", $"hive.io/away-until: '{Time.From(_world.Now.AddMinutes(3))}'");

        Assert.Equal(cause, Expect("node-not-ready", Failure).Cause);
    }

    [Fact]
    public void Refused_write_of_a_lost_node_is_evidence()
    {
        Node($"{{type: Ready, status: Unknown, lastTransitionTime: {_world.Stamp}}}");
        _world.Put("{kind: Event, metadata: {name: n1.1, namespace: default}, type: Warning, reason: FailedUpdate, "
            + $"message: webhook guard fails, involvedObject: {{uid: n1}}, lastTimestamp: {_world.Stamp}}}");

        Assert.Contains("a controller cannot write the node: webhook guard fails", Expect("node-not-ready", Failure).Evidence);
    }

    [Fact]
    public void Fault_of_a_disk_names_the_node_and_its_claims()
    {
        Node($"{Ready}, {{type: CannotStartPods, status: 'True', message: its disk is read-only}}");
        _world.Put("{kind: PersistentVolume, metadata: {name: v}, spec: {csi: {driver: hive.io/local, volumeHandle: n1/v}, "
            + "claimRef: {namespace: shop, name: data}, nodeAffinity: {required: {nodeSelectorTerms: "
            + "[{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n1]}]}]}}}}");

        Diagnosis fault = Expect("node-fault", Failure);

        Assert.Equal(("on n1, its disk is read-only", "persistentvolumeclaim/data"), (fault.Cause, $"{Assert.Single(fault.Affected)}"));
    }

    [Theory]
    [InlineData("pushed images (800Mi)", "hive image remove")]
    [InlineData("unused or deleted volume pvc-1 (800Mi)", "hive volume remove")]
    [InlineData("finished pods (800Mi)", "hive delete pod")]
    [InlineData("claim default/db (800Mi)", "hive volume move")]
    public void Full_disk_names_the_command_that_frees_its_largest_user(string user, string command)
    {
        Node($"{Ready}, {{type: DiskPressure, status: 'True', message: 'the disk is almost full. Most bytes: {user}'}}");
        _world.Pass(60);

        Assert.Contains(command, Expect("node-pressure", Failure).Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Full_disk_of_a_node_under_pressure_is_one_trouble()
    {
        Node($"{Ready}, {{type: DiskPressure, status: 'True', message: claim big uses 372Mi}}");
        _world.Pass(60);

        Expect("node-pressure", Failure, new() { Disks = [new(ClusterFacts.Node("n1"), 1000 << 20, 0)] });
    }

    [Fact]
    public void Pod_that_waits_for_a_full_node_is_an_effect_of_the_pressure()
    {
        Node($"{Ready}, {{type: DiskPressure, status: 'True', message: claim big uses 372Mi}}",
            spec: "taints: [{key: node.kubernetes.io/disk-pressure, effect: NoSchedule}]");
        _world.Put($"{{kind: Pod, metadata: {{name: db}}, spec: {{{World.Web}}}, status: {{phase: Pending, conditions: "
            + "[{type: PodScheduled, status: 'False', reason: Unschedulable, message: 1 node(s) had untolerated taint}]}}");
        _world.Pass(60);

        Assert.Contains(Expect("node-pressure", Failure).Affected, name => name.Name == "db");
    }

    [Fact]
    public void Budget_whose_pods_crash_is_named_beside_the_crash()
    {
        Node(Ready, spec: "unschedulable: true");
        _world.Deploy("web", "a");
        _world.PodOf("web", "a", status: _world.Crashed());
        _world.Put("{kind: PodDisruptionBudget, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}}}, "
            + "status: {expectedPods: 3, desiredHealthy: 2, currentHealthy: 0}}");
        _world.Pass(60);

        Assert.Equal(["crash", "disruption-budget"], Why(ClusterFacts.None).Select(one => one.Rule));
        Assert.Contains("unhealthyPodEvictionPolicy", Why(ClusterFacts.None)[1].Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_without_a_key_is_a_trouble_while_the_network_is_encrypted()
    {
        var encrypted = new ClusterFacts { EncryptsPods = true };
        Node(Ready);
        Assert.Empty(Why(ClusterFacts.None));
        Expect("node-unencrypted", Failure, encrypted);

        Node(Ready, $"hive.io/wireguard: '{Convert.ToBase64String([1, .. new byte[31]])} 51872 192.0.2.1 direct'");
        Assert.Empty(Why(encrypted));
    }

    [Fact]
    public void Downgraded_drone_is_a_trouble_although_its_key_stays()
    {
        var encrypted = new ClusterFacts { EncryptsPods = true };
        KeyedNode(1, "direct release=new", "nodeInfo: {kubeletVersion: new}");
        Assert.Empty(Why(encrypted));

        KeyedNode(1, "direct release=new", "nodeInfo: {kubeletVersion: old}");
        Expect("node-unencrypted", Failure, encrypted);
    }

    [Fact]
    public void Address_that_another_node_holds_is_a_trouble_except_behind_NAT()
    {
        const string Named = "addresses: [{type: InternalIP, address: 192.168.1.2}]";
        var encrypted = new ClusterFacts { EncryptsPods = true };
        KeyedNode(2, "direct holds=192.168.1.2", Named);
        KeyedNode(1, "nat", Named);
        Assert.Empty(Why(encrypted));

        KeyedNode(1, "direct", Named);
        Expect("node-unencrypted", Failure, encrypted);
    }

    private void KeyedNode(byte n, string words, string status)
    {
        string note = $"hive.io/wireguard: '{Convert.ToBase64String([n, .. new byte[31]])} 51872 192.0.2.{n} {words}'";
        _world.Put($"{{kind: Node, metadata: {{name: n{n}, annotations: {{{note}}}}}, status: {{{status}, conditions: [{Ready}]}}}}");
    }

    private HiveObject Node(string conditions, string notes = "", string spec = "") => _world.Put(
        $"{{kind: Node, metadata: {{name: n1, annotations: {{{notes}}}}}, spec: {{{spec}}}, status: {{conditions: [{conditions}]}}}}");

    private IReadOnlyList<Diagnosis> Why(ClusterFacts facts) =>
        Diagnoser.Examine(new ClusterView(_world, _world.Now) { Facts = facts, Past = _world }, _world).Diagnoses;

    private Diagnosis Expect(string rule, Severity severity, ClusterFacts? facts = null)
    {
        Diagnosis only = Assert.Single(Why(facts ?? ClusterFacts.None));
        Assert.Equal((rule, severity), (only.Rule, only.Severity));
        return only;
    }
}
