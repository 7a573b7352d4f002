using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class NodeTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public NodeTests() => _drones = new Drones(_cluster);

    private string Ready(string node) => NodeTaints.ReadyStatus(_cluster.Get<Hive.Objects.Node>("", node));

    private string[] Taints(string node) =>
        [.. _cluster.Get<Hive.Objects.Node>("", node).Spec.Taints.Select(taint => $"{taint.Key}:{taint.Effect}")];

    [Fact]
    public void Pods_of_a_lost_node_run_elsewhere_within_seconds_and_the_old_ones_are_removed()
    {
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"), Samples.Node("n3"));
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Run(3, _drones.Work);

        _drones.Lose("n2");
        _cluster.Settle();
        Assert.Equal("Unknown", Ready("n2"));
        Assert.Equal(["node.kubernetes.io/unreachable:NoSchedule", "node.kubernetes.io/unreachable:NoExecute"], Taints("n2"));
        _cluster.Run(4, _drones.Work);

        Assert.Equal(3, _cluster.LivingPods.Count(PodStatuses.IsReady));
        _cluster.Run(StandIns.ReturnSeconds, _drones.Work);
        Assert.DoesNotContain(_cluster.LivingPods, pod => pod.Spec.NodeName == "n2");
        Assert.Contains(_cluster.All<Event>(), said => said is { Reason: "NodeNotReady", InvolvedObject.Name: "n2" });
        // The grace period (30 s) and the kill budget are over, and only the controller can remove the old pods.
        _cluster.Run(36, _drones.Work);
        Assert.Equal(3, _cluster.All<Pod>().Count);
    }

    [Fact]
    public void Node_gets_the_role_drone_unless_it_has_another_role()
    {
        var node = Samples.Node("n2");
        _drones.Join(Samples.Node("n1"), node with
        {
            Metadata = node.Metadata with { Labels = node.Metadata.Labels.With("node-role.kubernetes.io/storage", "") },
        });

        _cluster.Settle();

        Assert.Equal(["drone"], Roles("n1"));
        Assert.Equal(["storage"], Roles("n2"));

        string[] Roles(string name) =>
        [
            .. _cluster.Get<Hive.Objects.Node>("", name).Metadata.Labels.Select(label => label.Key)
                .Where(key => key.StartsWith("node-role.kubernetes.io/", StringComparison.Ordinal))
                .Select(key => key["node-role.kubernetes.io/".Length..]),
        ];
    }

    [Fact]
    public void Node_on_the_machine_of_a_queen_is_labelled_and_stays_so_while_the_queen_is_down()
    {
        static Hive.Objects.Node At(string name, string address) => Samples.Node(name) with
        {
            Status = Samples.Node(name).Status with { Addresses = [new NodeAddress { Type = "InternalIP", Address = address }] },
        };
        string? Role(string node, string role) =>
            _cluster.Get<Hive.Objects.Node>("", node).Metadata.Labels.Get($"node-role.kubernetes.io/{role}");
        _drones.Join(At("n1", "10.0.0.1"), At("n2", "10.0.0.2"));
        _cluster.PutRaw(HiveKeys.Queen(new MemberId(1)), """{"address":"10.0.0.1","port":6443}""");
        _cluster.Settle();

        _cluster.DeleteRaw(HiveKeys.Queen(new MemberId(1)));
        _cluster.Settle();

        Assert.Equal(("", "", null), (Role("n1", "drone"), Role("n1", "control-plane"), Role("n2", "control-plane")));
    }

    [Fact]
    public void Node_with_a_new_session_is_ready_and_keeps_taints_of_others()
    {
        var node = Samples.Node("n1");
        _drones.Join(node with
        {
            Spec = new NodeSpec { Taints = [new Taint { Key = "mine", Effect = "NoSchedule" }] },
        }, Samples.Node("n2"));
        _cluster.Settle();
        _drones.Lose("n1");
        _cluster.Settle();
        Assert.Equal(3, Taints("n1").Length);
        var stored = _cluster.Get<Hive.Objects.Node>("", "n1");
        _cluster.PutRaw(HiveKeys.Session("n1"), $$"""{"nodeUid":"{{stored.Metadata.Uid}}","bootId":"b2","lease":"2"}""");
        _cluster.Settle();
        Assert.Equal("True", Ready("n1"));
        Assert.Equal(["mine:NoSchedule"], Taints("n1"));
    }

    [Fact]
    public void Lost_node_shows_when_its_drone_last_reported()
    {
        var node = Samples.Node("n1");
        NodeCondition Reported(string type, string status) => new() { Type = type, Status = status, LastHeartbeatTime = new Time(5) };
        _drones.Join(node with
        {
            Status = node.Status with
            {
                Conditions =
                [
                    Reported(NodeConditionType.Ready, ConditionStatus.True),
                    Reported(NodeConditionType.MemoryPressure, ConditionStatus.False),
                ],
            },
        });

        _drones.Lose("n1");
        _cluster.Settle();

        Assert.All(EvictionHold.Lifted(_cluster.NodeOf("n1")).Status.Conditions, condition =>
            Assert.Equal((ConditionStatus.Unknown, (Time?)new Time(5)), (condition.Status, condition.LastHeartbeatTime)));
    }

    [Fact]
    public void New_node_has_time_to_open_its_session()
    {
        var node = Samples.Node("n1");
        _cluster.Put(node with { Metadata = node.Metadata with { CreationTimestamp = _cluster.Now.Wall.ToTime() } });
        _cluster.Run(5);
        Assert.Equal("True", Ready("n1"));
        _cluster.Run(10);
        Assert.Equal("Unknown", Ready("n1"));
    }

    [Fact]
    public void Session_of_an_earlier_node_with_the_same_name_does_not_count()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.PutRaw(HiveKeys.Session("n1"), """{"nodeUid":"another","bootId":"b","lease":"2"}""");
        _cluster.Settle();
        Assert.Equal("Unknown", Ready("n1"));
    }

    [Fact]
    public void Lost_node_keeps_its_pods_if_there_is_no_other_node()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Put(Samples.Deployment("web", 2));
        _cluster.Run(3, _drones.Work);
        _drones.Lose("n1");
        _cluster.Run(20);
        Assert.Equal(["node.kubernetes.io/unreachable:NoSchedule"], Taints("n1"));
        Assert.Equal(2, _cluster.LivingPods.Count);
    }

    /// <summary>When thousands of nodes start together, each change would otherwise cause work for all that are not ready yet.</summary>
    [Fact]
    public void Change_of_one_node_wakes_no_other_node()
    {
        for (int i = 0; i < 20; i++) _drones.Join(Samples.Node($"n{i}", zone: "a"));
        _cluster.Settle();
        for (int i = 0; i < 10; i++) _drones.Lose($"n{i}");
        _cluster.Settle();
        IView view = _cluster.View;
        var lost = view.Find<Hive.Objects.Node>("", "n0")!;
        var ready = view.Find<Hive.Objects.Node>("", "n19")!;
        var woken = new Woken();

        foreach (IController controller in new IController[] { new NodeLivenessController(), new NodeDrainController() })
        {
            Watch watch = controller.Watches.Single(watch => watch.Includes(Resources.Nodes));
            watch.Wake!(new Change(lost.Key, ready, lost, view.At), view, woken);
        }

        // The second key is the one that decides for all nodes which are drained.
        Assert.Equal(["n0", ""], woken.Keys.Select(key => key.Name));
    }

    private sealed class Woken : IWakeList
    {
        public List<ObjectKey> Keys { get; } = [];

        public void Add(ObjectKey key) => Keys.Add(key);
    }

    [Fact]
    public void At_most_five_nodes_of_a_zone_are_drained_in_ten_seconds()
    {
        for (int i = 0; i < 20; i++) _drones.Join(Samples.Node($"n{i}", zone: "a"));
        _cluster.Settle();
        for (int i = 0; i < 8; i++) _drones.Lose($"n{i}");
        _cluster.Settle();
        Assert.Equal(5, Drained());
        _cluster.Run(8);
        Assert.Equal(5, Drained());
        _cluster.Run(8);
        Assert.Equal(8, Drained());

        int Drained() => Enumerable.Range(0, 20).Count(i => Taints($"n{i}").Contains("node.kubernetes.io/unreachable:NoExecute"));
    }

    [Fact]
    public void Pods_are_not_evicted_if_most_nodes_of_a_zone_are_lost()
    {
        for (int i = 0; i < 8; i++) _drones.Join(Samples.Node($"n{i}", zone: i < 6 ? "a" : "b"));
        _cluster.Settle();
        for (int i = 0; i < 5; i++) _drones.Lose($"n{i}");
        _cluster.Settle();
        int drained = Enumerable.Range(0, 8).Count(i => Taints($"n{i}").Contains("node.kubernetes.io/unreachable:NoExecute"));
        // At first the lost nodes looked like single failures. When most of the zone is lost, no further node is drained.
        Assert.InRange(drained, 0, 3);
        _cluster.Run(60);
        Assert.Equal(drained, Enumerable.Range(0, 8).Count(i => Taints($"n{i}").Contains("node.kubernetes.io/unreachable:NoExecute")));
    }

    [Fact]
    public void Toleration_with_seconds_delays_the_eviction_and_without_prevents_it()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Put(Samples.ReplicaSet("hasty", 1));
        _cluster.Settle();
        _drones.Join(Samples.Node("n2"));
        StringMap other = StringMap.Of(("app", "other"));
        var patient = new Toleration { Key = NodeTaints.Unreachable, Operator = "Exists", Effect = "NoExecute", TolerationSeconds = 20 };
        _cluster.Put(Samples.Pod("patient", Samples.Spec() with { Tolerations = [patient] }, other, "n1"));
        _cluster.Put(Samples.Pod("steady", Samples.Spec() with { Tolerations = [patient with { TolerationSeconds = null }] }, other, "n1"));
        _cluster.Run(2);
        _drones.Lose("n1");
        _cluster.Run(10, _drones.Work);
        Assert.Contains(_cluster.LivingPods.Where(PodStatuses.IsReady),
            pod => pod.Name.StartsWith("hasty", StringComparison.Ordinal) && pod.Spec.NodeName == "n2");
        Assert.Null(_cluster.Get<Pod>("default", "patient").Metadata.DeletionTimestamp);
        _cluster.Run(15);
        Assert.NotNull(_cluster.Get<Pod>("default", "patient").Metadata.DeletionTimestamp);
        Assert.Null(_cluster.Get<Pod>("default", "steady").Metadata.DeletionTimestamp);
    }

    [Fact]
    public void Toleration_counts_from_a_taint_without_a_time_or_from_the_later_arrival_of_the_pod()
    {
        _drones.Join(Samples.Node("n1"));
        var patient = new Toleration { Key = "broken", Operator = "Exists", Effect = "NoExecute", TolerationSeconds = 20 };
        void Add(string name) => _cluster.Put(Samples.Pod(name, Samples.Spec() with { Tolerations = [patient] }, node: "n1"));
        Add("early");
        _cluster.Run(30);
        _cluster.Taint("n1", "broken");
        _cluster.Run(15);
        Assert.Single(_cluster.LivingPods);
        Add("late");
        _cluster.Change<Hive.Objects.Node>("", "n1", node => node);
        _cluster.Run(10);
        Assert.Equal("late", Assert.Single(_cluster.LivingPods).Name);
        _cluster.Run(15);
        Assert.Empty(_cluster.LivingPods);
    }

    [Theory]
    [InlineData(60, 60)]
    [InlineData(100_000, NodeAbsence.Seconds)]
    public void Node_keeps_its_pods_during_an_announced_absence(int announced, int kept)
    {
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"));
        _cluster.Put(Samples.Deployment("web", 4));
        _cluster.Run(3, _drones.Work);
        string until = _cluster.Now.Wall.ToTime().AddSeconds(announced).ToString();
        _cluster.Change<Hive.Objects.Node>("", "n1",
            node => node with { Metadata = node.Metadata with { Annotations = StringMap.Of((NodeAbsence.Annotation, until)) } });
        int there = _cluster.LivingPods.Count(pod => pod.Spec.NodeName == "n1");
        Assert.True(there > 0);
        _drones.Lose("n1");
        _cluster.Run(kept - 5, _drones.Work);
        Assert.Equal(there, _cluster.LivingPods.Count(pod => pod.Spec.NodeName == "n1"));
        Assert.Equal(["node.kubernetes.io/unreachable:NoSchedule"], Taints("n1"));
        _cluster.Run(15 + StandIns.ReturnSeconds, _drones.Work);
        Assert.DoesNotContain(_cluster.LivingPods, pod => pod.Spec.NodeName == "n1");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pod_without_a_controller_is_left_alone_for_300_seconds(bool admitted)
    {
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"));
        Pod pod = Samples.Pod("alone", node: "n1");
        _cluster.Put(admitted ? NodeFailureTolerations.Add(pod, 300) : pod);
        _cluster.Run(2);
        _drones.Lose("n1");
        _cluster.Run(290);
        Assert.Null(_cluster.Get<Pod>("default", "alone").Metadata.DeletionTimestamp);
        _cluster.Run(20);
        Assert.NotNull(_cluster.Get<Pod>("default", "alone").Metadata.DeletionTimestamp);
    }

    [Fact]
    public void Node_loses_its_pods_only_if_it_stays_not_ready()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Put(Samples.ReplicaSet("web", 1));
        _cluster.Run(2);
        _drones.Join(Samples.Node("n2"));
        string name = _cluster.LivingPods.Single().Name;
        _cluster.Change<Hive.Objects.Node>("", "n1", node => node with { Status = Samples.Node("n1", ready: false).Status });
        _cluster.Run(10);
        Assert.Equal(["node.kubernetes.io/not-ready:NoSchedule", "node.kubernetes.io/not-ready:NoExecute"], Taints("n1"));
        Assert.Null(_cluster.Get<Pod>("default", name).Metadata.DeletionTimestamp);
        _cluster.Run(10 + StandIns.ReturnSeconds, _drones.Work);
        Assert.Equal("n2", Assert.Single(_cluster.LivingPods).Spec.NodeName);
    }

    [Fact]
    public void Pods_of_a_deleted_node_are_removed()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Put(Samples.Pod("p", node: "n1"));
        _cluster.Run(25);
        _drones.Lose("n1");
        _cluster.Remove<Hive.Objects.Node>("", "n1");
        _cluster.Run(4);
        Assert.Null(_cluster.Find<Pod>("default", "p"));
    }

    [Theory]
    [InlineData(true, 4)]
    [InlineData(false, NodeAbsence.Seconds + 4)]
    public void Deleted_fenced_pod_of_a_lost_node_stays_until_its_drone_has_killed_it(bool nodeExists, int seconds)
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Put(Fencing.With(Samples.Pod("p", node: "n1"), true));
        _cluster.Run(25);
        // The drone does not know of the deletion, and loses its session much later.
        _cluster.Change<Pod>("default", "p", pod => pod with
        {
            Metadata = pod.Metadata with { DeletionTimestamp = _cluster.Now.Wall.ToTime(), DeletionGracePeriodSeconds = 1 },
        });
        _cluster.Run(10);
        _drones.Lose("n1");
        if (!nodeExists) _cluster.Remove<Hive.Objects.Node>("", "n1");
        _cluster.Run(seconds);
        Assert.NotNull(_cluster.Find<Pod>("default", "p"));
        _cluster.Run(2);
        Assert.Null(_cluster.Find<Pod>("default", "p"));
    }

    [Fact]
    public void Each_node_gets_the_lowest_free_subnet()
    {
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"), Samples.Node("n3"));
        _cluster.Settle();
        Assert.Equal(["10.42.0.0/24", "10.42.1.0/24", "10.42.2.0/24"], _cluster.All<Hive.Objects.Node>().Select(node => node.Spec.PodCIDR));
        _cluster.Remove<Hive.Objects.Node>("", "n2");
        _cluster.Put(Samples.Node("n4"));
        _cluster.Settle();
        Assert.Equal("10.42.1.0/24", _cluster.Get<Hive.Objects.Node>("", "n4").Spec.PodCIDR);
    }

    [Fact]
    public void Range_larger_than_a_16_has_subnets_for_more_than_256_nodes()
    {
        Cluster cluster = Cluster.Leading(new NodeIpamController(AddressRanges.Parse("10.64.0.0/12")));
        for (int i = 100; i < 358; i++) cluster.Put(Samples.Node($"n{i}"));
        cluster.Settle();
        Assert.Equal("10.65.1.0/24", cluster.NodeOf("n357").Spec.PodCIDR);
    }

    [Fact]
    public void Node_beyond_a_full_range_is_told_the_remedy_which_leaves_the_other_nodes_alone()
    {
        Cluster full = Cluster.Leading(new NodeIpamController(AddressRanges.Parse("10.42.0.0/16")));
        for (int i = 100; i < 357; i++) full.Put(Samples.Node($"n{i}"));
        full.Settle();
        Assert.Contains(full.All<Event>(), told => told.InvolvedObject.Name == "n356" && told.Message.Contains("larger podRange"));

        Cluster larger = Cluster.Leading(new NodeIpamController(AddressRanges.Parse("10.64.0.0/11")));
        foreach (var node in full.All<Hive.Objects.Node>()) larger.Put(node);
        larger.Settle();

        Assert.Equal(("10.42.255.0/24", "10.64.0.0/24"), (larger.NodeOf("n355").Spec.PodCIDR, larger.NodeOf("n356").Spec.PodCIDR));
    }

    [Fact]
    public void Node_with_memory_pressure_gets_no_new_pods()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Change<Hive.Objects.Node>("", "n1", node => node with
        {
            Status = node.Status with
            {
                Conditions = [.. node.Status.Conditions.Where(c => c.Type != "MemoryPressure"), new NodeCondition
                {
                    Type = "MemoryPressure",
                    Status = "True",
                }],
            },
        });
        _cluster.Settle();
        Assert.Equal(["node.kubernetes.io/memory-pressure:NoSchedule"], Taints("n1"));
    }

    [Fact]
    public void Cordoned_node_has_a_taint()
    {
        _drones.Join(Samples.Node("n1"));
        _cluster.Change<Hive.Objects.Node>("", "n1", node => node with { Spec = node.Spec with { Unschedulable = true } });
        _cluster.Settle();
        Assert.Equal(["node.kubernetes.io/unschedulable:NoSchedule"], Taints("n1"));
        _cluster.Change<Hive.Objects.Node>("", "n1", node => node with { Spec = node.Spec with { Unschedulable = false } });
        _cluster.Settle();
        Assert.Empty(Taints("n1"));
    }

    [Fact]
    public void Nodes_of_a_cluster_that_becomes_dual_stack_keep_their_range_and_get_one_of_the_second_family()
    {
        Cluster before = Cluster.Leading(new NodeIpamController(AddressRanges.Parse("10.42.0.0/16")));
        before.Put(Samples.Node("n1"));
        before.Settle();
        var known = before.Get<Hive.Objects.Node>("", "n1");
        Assert.Equal(["10.42.0.0/24"], known.Spec.PodCIDRs);

        Cluster after = Cluster.Leading(new NodeIpamController(AddressRanges.Parse("10.42.0.0/16,fd42:0:0:100::/56")));
        after.Put(known);
        after.Put(Samples.Node("n2"));
        after.Settle();
        Assert.Equal(["10.42.0.0/24", "fd42:0:0:100::/64"], after.Get<Hive.Objects.Node>("", "n1").Spec.PodCIDRs);
        Assert.Equal(["10.42.1.0/24", "fd42:0:0:101::/64"], after.Get<Hive.Objects.Node>("", "n2").Spec.PodCIDRs);
        Assert.Equal("10.42.1.0/24", after.Get<Hive.Objects.Node>("", "n2").Spec.PodCIDR);
    }
}
