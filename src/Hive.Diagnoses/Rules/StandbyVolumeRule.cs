namespace Hive.Diagnoses;

/// <summary>A volume of the class <c>standby</c> cannot be used, is not protected, or has gone back in a failover.</summary>
internal static class StandbyVolumeRule
{
    private const int LongestProblem = 600;

    /// <summary>A running command orders the rollback of the files within this time.</summary>
    private const int RollbackSeconds = 30;

    /// <summary>Explains a pod that waits for such a volume.</summary>
    public static Finding? Examine(PodCase pod)
    {
        if (PodStatuses.HasEnded(pod.Pod)) return null;
        foreach (string name in PodClaims.Of(pod.Pod))
        {
            if (pod.Space.Find<PersistentVolumeClaim>(name) is not { } claim) continue;
            if (StandbyStorage.RecordOf(VolumeOf(pod.Cluster, claim)) is not { } record) continue;
            if (record.Problem is { StopsPods: true } problem) return Unusable(pod.Space, claim, record, problem);
            bool isPrimaryRemoved = pod.Cluster.Lacks<Node>("", record.Primary);
            if (isPrimaryRemoved && record.Standby is not null) return AwaitsFence(claim, record);
        }
        return null;
    }

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        ClusterView cluster = space.Cluster;
        foreach (PersistentVolumeClaim claim in space.Each<PersistentVolumeClaim>())
        {
            if (VolumeOf(cluster, claim) is not { } volume || StandbyStorage.RecordOf(volume) is not { } record) continue;
            ObjectName name = cluster.NameOf(claim);
            if (record.Problem is { StopsPods: true } outage && !space.Found.HasRoot(name))
            {
                yield return new Trouble(name, "cannot be used", Unusable(space, claim, record, outage));
            }
            if (record.Problem is { StopsPods: false } risk) yield return new Trouble(name, "is not protected", Unprotected(claim, risk));
            if (record.Problem is null && FindNeededQueen(cluster, claim, record) is { } queen)
            {
                yield return new Trouble(name, "is not protected", queen);
            }
            if (FindInterruptedRollback(cluster, claim, record) is { } rollback)
            {
                yield return new Trouble(name, "has not gone back with its objects", rollback);
            }
            if (record.LastFailover is { } last && IsRecent(cluster, last.UnixSeconds))
            {
                string remedy = record.LacksKeptFiles ? ExplainMissingFiles(last) : AdviseRestore(cluster, claim, volume, last);
                yield return new Trouble(name, "went back in a failover", WentBack(claim, last, remedy));
            }
            if (record.LastFork is { } fork && IsRecent(cluster, fork.UnixSeconds))
            {
                yield return new Trouble(name, "lacks writes that another node has", Forked(claim, volume, fork));
            }
        }
    }

    private static bool IsRecent(ClusterView cluster, long unixSeconds) =>
        cluster.Now.ToUnixTimeSeconds() - unixSeconds < DiagnosisLimits.Habit.TotalSeconds;

    /// <summary>A claim that is not bound may name the volume of another user.</summary>
    private static PersistentVolume? VolumeOf(ClusterView cluster, PersistentVolumeClaim claim) =>
        claim.Status.Phase == PersistentVolumeClaimPhase.Bound ? cluster.VolumeOfBound(claim) : null;

    private static Finding Unusable(NamespaceView space, PersistentVolumeClaim claim, StandbyRecord record, StandbyProblem problem)
    {
        string other = record.Setback is null ? "Bring the node back." : "Bring back a node or a disk with a newer copy, if there is one.";
        string remedy = problem.Offer is { } node
            ? $"{other} Or accept that loss: "
                + ShellCommand.Of($"hive volume failover {claim.Name} -n {claim.Namespace} --to {node}")
            : AdviseWithoutOffer(space, claim, record);
        return new Finding("standby-waits", $"claim {claim.Name} waits: {Words.Quote(problem.Text, LongestProblem)}", remedy)
        {
            Key = claim.Name,
            Root = space.Cluster.NameOf(claim),
            Would = $"wait for claim {claim.Name}",
        };
    }

    private static string AdviseWithoutOffer(NamespaceView space, PersistentVolumeClaim claim, StandbyRecord record)
    {
        bool HoldsVolume(Pod pod) => pod.Spec.NodeName == record.Primary && OwnerFacts.ControllerOf(pod) is null;

        if (space.PodsUsing(claim.Name).FirstOrDefault(HoldsVolume) is not { } bare)
        {
            return "Repair the node, or bring it back. If all copies are lost, `hive backup restore node` loads the backup.";
        }
        string delete = ShellCommand.Cite($"hive delete pod {bare.Name} -n {claim.Namespace} --grace-period 0s");
        return $"Bring the node back. Or make sure that the pod does not run, and let the failover go on with {delete}.";
    }

    /// <summary>Only the queens can order a failover. Returns null if they keep their majority without the primary's machine.</summary>
    private static Finding? FindNeededQueen(ClusterView cluster, PersistentVolumeClaim claim, StandbyRecord record)
    {
        if (record.Standby is null || cluster.Facts.Queens.Count > 2) return null;
        string? host = AddressOf(cluster, record.Primary);

        // A trial has all its members on one machine.
        if (host is null || host == AddressOf(cluster, record.Standby)) return null;
        bool IsOnHost(QueenFacts queen) => Uri.TryCreate(queen.Address, UriKind.Absolute, out Uri? url) && url.IdnHost == host;
        if (cluster.Facts.Queens.FirstOrDefault(IsOnHost) is not { } needed) return null;

        string cause = $"claim {claim.Name} cannot fail over from {record.Primary}, because that machine also runs {needed.Name}";
        return new Finding("standby-late", cause, "Run three queens on three machines.") { Severity = Severity.Warning };
    }

    private static string? AddressOf(ClusterView cluster, string node) =>
        cluster.Find<Node>("", node)?.Status.Addresses.FirstOrDefault(address => address.Type == "InternalIP")?.Address;

    private static Finding AwaitsFence(PersistentVolumeClaim claim, StandbyRecord record) => new(
        "standby-waits",
        $"claim {claim.Name} waits until its pods on the removed node {record.Primary} are certainly dead",
        $"Keep the claim. The failover to {record.Standby} begins about three minutes after the removal.");

    private static Finding Unprotected(PersistentVolumeClaim claim, StandbyProblem problem)
    {
        const string Remedy = "Remove the cause, or add a node with btrfs-progs and room. Hive replaces a standby that stays away.";
        string cause = $"claim {claim.Name} may not survive its node: {Words.Quote(problem.Text, LongestProblem)}";

        // The deadline is the end of the loss that its class allows.
        return new Finding("standby-late", cause, Remedy) { Severity = Severity.Warning, HasDeadline = true };
    }

    private static Finding? FindInterruptedRollback(ClusterView cluster, PersistentVolumeClaim claim, StandbyRecord record)
    {
        if (record.PendingRollback is not { UnixSeconds: { } began } pending) return null;
        bool isUnderWay = record.Change is not null || cluster.Now.ToUnixTimeSeconds() - began < RollbackSeconds;
        if (isUnderWay) return null;

        string cause = $"a rollback with --with-data has ended before claim {claim.Name} went back to {pending.Goal.Taken}";
        string remedy = $"{pending.DescribeRemedy(claim.Namespace, claim.Name)}. Otherwise this warning ends after a day.";
        return new Finding("standby-rollback", cause, remedy) { Severity = Severity.Warning, HasDeadline = true };
    }

    private static Finding WentBack(PersistentVolumeClaim claim, StandbyFailover failover, string remedy)
    {
        string reason = failover.Setback is { } setback ? $", because {setback.Describe(failover.From)}" : "";
        string cause = $"claim {claim.Name} has left {failover.From}{reason}, and its data went back to {Show(failover.BackTo)}";
        return new Finding("standby-failover", cause, remedy)
        {
            Key = $"{failover.Epoch}",
            Severity = Severity.Warning,
            HasDeadline = true,
        };
    }

    private static string ExplainMissingFiles(StandbyFailover failover)
    {
        string lack = $"The disk of {failover.From} lacks the files of that time, so it has no later writes to fetch.";
        if (failover.Setback is not null) return lack;

        // The failover began before the node showed its disk, so the cause names no reason.
        return $"{lack} Unless you have removed them, that disk went back, as after the restore of a VM snapshot, or was replaced.";
    }

    private static string AdviseRestore(ClusterView cluster, PersistentVolumeClaim claim, PersistentVolume volume, StandbyFailover failover)
    {
        string node = failover.From;
        string folder = StandbyStorage.KeptFolder(LocalStorage.FolderOf(volume)!, failover.Epoch);
        string restore = ShellCommand.Cite($"hive volume restore {folder} --node {node} -n {claim.Namespace} --as NAME");
        if (cluster.Lacks<Node>("", node))
        {
            return $"Node {node} was removed, so there is nothing to do. If you need its files and still have its disk, "
                + $"let it join again with the same name. Then {restore} gives them a claim.";
        }
        return failover.Setback is null
            ? $"Once {node} is back with its disk, {restore} gives its later writes a claim. They expire."
            : $"If you need the files of {node}, {restore} gives them a claim. They expire.";
    }

    private static Finding Forked(PersistentVolumeClaim claim, PersistentVolume volume, StandbyFork fork)
    {
        string folder = StandbyStorage.KeptFolder(LocalStorage.FolderOf(volume)!, fork.Kept);
        string cause = $"claim {claim.Name} went back to {Show(fork.BackTo)}, and its pods went on from there. "
            + $"{fork.Node} has the missing writes up to {fork.Kept.Taken}";
        string restore = ShellCommand.Cite($"hive volume restore {folder} --node {fork.Node} -n {claim.Namespace} --as NAME");
        string remedy = $"{restore} gives these files a claim. They expire.";
        if (fork.HasOwnCopy)
        {
            string own = StandbyStorage.KeptFolder(LocalStorage.FolderOf(volume)!, fork.Kept.Epoch);
            cause += ", and any that the pods on that node made afterwards";
            string restoreAll = ShellCommand.Cite($"hive volume restore {own} --node {fork.Node} -n {claim.Namespace} --as NAME");
            remedy = $"{restoreAll} gives all of them a claim. The files of that moment are in {folder}, and expire.";
        }
        return new Finding("standby-fork", cause, remedy)
        {
            Key = $"{fork.Kept}",
            Severity = Severity.Warning,
            HasDeadline = true,
        };
    }

    private static string Show(SnapshotId? moment) => moment is { UnixSeconds: > 0 } ? $"{moment.Taken}" : "an unknown moment";
}
