using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A Deployment whose pods run again only after a failure.</summary>
public sealed class CompletedReplicaTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;
    private readonly HashSet<string> _seenPods = [];

    public CompletedReplicaTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"));
        _cluster.AtEveryRevision = view => _seenPods.UnionWith(view.All<Pod>().Select(pod => pod.Uid));
    }

    private int? Replicas => _cluster.Get<Deployment>("default", "step").Spec.Replicas;

    [Fact]
    public void Completed_pod_is_not_replaced_even_after_its_deletion()
    {
        Pod pod = Assert.Single(Start(replicas: 1));
        Assert.Equal(RestartPolicy.OnFailure, pod.Spec.RestartPolicy);

        End(pod, PodPhase.Succeeded);
        _cluster.Remove<Pod>("default", pod.Name);

        Assert.Empty(Settled());
        Assert.Equal((0, 1), (Replicas, _seenPods.Count));
    }

    [Fact]
    public void Each_scaling_runs_it_once_more_and_only_the_last_pod_stays()
    {
        End(Start(replicas: 1)[0], PodPhase.Succeeded);

        _cluster.ChangeSpec<Deployment>("default", "step", old => old with { Spec = old.Spec with { Replicas = 1 } });
        Pod second = Assert.Single(Settled());
        End(second, PodPhase.Succeeded);

        Assert.Equal(second.Name, Assert.Single(_cluster.All<Pod>()).Name);
        Assert.Equal((0, 2), (Replicas, _seenPods.Count));
    }

    [Fact]
    public void One_completed_pod_leaves_the_others_running()
    {
        Pod[] pods = Start(replicas: 2);

        End(pods[0], PodPhase.Succeeded);

        Assert.Equal(pods[1].Name, Assert.Single(Settled()).Name);
        Assert.Equal((2, 2), (Replicas, _seenPods.Count));
    }

    [Fact]
    public void New_version_that_ends_before_it_is_ready_leaves_the_old_one_serving()
    {
        Pod old = Start(replicas: 1)[0];
        _cluster.ChangeSpec<Deployment>("default", "step", present => present.WithPods(_ => Samples.Spec("web:2")));
        _cluster.Run(2);

        End(_cluster.LivingPods.Single(pod => pod.Name != old.Name), PodPhase.Succeeded);

        Assert.Equal(old.Name, Assert.Single(Settled()).Name);
        Assert.Equal((1, 2), (Replicas, _seenPods.Count));
    }

    [Fact]
    public void Evicted_pod_is_replaced()
    {
        End(Start(replicas: 1)[0], PodPhase.Failed);

        Assert.Single(Settled());
    }

    [Fact]
    public void Deleted_server_that_ends_with_0_is_replaced()
    {
        Pod server = Start(replicas: 1)[0];
        _cluster.Change<Pod>("default", server.Name, old => (Pod)Deletion.Request(old, new DeleteOptions(), _cluster.Now.Wall.ToTime()));

        End(server, PodPhase.Succeeded);

        Assert.Single(Settled());
        Assert.Equal(1, Replicas);
    }

    private Pod[] Start(int replicas)
    {
        Deployment plain = Samples.Deployment("step", replicas);
        StringMap policy = StringMap.Of((RestartOnFailure.Annotation, RestartPolicy.OnFailure));
        PodTemplateSpec template = plain.Spec.Template with { Metadata = plain.Spec.Template.Metadata with { Annotations = policy } };
        _cluster.Put(plain with { Spec = plain.Spec with { Template = template } });
        return Settled();
    }

    private void End(Pod pod, string phase)
    {
        _cluster.Change<Pod>("default", pod.Name, old => old with { Status = old.Status with { Phase = phase, Conditions = [] } });
        _cluster.Run(2);
    }

    private Pod[] Settled()
    {
        _cluster.Run(10, _drones.Work);
        return [.. _cluster.LivingPods];
    }
}
