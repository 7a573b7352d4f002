namespace Hive.Diagnoses;

/// <summary>A Job has failed, or its pods keep failing. Of a CronJob, only the last Job that has a result counts.</summary>
internal static class FailedJobRule
{
    public static JobCondition? Failure(Job job) =>
        job.Status.Conditions.FirstOrDefault(one => one is { Type: "Failed", Status: ConditionStatus.True });

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (var runs in space.All<Job>()
            .Where(job => job.Metadata.DeletionTimestamp is null && (Fails(job) || job.Status.Succeeded > 0))
            .GroupBy(job => (space.ParentOf(job) ?? job).Metadata.Uid))
        {
            Job job = runs.MaxBy(one => one.Metadata.CreationTimestamp)!;
            if (!Fails(job) || space.Found.Any(trouble => trouble.Workload?.Uid == job.Metadata.Uid)) continue;
            Workload workload = Workload.Of(job)!;
            Pod[] pods = [.. space.PodsOf(workload).Where(pod => pod.Status.Phase == PodPhase.Failed)
                .OrderByDescending(pod => pod.Metadata.CreationTimestamp)];
            JobCondition? failure = Failure(job);
            Finding? ofPod = pods.Length == 0 || failure?.Reason == "DeadlineExceeded"
                ? null
                : PodTroubles.Explain(new PodCase(space, pods[0]));
            string told = Words.Quote(failure?.Message ?? $"{job.Status.Failed} pods have failed");
            HiveObject owner = space.ParentOf(job) ?? job;
            var finding = new Finding("job-failed", ofPod?.Cause ?? told, ofPod?.Remedy ?? "Correct the Job, and create it again.")
            {
                Evidence = ofPod is null ? [] : [told, .. ofPod.Evidence],
                Blame = past => (owner is CronJob ? ChangedBetweenRuns(past, job, runs) : past.Newest(past.Created(past.Trouble.Subject)))
                    .With(past.LastLines(pods)),
            };
            string summary = failure is null ? "keeps failing" : $"failed {Words.Span(space.Cluster.Age(failure.LastTransitionTime))} ago";
            yield return new Trouble(space.Cluster.NameOf(owner), owner is CronJob ? $"its last Job {summary}" : summary, finding)
            {
                Pods = pods,
                Workload = workload,
                Affected = [space.Cluster.NameOf(job)],
            };
        }
    }

    private static bool Fails(Job job) => Failure(job) is not null || job.Status is { Failed: >= 2, Succeeded: 0, CompletionTime: null };

    /// <summary>The first change of the pods' template between the last run that succeeded and the next one.</summary>
    private static Blame ChangedBetweenRuns(Inquiry past, Job failed, IEnumerable<Job> runs)
    {
        if (runs.Where(job => !Fails(job)).MaxBy(job => job.Metadata.CreationTimestamp) is not { } good) return Blame.Nobody;
        if (FieldChanges.Between(HiveJson.ToNode(good.Spec.Template.Spec), HiveJson.ToNode(failed.Spec.Template.Spec)).Count == 0)
        {
            return Blame.Nobody;
        }
        return past.Newest(past.Changes(past.Trouble.Subject, change => Fields.Touches(change, ".spec.jobTemplate.spec.template.spec"))
            .LastOrDefault(one => Time.From(one.Entry.Time) >= good.Metadata.CreationTimestamp));
    }
}
