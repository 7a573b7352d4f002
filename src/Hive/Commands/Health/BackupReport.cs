using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Diagnoses;

namespace Hive.Commands.Health;

/// <summary>The age of snapshots and backups, for <c>hive status</c> and <c>hive doctor</c>.</summary>
/// <param name="queens">See <see cref="StatusCommand.QueensAsync"/>.</param>
internal sealed class BackupReport(QueenRow[] queens, BackupRecords? records)
{
    /// <summary>One queen's figures. <c>hive status -o json</c> prints them under the names of their metrics.</summary>
    public static JsonObject FiguresOf(MemberReport report)
    {
        var figures = new JsonObject();
        if (report.Snapshots is { } snapshots)
        {
            Add(SnapshotKeeper.AgeMetric, snapshots.AgeSeconds);
            Add(SnapshotKeeper.IntervalMetric, snapshots.IntervalSeconds);
            Add(SnapshotKeeper.FailedMetric, snapshots.HasFailed ? 1 : 0);
        }
        if (report.Backups is { } backups)
        {
            Add(BackupKeeper.AgeMetric, backups.AgeSeconds);
            Add(BackupKeeper.IntervalMetric, backups.IntervalSeconds);
            Add(BackupKeeper.VerifiedMetric, backups.VerifiedAgeSeconds);
            Add(BackupKeeper.DamagedMetric, backups.IsDamaged ? 1 : 0);
            if (backups.Sight is { } sight)
            {
                figures["repository"] = new JsonObject { ["backup"] = sight.Backup, ["problem"] = sight.Problem };
            }
        }
        return figures;

        void Add(string name, long? value)
        {
            if (value is { } known) figures[name] = known;
        }
    }

    public static async Task<BackupReport> ReadAsync(ClientProfile profile, QueenRow[] queens, CancellationToken cancellation)
    {
        var report = new BackupReport(queens, null);
        QueenRow? leader = queens.FirstOrDefault(queen => queen.Leads);
        if (leader is null || report.Interval is null) return report;
        using var client = EtcdClient.Connect(profile with { Etcd = [leader.Address, .. profile.Etcd] });
        // A queen that the profile lacks may be the one that has the folder.
        ClientProfile asked = profile with { Etcd = [.. queens.Select(queen => queen.Address)] };
        (QueenRow[] all, _) = await StatusCommand.WithNewQueensAsync(asked, queens, cancellation);
        return new BackupReport(all, await BackupRecords.ReadAsync(client, null, cancellation));
    }

    /// <summary>The findings for the repository, and one for the snapshots if a queen keeps any.</summary>
    public IEnumerable<Finding> Findings(bool isStoreOnly)
    {
        SnapshotFacts[] snapshots =
        [
            .. from queen in queens
               let report = queen.Report.Snapshots
               where report is not null
               select new SnapshotFacts(queen.Address, report.AgeSeconds, report.HasFailed),
        ];
        if (Vitals.OfSnapshots(snapshots) is { } kept) yield return Finding.Of("snapshots", kept);
        foreach (Vital vital in Vitals.OfBackups(Facts(), snapshots.Length > 0 && !isStoreOnly)) yield return Finding.Of("backups", vital);
    }

    public JsonObject ToJson() => new()
    {
        ["snapshotAgeSeconds"] = queens.Min(queen => queen.Report.Snapshots?.AgeSeconds),
        ["backupAgeSeconds"] = Age,
        ["running"] = records?.Step,
        ["problem"] = records?.Problem ?? Damage ?? records?.Verification.Problem,
        ["claimsLeftOut"] = records?.Status.LeftOut,
        ["damage"] = Damage,
        ["repositoryTroubles"] = new JsonArray([.. (Repository?.Judge() ?? []).Select(trouble => (JsonNode)trouble.Found)]),
        ["verifiedAgeSeconds"] = VerifiedAge,
        ["warnings"] = new JsonArray([.. (records?.Status.Warnings() ?? []).Select(warning => (JsonNode)warning.Found)]),
    };

    /// <summary>Null until a backup is stored, and without a leader.</summary>
    public RepositoryFacts? Repository => Facts()?.Repository;

    private long? Interval => queens.Min(queen => queen.Report.Backups?.IntervalSeconds);

    /// <summary>A wrong clock only makes an age larger, so the least one is the best.</summary>
    private long? Age => queens.Min(queen => queen.Report.Backups?.AgeSeconds);

    private long? VerifiedAge => queens.Min(queen => queen.Report.Backups?.VerifiedAgeSeconds);

    /// <summary>Without a leader, only the queens' reports can be read.</summary>
    private string? Damage => records is null && queens.Min(queen => queen.Report.Backups?.IsDamaged) == true
        ? "the log of a queen says why"
        : records?.Damage?.Problem;

    private BackupHealth? Facts()
    {
        if (Interval is not { } interval) return null;
        var ages = new BackupHealth(interval, Age, VerifiedAge);
        if (records is not null) return WithSights(records.Complete(ages));
        return Damage is { } damage ? ages with { Damage = (RepositoryDamage.Describe(damage), RepositoryDamage.Advice) } : ages;
    }

    private BackupHealth WithSights(BackupHealth health)
    {
        if (health.Repository is not { } repository) return health;
        RepositorySight?[] sights = [.. queens.Where(queen => queen.Status is not null).Select(queen => queen.Report.Backups?.Sight)];
        return health with { Repository = repository with { Sights = sights, SilentQueens = queens.Length - sights.Length } };
    }
}
