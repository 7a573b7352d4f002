using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Computes the status of a job, and reads earlier decisions from it.</summary>
internal static class JobStatusRules
{
    /// <summary>The time at which the job ended. Null while it is running.</summary>
    public static Time? FinishedAt(Job job)
    {
        foreach (var condition in job.Status.Conditions)
        {
            if (condition is { Type: JobConditionType.Complete or JobConditionType.Failed, Status: ConditionStatus.True })
            {
                return condition.LastTransitionTime ?? default(Time);
            }
        }
        return null;
    }

    /// <summary>An outcome that was already decided while the last pods are still stopping.</summary>
    public static (string Type, string Reason, string Message)? Decided(Job job)
    {
        foreach (var condition in job.Status.Conditions)
        {
            if (condition is { Type: JobConditionType.FailureTarget, Status: ConditionStatus.True })
            {
                return (JobConditionType.Failed, condition.Reason, condition.Message);
            }
            if (condition is { Type: JobConditionType.SuccessCriteriaMet, Status: ConditionStatus.True })
            {
                return (JobConditionType.Complete, condition.Reason, condition.Message);
            }
        }
        return null;
    }

    /// <summary>Sets the start time. The time while a job is suspended does not count.</summary>
    public static JobStatus Started(Job job, Stamp now, PlanBuilder plan)
    {
        bool isSuspended = job.Spec.Suspend == true;
        bool wasSuspended = job.Status.Conditions.Find(JobConditionType.Suspended)?.Status == ConditionStatus.True;
        bool starts = !isSuspended && (wasSuspended || job.Status.StartTime is null);
        var status = starts ? job.Status with { StartTime = now.Wall.ToTime() } : job.Status;
        if (isSuspended == wasSuspended) return status;
        return With(status, JobConditionType.Suspended, isSuspended,
            isSuspended ? "JobSuspended" : "JobResumed", isSuspended ? "Job suspended" : "Job resumed", plan.Time);
    }

    public static bool IsOverdue(Stored<Job> job, JobStatus status, PlanBuilder plan) =>
        job.Value.Spec is { Suspend: not true, ActiveDeadlineSeconds: { } seconds } && status.StartTime is { } start
        && plan.Timers.HasExpired(job.Value.Status.StartTime == start ? job : null, start, seconds);

    public static JobStatus WithPods(JobStatus status, OwnedPods pods) => status with
    {
        Active = pods.Living.Count + pods.Created.Count,
        Ready = pods.Living.Count(pod => PodStatuses.IsReady(pod.Value)),
        Terminating = pods.Stopping.Count(pod => !JobPods.HasEnded(pod)),
    };

    public static JobStatus Of(
        Job job, JobStatus status, OwnedPods pods, JobProgress progress, (string Type, string Reason, string Message)? outcome, Time time)
    {
        status = WithPods(status, pods) with
        {
            Succeeded = progress.Succeeded,
            Failed = progress.Failed,
            CompletedIndexes = progress.IsIndexed ? IndexSet.Format(progress.Completed) : "",
            FailedIndexes = job.Spec.BackoffLimitPerIndex is null ? null : IndexSet.Format(progress.FailedIndexes),
            UncountedTerminatedPods = status.UncountedTerminatedPods ?? new UncountedTerminatedPods(),
        };
        if (outcome is not var (type, reason, message)) return status;
        bool isComplete = type == JobConditionType.Complete;
        status = With(status, isComplete ? JobConditionType.SuccessCriteriaMet : JobConditionType.FailureTarget,
            true, reason, message, time);
        // A job does not end while one of its pods is running or uncounted.
        if (status.Active + status.Terminating > 0 || progress.IsPartial) return status;
        return With(status, type, true, reason, message, time) with { CompletionTime = isComplete ? time : null };
    }

    /// <summary>The first reason for a status stays.</summary>
    private static JobStatus With(JobStatus status, string type, bool holds, string reason, string message, Time time)
    {
        string value = Conditions.StatusOf(holds);
        if (status.Conditions.Find(type)?.Status == value) return status;
        var next = new JobCondition { Type = type, Status = value, Reason = reason, Message = message, LastProbeTime = time };
        return status with { Conditions = status.Conditions.With(next, time) };
    }
}
