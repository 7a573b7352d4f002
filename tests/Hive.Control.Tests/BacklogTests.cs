using Hive.Admission;
using Hive.Control.Rehearsals;
using Hive.Control.Scheduling;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Tests;

/// <summary>A mistyped number of replicas cannot fill the store.</summary>
public sealed class BacklogTests
{
    private const int Typo = 1_000_000;

    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public BacklogTests()
    {
        _drones = new Drones(_cluster);
        _cluster.AtEveryRevision = _ => Assert.InRange(_cluster.Node.Model.Count, 0, 10_000);
    }

    [Theory]
    [InlineData("deployment")]
    [InlineData("replicationcontroller")]
    [InlineData("statefulset")]
    [InlineData("job")]
    [InlineData("indexed job")]
    [InlineData("named node")]
    public void Only_a_bounded_number_of_pods_waits_for_a_node_and_an_event_says_so(string kind)
    {
        _drones.Join(Samples.Node("a"));
        Put(kind);
        _cluster.Run(12, _drones.Work);
        Assert.Equal(PodDemand.WaitingPods, _cluster.LivingPods.Count(pod => pod.Status.Phase != PodPhase.Running));
        var refused = Assert.Single(Forecast.RefusedSince(_cluster.View, Revision.Zero));
        Assert.Equal("no more pods are created while 1,000 wait for a node", refused.Reason);
        Assert.Equal(Typo - _cluster.LivingPods.Count, refused.HeldBack);
    }

    [Fact]
    public void Large_workload_that_fits_gets_all_its_pods_without_a_complaint()
    {
        _drones.Join([.. Enumerable.Range(0, 20).Select(i => Samples.Node($"n{i}"))]);
        _cluster.Put(Samples.ReplicaSet("web", 1_500));
        _cluster.Settle();
        Assert.Equal(1_500, _cluster.LivingPods.Count(pod => pod.Spec.NodeName.Length > 0));
        Assert.Empty(Forecast.RefusedSince(_cluster.View, Revision.Zero));
    }

    [Fact]
    public void Gang_above_the_bound_gets_the_pods_that_it_needs_to_start()
    {
        _cluster.Put(new PodGroup { Metadata = Named("gang"), Spec = new PodGroupSpec { MinMember = 1_100 } });
        var set = Samples.ReplicaSet("web", Typo);
        var template = set.Spec.Template with { Metadata = new ObjectMeta { Labels = Samples.Web.With(Gang.Label, "gang") } };
        _cluster.Put(set with { Spec = set.Spec with { Template = template } });
        _cluster.Settle();
        Assert.Equal(1_100, _cluster.LivingPods.Count);
    }

    [Fact]
    public void Nearly_full_store_takes_only_a_few_pods_that_do_not_run()
    {
        _cluster.Node.Step(new ControlInput.Measured(SpaceLevel.Low));
        Put("deployment");
        _cluster.Run(12);
        Assert.Equal(10, _cluster.LivingPods.Count);
    }

    [Theory]
    [InlineData(SpaceLevel.Plenty, 3)]
    [InlineData(SpaceLevel.Low, 0)]
    public void Nearly_full_store_takes_no_copies_of_a_large_template(SpaceLevel space, int pods)
    {
        _cluster.Node.Step(new ControlInput.Measured(space));
        var set = Samples.ReplicaSet("large", 3);
        var notes = set.Spec.Template.Metadata with { Annotations = StringMap.Of(("text", new string('x', 100_000))) };
        _cluster.Put(set with { Spec = set.Spec with { Template = set.Spec.Template with { Metadata = notes } } });
        _cluster.Run(3);
        Assert.Equal(pods, _cluster.LivingPods.Count);
    }

    [Fact]
    public void Exhausted_store_gets_no_new_objects_until_there_is_room_and_scaling_down_works()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.ReplicaSet("old", 3));
        _cluster.Run(2, _drones.Work);
        _cluster.Node.Step(new ControlInput.Measured(SpaceLevel.Exhausted));
        int objects = _cluster.Node.Model.Count;
        _cluster.Put(Samples.ReplicaSet("new", 2));
        _cluster.ChangeSpec<ReplicaSet>("default", "old", set => set with { Spec = set.Spec with { Replicas = 0 } });
        _cluster.Run(2, _drones.Work);
        Assert.Equal(objects + 1 - 3, _cluster.Node.Model.Count);
        Assert.StartsWith("database space exceeded", Assert.Single(_cluster.Get<ReplicaSet>("default", "new").Status.Conditions).Message,
            StringComparison.Ordinal);
        _cluster.Node.Step(new ControlInput.Measured(SpaceLevel.Plenty));
        _cluster.Run(6, _drones.Work);
        Assert.Equal(2, _cluster.LivingPods.Count);
    }

    private static ObjectMeta Named(string name) => new() { Name = name, Namespace = "default" };

    private void Put(string kind)
    {
        var stateful = Samples.StatefulSet("db", Typo);
        var job = Samples.Job("work", Typo, Typo);
        var set = Samples.ReplicaSet("web", Typo);
        _ = kind switch
        {
            "deployment" => (HiveObject)_cluster.Put(Samples.Deployment("web", Typo)),
            "replicationcontroller" => _cluster.Put(Samples.Stored(new ReplicationController
            {
                Metadata = Named("rc"),
                Spec = new ReplicationControllerSpec { Replicas = Typo, Template = Samples.Template() },
            })),
            "statefulset" => _cluster.Put(stateful with { Spec = stateful.Spec with { PodManagementPolicy = "Parallel" } }),
            "job" => _cluster.Put(job),
            "indexed job" => _cluster.Put(job with { Spec = job.Spec with { CompletionMode = CompletionMode.Indexed } }),
            _ => _cluster.Put(set with
            {
                Spec = set.Spec with { Template = set.Spec.Template with { Spec = Samples.Spec() with { NodeName = "absent" } } },
            }),
        };
    }
}
