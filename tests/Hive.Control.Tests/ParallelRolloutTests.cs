using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>The update of a StatefulSet with the policy <c>Parallel</c>, whose lowest pod is not ready.</summary>
public sealed class ParallelRolloutTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    [Fact]
    public void Unready_pod_below_ready_ones_does_not_stop_the_update()
    {
        StartWith("db:1");
        Run(isReady: pod => pod.Name != "db-0");

        UpdateTo("db:2");
        Run(isReady: pod => pod.Name != "db-0" || ImageOf(pod) == "db:2");

        Assert.Equal(["db:2", "db:2", "db:2"], Images());
    }

    [Fact]
    public void Version_that_never_gets_ready_does_not_reach_a_lower_pod_that_fails_later()
    {
        StartWith("db:1");
        Run(isReady: _ => true);
        UpdateTo("db:2");
        Run(isReady: pod => ImageOf(pod) == "db:1");

        Run(isReady: pod => pod.Name == "db-1");

        Assert.Equal(["db:1", "db:1", "db:2"], Images());
    }

    private static string ImageOf(Pod pod) => pod.Spec.Containers[0].Image;

    private IEnumerable<string> Images() => _cluster.LivingPods.OrderBy(pod => pod.Name, StringComparer.Ordinal).Select(ImageOf);

    private void StartWith(string image)
    {
        StatefulSet set = Samples.StatefulSet("db", replicas: 3, image);
        _cluster.Put(set with { Spec = set.Spec with { PodManagementPolicy = PodManagementPolicyType.Parallel } });
    }

    private void UpdateTo(string image)
    {
        PodTemplateSpec template = Samples.StatefulSet("db", replicas: 3, image).Spec.Template;
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Template = template } });
    }

    /// <summary>The cluster has no node, so a deleted pod is gone at once.</summary>
    private void Run(Func<Pod, bool> isReady) => _cluster.Run(seconds: 20, each: () =>
    {
        foreach (Pod pod in _cluster.LivingPods)
        {
            _cluster.Change<Pod>("default", pod.Name, old => Samples.Started(old, default, "10.42.0.1", isReady(old)));
        }
    });
}
