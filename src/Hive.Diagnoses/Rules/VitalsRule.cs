namespace Hive.Diagnoses;

/// <summary>Something is wrong with the cluster itself: a queen, the store, backups, a disk, a certificate or a receiver.</summary>
internal static class VitalsRule
{
    private const int LongestCause = 1000, BusyWrites = 100, BusyBytesPerSecond = 1 << 20;

    /// <summary>Most subjects are no objects, so the annotation that accepts their warnings stands on kube-system.</summary>
    public static IEnumerable<Trouble> Examine(ClusterView cluster) =>
        All(cluster).Where(one => one.IsFailure || !cluster.Accepts(ClusterView.NameOf<Namespace>("", "kube-system"), one.Finding.Rule));

    private static IEnumerable<Trouble> All(ClusterView cluster)
    {
        foreach (var same in Judge(cluster).Where(one => one.Vital?.Severity is not null).GroupBy(one => (one.Subject, one.Vital!.Rule)))
        {
            Vital first = same.First().Vital!;
            string cause = Words.Quote(first.Found, LongestCause), remedy = $"{char.ToUpperInvariant(first.Advice[0])}{first.Advice[1..]}.";
            yield return new Trouble(same.Key.Subject, first.Summary, new Finding(first.Rule, cause, remedy)
            {
                PublicCause = first.Rule switch
                {
                    "backup-failed" or "backup-damaged" => BackupWords.WithoutOutput(cause),
                    // The address of the repository follows the colon.
                    "backup-missing" => cause.Split(": ")[0],
                    _ => null,
                },
                Machine = MachineOf(cluster, same.Key.Subject),
                Severity = first.Severity!.Value,
                Evidence = [.. same.Skip(1).Select(one => Words.Quote($"{one.Vital!.Found}; {one.Vital.Advice}", LongestCause))],
            });
        }
        if (Busy(cluster) is { } busy) yield return busy;
    }

    private static IEnumerable<(ObjectName Subject, Vital? Vital)> Judge(ClusterView cluster)
    {
        ClusterFacts facts = cluster.Facts;
        yield return (ClusterFacts.Part("queens"), Vitals.OfMajority(facts));
        yield return (ClusterFacts.Part("queens"), facts.LaterEpoch?.Judge());
        yield return (ClusterFacts.Part("store"), facts.Rollback?.Judge());
        // Without a majority, no queen has a leader.
        foreach (QueenFacts queen in facts.Queens.Where(one => facts.NoMajority is null || one.State != QueenFacts.NoLeader))
        {
            yield return (ClusterFacts.Queen(queen.Name), Vitals.OfQueen(queen));
        }
        foreach (SlowDiskFacts disk in facts.SlowDisks) yield return (ClusterFacts.Queen(disk.Queen), disk.Judge());
        foreach (LoopFacts loop in facts.FailingLoops) yield return (loop.Owner, loop.Judge());
        foreach (OperationFacts stuck in facts.StuckOperations) yield return (ClusterFacts.Part("operations"), stuck.Judge());
        if (facts.Upgrade is { } upgrade) yield return (ClusterFacts.Part("upgrade"), Vitals.OfUpgrade(upgrade));
        yield return (ClusterFacts.Part("store"), OfStore(facts));
        yield return (ClusterFacts.Part("backups"), Vitals.OfSnapshots(facts.Snapshots));
        foreach (Vital one in Vitals.OfBackups(facts.Backups, facts.Snapshots.Count > 0)) yield return (ClusterFacts.Part("backups"), one);
        foreach (DiskFacts disk in facts.Disks.Where(one => !HasDiskPressure(cluster, one.Owner)))
        {
            yield return (disk.Owner, Vitals.OfDisk($"for the data of {disk.Owner.Name}", disk.Capacity, disk.Available));
        }
        foreach (CertificateFacts one in facts.Certificates)
        {
            string title = $"the certificate of {one.Owner.Name}";
            TimeSpan left = one.End - cluster.Now;
            bool isAuthority = one.Owner == ClusterFacts.Part("authority");
            yield return (one.Owner, isAuthority ? Vitals.OfAuthority(title, left, one.Life) : Vitals.OfCertificate(title, left, one.Life));
        }
        foreach ((string name, string problem) in facts.FailingReceivers)
        {
            yield return (new ObjectName("hive.io", "v1", "receivers", "Receiver", "", name), new Vital("receiver-fails", Severity.Warning,
                "gets no alerts", problem, $"correct that, and run {ShellCommand.Cite($"hive alert test {name}")}"));
        }
    }

    /// <summary>That trouble also names what fills the disk, and an alert tells only one trouble of a node.</summary>
    private static bool HasDiskPressure(ClusterView cluster, ObjectName owner) =>
        owner.Resource == "nodes" && cluster.MayList(KindOf<Node>.Definition, "")
        && cluster.Find<Node>("", owner.Name) is { } node && NodeReadiness.IsReady(node)
        && node.Status.Conditions.Find("DiskPressure")?.Status == ConditionStatus.True;

    /// <summary>Finds the node with the address of a queen. Returns null if that address does not tell one machine.</summary>
    private static ObjectName? MachineOf(ClusterView cluster, ObjectName subject)
    {
        QueenFacts? queen = cluster.Facts.Queens.FirstOrDefault(one => ClusterFacts.Queen(one.Name) == subject);
        if (!Uri.TryCreate(queen?.Address, UriKind.Absolute, out Uri? url) || !cluster.MayList(KindOf<Node>.Definition, "")) return null;
        Node[] there = [.. cluster.All<Node>().Where(node => node.Status.Addresses.Any(one => one.Address == url.IdnHost))];
        return there is [var only] ? cluster.NameOf(only) : null;
    }

    private static Vital OfStore(ClusterFacts facts)
    {
        Vital store = Vitals.OfStore(facts.Store);
        if (facts.Largest is not var (space, bytes)) return store;
        return store with { Found = $"{store.Found}. The largest namespace is {space}, with {bytes >> 10} KiB" };
    }

    private static Trouble? Busy(ClusterView cluster)
    {
        if (cluster.Facts.Busiest is not { Writes: >= BusyWrites } busy || !cluster.MayRead(busy.Name)) return null;
        if (busy.Bytes < BusyBytesPerSecond * busy.Within.TotalSeconds) return null;
        string place = busy.Name.Namespace.Length > 0 ? $" in {busy.Name.Namespace}" : "";
        string cause = $"{busy.Name}{place} was written {busy.Writes} times in {Words.Span(busy.Within)}, with {busy.Bytes >> 20} MiB";
        return new Trouble(ClusterFacts.Part("store"), "its history grows fast",
            new Finding("busy-writer", cause, "Have the writer write less often. The queens keep each version in memory for a while.")
            {
                Severity = Severity.Warning,
                Blame = past => Blame.Nobody.With(
                    past.EntriesOf(busy.Name).Take(1).Select(last => $"the last writer: {last.User} {last.Program}".TrimEnd())),
            });
    }
}
