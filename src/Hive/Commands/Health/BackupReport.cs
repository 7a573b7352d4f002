using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Objects;

namespace Hive.Commands.Health;

/// <summary>The age of snapshots and backups, for <c>hive status</c> and <c>hive doctor</c>.</summary>
/// <param name="queens">See <see cref="StatusCommand.QueensAsync"/>.</param>
internal sealed class BackupReport(JsonArray queens, BackupRecords? records)
{
    private const string Figures = "backups";

    /// <summary>The metrics of one queen that a report needs, by name.</summary>
    public static JsonObject FiguresOf(IReadOnlyDictionary<string, double> metrics) => new(
        from name in new[]
        {
            SnapshotKeeper.AgeMetric, SnapshotKeeper.IntervalMetric, SnapshotKeeper.FailedMetric, BackupKeeper.AgeMetric,
            BackupKeeper.IntervalMetric, BackupKeeper.VerifiedMetric, BackupKeeper.DamagedMetric,
        }
        where metrics.ContainsKey(name)
        select KeyValuePair.Create(name, (JsonNode?)(long)metrics[name]));

    public static async Task<BackupReport> ReadAsync(ClientProfile profile, JsonArray queens, CancellationToken cancellation)
    {
        var report = new BackupReport(queens, null);
        JsonNode? leader = queens.FirstOrDefault(queen => (string?)queen?["state"] == "leader");
        if (leader is null || report.Least(BackupKeeper.IntervalMetric) is null) return report;
        using var client = EtcdClient.Connect(profile with { Etcd = [(string)leader["address"]!, .. profile.Etcd] });
        return new BackupReport(queens, await BackupRecords.ReadAsync(client, null, cancellation));
    }

    /// <summary>What deserves a look although the backups are good.</summary>
    public static IEnumerable<Finding> WarningsOf(BackupStatus? status)
    {
        if (status?.Warning is { } warning)
        {
            yield return new("backups", Verdict.Warning, TerminalText.Escape(warning), "replace it, as docs/backups.md describes");
        }
        if (status?.Emptied is { } emptied)
        {
            yield return new("backups", Verdict.Warning, $"a volume has become empty, or nearly so: {TerminalText.Escape(emptied)}",
                "check that its disk is mounted. That backup stays until the volume has data again, or `restic forget ID` deletes it");
        }
    }

    /// <summary>The findings for the repository, and one for the snapshots if a queen keeps any.</summary>
    public IEnumerable<Finding> Findings(bool isStoreOnly)
    {
        bool keepsSnapshots = Least(SnapshotKeeper.IntervalMetric) is not null;
        if (keepsSnapshots) yield return OfSnapshots();
        if (Least(BackupKeeper.IntervalMetric) is { } interval) yield return OfRepository(interval);
        else if (keepsSnapshots && !isStoreOnly)
        {
            yield return new("backups", Verdict.Warning, "volumes and keys have none, and the snapshots lie only on the queens",
                "`hive backup enable` sends them to a repository");
        }
        if (Damage is null && records?.Verification.Problem is { } failed)
        {
            yield return new("backups", Verdict.Bad, TerminalText.Escape(failed), "remove the cause, and run `hive backup verify`");
        }
        foreach (Finding warning in WarningsOf(records?.Status)) yield return warning;
    }

    public JsonObject ToJson() => new()
    {
        ["snapshotAgeSeconds"] = Least(SnapshotKeeper.AgeMetric),
        ["backupAgeSeconds"] = Least(BackupKeeper.AgeMetric),
        ["running"] = records?.Step,
        ["problem"] = records?.Problem ?? Damage ?? records?.Verification.Problem,
        ["claimsLeftOut"] = records?.Status.LeftOut,
        ["damage"] = Damage,
        ["verifiedAgeSeconds"] = Least(BackupKeeper.VerifiedMetric),
        ["warnings"] = new JsonArray([.. WarningsOf(records?.Status).Select(warning => (JsonNode)warning.Found)]),
    };

    /// <summary>Without a leader, only the metrics can be read.</summary>
    private string? Damage => records is null && Least(BackupKeeper.DamagedMetric) > 0
        ? "the log of a queen says why"
        : records?.Damage?.Problem;

    private Finding OfSnapshots()
    {
        string found = Least(SnapshotKeeper.AgeMetric) is { } age ? $"the newest is {HumanTime.Short(age)} old" : "none yet";
        string[] failing = [.. queens.Where(queen => (long?)queen?[Figures]?[SnapshotKeeper.FailedMetric] > 0)
            .Select(queen => $"{queen!["address"]}")];
        return failing.Length == 0
            ? new("snapshots", Verdict.Ok, found)
            : new("snapshots", Verdict.Warning, $"{found}; the last one has failed on {string.Join(", ", failing)}",
                "the log of that queen says why");
    }

    private Finding OfRepository(long interval)
    {
        long? age = Least(BackupKeeper.AgeMetric);
        string running = records?.Step is { } step ? $"; one is running ({step})" : "";
        if (Damage is { } damage)
        {
            return new("backups", Verdict.Bad, RepositoryDamage.Describe(TerminalText.Escape(damage)) + running, RepositoryDamage.Advice);
        }
        string found = (age is null ? "no good one yet" : $"the last good one is {HumanTime.Short(age.Value)} old")
            + (Least(BackupKeeper.VerifiedMetric) is { } verified ? $", the last verified one {HumanTime.Short(verified)}" : "")
            + (records?.Status.LeftOut is > 0 and var count ? $"; claims left out: {count} (`hive backup list ID` says why)" : "")
            + running;
        if (records?.Problem is { } problem)
        {
            return new("backups", age <= 2 * interval ? Verdict.Warning : Verdict.Bad,
                $"{found}; the last attempt had a problem: {TerminalText.Escape(problem)}", "remove the cause, and run `hive backup now`");
        }
        return age > 2 * interval
            ? new("backups", Verdict.Warning, $"{found}, although one is due every {HumanTime.Short(interval)}", "run `hive backup now`")
            : new("backups", Verdict.Ok, found);
    }

    /// <summary>A wrong clock only makes an age larger, so the least one is the best.</summary>
    private long? Least(string metric) => queens.Min(queen => (long?)queen?[Figures]?[metric]);
}
