using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A node shuts down, is isolated, is claimed twice, or dies behind admission that refuses everything.</summary>
public sealed class HalfWorkingNodeTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public HalfWorkingNodeTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"), Samples.Node("n3"));
        _cluster.Put(Samples.Deployment("web", 3));
        _cluster.Put(Samples.Service("web", new ServicePort { Port = 80 }));
        _cluster.Run(10, _drones.Work);
        Assert.Equal(["n1", "n2", "n3"], Serving);
    }

    private Node Third => _cluster.Get<Node>("", "n3");

    private string[] Serving =>
    [
        .. _cluster.All<EndpointSlice>("default").SelectMany(slice => slice.Endpoints)
            .Where(endpoint => endpoint.Conditions.Ready == true).Select(endpoint => endpoint.NodeName ?? "").Order(StringComparer.Ordinal),
    ];

    private int StandInCount => _cluster.All<Pod>().Count(pod => pod.Metadata.Annotations.ContainsKey(StandIns.Annotation));

    [Theory]
    [InlineData("nodes", false, 1)]
    [InlineData("nodes/*", false, 1)]
    [InlineData("*", false, 0)]
    [InlineData("*/*", false, 0)]
    [InlineData("*/*", true, 0)]
    public void Dead_node_loses_its_traffic_although_admission_refuses(string resource, bool isPolicy, int standIns)
    {
        if (isPolicy) RefuseByPolicy(resource);
        else RefuseByWebhook(resource);

        _drones.Lose("n3");
        _cluster.Settle();

        Assert.Equal(ConditionStatus.Unknown, NodeTaints.ReadyStatus(Third));
        Assert.Equal(["n1", "n2"], Serving);
        Assert.Equal(standIns, StandInCount);
    }

    [Fact]
    public void Dead_node_loses_its_traffic_while_no_review_is_answered()
    {
        RefuseByWebhook("*/*");
        _drones.Lose("n3");

        for (int turn = 0; turn < 10; turn++)
        {
            _cluster.Advance(TimeSpan.FromMilliseconds(100));
            _cluster.Feed();
            _cluster.Node.Step(new ControlInput.Tick(_cluster.Now));
            foreach (var batch in _cluster.Node.TakeReady().Propose) _cluster.Decide(batch);
        }

        Assert.Equal(["n1", "n2"], Serving);
    }

    [Fact]
    public void Returned_node_gets_its_traffic_back_although_admission_refuses()
    {
        RefuseByWebhook("*/*");
        Pod pod = _cluster.All<Pod>().Single(one => one.Spec.NodeName == "n3");
        _drones.Lose("n3");
        _cluster.Settle();
        Assert.Equal(["n1", "n2"], Serving);

        _drones.Return("n3");
        _cluster.Change<Pod>("default", pod.Name, lost => lost with { Status = pod.Status });
        _cluster.Settle();

        Assert.Equal(["n1", "n2", "n3"], Serving);
        Assert.Empty(Third.Spec.Taints);
    }

    [Fact]
    public void Dead_node_loses_its_traffic_under_an_exhausted_quota()
    {
        string[] counted = ["pods", "count/endpointslices.discovery.k8s.io", "count/endpoints", "count/events"];
        var hard = OrdinalMap.FromPairs(counted.Select(name => KeyValuePair.Create(name, Quantity.FromValue(0))));
        _cluster.Put(new ResourceQuota { Metadata = new() { Name = "none", Namespace = "default" }, Spec = new() { Hard = hard } });
        _cluster.Settle();

        _drones.Lose("n3");
        _cluster.Settle();

        Assert.Equal(["n1", "n2"], Serving);
    }

    [Fact]
    public void Shutdown_gets_stand_ins_at_once_and_tolerations_count_from_its_begin()
    {
        Set("n3", new() { Type = "Ready", Status = "False", Message = NodeShutdown.Message });
        Assert.Equal(1, StandInCount);
        Time? begin = Third.Spec.Taints.Single(NodeTaints.IsDraining).TimeAdded;

        _cluster.Run(20);
        _drones.Lose("n3");
        _cluster.Settle();

        Taint taint = Third.Spec.Taints.Single(NodeTaints.IsDraining);
        Assert.Equal((NodeTaints.Unreachable, begin), (taint.Key, taint.TimeAdded));
        _drones.Return("n3");
        _cluster.Settle();
        Assert.Empty(Third.Spec.Taints);
    }

    [Fact]
    public void Absence_ends_when_the_machine_is_silent()
    {
        Annotate(NodeAbsence.Annotation, _cluster.Now.Wall.ToTime().AddSeconds(NodeAbsence.Seconds).ToString());
        _drones.Lose("n3");
        _cluster.Run(5);
        Assert.Equal(["n1", "n2", "n3"], Serving);

        Set("n3", new() { Type = "Ready", Status = "Unknown", Reason = NodeAbsence.SilentReason });

        Assert.Equal(["n1", "n2"], Serving);
        Assert.Equal(1, StandInCount);
    }

    [Fact]
    public void Node_is_lost_while_both_others_do_not_reach_its_pods()
    {
        Report("n3", "n1", "n2");
        Report("n1", "n3");
        Assert.Equal(["n1", "n2", "n3"], Serving);

        Report("n2", "n3");
        Assert.Equal(["n1", "n2"], Serving);
        Assert.Equal((ConditionStatus.False, 1), (NodeTaints.ReadyStatus(Third), StandInCount));

        Report("n2");
        Assert.Equal(["n1", "n2", "n3"], Serving);
        Assert.Empty(Third.Spec.Taints);
    }

    [Theory]
    [InlineData("n2")]
    [InlineData("n3")]
    public void Reports_from_a_gap_isolate_a_node_only_if_they_last(string returning)
    {
        _drones.Lose(returning);
        Report("n1", "n3");
        Report("n2", "n3");

        _drones.Return(returning);
        _cluster.Run(NodeIsolationController.FreshReportSeconds - 1, _drones.Work);
        Assert.Equal(ConditionStatus.True, NodeTaints.ReadyStatus(Third));

        _cluster.Run(2, _drones.Work);
        Assert.Equal(ConditionStatus.False, NodeTaints.ReadyStatus(Third));
    }

    [Fact]
    public void Network_in_which_all_paths_break_isolates_no_node()
    {
        Report("n1", "n2", "n3");
        Report("n2", "n1", "n3");
        Assert.Equal(["n1", "n2", "n3"], Serving);
        Report("n3", "n1", "n2");
        Assert.Equal(["n1", "n2", "n3"], Serving);
    }

    [Fact]
    public void Dispute_ends_only_when_the_copy_is_silent_and_the_holder_is_there()
    {
        Set("n3", new() { Type = NodeDispute.Type, Status = "True", LastHeartbeatTime = _cluster.Now.Wall.ToTime() });
        _cluster.Run(NodeDispute.LapseSeconds - 1);
        _drones.Lose("n3");
        _cluster.Run(NodeDispute.LapseSeconds);
        Assert.NotNull(NodeDispute.Of(Third));

        _drones.Return("n3");
        _cluster.Settle();

        Assert.Null(NodeDispute.Of(Third));
    }

    [Fact]
    public void Choice_of_a_machine_is_removed_when_that_machine_has_the_node()
    {
        Annotate(NodeDispute.ChoiceAnnotation, "192.0.2.4");
        _cluster.Settle();
        Assert.NotNull(NodeDispute.ChoiceOf(Third));

        NodeAddress chosen = new() { Type = "InternalIP", Address = "192.0.2.4" };
        _cluster.Change<Node>("", "n3", node => node with { Status = node.Status with { Addresses = [chosen] } });
        _cluster.Settle();

        Assert.Null(NodeDispute.ChoiceOf(Third));
    }

    private void Annotate(string key, string value) =>
        _cluster.Change<Node>("", "n3", node => node with { Metadata = node.Metadata with { Annotations = StringMap.Of((key, value)) } });

    private void Report(string witness, params string[] silent) =>
        Set(witness, new() { Type = DroneConditions.PodNetworkDegraded, Status = "True", Message = NodeIsolation.Report(silent) });

    private void Set(string name, NodeCondition condition)
    {
        _cluster.Change<Node>("", name, node => node with
        {
            Status = node.Status with { Conditions = node.Status.Conditions.With(condition, _cluster.Now.Wall.ToTime()) },
        });
        _cluster.Settle();
    }

    private void RefuseByWebhook(string resource)
    {
        var rule = new RuleWithOperations { Operations = ["*"], ApiGroups = ["*"], ApiVersions = ["*"], Resources = [resource] };
        _cluster.Put(new ValidatingWebhookConfiguration
        {
            Metadata = new() { Name = "hook" },
            Webhooks = [new() { Name = "a.example.com", Rules = [rule], SideEffects = "None", AdmissionReviewVersions = ["v1"] }],
        });
        _cluster.Webhooks = review => review.Refuse(new Status { Code = 500, Message = "no endpoints" });
    }

    private void RefuseByPolicy(string resource)
    {
        var rule = new NamedRuleWithOperations { Operations = ["*"], ApiGroups = ["*"], ApiVersions = ["*"], Resources = [resource] };
        _cluster.Put(new ValidatingAdmissionPolicy
        {
            Metadata = new() { Name = "no" },
            Spec = new() { MatchConstraints = new() { ResourceRules = [rule] }, Validations = [new() { Expression = "false" }] },
        });
        _cluster.Put(new ValidatingAdmissionPolicyBinding
        {
            Metadata = new() { Name = "no" },
            Spec = new() { PolicyName = "no", ValidationActions = [ValidationAction.Deny] },
        });
        _cluster.Webhooks = review => review.Refuse(new Status { Code = 422, Message = "denied" });
    }
}
