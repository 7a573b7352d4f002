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
        TimelineEntry[] writes = [.. past.WritesOf(name).TakeWhile(one => entry.Time - one.Time < DiagnosisLimits.Suspicion)
            .Take(DiagnosisLimits.Hints)];
        if (writes.Length < 2 || writes[0].Revision != entry.Revision) return false;
        HiveObject?[] versions = [cluster.Find(name), .. writes.Select(cluster.Before)];
        int reversals = versions.Zip(versions.Skip(2)).TakeWhile(pair => AreAlike(pair.First, pair.Second, cluster.Budget)).Count();
        // The deletion of a new object takes back its creation, but has mended nothing.
        return entry.Type == EntryType.Created && !restricts ? reversals > 0 : reversals % 2 == 1;
    }

    public static Blame Awaited(Blame blame, ClusterView cluster) =>
        Blame.Open($"mended {Words.Span(cluster.Now - blame.Since!.Time)} ago, when {blame.Since.Text}; waits for the next try") with
        {
            Remedy = "Wait for the next try.",
        };

    /// <summary>True if the trouble is one of the created object itself, or of pods that have started with it.</summary>
    private static bool HasMetCreation(Trouble trouble, TimelineEntry creation) =>
        trouble.Pods.Count > 0
            ? trouble.Pods.All(pod => pod.Metadata.CreationTimestamp >= Time.From(creation.Time))
            : trouble.Subject == creation.Subject && !trouble.Finding.IsSymptom;

    private static bool AreAlike(HiveObject? one, HiveObject? other, WorkBudget budget) => one is null || other is null
        ? one is null && other is null
        : FieldChanges.OfObject(HiveJson.ToNode(one), HiveJson.ToNode(other), budget).Count == 0;
}
