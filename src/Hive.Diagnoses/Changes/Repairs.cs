namespace Hive.Diagnoses;

/// <summary>Recognizes a change that takes back the one before it.</summary>
internal static class Repairs
{
    /// <summary>True while such a change may still take effect. Making the mistake a second time is no repair.</summary>
    public static bool IsFresh(Inquiry past, TimelineEntry entry)
    {
        ClusterView cluster = past.Cluster;
        if (cluster.Now - entry.Time > DiagnosisLimits.StartGrace || entry.Subject is not { } name) return false;
        bool restricts = name.Resource is "networkpolicies" or "resourcequotas" or "limitranges";
        if (entry.Type == EntryType.Deleted && !restricts) return false;
        if (entry.Type == EntryType.Created && HasMetCreation(past.Trouble, entry)) return false;
        if (entry.Type == EntryType.Changed && HasMetChange(past.Trouble, entry, cluster.Find(name))) return false;
        TimelineEntry[] writes = [.. past.WritesOf(name).TakeWhile(one => entry.Time - one.Time < DiagnosisLimits.Suspicion)
            .Take(DiagnosisLimits.Hints)];
        if (writes.Length < 2 || writes[0].Revision != entry.Revision) return false;
        HiveObject?[] versions = [cluster.Find(name), .. writes.Select(cluster.Before)];
        int reversals = versions.Zip(versions.Skip(2)).TakeWhile(pair => AreAlike(pair.First, pair.Second, cluster.Budget)).Count();
        // The deletion of a new object takes back its creation, but has mended nothing.
        return entry.Type == EntryType.Created && !restricts ? reversals > 0 : reversals % 2 == 1;
    }

    /// <param name="isGone">The objects prove that the cause is gone. Otherwise only the next try can tell.</param>
    public static Blame Awaited(Blame blame, Inquiry past, bool isGone)
    {
        string when = $"{past.DescribeAge(blame.Entry!)}, when {blame.Since!.Text}";
        string state = isGone
            ? $"mended {when}; waits for the next try"
            : $"a change was taken back {when}; the next try shows whether that helps";
        return Blame.Open(state) with { Remedy = "Wait for the next try." };
    }

    /// <summary>True if pods that have the change show the trouble. Failed calls count only if the first came after it.</summary>
    private static bool HasMetChange(Trouble trouble, TimelineEntry change, HiveObject? changed)
    {
        if (changed is null) return false;
        if (trouble.Finding.IsSymptom)
        {
            bool isRollingOut = Workload.Of(changed) is { IsRolledOut: false };
            return !isRollingOut && trouble.Finding.Began > change.Time;
        }
        Pod[] staying = [.. trouble.Pods.Where(PodStatuses.IsActive)];
        if (changed is ConfigMap or Secret) return staying.Any(pod => pod.Metadata.CreationTimestamp > Time.From(change.Time));
        if (Workload.Of(changed) is not { IsRolledOut: true }) return false;
        return trouble.Finding.Rule == "target-port" || (trouble.Subject == change.Subject && staying.Length > 0);
    }

    /// <summary>True if the trouble is one of the created object itself, or of pods that have started with it.</summary>
    private static bool HasMetCreation(Trouble trouble, TimelineEntry creation) =>
        trouble.Pods.Count > 0
            ? trouble.Pods.All(pod => pod.Metadata.CreationTimestamp >= Time.From(creation.Time))
            : trouble.Subject == creation.Subject && !trouble.Finding.IsSymptom;

    private static bool AreAlike(HiveObject? one, HiveObject? other, WorkBudget budget) => one is null || other is null
        ? one is null && other is null
        : FieldChanges.OfObject(HiveJson.ToNode(one), HiveJson.ToNode(other), budget).Count == 0;
}
