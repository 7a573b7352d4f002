using Hive.Admission;
using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Which pods are fenced, and when the name of a pod on a silent node is given to another one.</summary>
public sealed class FencingTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public FencingTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"));
    }

    private Pod Database => _cluster.Get<Pod>("default", "db-0");

    private Pod RunDatabase(string? choice = null, params PersistentVolumeClaim[] claims)
    {
        var set = Samples.StatefulSet("db", 1, claims: claims);
        _cluster.Put(set with { Spec = set.Spec with { Template = set.Spec.Template.Unique(choice) } });
        _cluster.Run(25, _drones.Work);
        Assert.True(PodStatuses.IsReady(Database));
        return Database;
    }

    [Theory]
    [InlineData("false", null, false, false)]
    [InlineData("true", null, false, true)]
    [InlineData("false", "true", false, true)]
    [InlineData("true", "false", false, false)]
    [InlineData("true", "true", true, false)]
    public void Pod_is_fenced_by_choice_and_only_if_it_can_run_elsewhere(string setting, string? choice, bool isLocal, bool fenced)
    {
        _cluster.Set(SettingTable.FenceStatefulSets, setting);
        Assert.Equal(fenced, Fencing.IsFenced(RunDatabase(choice, isLocal ? [Situations.Claim("data")] : [])));
    }

    [Fact]
    public void Cluster_with_a_queen_of_an_earlier_release_fences_as_that_release_does()
    {
        _cluster.PutRaw(HiveKeys.ClusterCa, "certificate");
        Assert.True(Fencing.IsFenced(RunDatabase("false", Situations.Claim("data"))));
    }

    [Fact]
    public void Fenced_pod_is_replaced_when_it_is_certainly_dead()
    {
        var old = RunDatabase("true");
        _drones.Lose(old.Spec.NodeName);
        _cluster.Run(4, _drones.Work);
        Assert.Equal([old.Metadata.Uid], _cluster.PodIds());
        _cluster.Run(2, _drones.Work);
        Assert.NotEqual(old.Spec.NodeName, Database.Spec.NodeName);
    }

    [Fact]
    public void Deleted_fenced_pod_keeps_its_name_for_a_whole_announced_absence_whatever_the_drones_clock_says()
    {
        var old = RunDatabase("true");
        _cluster.Change<Node>("", old.Spec.NodeName, node => node with
        {
            Metadata = node.Metadata with { Annotations = StringMap.Of((NodeAbsence.Annotation, "2001-01-01T00:00:00Z")) },
        });
        _drones.Lose(old.Spec.NodeName);
        _cluster.Change<Pod>("default", "db-0", pod => (Pod)Deletion.Request(pod, new DeleteOptions(), _cluster.Now.Wall.ToTime()));

        _cluster.Run(NodeAbsence.Seconds, _drones.Work);
        Assert.Equal(old.Metadata.Uid, Database.Metadata.Uid);
        _cluster.Run(10, _drones.Work);
        Assert.NotEqual(old.Metadata.Uid, Database.Metadata.Uid);
    }

    [Fact]
    public void Unfenced_pod_is_replaced_only_after_its_node_is_out_of_service()
    {
        var old = RunDatabase();
        _drones.Lose(old.Spec.NodeName);
        _cluster.Run(400, _drones.Work);
        Assert.Equal([old.Metadata.Uid], _cluster.PodIds());
        Assert.Equal(0, _cluster.Get<StatefulSet>("default", "db").Status.ReadyReplicas);

        _cluster.Taint(old.Spec.NodeName, NodeTaints.OutOfService);
        _cluster.Run(2, _drones.Work);

        Assert.NotEqual(old.Spec.NodeName, Database.Spec.NodeName);
    }

    [Fact]
    public void Unfenced_pod_of_a_deleted_Node_waits_for_the_removal_of_the_machine()
    {
        var old = RunDatabase();
        _drones.Lose(old.Spec.NodeName);
        _cluster.Remove<Node>("", old.Spec.NodeName);
        _cluster.Run(400, _drones.Work);
        Assert.Equal([old.Metadata.Uid], _cluster.PodIds());
        Assert.Contains(_cluster.All<Event>(), told => told.Message.Contains("hive node remove", StringComparison.Ordinal));

        _cluster.PutRaw(HiveKeys.RemovedNode(old.Spec.NodeName), "1");
        _cluster.Run(4, _drones.Work);

        Assert.NotEqual(old.Spec.NodeName, Database.Spec.NodeName);
    }

    [Fact]
    public void Claim_that_was_deleted_is_made_again_for_a_pending_pod()
    {
        var old = RunDatabase(null, Situations.Claim("data"));
        _drones.Lose(old.Spec.NodeName);
        _cluster.PutRaw(HiveKeys.RemovedNode(old.Spec.NodeName), "1");
        _cluster.Remove<Node>("", old.Spec.NodeName);
        _cluster.Run(6, _drones.Work);
        Assert.Equal("", Database.Spec.NodeName);

        _cluster.Remove<PersistentVolumeClaim>("default", "data-db-0");
        _cluster.Run(3, _drones.Work);

        Assert.True(PodStatuses.IsReady(Database));
    }

    [Theory]
    [InlineData("true", "false")]
    [InlineData("false", "true")]
    public void Update_cannot_change_the_decision_and_gets_a_warning(string choice, string later)
    {
        var old = RunDatabase(choice);
        var notes = StringMap.Of((Fencing.UniqueAnnotation, later), (Fencing.FencedAnnotation, later));
        var call = new AdmissionCall(KindOf<Pod>.Definition, old, old with { Metadata = old.Metadata with { Annotations = notes } }, "",
            new Writer("user", []), new ViewReader(_cluster.View, []), "", _cluster.Now.Wall.ToTime());

        Assert.Null(_cluster.View.Admission.Admit(call));

        Assert.Equal(choice == "true", Fencing.IsFenced((Pod)call.New));
        Assert.Contains("does not change the fencing", Assert.Single(call.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Running_pod_that_a_StatefulSet_adopts_stays_unfenced()
    {
        _cluster.Put(Samples.Pod("db-0", labels: StringMap.Of(("app", "db")), node: "n1"));
        _cluster.Run(2, _drones.Work);
        var set = Samples.StatefulSet("db", 1);
        _cluster.Put(set with { Spec = set.Spec with { UpdateStrategy = new StatefulSetUpdateStrategy { Type = "OnDelete" } } });
        _cluster.Settle();
        Assert.True(Fencing.IsOfStatefulSet(Database));
        Assert.False(Fencing.IsFenced(Database));
    }
}
