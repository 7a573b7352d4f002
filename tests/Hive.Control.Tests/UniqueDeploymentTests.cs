using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A Deployment without volumes whose pods have the annotation <c>hive.io/unique</c>.</summary>
public sealed class UniqueDeploymentTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;
    private int _mostPods;

    public UniqueDeploymentTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"), Samples.Node("n2"));
        _cluster.AtEveryRevision = view => _mostPods = Math.Max(_mostPods, view.All<Pod>().Count());
    }

    [Theory]
    [InlineData("true", "25%", 1)]
    [InlineData("true", "100%", 1)]
    [InlineData("false", "25%", 2)]
    public void Rollout_of_one_unique_replica_ends_the_old_pod_first(string choice, string surge, int mostPods)
    {
        Start(Worker("worker:1", 1, surge, choice));

        _cluster.ChangeSpec<Deployment>("default", "worker", old => old with { Spec = Worker("worker:2", 1, surge, choice).Spec });

        Assert.Equal("worker:2", Assert.Single(Settled()).Spec.Containers[0].Image);
        Assert.Equal(mostPods, _mostPods);
    }

    /// <summary>A drain and an eviction delete the pod in the same way.</summary>
    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    public void Successor_of_a_deleted_pod_waits_unless_there_are_several_replicas(int replicas, int mostPods)
    {
        Pod old = Start(Worker("worker:1", replicas))[0];

        Delete(old);

        Assert.Equal(replicas, Settled().Count(pod => pod.Name != old.Name));
        Assert.Equal(mostPods, _mostPods);
    }

    [Fact]
    public void Deployment_that_is_scaled_down_and_up_waits_for_its_old_pod()
    {
        Start(Worker("worker:1"));

        Scale(0);
        _cluster.Run(1);
        Scale(1);

        Assert.Single(Settled());
        Assert.Equal(1, _mostPods);
    }

    [Fact]
    public void Deployment_that_is_created_again_with_other_labels_waits_for_the_pod_of_the_deleted_one()
    {
        Start(Worker("worker:1"));
        Deployment next = Worker("worker:2");
        var labels = StringMap.Of(("app", "other"));
        PodTemplateSpec template = next.Spec.Template with { Metadata = next.Spec.Template.Metadata with { Labels = labels } };

        _cluster.Remove<Deployment>("default", "worker");
        _cluster.Put(next with { Spec = next.Spec with { Selector = new() { MatchLabels = labels }, Template = template } });

        Assert.Equal("worker:2", Assert.Single(Settled()).Spec.Containers[0].Image);
        Assert.Equal(1, _mostPods);
    }

    [Fact]
    public void Pod_that_is_deleted_on_a_lost_node_is_replaced_when_its_fence_has_killed_it()
    {
        Pod old = Start(Worker("worker:1"))[0];

        _drones.Lose(old.Spec.NodeName);
        Delete(old);
        _cluster.Run(40, _drones.Work);

        Assert.NotEqual(old.Spec.NodeName, Assert.Single(Settled()).Spec.NodeName);
        Assert.Equal(1, _mostPods);
    }

    private static Deployment Worker(string image, int replicas = 1, string surge = "25%", string choice = "true")
    {
        Deployment plain = Samples.Deployment("worker", replicas, surge).WithPods(_ => Samples.Spec(image));
        return plain with { Spec = plain.Spec with { Template = plain.Spec.Template.Unique(choice) } };
    }

    private void Scale(int replicas) =>
        _cluster.ChangeSpec<Deployment>("default", "worker", old => old with { Spec = old.Spec with { Replicas = replicas } });

    private void Delete(Pod pod) =>
        _cluster.Change<Pod>("default", pod.Name, old => (Pod)Deletion.Request(old, new DeleteOptions(), _cluster.Now.Wall.ToTime()));

    private Pod[] Start(Deployment worker)
    {
        _cluster.Put(worker);
        return Settled();
    }

    /// <summary>The drones do nothing at first, as while a program shuts down.</summary>
    private Pod[] Settled()
    {
        _cluster.Run(5);
        _cluster.Run(10, _drones.Work);
        return [.. _cluster.All<Pod>().Where(PodStatuses.IsReady)];
    }
}
