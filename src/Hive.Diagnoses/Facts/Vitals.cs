using Hive.Store;

namespace Hive.Diagnoses;

/// <summary>The judgement of one fact.</summary>
/// <param name="Severity">Null if all is well.</param>
/// <param name="Found">A clause that can stand alone.</param>
/// <param name="Advice">A clause too. It applies only if there is a severity.</param>
public sealed record Vital(string Rule, Severity? Severity, string Summary, string Found, string Advice);

/// <summary>
/// Judges the cluster itself, for <c>why</c>, <c>status</c> and <c>doctor</c> alike. The last two bring
/// their own facts, because they also work without the Kubernetes API.
/// </summary>
public static class Vitals
{
    private const long LowBytes = 2L << 30, FullBytes = 1 << 20;
    private static readonly TimeSpan Soon = TimeSpan.FromDays(30);
    private static readonly TimeSpan AuthorityNotice = TimeSpan.FromDays(180);

    /// <summary>Returns null if the queens have a majority.</summary>
    public static Vital? OfMajority(ClusterFacts facts) => facts.NoMajority is not { } verdict ? null
        : new("no-majority", Severity.Failure, "have no majority",
            $"{verdict} {string.Join("; ", facts.Queens.Select(queen => $"{queen.Name}: {queen.State}"))}",
            facts.SlowDisks.Count > 0 && facts.Queens.Count(queen => queen.State != QueenFacts.NotAnswering) > facts.Queens.Count / 2
                ? $"the queens wait for slow disks: {SlowDiskFacts.Advice}. Running pods go on"
                : "start the missing queens, or repair the network between them. "
                    + "If they are gone for good, `hive recover` continues from one queen. Running pods go on");

    /// <summary>Returns null for a queen that works.</summary>
    public static Vital? OfQueen(QueenFacts queen)
    {
        const string Look = "run `hive doctor` on its machine, and read its log: `journalctl -u hive-queen@NAME`";
        string name = queen is { Name: "", Address: "" } ? "a new member in `hive member list`" : queen.Name;
        string found = $"{$"{name} {queen.Address}".TrimEnd()}: {string.Join("; ", queen.Problems.DefaultIfEmpty(queen.State))}";
        return queen.State switch
        {
            QueenFacts.NotAnswering => new("queen-down", queen.IsExcused ? Severity.Warning : Severity.Failure, "does not answer", found,
                "start it, or check its machine and its network. If it stops at each start, `journalctl -u hive-queen@NAME` says why"),
            QueenFacts.Stalled => new("queen-stalled", Severity.Failure, "does not advance", found, Look),
            QueenFacts.Rebuilding => new("queen-rebuilding", Severity.Warning, "copies the state from the others", found,
                "stop no other queen until that is done"),
            QueenFacts.NoLeader => new("queen-stalled", Severity.Failure, "has no leader", found, "check its way to the peer ports"),
            _ => queen.Problems.Count > 0 ? new("queen-alarm", Severity.Failure, "reports a fault", found, Look) : null,
        };
    }

    public static Vital OfUpgrade(UpgradeFacts upgrade)
    {
        const string Advice = "`hive upgrade FILE` continues it, and `hive upgrade --abandon` ends it";
        string count = $"{upgrade.Upgraded} of {upgrade.Machines} machines";
        return upgrade.Problem is { } problem
            ? new("upgrade-stopped", Severity.Failure, "has stopped", $"the upgrade has stopped after {count}: {problem}", Advice)
            : new("upgrade-unfinished", upgrade.IsResting ? Severity.Failure : Severity.Warning, "is unfinished",
                $"the upgrade has reached {count}", $"if its command has ended, {Advice}");
    }

    public static Vital OfStore(StoreSpace space)
    {
        var store = new Vital("store-full", null, "", $"the store uses {space}",
            "delete keys or objects, or give the smallest queen more memory (\"storeQuota\" in the cluster file overrides the quota)");
        if (space.Level == SpaceLevel.Plenty) return store;
        (Severity severity, string state) = space.Level == SpaceLevel.Low
            ? (Severity.Warning, "is nearly full")
            : (Severity.Failure, "is full: writes that need more space are refused");
        return store with { Severity = severity, Summary = state, Found = $"{store.Found} and {state}" };
    }

    /// <summary>Returns null if no queen keeps snapshots.</summary>
    public static Vital? OfSnapshots(IReadOnlyList<SnapshotFacts> queens)
    {
        if (queens.Count == 0) return null;
        // A wrong clock only makes an age larger, so the least one is the best.
        string found = queens.Min(one => one.Age) is { } age ? $"the newest is {HumanTime.Short(age)} old" : "none yet";
        string[] failing = [.. queens.Where(one => one.HasFailed).Select(one => one.Queen)];
        if (failing.Length > 0) found += $"; the last one has failed on {string.Join(", ", failing)}";
        return new("snapshot-failed", failing.Length > 0 ? Severity.Warning : null, "a snapshot has failed", found,
            "the log of that queen says why");
    }

    /// <param name="areExpected">True for a cluster that is meant to last, and so should have a repository.</param>
    public static IEnumerable<Vital> OfBackups(BackupHealth? backups, bool areExpected)
    {
        if (backups is null)
        {
            if (!areExpected) yield break;
            yield return new("no-backups", Severity.Warning, "are not set up",
                "volumes and keys have none, and the snapshots lie only on the queens",
                "`hive backup enable REPOSITORY` sends them to a repository");
            yield break;
        }
        yield return OfRepository(backups);
        foreach (Vital vital in backups.Repository?.Judge() ?? []) yield return vital;
        if (backups is { Damage: null, FailedVerification: { } failed })
        {
            yield return new("backup-damaged", Severity.Failure, "may not restore", failed,
                "remove the cause, and run `hive backup verify`");
        }
        foreach (var (found, advice) in backups.Warnings)
        {
            yield return new("backup-suspect", Severity.Warning, "need a look", found, advice);
        }
        foreach (var (found, advice) in backups.GoneClaims)
        {
            yield return new("backup-last-copy", Severity.Warning, "have the last data of a claim", found, advice);
        }
    }

    /// <param name="place">Such as "in /var/lib/hive".</param>
    public static Vital OfDisk(string place, long capacity, long free)
    {
        Severity? severity = free < FullBytes ? Severity.Failure : free < Math.Min(LowBytes, capacity / 5) ? Severity.Warning : null;
        return new("disk-full", severity, severity == Severity.Failure ? "its disk is full" : "its disk is nearly full",
            free >= LowBytes ? $"{free >> 30} GiB are free {place}" : $"{free >> 20} MiB are free {place}",
            "free some space: on a full disk, a queen accepts no writes and a drone starts no pods. "
            + "`hive image list`, `hive volume list` and `hive get pods -A` show the pushed images, volumes and finished pods");
    }

    /// <summary>Hive renews a certificate when a third of its life is left, so less than a sixth means that this fails.</summary>
    public static Vital OfCertificate(string title, TimeSpan left, TimeSpan life)
    {
        const string Rule = "cluster-certificate";
        const string Renew = "run `hive certs --cluster FILE` on the machine with ca.key, and copy the new .crt and .key files. "
            + "A member takes them within 5 minutes, or at its restart. For a drone that has joined by a token, "
            + "copy ca.key to a queen if none has it, stop the drone, and run the line of a new `hive token create` instead";
        return left <= TimeSpan.Zero
            ? new(Rule, Severity.Failure, "its certificate has expired", $"{title} expired {Words.Span(-left)} ago", Renew)
            : new(Rule, left < Soon && left < life / 6 ? Severity.Warning : null, "its certificate expires soon",
                $"{title} expires in {Words.Span(left)}", Renew);
    }

    /// <summary>Hive renews its own authority years before the end. The owner needs time for any other one.</summary>
    public static Vital OfAuthority(string title, TimeSpan left, TimeSpan life)
    {
        const string Renew = "run `hive certs --renew-authority` on a queen that has ca.key, and make new kubeconfigs for other machines";
        const string Effect = "clients and pods then refuse the API";
        if (left <= TimeSpan.Zero)
        {
            string found = $"{title} expired {Words.Span(-left)} ago, so clients and pods refuse the API";
            return new("cluster-certificate", Severity.Failure, "its certificate has expired", found, Renew);
        }
        bool endsSoon = left < AuthorityNotice && left < life / 3;
        return new("cluster-certificate", endsSoon ? Severity.Warning : null, "its certificate expires soon",
            $"{title} expires in {Words.Span(left)}; {Effect}", Renew);
    }

    private static Vital OfRepository(BackupHealth backups)
    {
        string running = backups.Running is { } step ? $"; one is running ({step})" : "";
        if (backups.Damage is var (damage, advice))
        {
            return new("backup-damaged", Severity.Failure, "may not restore", damage + running, advice);
        }
        string found = (backups.Age is { } age ? $"the last good one is {HumanTime.Short(age)} old" : "no good one yet")
            + (backups.VerifiedAge is { } verified ? $", the last verified one {HumanTime.Short(verified)}" : "")
            + (backups.ClaimsLeftOut is > 0 and var count ? $"; claims left out: {count} (`hive backup list ID` says why)" : "")
            + running;
        if (backups.Problem is { } problem)
        {
            Severity severity = backups.Age <= 2 * backups.Interval ? Severity.Warning : Severity.Failure;
            return new("backup-failed", severity, "the last one has failed",
                $"{found}; the last attempt had a problem: {problem}", "remove the cause, and run `hive backup now`");
        }
        bool isOverdue = backups.Age > 2 * backups.Interval;
        if (isOverdue) found += $", although one is due every {HumanTime.Short(backups.Interval)}";
        // A request for a backup waits for the running one.
        string first = backups.Running is null ? "" : "if the running one hangs, remove the cause, and run `hive backup cancel`. Then ";
        return new("backup-overdue", isOverdue ? Severity.Warning : null, "are overdue", found, $"{first}run `hive backup now`");
    }
}
