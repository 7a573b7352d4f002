using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Runs the pods of a job until enough have succeeded or too many have failed. Deletes the finished
/// job after its time-to-live.
/// </summary>
public sealed class JobController : IController
{
    private const string OwnName = "kubernetes.io/job-controller";
    private const int FirstDelaySeconds = 10;
    private const int LongestDelaySeconds = 600;

    public string Name => "job-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
        [Watch.Own(Resources.Jobs), OwnedPods.WakeOwners<Job>(job => job.Spec.Selector), new(Resources.Namespaces, WakeLeaving)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name);
        if (view.Find<Job>(key) is not { } stored) return Release(view, plan, key);
        var job = stored.Value;
        bool isOwn = job.Spec.ManagedBy is null or OwnName;
        if (JobStatusRules.FinishedAt(job) is { } end)
        {
            Expire(plan, stored, end);
            return isOwn || stored.IsTerminating ? Release(view, plan, key) : plan.Build();
        }
        if (stored.IsTerminating)
        {
            var remaining = OwnedPods.Remaining(view, plan, stored);
            if (isOwn) plan.Try(() => plan.Replace(stored, job with { Status = JobStatusRules.WithPods(job.Status, remaining) }));
            return Release(view, plan, key);
        }
        if (!isOwn) return Plan.Nothing;
        var pods = OwnedPods.Claim(view, plan, stored, job.Spec.Selector);
        // A pod that the controller has stopped is no failure, so it must not delay the next pod.
        pods.Finished.RemoveAll(pod => pod.IsTerminating && !JobPods.IsTracked(pod));
        bool isLeaving = view.Find<Namespace>("", key.Namespace) is { IsTerminating: true };
        var progress = JobProgress.Count(job, pods, plan, getsSuccessors: !isLeaving);
        var status = JobStatusRules.Started(job, now, plan);
        int staying = job.Spec.Suspend == true ? 0 : pods.Living.Count;
        var outcome = JobStatusRules.Decided(job)
            ?? progress.Outcome(staying, Restarts(job, pods), JobStatusRules.IsOverdue(stored, status, plan));
        // A job that ends is neither suspended nor resumed.
        if (outcome is not null) status = status with { Conditions = job.Status.Conditions };
        if (outcome is not null) progress.StopAll(pods, plan, isFailure: outcome.Value.Type == JobConditionType.Failed);
        else if (job.Spec.Suspend == true) Stop(pods, DeletionOrder.Sort(pods.Living));
        else Balance(job, pods, progress, plan);
        pods.AdoptOrphans();
        status = JobStatusRules.Of(job, status, pods, progress, outcome, plan.Time);
        if (JobStatusRules.FinishedAt(job with { Status = status }) is not null)
        {
            var (type, reason, message) = outcome!.Value;
            bool isComplete = type == JobConditionType.Complete;
            plan.Tell(stored, isComplete ? EventWriting.Normal : EventWriting.Warning, isComplete ? "Completed" : reason,
                isComplete ? "Job completed" : message);
        }
        if (IsSuspended(status) != IsSuspended(job.Status))
        {
            plan.Tell(stored, EventWriting.Normal, IsSuspended(status) ? "Suspended" : "Resumed",
                IsSuspended(status) ? "Job suspended" : "Job resumed");
        }
        if (!plan.Replace(stored, job with { Status = status }) && plan.Count > 0) plan.Pin(stored.Key);
        return plan.Build();
    }

    private static void WakeLeaving(in Change change, IView view, IWakeList wake)
    {
        if (change is not { Before.IsTerminating: false, After.IsTerminating: true }) return;
        foreach (var job in view.All<Job>(change.Key.Name)) wake.Add(job.Key);
    }

    private static bool IsSuspended(JobStatus status) => status.Conditions.Find(JobConditionType.Suspended)?.Status == ConditionStatus.True;

    /// <summary>
    /// Removes the finalizers from the pods of a deleted job, because they will no longer be
    /// counted.
    /// </summary>
    private static Plan Release(IView view, PlanBuilder plan, ObjectKey key)
    {
        foreach (var pod in view.All<Pod>(key.Namespace).Where(pod => JobPods.IsTracked(pod) && JobPods.WasMadeBy(pod.Value, key.Name)))
        {
            if (plan.IsFull)
            {
                plan.LookAgainNow();
                break;
            }
            plan.Try(() => JobPods.Untrack(plan, pod));
        }
        return plan.Build();
    }

    private static void Expire(PlanBuilder plan, Stored<Job> job, Time end)
    {
        if (job.IsTerminating || job.Value.Spec.TtlSecondsAfterFinished is not { } seconds) return;
        if (!plan.Timers.HasExpired(job, end, seconds)) return;
        (var own, plan.Writer) = (plan.Writer, ControllerWriter.Account("ttl-after-finished-controller"));
        var afterItsPods = new DeleteOptions { PropagationPolicy = DeletionPropagation.Foreground };
        plan.Try(() => plan.Replace(job, Deletion.Request(job.Value, afterItsPods, plan.Time)));
        plan.Writer = own;
    }

    private static void Balance(Job job, OwnedPods pods, JobProgress progress, PlanBuilder plan)
    {
        if (progress.IsIndexed && !Stop(pods, [.. pods.Living.Where(pod => JobPods.IndexOf(pod.Value) >= job.Spec.Completions)])) return;
        bool waitsForEnd = job.Spec.PodReplacementPolicy == PodReplacementPolicy.Failed;
        int active = pods.Living.Count + (waitsForEnd ? pods.Stopping.Count(pod => !JobPods.HasEnded(pod)) : 0);
        int wanted = progress.Wanted(pods.Living.Count);
        if (pods.Living.Count > wanted) Stop(pods, DeletionOrder.Sort(pods.Living).Take(pods.Living.Count - wanted));
        if (active >= wanted || (job.Spec.BackoffLimitPerIndex is null && IsDelayed(pods.Finished, plan))) return;
        if (progress.IsIndexed) CreateIndexed(job, pods, progress, wanted - active, plan);
        else
        {
            var template = JobPods.Template(job.Spec.Template);
            for (int i = active; i < wanted && pods.Create(template); i++)
            {
            }
        }
    }

    private static void CreateIndexed(Job job, OwnedPods pods, JobProgress progress, int missing, PlanBuilder plan)
    {
        var taken = pods.Living.Select(pod => JobPods.IndexOf(pod.Value)).ToHashSet();
        if (job.Spec.PodReplacementPolicy == PodReplacementPolicy.Failed)
        {
            taken.UnionWith(pods.Stopping.Where(pod => !JobPods.HasEnded(pod)).Select(pod => JobPods.IndexOf(pod.Value)));
        }
        var earlier = pods.Finished.Concat(pods.Stopping.Where(JobPods.IsTracked)).ToLookup(pod => JobPods.IndexOf(pod.Value));
        for (int index = 0; index < job.Spec.Completions && missing > 0; index++)
        {
            if (taken.Contains(index) || progress.Completed.Contains(index) || progress.FailedIndexes.Contains(index)) continue;
            missing--;
            if (job.Spec.BackoffLimitPerIndex is not null && IsDelayed([.. earlier[index]], plan)) continue;
            if (!pods.Create(JobPods.Template(job, index, earlier[index].MaxBy(pod => pod.CreatedAt)?.Value))) return;
        }
    }

    /// <summary>True while the next pod must wait. The pause doubles after each failure in a row.</summary>
    private static bool IsDelayed(List<Stored<Pod>> ended, PlanBuilder plan)
    {
        Time lastSuccess = ended.Where(pod => pod.Value.Status.Phase == PodPhase.Succeeded)
            .Select(pod => JobPods.EndedAt(pod.Value)).DefaultIfEmpty().Max();
        var failures = ended.Where(pod => pod.Value.Status.Phase == PodPhase.Failed && JobPods.EndedAt(pod.Value) > lastSuccess)
            // A shutdown would otherwise double the pause for each pod of its node.
            .Where(pod => pod.Value.Status.Reason != NodeShutdown.PodReason).ToArray();
        if (failures.MaxBy(pod => JobPods.EndedAt(pod.Value)) is not { } last) return false;
        long delay = Math.Min(LongestDelaySeconds, (long)FirstDelaySeconds << Math.Min(failures.Length - 1, 10));
        // A timer rounds up by a second.
        return !plan.Timers.HasWaited(last, JobPods.EndedAt(last.Value), delay - 1);
    }

    /// <summary>
    /// Deletes pods without their finalizer, so that their end is neither a success nor a failure. False
    /// if one remains.
    /// </summary>
    private static bool Stop(OwnedPods pods, IEnumerable<Stored<Pod>> surplus) =>
        surplus.All(pod => pods.Delete(pod, JobPods.Untracked(pod.Value)));

    private static int Restarts(Job job, OwnedPods pods) => job.Spec.Template.Spec.RestartPolicy != RestartPolicy.OnFailure ? 0
        : pods.Living.Sum(pod => pod.Value.Status.InitContainerStatuses.Concat(pod.Value.Status.ContainerStatuses)
            .Sum(container => container.RestartCount));
}
