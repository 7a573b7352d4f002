using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A decision that takes several plans ends as if it had taken one.</summary>
public sealed class FullPlanTests
{
    private const string Template = "template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]} }";
    private readonly Cluster _cluster = Cluster.Leading();

    [Fact]
    public void Job_fails_if_the_last_of_many_ended_pods_has_failed()
    {
        _cluster.Put(Written.Object<Job>("j", $"spec: {{parallelism: 300, backoffLimit: 0, {Template}}}"));
        _cluster.Run(5);
        List<Pod> pods = _cluster.All<Pod>();

        foreach (Pod pod in pods)
        {
            _cluster.Put(pod with { Status = pod.Status with { Phase = pod == pods[^1] ? PodPhase.Failed : PodPhase.Succeeded } });
        }
        _cluster.Run(5);

        JobStatus status = _cluster.Find<Job>("default", "j")!.Status;
        Assert.Equal((299, 1, JobConditionType.Failed), (status.Succeeded, status.Failed, status.Conditions[^1].Type));
    }
}
