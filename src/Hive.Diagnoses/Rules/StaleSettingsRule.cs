namespace Hive.Diagnoses;

/// <summary>A ConfigMap or Secret has changed since a container read it. Variables and files by subPath arrive only at a start.</summary>
internal static class StaleSettingsRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        // A plan names the readers itself.
        if (space.Cluster.IsPlan) yield break;
        foreach (Workload workload in space.EachWorkload())
        {
            if (workload is not { Object: Deployment or StatefulSet or DaemonSet, IsRolledOut: true }) continue;
            if (OldestStart(space, workload) is not { } started) continue;
            foreach (var uses in space.Budget.Each(ReadOnce(workload.Template.Spec)).GroupBy(used => used.NameIn(space.Name)))
            {
                if (MayHaveChanged(space, uses.Key, started)) yield return Of(space, workload, uses, started);
            }
        }
    }

    private static Time? OldestStart(NamespaceView space, Workload workload) => space.ReadyPodsOf(workload)
        .Where(pod => pod.Metadata.DeletionTimestamp is null)
        .SelectMany(pod => pod.Status.ContainerStatuses).Min(status => status.State.Running?.StartedAt);

    private static IEnumerable<Reference> ReadOnce(PodSpec spec)
    {
        HashSet<string> pinned = [.. spec.Containers.SelectMany(one => one.VolumeMounts)
            .Where(mount => mount.SubPath.Length + mount.SubPathExpr.Length > 0).Select(mount => $"volume {mount.Name}")];
        return References.Of(spec with { InitContainers = [] }).Where(used => used.IsVariable || pinned.Contains(used.Use));
    }

    /// <summary>The times of its writers spare a search in the timeline for each healthy workload.</summary>
    private static bool MayHaveChanged(NamespaceView space, ObjectName name, Time started)
    {
        if (!space.Cluster.MayRead(name)) return false;
        Time? written = space.Cluster.Find(name)?.Metadata.ManagedFields.Max(writer => writer.Time);
        return written > started && space.Cluster.Age(written) >= DiagnosisLimits.Grace;
    }

    private static Trouble Of(NamespaceView space, Workload workload, IGrouping<ObjectName, Reference> uses, Time started)
    {
        ObjectName subject = space.SubjectOf(workload);
        string way = uses.Any(used => used.IsVariable) ? "as variables" : "through a subPath";
        var finding = new Finding("stale-settings", $"{uses.Key} has changed, and the pods read it {way}, only at their start",
            $"Restart them: {ShellCommand.Of($"hive restart {Undo.WordsOf(subject)}")}")
        {
            Key = $"{uses.Key}",
            Severity = Severity.Warning,
            NeedsChange = true,
            Fades = true,
            Blame = past => FindChange(past, uses, started),
        };
        return new Trouble(subject, "its pods are older than their settings", finding) { Affected = [uses.Key] };
    }

    /// <summary>The change is wanted, so it gets no undo.</summary>
    private static Blame FindChange(Inquiry past, IGrouping<ObjectName, Reference> uses, Time started)
    {
        bool IsRead(FieldChange change) => past.Cluster.Budget.Each(uses).Any(used => used.Reads(change));

        Suspect[] changes = [.. past.Changes(uses.Key, IsRead).Where(one => Time.From(one.Entry.Time) > started)];
        if (changes is not [var last, ..]) return Blame.Nobody;
        bool isTakenBack = past.Cluster.Before(changes[^1].Entry) is { } read && past.Cluster.Find(uses.Key) is { } now
            && !FieldChanges.OfObject(HiveJson.ToNode(read), HiveJson.ToNode(now), past.Cluster.Budget).Any(IsRead);
        return isTakenBack ? Blame.Nobody : Blame.Nobody with { Since = past.Newest(last).Since };
    }
}
