using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A pod that the controller of an unfinished job stops is neither a success nor a failure.</summary>
public sealed class StoppedJobPodTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    private JobStatus Status => _cluster.Get<Job>("default", "work").Status;

    [Theory]
    [InlineData(PodPhase.Succeeded)]
    [InlineData(PodPhase.Failed)]
    public void Suspended_job_runs_again_however_its_pod_has_ended(string phase)
    {
        Start("parallelism: 1");
        Change(spec => spec with { Suspend = true });
        EndStoppingPods(phase);
        Assert.Equal((0, 0, 0), (Status.Succeeded, Status.Failed, Status.Active));

        Change(spec => spec with { Suspend = false });

        Assert.Single(_cluster.LivingPods);
        Assert.Equal([JobConditionType.Suspended], Status.Conditions.Select(condition => condition.Type));
    }

    [Theory]
    [InlineData(PodReplacementPolicy.TerminatingOrFailed)]
    [InlineData(PodReplacementPolicy.Failed)]
    public void Lower_parallelism_stops_only_the_surplus_pod_and_counts_no_failure(string policy)
    {
        Start($"parallelism: 3, podReplacementPolicy: {policy}");

        Change(spec => spec with { Parallelism = 2 });
        Assert.Equal(2, _cluster.LivingPods.Count);
        EndStoppingPods(PodPhase.Failed);

        Assert.Equal((0, 2), (Status.Failed, Status.Active));
    }

    [Fact]
    public void Resumed_job_waits_for_its_stopping_pod_if_its_policy_says_so()
    {
        Start("parallelism: 1, podReplacementPolicy: Failed");
        Change(spec => spec with { Suspend = true });

        Change(spec => spec with { Suspend = false });
        Assert.Empty(_cluster.LivingPods);
        EndStoppingPods(PodPhase.Failed);

        Assert.Single(_cluster.LivingPods);
    }

    private void Start(string fields)
    {
        var drones = new Drones(_cluster);
        drones.Join(Samples.Node("a"));
        _cluster.Put(Written.Object<Job>("work", $"spec: {{backoffLimit: 0, {fields}}}",
            "spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}"));
        _cluster.Run(2, drones.Work);
    }

    private void Change(Func<JobSpec, JobSpec> change)
    {
        _cluster.ChangeSpec<Job>("default", "work", job => job with { Spec = change(job.Spec) });
        _cluster.Settle();
    }

    private void EndStoppingPods(string phase)
    {
        Pod stopping = Assert.Single(_cluster.All<Pod>(), pod => pod.Metadata.DeletionTimestamp is not null);
        _cluster.Change<Pod>("default", stopping.Name, pod => pod with { Status = pod.Status with { Phase = phase } });
        _cluster.Settle();
    }
}
