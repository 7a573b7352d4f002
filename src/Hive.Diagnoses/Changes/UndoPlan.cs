namespace Hive.Diagnoses;

/// <summary>
/// Judges the cluster as an undo would leave it, and withdraws an undo that would not mend. It runs no
/// container, so for a failure inside a program it only checks that the pods would be replaced and could start.
/// </summary>
internal static class UndoPlan
{
    private const string PartlyHidden = "that change also wrote objects that you may not read; the cause may lie there, and they stay";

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
        if (!isProven && Repairs.IsFresh(past, entry)) return Repairs.Awaited(blame, past, isGone: isRefusal);
        bool isPartlyHidden = past.IsPartlyHidden(entry);
        if (isPartlyHidden) blame = blame with { Evidence = [.. blame.Evidence, PartlyHidden] };
        Change? whole = isPartlyHidden ? null : FindWholeChange(past, blame, entry);
        if (whole is not null) blame = Widen(past, blame, whole);
        if (blame.Undo is not { } undo) return blame;
        if (trouble.Symptom is { Finding: { Rule: "route-fails", Began: { } began } } route && entry.Time - began > DiagnosisLimits.Grace)
        {
            return Withdraw(blame, $"an undo would not mend it: calls of {route.Subject} failed before this change");
        }
        HiveObject[] restored = [.. ListRestored(past, whole, entry)];
        if (restored.Length == 0) return blame;
        if (restored.Any(one => DropsClaims(cluster.Find(cluster.NameOf(one)), one)))
        {
            return Withdraw(blame, "an undo would delete claims, because whenScaled is Delete");
        }
        NamespaceView after = restored.Aggregate(now, (state, one) => state.With(one));
        HashSet<ObjectName> deleted = whole is null ? [] : [.. NamesOf(past.PlanUndo(whole), UndoStep.Delete)];
        string? lost = restored.Select(one => FindLostKey(after, cluster.Find(cluster.NameOf(one)), one, deleted)).OfType<string>()
            .FirstOrDefault();
        if (lost is not null) return Withdraw(blame, lost);

        // The planned state still has the objects that the undo deletes, so the rules cannot judge it.
        bool isJudged = deleted.All(name => HelmRecord.Of(name) is not null);
        bool staysRefused = isJudged && isRefusal && IsRefused(after, trouble);
        if (staysRefused && !isProven) return Repairs.Awaited(blame, past, isGone: true);
        ObjectName target = restored.Select(cluster.NameOf).FirstOrDefault(name => name == trouble.Subject) ?? undo.Target;
        string? obstacle = staysRefused ? "its pods would still be refused" : isJudged ? Remaining(now, after, trouble, target) : null;
        obstacle ??= restored.Select(one => ObstacleToStart(after, trouble, one)).OfType<string>().FirstOrDefault();
        if (obstacle is not null) return Withdraw(blame, $"an undo would not mend it: {obstacle}");
        ShellCommand[] further = [.. whole is null ? ListRestartCommands(past, entry) : []];
        if (FurtherStep(now, trouble, entry) is { } step) further = [.. further, step];
        return further.Length == 0
            ? blame
            : blame with { Undo = null, Remedy = $"The undo needs a second step: {undo.Command} && {string.Join(" && ", further)}" };
    }

    /// <summary>An ordered set replaces the unready pod of an unfinished update, but waits for one whose update had finished.</summary>
    public static Pod? FindStuckPod(NamespaceView space, StatefulSet set) =>
        space.PodsOf(Workload.Of(set)!).FirstOrDefault(pod => Stays(set, pod));

    /// <summary>Finds the change that must go back as a whole. Returns null if the undo of the one write is enough.</summary>
    private static Change? FindWholeChange(Inquiry past, Blame blame, TimelineEntry entry)
    {
        bool isWithdrawn = entry.Undo is not null && blame.Undo is null;
        if (isWithdrawn || past.FindChange(entry) is not { HasUndo: true } change) return null;

        // The deletion of the failing object mends nothing, unless the undo brings back the object that it has replaced.
        bool isOwnCreation = entry.Type == EntryType.Created && entry.Subject == past.Trouble.Subject;
        if (isOwnCreation && !change.HasReplaced(entry.Subject!)) return null;

        // Writes that only their time links may be unrelated. They go back together only if several are suspects.
        bool isOneCommand = change.Size > 1 && (blame.HasRivals || !change.IsGroupedByTime);
        bool mayNeedRestart = MayNeedRestart(past, entry);
        if (!isOneCommand && !(mayNeedRestart && change.Size == 1)) return null;
        IReadOnlyList<UndoStep> steps = past.PlanUndo(change).Steps;
        bool isPlainRollback = steps is [{ Action: UndoStep.Restore }];
        return !isPlainRollback && steps.Any(step => step.Subject == entry.Subject) ? change : null;
    }

    /// <summary>Blames the whole command in place of one of its writes.</summary>
    private static Blame Widen(Inquiry past, Blame blame, Change change)
    {
        TimelineEntry entry = blame.Entry!;
        ChangePlan plan = past.PlanUndo(change);
        IEnumerable<ObjectName> objects = plan.Steps.Where(step => step.Action != UndoStep.Restart).Select(step => step.Subject);
        string[] others = [.. objects.Where(name => name != entry.Subject && HelmRecord.Of(name) is null).Select(name => $"{name}")];
        IEnumerable<string> caveats = plan.Notes.Where(note => note.StartsWith(Diagnosis.AlsoUndone, StringComparison.Ordinal));
        if (others.Length > 0) caveats = caveats.Prepend($"{Diagnosis.AlsoUndone} the rest of that change: {Words.List(others)}");
        string since = change.Size == 1 ? blame.Since!.Text : ChangeText.Of(change, entry, blame.HasRivals ? null : blame.Since!.Text);
        TimelineEntry target = entry.Undo is null ? change.Objects.First(one => !one.IsCreated).First : entry;
        return blame with
        {
            Since = blame.Since! with { Text = since },
            Undo = target.Undo! with { Change = change.Number },
            Evidence = [.. blame.Evidence.Union(caveats.Take(DiagnosisLimits.Names))],
        };
    }

    private static Blame Withdraw(Blame blame, string reason) => blame with
    {
        Undo = null,
        Evidence = [reason, .. blame.Evidence.Where(line => !line.StartsWith(Diagnosis.AlsoUndone, StringComparison.Ordinal))],
    };

    private static IEnumerable<ObjectName> NamesOf(ChangePlan plan, string action) =>
        plan.Steps.Where(step => step.Action == action).Select(step => step.Subject);

    /// <summary>The earlier versions that the undo writes, as far as they are known and concern the trouble's namespace.</summary>
    private static IEnumerable<HiveObject> ListRestored(Inquiry past, Change? whole, TimelineEntry entry)
    {
        if (whole is null) return past.Cluster.Before(entry) is { } earlier ? [earlier] : [];
        IEnumerable<ChangedObject> near = whole.Objects.IntersectBy(NamesOf(past.PlanUndo(whole), UndoStep.Restore), one => one.Name)
            .Where(one => one.Name.Namespace.Length == 0 || one.Name.Namespace == past.Trouble.Subject.Namespace)
            .Where(one => HelmRecord.Of(one.Name) is null);
        return near.Take(DiagnosisLimits.Entries).Select(one => past.Cluster.Before(one.First)).OfType<HiveObject>();
    }

    /// <summary>True if pods may keep the trouble after a rollback of the write. A crashing container restarts by itself.</summary>
    private static bool MayNeedRestart(Inquiry past, TimelineEntry entry) => entry.Subject!.Resource switch
    {
        "configmaps" or "secrets" => past.Trouble.Finding is { IsSymptom: true } or { Rule: "readiness-probe" },
        "statefulsets" => entry.Changes.Any(change => Fields.Has(change, "template")),
        _ => false,
    };

    /// <summary>The commands for the restarts that must follow the rollback of one write.</summary>
    private static IEnumerable<ShellCommand> ListRestartCommands(Inquiry past, TimelineEntry entry)
    {
        if (!MayNeedRestart(past, entry)) return [];
        return NamesOf(past.PlanUndo(new Change([entry])), UndoStep.Restart).Take(DiagnosisLimits.Names).Select(name =>
            name.Resource == "pods"
                ? ShellCommand.Of($"hive delete {Undo.WordsOf(name)}")
                : ShellCommand.Of($"hive restart {Undo.WordsOf(name)}"));
    }

    private static bool DropsClaims(HiveObject? present, HiveObject restored) =>
        (present, restored) is (StatefulSet { Spec: var now }, StatefulSet { Spec: var then })
        && then is { PersistentVolumeClaimRetentionPolicy.WhenScaled: "Delete", VolumeClaimTemplates.Count: > 0 }
        && then.Replicas < now.Replicas;

    /// <summary>Tells of a key that a workload needs, and that an undo would remove. Returns null if there is none.</summary>
    private static string? FindLostKey(NamespaceView space, HiveObject? present, HiveObject restored, HashSet<ObjectName> deleted)
    {
        if (present is not (ConfigMap or Secret) || restored.Metadata.Annotations.ContainsKey(IObjectSource.Undecodable)) return null;
        HashSet<string> lost = [.. References.KeysOf(present).Except(References.KeysOf(restored))];
        if (lost.Count == 0) return null;
        ObjectName name = space.Cluster.NameOf(present);
        IEnumerable<string> losses =
            from workload in space.Makers.With(StringMap.Empty)
            where workload is not { Object: Job, Wanted: 0 } && !deleted.Contains(space.SubjectOf(workload))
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
    private static string? Remaining(NamespaceView now, NamespaceView after, Trouble trouble, ObjectName target)
    {
        if (!IsDecided(trouble) || trouble.FoundBy is not { } rule) return null;
        if (rule == PodTroubles.Examine)
        {
            Pod pod = trouble.Pods[0];
            if (target == trouble.Subject) pod = pod with { Spec = WorkloadIn(after, target)?.Template.Spec ?? pod.Spec };
            Finding? next = PodTroubles.Explain(new PodCase(after, pod));
            bool stays = next?.Rule == trouble.Finding.Rule && (next.Key == trouble.Finding.Key || target == trouble.Subject);
            return stays ? next!.Cause : null;
        }
        if (AwaitsNewPods(after, trouble, target)) return null;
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
            case CronJob { Status.Active: [var job, ..] } cron when isOfTemplate && trouble.Finding.Rule != "job-failed":
                bool endsAnyway = cron.Spec.ConcurrencyPolicy == ConcurrencyPolicy.Replace || !trouble.IsFailure;
                return endsAnyway ? null : ShellCommand.Of($"hive delete -n {space.Name} job/{job.Name}");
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
        Pod? stuck = FindStuckPod(space, set);
        return stuck is null ? null : ShellCommand.Of($"hive delete -n {space.Name} pod/{stuck.Name}");
    }

    private static bool Stays(StatefulSet set, Pod pod) => set.Spec.UpdateStrategy.Type == "OnDelete"
        ? Workload.VersionOf(pod) == set.Status.UpdateRevision
        : set.Spec.PodManagementPolicy != "Parallel" && PodStates.IsAwaited(pod) && Workload.VersionOf(pod) == set.Status.CurrentRevision;
}
