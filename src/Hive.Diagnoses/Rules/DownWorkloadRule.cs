namespace Hive.Diagnoses;

/// <summary>The symptom of workloads and Jobs: none of their pods is ready, and no rule has said why.</summary>
internal static class DownWorkloadRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        if (space.Cluster.IsPlan || !space.MayList<Pod>()) yield break;
        foreach (Workload workload in space.EachWorkload().Where(one => IsDown(space, one) && !space.Found.HasFailure(one.Uid)))
        {
            Pod[] pods = [.. space.PodsOf(workload).Where(pod => !PodStatuses.HasEnded(pod))];
            Time? made = workload.Object.Metadata.CreationTimestamp, since = DownSince(space, workload, pods) ?? made;
            // A first start may pull a large image, and a Job pauses between its tries.
            bool isNew = workload.Object is Job || (since - made < DiagnosisLimits.Grace && workload.Object.Metadata.Generation <= 1);
            if (space.Cluster.Age(since) < (isNew ? DiagnosisLimits.LongGrace : DiagnosisLimits.Outage)) continue;
            if (isNew && pods.Any(pod => pod.Status.Phase == PodPhase.Running)) continue;
            ObjectName name = space.SubjectOf(workload);
            HiveObject shown = pods.FirstOrDefault() ?? workload.Object;
            var finding = new Finding("no-ready-pod", pods.Length == 0 ? "it has no pod" : "its pods have not become ready",
                $"Look at it: {ShellCommand.Of($"hive describe {Undo.WordsOf(space.Cluster.NameOf(shown))}")}")
            {
                IsSymptom = true,
                Began = since?.ToDateTimeOffset(),
                Evidence = [.. space.EventsOf(shown).Take(1).Select(last => $"last event: {Words.Quote(last.Message)}")],
            };
            string summary = $"0 of {Words.Count(workload.Wanted, "pod")} ready for {Words.Span(space.Cluster.Age(since))}";
            yield return new Trouble(name, summary, finding) { Workload = workload, Pods = pods };
        }
    }

    public static bool IsDown(NamespaceView space, Workload workload) =>
        workload is { Wanted: > 0, Ready: 0 } && !space.ReadyPodsOf(workload).Any();

    /// <summary>Between the end of a pod and the creation of the next one, only the workload's own record tells the time.</summary>
    private static Time? DownSince(NamespaceView space, Workload workload, Pod[] pods)
    {
        if (workload.Object is Deployment deployment && deployment.Status.Conditions.Find("Available") is { } available && pods.Length == 0)
        {
            bool isNoticed = deployment.Status.ObservedGeneration == deployment.Metadata.Generation;
            return isNoticed ? available.LastTransitionTime : Time.From(space.Cluster.Now);
        }
        if (pods.Length > 0) return pods.Max(PodStates.DownSince);
        return space.EventsOf(workload.Object) is [var last, ..] ? last.FirstTimestamp : null;
    }
}
