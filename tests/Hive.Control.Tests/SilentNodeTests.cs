using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>What happens to pods that are not fenced when their node is silent.</summary>
public sealed class SilentNodeTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public SilentNodeTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"), Samples.Node("n3"));
    }

    private static Deployment Web => Samples.Deployment("web", 1);

    /// <summary>Runs a workload with one pod, and ends the session of the pod's node.</summary>
    private Pod Strand<T>(T workload) where T : HiveObject
    {
        _cluster.Put(workload);
        _cluster.Run(4, _drones.Work);
        var pod = Assert.Single(_cluster.LivingPods, PodStatuses.IsReady);
        _drones.Lose(pod.Spec.NodeName);
        _cluster.Settle();
        return pod;
    }

    private void AssertUntouched(Pod pod) => Assert.Equal([pod.Metadata.Uid], _cluster.PodIds());

    [Fact]
    public void Old_pod_is_deleted_only_when_its_stand_in_is_available()
    {
        var old = Strand(Web with { Spec = Web.Spec with { MinReadySeconds = 70 } });

        var standIn = Assert.Single(_cluster.LivingPods, pod => pod.Name != old.Name);
        Assert.Equal(old.Name, standIn.Metadata.Annotations.Get(StandIns.Annotation));
        Assert.NotEqual(old.Spec.NodeName, standIn.Spec.NodeName);
        var status = _cluster.Get<Deployment>("default", "web").Status;
        Assert.Equal((1, 0), (status.Replicas, status.ReadyReplicas));
        _cluster.Run(68, _drones.Work);
        Assert.Equal(2, _cluster.LivingPods.Count);
        _cluster.Run(5, _drones.Work);
        Assert.Equal(standIn.Name, Assert.Single(_cluster.LivingPods).Name);
    }

    [Fact]
    public void Old_pod_is_kept_for_a_minute_beside_its_available_stand_in()
    {
        var old = Strand(Web);

        _cluster.Run(StandIns.ReturnSeconds - 2, _drones.Work);
        var status = _cluster.Get<Deployment>("default", "web").Status;
        Assert.Equal((2, 1, 1), (_cluster.LivingPods.Count, status.Replicas, status.AvailableReplicas));

        _cluster.Run(4, _drones.Work);
        Assert.NotEqual(old.Name, Assert.Single(_cluster.LivingPods).Name);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(55)]
    public void Gap_of_each_node_in_turn_moves_no_pod(int seconds)
    {
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Run(10, _drones.Work);
        string[] before = _cluster.PodIds();

        foreach (string node in (string[])["n1", "n2", "n3"])
        {
            _drones.Lose(node);
            _cluster.Run(seconds, _drones.Work);
            Assert.Equal(3, _cluster.Get<Deployment>("default", "web").Status.AvailableReplicas);
            _drones.Return(node);
            _cluster.Run(2, _drones.Work);
        }
        _cluster.Run(StandIns.SteadySeconds + 2, _drones.Work);

        Assert.Equal(before, _cluster.PodIds());
    }

    [Fact]
    public void Node_that_fails_again_soon_loses_its_pod_to_the_first_stand_in()
    {
        var old = Strand(Web);
        _cluster.Run(3, _drones.Work);
        var standIn = _cluster.LivingPods.Single(PodStatuses.IsReady);
        _drones.Return(old.Spec.NodeName);
        // For the drone, the pod has been ready all the time.
        _cluster.Change<Pod>("default", old.Name, pod => pod with { Status = old.Status });
        _cluster.Run(12, _drones.Work);

        _drones.Lose(old.Spec.NodeName);
        _cluster.Run(1, _drones.Work);

        Assert.Equal(standIn.Name, Assert.Single(_cluster.LivingPods).Name);
    }

    [Fact]
    public void Returned_pod_gets_traffic_only_when_its_stand_in_goes()
    {
        IEnumerable<string> Served() => _cluster.All<EndpointSlice>().SelectMany(slice => slice.Endpoints)
            .Where(endpoint => endpoint.Conditions.Ready == true && endpoint.TargetRef is not null)
            .Select(endpoint => endpoint.TargetRef!.Name);
        _cluster.Put(Samples.Service("web"));
        var old = Strand(Web);
        _cluster.Run(3, _drones.Work);
        var standIn = _cluster.LivingPods.Single(PodStatuses.IsReady);

        _drones.Return(old.Spec.NodeName);
        _cluster.Run(5, _drones.Work);
        Assert.Equal(2, _cluster.LivingPods.Count(PodStatuses.IsReady));
        Assert.Equal([standIn.Name], Served());

        _cluster.Run(StandIns.SteadySeconds, _drones.Work);
        Assert.Equal([old.Name], Served());
    }

    [Fact]
    public void Old_pod_stays_if_its_node_returns_first()
    {
        var old = Strand(Web);
        Assert.Equal(2, _cluster.LivingPods.Count);

        _drones.Return(old.Spec.NodeName);
        _cluster.Settle();
        _cluster.Run(StandIns.SteadySeconds + 5, _drones.Work);

        AssertUntouched(old);
        Assert.Equal(1, _cluster.Get<Deployment>("default", "web").Status.AvailableReplicas);
    }

    [Fact]
    public void Stand_in_that_was_still_starting_serves_when_the_node_fails_again()
    {
        var old = Strand(Web);
        _drones.Return(old.Spec.NodeName);
        _cluster.Settle();
        _cluster.Run(10, _drones.Work);

        _drones.Lose(old.Spec.NodeName);
        _cluster.Settle();

        Assert.Contains(_cluster.LivingPods, PodStatuses.IsReady);
    }

    [Fact]
    public void Stand_in_whose_node_is_lost_too_gets_a_stand_in()
    {
        var old = Strand(Web);
        _drones.Lose(_cluster.LivingPods.Single(pod => pod.Name != old.Name).Spec.NodeName);
        _cluster.Settle();
        Assert.Equal(3, _cluster.LivingPods.Count);

        _cluster.Run(StandIns.ReturnSeconds + 2, _drones.Work);

        Assert.True(PodStatuses.IsReady(Assert.Single(_cluster.LivingPods)));
    }

    [Fact]
    public void Old_pod_stays_if_its_stand_in_returns_without_being_ready()
    {
        var old = Strand(Web);
        var standIn = _cluster.LivingPods.Single(pod => pod.Name != old.Name);
        _drones.Lose(standIn.Spec.NodeName);
        _cluster.Settle();

        _drones.Return(standIn.Spec.NodeName);
        _cluster.Settle();

        // The second stand-in stays too, until the first one has been ready for a while.
        Assert.Equal(3, _cluster.LivingPods.Count);
        Assert.Contains(_cluster.LivingPods, pod => pod.Name == old.Name);
        _cluster.Run(StandIns.ReturnSeconds + 2, _drones.Work);
        Assert.Equal(standIn.Name, Assert.Single(_cluster.LivingPods).Name);
    }

    [Fact]
    public void Scaling_down_deletes_a_pod_together_with_its_stand_in()
    {
        Strand(Web);
        _cluster.ChangeSpec<Deployment>("default", "web", web => web with { Spec = web.Spec with { Replicas = 0 } });
        _cluster.Settle();
        Assert.Empty(_cluster.LivingPods);
    }

    [Fact]
    public void Stand_ins_wait_as_long_as_the_setting_says()
    {
        _cluster.Set(SettingTable.StandInAfter, "30s");
        var old = Strand(Web);
        _cluster.Run(28);
        AssertUntouched(old);
        _cluster.Run(4);
        Assert.Equal(2, _cluster.LivingPods.Count);
    }

    [Theory]
    [InlineData("selector")]
    [InlineData("name")]
    [InlineData("local claim")]
    public void Pod_that_can_only_run_on_its_node_is_never_evicted(string pin)
    {
        _cluster.Put(Situations.Claim("data"));
        var pod = Strand(Web.WithPods(spec => pin switch
        {
            "selector" => spec with { NodeSelector = StringMap.Of(("kubernetes.io/hostname", "n2")) },
            "name" => spec with { NodeName = "n2" },
            _ => spec.Using("data"),
        }));

        _cluster.Run(400, _drones.Work);

        AssertUntouched(pod);
    }

    [Theory]
    [InlineData("Recreate")]
    [InlineData("ReadWriteOnce")]
    [InlineData("own toleration")]
    [InlineData("Job")]
    public void Pod_that_gets_no_stand_in_is_evicted_after_300_seconds(string why)
    {
        _cluster.PutSharedClaim("data", "ReadWriteOnce");
        var asDefault = new Toleration { Key = NodeTaints.Unreachable, Operator = "Exists", Effect = "NoExecute", TolerationSeconds = 300 };
        var pod = why switch
        {
            "Recreate" => Strand(Web with { Spec = Web.Spec with { Strategy = new DeploymentStrategy { Type = why } } }),
            "ReadWriteOnce" => Strand(Web.WithPods(spec => spec.Using("data"))),
            "Job" => Strand(Samples.Job("work", 1, 1)),
            _ => Strand(Web.WithPods(spec => spec with { Tolerations = [asDefault] })),
        };

        _cluster.Run(298, _drones.Work);
        AssertUntouched(pod);
        _cluster.Run(20, _drones.Work);

        var evicted = _cluster.Get<Pod>("default", pod.Name);
        Assert.NotNull(evicted.Metadata.DeletionTimestamp);
        Assert.Equal("DeletionByTaintManager", PodRules.Condition(evicted, PodConditionType.DisruptionTarget)?.Reason);
        Assert.NotEqual(pod.Spec.NodeName, Assert.Single(_cluster.LivingPods).Spec.NodeName);
    }

    [Fact]
    public void Pod_with_a_claim_for_many_writers_gets_a_stand_in()
    {
        _cluster.PutSharedClaim("data", "ReadWriteMany");
        Strand(Web.WithPods(spec => spec.Using("data")));
        Assert.Equal(2, _cluster.LivingPods.Count);
    }

    [Fact]
    public void Default_toleration_follows_the_setting_and_does_not_count_as_the_users()
    {
        _cluster.Set(SettingTable.EvictAfter, "40s");
        var old = Strand(Web);
        Assert.All(old.Spec.Tolerations, toleration => Assert.Equal(40, toleration.TolerationSeconds));
        Assert.Equal(2, _cluster.LivingPods.Count);

        _cluster.Run(42);

        Assert.NotNull(_cluster.Get<Pod>("default", old.Name).Metadata.DeletionTimestamp);
    }

    [Fact]
    public void Pod_is_kept_while_a_webhook_refuses_its_successor()
    {
        _cluster.Put(Web);
        _cluster.Run(4, _drones.Work);
        var pod = _cluster.LivingPods.Single();
        var pods = new RuleWithOperations { Operations = ["CREATE"], ApiGroups = [""], ApiVersions = ["v1"], Resources = ["pods"] };
        _cluster.Put(new ValidatingWebhookConfiguration
        {
            Metadata = new ObjectMeta { Name = "guard" },
            Webhooks = [new ValidatingWebhook { Name = "guard.example.com", Rules = [pods] }],
        });
        _cluster.Webhooks = review => review.Refuse(new Status { Code = 500, Message = "failed calling webhook" });

        _drones.Lose(pod.Spec.NodeName);
        _cluster.Run(400, _drones.Work);

        AssertUntouched(pod);
    }

    [Fact]
    public void Pods_of_a_zone_that_is_down_get_no_traffic_and_are_not_evicted()
    {
        _drones.Join(Samples.Node("n4"), Samples.Node("n5"));
        _cluster.Put(Samples.Service("web"));
        foreach (string node in (string[])["n1", "n2", "n3"]) _cluster.Put(Samples.Pod("on-" + node, node: node));
        _cluster.Run(2, _drones.Work);
        string[] before = _cluster.PodIds();

        foreach (string node in (string[])["n1", "n2", "n3"])
        {
            _drones.Lose(node);
            _cluster.Run(2);
        }
        Assert.Empty(_cluster.Get<Endpoints>("default", "web").Subsets.SelectMany(subset => subset.Addresses));
        _cluster.Run(400);

        Assert.Equal(before, _cluster.PodIds());
        Assert.Equal("ZoneDown", _cluster.HoldOf("n1"));
    }

    /// <summary>The sessions from before the power cut end in any order, and the machines return at any time.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Machine_that_starts_late_after_a_power_cut_keeps_its_pods(bool allAreAwayAtOnce)
    {
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Run(4, _drones.Work);
        string[] before = _cluster.PodIds();
        _cluster.MoveWallClock(TimeSpan.FromHours(1));
        _cluster.Lead();
        _cluster.Run(3);
        foreach (string node in (string[])["n3", "n1", "n2"])
        {
            _drones.Lose(node);
            _cluster.Settle();
            if (!allAreAwayAtOnce && node == "n1") _drones.Return(node);
        }
        _drones.Return("n1");
        _drones.Return("n2");

        _cluster.Run(100, _drones.Work);
        Assert.Equal("ColdStart", _cluster.HoldOf("n3"));
        Assert.Equal(2, _cluster.Get<Deployment>("default", "web").Status.ReadyReplicas);
        Assert.Equal(before, _cluster.PodIds());

        _cluster.Run(30, _drones.Work);
        Assert.Equal(3, _cluster.Get<Deployment>("default", "web").Status.ReadyReplicas);
    }

    [Fact]
    public void First_node_that_returns_takes_neither_traffic_nor_addresses_from_the_others()
    {
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Run(20, _drones.Work);
        (int ReadyPods, string Outline) Traffic()
        {
            Node node = _cluster.Get<Node>("", "n3");
            node = node with { Status = node.Status with { Addresses = [new() { Type = "InternalIP", Address = "192.0.2.3" }] } };
            return (_cluster.LivingPods.Count(PodStatuses.IsReady), NodeTaints.ReadyStatus(Objects.Contracts.NodeOutline.Of(node)));
        }
        foreach (string node in (string[])["n1", "n2", "n3"]) _drones.Lose(node);
        _cluster.Run(20);

        _drones.Return("n1");
        _cluster.Run(3, _drones.Work);
        Assert.Equal((3, "True"), Traffic());

        _drones.Return("n2");
        _cluster.Run(4, _drones.Work);
        Assert.Equal((2, "Unknown"), Traffic());
    }

    [Fact]
    public void Machine_that_came_back_after_a_power_cut_and_then_dies_gets_stand_ins_at_once()
    {
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Run(4, _drones.Work);
        _cluster.Lead();
        _cluster.Run(3);
        foreach (string node in (string[])["n1", "n2", "n3"]) _drones.Lose(node);
        _cluster.Settle();
        foreach (string node in (string[])["n1", "n2", "n3"]) _drones.Return(node);
        _cluster.Run(20, _drones.Work);

        _drones.Lose("n3");
        _cluster.Run(3, _drones.Work);

        Assert.Equal(3, _cluster.LivingPods.Count(pod => PodStatuses.IsReady(pod) && pod.Spec.NodeName != "n3"));
    }

    [Fact]
    public void Node_that_dies_together_with_the_leader_is_no_cold_start()
    {
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Run(4, _drones.Work);
        _cluster.Lead();
        _cluster.Run(4);
        _drones.Lose("n3");
        _cluster.Run(3, _drones.Work);
        Assert.Equal(3, _cluster.LivingPods.Count(pod => PodStatuses.IsReady(pod) && pod.Spec.NodeName != "n3"));
    }

    [Fact]
    public void Deleted_pod_that_must_not_run_twice_stays_until_the_node_is_out_of_service()
    {
        var pod = Strand(Web with { Spec = Web.Spec with { Strategy = new DeploymentStrategy { Type = "Recreate" } } });
        _cluster.ChangeSpec<Deployment>("default", "web", web => web.WithPods(_ => Samples.Spec("web:2")));
        _cluster.Run(100, _drones.Work);
        Assert.Equal([pod.Metadata.Uid + " deleted"], _cluster.PodIds());

        _cluster.Taint(pod.Spec.NodeName, NodeTaints.OutOfService);
        _cluster.Run(2, _drones.Work);

        Assert.Equal("web:2", Assert.Single(_cluster.All<Pod>()).Spec.Containers[0].Image);
    }
}
