namespace Hive.Diagnoses;

/// <summary>
/// Judges the cluster as an undo would leave it, and withdraws an undo that would not mend. It runs no
/// container, so for a failure inside a program it only checks that the pods would be replaced and could start.
/// </summary>
internal static class UndoPlan
{
    /// <summary>The rules that decide by objects alone. The others read a status, which a plan does not change.</summary>
    private static readonly HashSet<string> Decided =
    [
        "missing-reference", "missing-key", "missing-claim", "missing-service-account", "node-missing", "selector", "scaled-to-zero",
        "target-port", "network-policy", "autoscaler-target", "cannot-restart", "suspended",
    ];

    public static Blame Check(Inquiry past, Blame blame)
    {
        (ClusterView cluster, Trouble trouble) = (past.Cluster, past.Trouble);
        if (blame.Entry is not { } entry || trouble.Subject.Namespace.Length == 0) return blame;
        NamespaceView now = cluster.In(trouble.Subject.Namespace);
        bool isRefusal = trouble.Finding.Rule is "quota" or "limit-range" or "pod-security";
        bool isProven = isRefusal ? IsRefused(now, trouble) : IsDecided(trouble) && !AwaitsNewPods(now, trouble, entry.Subject);
        if (!isProven && Repairs.IsFresh(past, entry)) return Repairs.Awaited(blame, cluster, isGone: isRefusal);
        if (blame.Undo is not { } undo) return blame;
        if (trouble.Symptom is { Finding: { Rule: "route-fails", Began: { } began } } route && entry.Time - began > DiagnosisLimits.Grace)
        {
            return blame.With([$"an undo would not mend it: calls of {route.Subject} failed before this change"]) with { Undo = null };
        }
        if (cluster.Before(entry) is not { } restored) return blame;
        if (DropsClaims(cluster.Find(undo.Target), restored))
        {
            return blame.With(["an undo would delete claims, because whenScaled is Delete"]) with { Undo = null };
        }
        if (FindLostKey(now, cluster.Find(undo.Target), restored) is { } lost) return blame.With([lost]) with { Undo = null };
        NamespaceView after = now.With(restored);
        bool staysRefused = isRefusal && IsRefused(after, trouble);
        if (staysRefused && !isProven) return Repairs.Awaited(blame, cluster, isGone: true);
        string? obstacle = staysRefused ? "its pods would still be refused"
            : Remaining(now, after, trouble, undo) ?? ObstacleToStart(after, trouble, restored);
        if (obstacle is not null) return blame.With([$"an undo would not mend it: {obstacle}"]) with { Undo = null };
        return FurtherStep(now, trouble, entry) is { } step
            ? blame with { Undo = null, Remedy = $"The undo needs a second step: {undo.Command} && {step}" }
            : blame;
    }

    private static bool DropsClaims(HiveObject? present, HiveObject restored) =>
        (present, restored) is (StatefulSet { Spec: var now }, StatefulSet { Spec: var then })
        && then is { PersistentVolumeClaimRetentionPolicy.WhenScaled: "Delete", VolumeClaimTemplates.Count: > 0 }
        && then.Replicas < now.Replicas;

    /// <summary>Tells of a key that a workload needs, and that an undo would remove. Returns null if there is none.</summary>
    private static string? FindLostKey(NamespaceView space, HiveObject? present, HiveObject restored)
    {
        if (present is not (ConfigMap or Secret) || restored.Metadata.Annotations.ContainsKey(IObjectSource.Undecodable)) return null;
        HashSet<string> lost = [.. References.KeysOf(present).Except(References.KeysOf(restored))];
        if (lost.Count == 0) return null;
        ObjectName name = space.Cluster.NameOf(present);
        IEnumerable<string> losses =
            from workload in space.Makers.With(StringMap.Empty)
            where workload is not { Object: Job, Wanted: 0 }
            from used in space.Budget.Each(References.Of(workload.Template.Spec))
            where !used.IsOptional && lost.Contains(used.Key) && used.NameIn(space.Name) == name
            select $"an undo would remove the key {used.Key}, which {space.SubjectOf(workload)} needs";
        return losses.FirstOrDefault();
    }

    private static bool IsDecided(Trouble trouble) =>
        Decided.Contains(trouble.Finding.Rule) || trouble.Finding.Rule.StartsWith("ingress-", StringComparison.Ordinal);

    /// <summary>These rules read pods, so they see the change of a workload only after it has replaced them.</summary>
    private static bool AwaitsNewPods(NamespaceView space, Trouble trouble, ObjectName? changed) =>
        trouble.Finding.Rule is "target-port" or "network-policy" && changed is not null && WorkloadIn(space, changed) is not null;

    private static Workload? WorkloadIn(NamespaceView space, ObjectName name) =>
        space.Cluster.Find(name) is { } found ? Workload.Of(found) : null;

    private static bool IsRefused(NamespaceView space, Trouble trouble) =>
        WorkloadIn(space, trouble.Subject) is { } workload and ({ Wanted: > 0 } or { Object: CronJob })
        && PodAdmission.Refusal(space, workload, workload.Template.Spec) is not null;

    /// <summary>Runs the trouble's rule again. Returns the cause if the trouble stays, or if another one takes its place.</summary>
    private static string? Remaining(NamespaceView now, NamespaceView after, Trouble trouble, Undo undo)
    {
        if (!IsDecided(trouble) || trouble.FoundBy is not { } rule) return null;
        if (rule == PodTroubles.Examine)
        {
            Pod pod = trouble.Pods[0];
            if (undo.Target == trouble.Subject) pod = pod with { Spec = WorkloadIn(after, undo.Target)?.Template.Spec ?? pod.Spec };
            Finding? next = PodTroubles.Explain(new PodCase(after, pod));
            bool stays = next?.Rule == trouble.Finding.Rule && (next.Key == trouble.Finding.Key || undo.Target == trouble.Subject);
            return stays ? next!.Cause : null;
        }
        if (AwaitsNewPods(after, trouble, undo.Target)) return null;
        Trouble[] left = [.. Examination.About(after, trouble.Subject, rule).Where(IsDecided)];
        if (left.Length == 0) return null;
        HashSet<string> others = [.. Examination.About(now, trouble.Subject, rule).Select(one => one.Id).Where(id => id != trouble.Id)];
        return left.FirstOrDefault(one => one.Id == trouble.Id || (one.IsFailure && !others.Contains(one.Id)))?.Finding.Cause;
    }

    /// <summary>While old pods still serve, an undo needs no new ones.</summary>
    private static string? ObstacleToStart(NamespaceView after, Trouble trouble, HiveObject restored)
    {
        if (!trouble.IsFailure || Workload.Of(restored) is not { } workload) return null;
        IEnumerable<string> lacking = References.Of(workload.Template.Spec)
            .Where(used => !used.IsOptional && after.Cluster.Lacks(used.Kind, after.Name, used.Name))
            .Select(used => $"{used.Kind.Kind} {used.Name} does not exist");
        return lacking.FirstOrDefault();
    }

    /// <summary>The command that replaces what the undo would leave in place. Null if controllers do all the rest.</summary>
    private static ShellCommand? FurtherStep(NamespaceView space, Trouble trouble, TimelineEntry entry)
    {
        bool isOfTemplate = entry.Changes.Any(change => Fields.Has(change, "template"));
        switch (space.Cluster.Find(entry.Subject!))
        {
            case StatefulSet set when isOfTemplate:
                return DeletionOfStuckPod(space, set);
            case CronJob { Status.Active: [var job, ..] } cron when isOfTemplate && trouble.Finding.Rule != "job-failed":
                bool endsAnyway = cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Replace || !trouble.IsFailure;
                return endsAnyway ? null : ShellCommand.Of($"hive delete -n {space.Name} job/{job.Name}");
            case ConfigMap or Secret when trouble.Finding.IsSymptom || trouble.Finding.Rule == "readiness-probe":
                ObjectName? reader = new Surroundings(space, trouble).Names.FirstOrDefault(name => HasRead(space, name, entry));
                if (reader is null) return null;
                ShellCommand? deletion = space.Cluster.Find(reader) is StatefulSet ordered ? DeletionOfStuckPod(space, ordered) : null;
                return deletion ?? ShellCommand.Of($"hive restart {Undo.WordsOf(reader)}");
            case PushedImage when trouble.Workload is { Object: Deployment or DaemonSet or StatefulSet } user:
                ShellCommand? unsticking = user.Object is StatefulSet stuck ? DeletionOfStuckPod(space, stuck) : null;
                bool restartsAnyway = trouble.Finding.Rule is "crash" or "init-crash" or "cannot-start";
                return restartsAnyway ? null : unsticking ?? ShellCommand.Of($"hive restart {Undo.WordsOf(trouble.Subject)}");
            default:
                return null;
        }
    }

    private static ShellCommand? DeletionOfStuckPod(NamespaceView space, StatefulSet set)
    {
        Pod? stuck = space.PodsOf(Workload.Of(set)!).FirstOrDefault(pod => Stays(set, pod));
        return stuck is null ? null : ShellCommand.Of($"hive delete -n {space.Name} pod/{stuck.Name}");
    }

    /// <summary>An ordered set replaces the unready pod of an unfinished update, but waits for one whose update had finished.</summary>
    private static bool Stays(StatefulSet set, Pod pod) => set.Spec.UpdateStrategy.Type == "OnDelete"
        ? Workload.VersionOf(pod) == set.Status.UpdateRevision
        : set.Spec.PodManagementPolicy != "Parallel" && PodStates.IsAwaited(pod) && Workload.VersionOf(pod) == set.Status.CurrentRevision;

    /// <summary>True for a workload with a pod that has started since the change, and has its values in variables.</summary>
    private static bool HasRead(NamespaceView space, ObjectName name, TimelineEntry entry) =>
        name.Group == "apps" && WorkloadIn(space, name) is { } workload
        && References.Of(workload.Template.Spec).Any(used => used.IsVariable && used.NameIn(space.Name) == entry.Subject)
        && space.PodsOf(workload).Any(pod => pod.Metadata.CreationTimestamp >= Time.From(entry.Time));
}
