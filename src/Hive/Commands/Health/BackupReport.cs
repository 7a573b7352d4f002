using System.Text;
using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Objects;

namespace Hive.Commands.Health;

/// <summary>What the store says about the backups to the repository.</summary>
/// <param name="Step">What the running backup does. Null if none runs.</param>
internal sealed record BackupProgress(BackupStatus? Status, string? Step)
{
    /// <summary>The problem of the last attempt that has ended.</summary>
    public string? Problem => Step is not null && Status?.Problem == BackupStatus.Interrupted ? null : Status?.Problem;

    /// <summary>Null if the store does not answer.</summary>
    public static async Task<BackupProgress?> ReadAsync(EtcdClient client, CancellationToken cancellation)
    {
        EtcdAnswer answer = await client.GetAsync(Encoding.UTF8.GetBytes(BackupStatus.Prefix), prefix: true, 0, 0, cancellation);
        byte[]? ValueOf(byte[] key) => answer.Pairs.FirstOrDefault(pair => pair.Key.AsSpan().SequenceEqual(key))?.Value;
        return answer.Error is not null ? null : new BackupProgress(BackupStatus.Read(ValueOf(BackupStatus.Key)),
            ValueOf(BackupStatus.RunningKey) is { } step ? TerminalText.Escape(Encoding.UTF8.GetString(step)) : null);
    }
}

/// <summary>The age of snapshots and backups, for <c>hive status</c> and <c>hive doctor</c>.</summary>
/// <param name="queens">See <see cref="StatusCommand.QueensAsync"/>.</param>
internal sealed class BackupReport(JsonArray queens, BackupProgress? progress)
{
    private const string Figures = "backups";

    /// <summary>The metrics of one queen that a report needs, by name.</summary>
    public static JsonObject FiguresOf(IReadOnlyDictionary<string, double> metrics) => new(
        from name in new[]
        {
            SnapshotKeeper.AgeMetric, SnapshotKeeper.IntervalMetric, SnapshotKeeper.FailedMetric, BackupKeeper.AgeMetric,
            BackupKeeper.IntervalMetric,
        }
        where metrics.ContainsKey(name)
        select KeyValuePair.Create(name, (JsonNode?)(long)metrics[name]));

    public static async Task<BackupReport> ReadAsync(ClientProfile profile, JsonArray queens, CancellationToken cancellation)
    {
        var report = new BackupReport(queens, null);
        JsonNode? leader = queens.FirstOrDefault(queen => (string?)queen?["state"] == "leader");
        if (leader is null || report.Least(BackupKeeper.IntervalMetric) is null) return report;
        using var client = new EtcdClient(
            new QueenPool([new Uri((string)leader["address"]!)], profile.LoadCredentials(), timeout: TimeSpan.Zero));
        return new BackupReport(queens, await BackupProgress.ReadAsync(client, cancellation));
    }

    /// <summary>One finding for the repository, and one for the snapshots if a queen keeps any.</summary>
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
    }

    public JsonObject ToJson() => new()
    {
        ["snapshotAgeSeconds"] = Least(SnapshotKeeper.AgeMetric),
        ["backupAgeSeconds"] = Least(BackupKeeper.AgeMetric),
        ["running"] = progress?.Step,
        ["problem"] = progress?.Problem,
    };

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
        string found = (age is null ? "no good one yet" : $"the last good one is {HumanTime.Short(age.Value)} old")
            + (progress?.Step is { } step ? $"; one is running ({step})" : "");
        if (progress?.Problem is { } problem)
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
