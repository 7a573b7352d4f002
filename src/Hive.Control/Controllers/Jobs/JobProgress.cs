using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>The progress of a job, including the pods that have ended since its status was written.</summary>
internal sealed class JobProgress
{
    private readonly Job _job;

    /// <summary>Pods that have ended or are stopping, and keep their finalizer for now.</summary>
    private readonly List<Stored<Pod>> _uncounted = [];

    private JobProgress(Job job)
    {
        _job = job;
        Failed = job.Status.Failed;
        int completions = job.Spec.Completions ?? 0;
        Completed = IndexSet.Parse(job.Status.CompletedIndexes, completions);
        FailedIndexes = IndexSet.Parse(job.Status.FailedIndexes, completions);
        Succeeded = IsIndexed ? Completed.Count : job.Status.Succeeded;
    }

    public int Succeeded { get; private set; }
    public int Failed { get; private set; }

    /// <summary>The indexes that have succeeded, for an indexed job.</summary>
    public SortedSet<int> Completed { get; }

    /// <summary>The indexes that have failed for ever, if failures are counted for each index.</summary>
    public SortedSet<int> FailedIndexes { get; }

    /// <summary>True if a rule of the failure policy ends the job.</summary>
    public bool FailsByPolicy { get; private set; }

    /// <summary>True if some ended pods did not fit in the plan. One of them may have failed.</summary>
    public bool IsPartial { get; private set; }

    public bool IsIndexed => _job.Spec.CompletionMode == CompletionMode.Indexed;

    /// <summary>
    /// Counts the pods that have ended, and removes their finalizers. A deleted pod has failed at once,
    /// unless the job waits for its end. Otherwise a clean exit after an eviction would complete the job.
    /// As in Kubernetes, the newest pod of an index with its own limit counts only once it has a successor.
    /// </summary>
    /// <param name="getsSuccessors">False in a namespace that is being deleted, which would wait for such a pod for ever.</param>
    public static JobProgress Count(Job job, OwnedPods pods, PlanBuilder plan, bool getsSuccessors)
    {
        var progress = new JobProgress(job);
        bool waitsForEnd = job.Spec.PodReplacementPolicy == PodReplacementPolicy.Failed;
        HashSet<Stored<Pod>> newest = job.Spec.BackoffLimitPerIndex is null || !getsSuccessors ? [] : NewestOfIndexes(pods);
        foreach (var pod in pods.Finished.Concat(pods.Stopping).Where(JobPods.IsTracked))
        {
            // Only the newest pod of an index knows the number of its failures, so it stays until it has a successor.
            bool stays = (waitsForEnd && !JobPods.HasEnded(pod)) || (newest.Contains(pod) && progress.IsRetried(pod.Value));
            if (stays) progress._uncounted.Add(pod);
            else if (progress.TryUntrack(plan, pod)) progress.Add(pod.Value);
        }
        return progress;
    }

    /// <summary>Stops the pods of a job whose outcome is decided. They count as failed if the job has failed.</summary>
    public void StopAll(OwnedPods pods, PlanBuilder plan, bool isFailure)
    {
        foreach (var pod in _uncounted)
        {
            if (TryUntrack(plan, pod) && (isFailure || JobPods.HasEnded(pod))) Add(pod.Value);
        }
        foreach (var pod in DeletionOrder.Sort(pods.Living))
        {
            if (!pods.Delete(pod, JobPods.Untracked(pod.Value))) return;
            if (isFailure && JobPods.IsTracked(pod)) Failed++;
        }
    }

    /// <summary>
    /// The outcome of the job, with the type of the resulting condition. Null while it is running.
    /// </summary>
    public (string Type, string Reason, string Message)? Outcome(int active, int restarts, bool isOverdue)
    {
        var spec = _job.Spec;
        if (FailsByPolicy) return (JobConditionType.Failed, "PodFailurePolicy", "A pod failed in a way that ends the job");
        if (isOverdue) return (JobConditionType.Failed, "DeadlineExceeded", "Job was active longer than specified deadline");
        int limit = spec.BackoffLimit ?? 6;
        if (Failed > limit || (restarts > 0 && restarts >= limit))
        {
            return (JobConditionType.Failed, "BackoffLimitExceeded", "Job has reached the specified backoff limit");
        }
        if (spec.MaxFailedIndexes is { } most && FailedIndexes.Count > most)
        {
            return (JobConditionType.Failed, "MaxFailedIndexesExceeded", "Job has exceeded the specified maximal number of failed indexes");
        }
        if (FailedIndexes.Count > 0 && Completed.Count + FailedIndexes.Count >= spec.Completions)
        {
            return (JobConditionType.Failed, "FailedIndexes", "Job has failed indexes");
        }
        if (IsPartial) return null;
        if (IsIndexed && spec.SuccessPolicy?.Rules.Any(IsMet) == true)
        {
            return (JobConditionType.Complete, "SuccessPolicy", "Matched rules of the success policy");
        }
        bool isDone = spec.Completions is { } completions ? Succeeded >= completions : Succeeded > 0 && active == 0;
        return isDone ? (JobConditionType.Complete, "CompletionsReached", "Reached expected number of succeeded pods") : null;
    }

    /// <summary>The number of pods that should be running.</summary>
    public int Wanted(int active)
    {
        int parallelism = _job.Spec.Parallelism ?? 1;
        if (_job.Spec.Completions is { } completions)
        {
            return Math.Min(parallelism, completions - (IsIndexed ? Completed.Count + FailedIndexes.Count : Succeeded));
        }
        // After the first success, no further pod is started. The job ends when the running pods have ended.
        return Succeeded > 0 ? Math.Min(active, parallelism) : parallelism;
    }

    private static HashSet<Stored<Pod>> NewestOfIndexes(OwnedPods pods) =>
    [
        .. pods.Living.Concat(pods.Stopping).Concat(pods.Finished)
            .GroupBy(pod => JobPods.IndexOf(pod.Value), (_, ofIndex) => ofIndex.MaxBy(pod => pod.CreatedAt)!),
    ];

    private bool TryUntrack(PlanBuilder plan, Stored<Pod> pod)
    {
        if (!plan.HasRoomOrLooksAgain())
        {
            IsPartial = true;
            return false;
        }
        JobPods.Untrack(plan, pod);
        return true;
    }

    /// <summary>True if the index of this ended or deleted pod gets another pod.</summary>
    private bool IsRetried(Pod pod)
    {
        int index = JobPods.IndexOf(pod);
        bool isOpen = index >= 0 && index < _job.Spec.Completions && !Completed.Contains(index) && !FailedIndexes.Contains(index);
        if (!isOpen || pod.Status.Phase == PodPhase.Succeeded) return false;
        string action = JobFailureRules.ActionFor(_job, pod);
        return action == PodFailurePolicyAction.Ignore
            || (action == PodFailurePolicyAction.Count && JobPods.EarlierFailures(pod) < _job.Spec.BackoffLimitPerIndex);
    }

    private void Add(Pod pod)
    {
        int index = IsIndexed ? JobPods.IndexOf(pod) : -1;
        if (pod.Status.Phase == PodPhase.Succeeded)
        {
            if (!IsIndexed) Succeeded++;
            else if (index >= 0 && index < _job.Spec.Completions && Completed.Add(index)) Succeeded = Completed.Count;
            return;
        }
        string action = JobFailureRules.ActionFor(_job, pod);
        if (action == PodFailurePolicyAction.Ignore) return;
        Failed++;
        FailsByPolicy |= action == PodFailurePolicyAction.FailJob;
        bool givesUp = action == PodFailurePolicyAction.FailIndex || JobPods.EarlierFailures(pod) >= _job.Spec.BackoffLimitPerIndex;
        if (index >= 0 && givesUp && !Completed.Contains(index)) FailedIndexes.Add(index);
    }

    private bool IsMet(SuccessPolicyRule rule)
    {
        var wanted = rule.SucceededIndexes is null ? null : IndexSet.Parse(rule.SucceededIndexes, _job.Spec.Completions ?? 0);
        int succeeded = wanted is null ? Completed.Count : wanted.Count(Completed.Contains);
        return succeeded >= (rule.SucceededCount ?? wanted?.Count ?? int.MaxValue);
    }
}
