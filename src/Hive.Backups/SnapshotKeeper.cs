using Hive.Api.Storage;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Backups;

/// <summary>Takes the scheduled snapshots of one queen.</summary>
/// <param name="isInstalled">True if the queen runs as a service.</param>
internal sealed class SnapshotKeeper(SnapshotFolder folder, bool isInstalled, ILogger log) : IMetricsSource
{
    public const string AgeMetric = "hive_snapshot_age_seconds", IntervalMetric = "hive_snapshot_interval_seconds",
        FailedMetric = "hive_snapshot_failed";

    private volatile IQueen? _queen;
    private volatile BackupTime? _newest, _failed;
    private bool _hasListed;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(IQueen queen, LoopRun run)
    {
        _queen = queen;
        while (true)
        {
            await run.NextBeatAsync(BackupLimits.LookEvery);
            await LookAsync(queen, run.Cancellation);
        }
    }

    public void Write(MetricsText text)
    {
        if (_queen is not { } queen || IntervalOf(StoredSettings.Read(queen.Store.Snapshot())) is not { } interval) return;
        text.Gauge(IntervalMetric, "Time between two scheduled snapshots of this queen.", (long)interval.TotalSeconds);
        text.Gauge(FailedMetric, "1 if this queen's last scheduled snapshot has failed.", _failed is null ? 0 : 1);
        if (_newest?.AgeAt(BackupTime.Of(queen)) is not { } age) return;
        text.Gauge(AgeMetric, "Age of this queen's newest verified snapshot.", (long)age.TotalSeconds);
    }

    public MemberReport AddTo(MemberReport report)
    {
        if (_queen is not { } queen || IntervalOf(StoredSettings.Read(queen.Store.Snapshot())) is not { } interval) return report;
        TimeSpan? age = _newest?.AgeAt(BackupTime.Of(queen));
        var snapshots = new SnapshotReport((long?)age?.TotalSeconds, HasFailed: _failed is not null, (long)interval.TotalSeconds);
        return report with { Snapshots = snapshots };
    }

    /// <summary>Null if this queen keeps no snapshots.</summary>
    private TimeSpan? IntervalOf(ClusterSettings settings) =>
        settings.Get(SettingTable.SnapshotQueens) is var queens && (queens == "all" || (queens == "installed" && isInstalled))
            ? TimeSpan.FromSeconds(settings.Get(SettingTable.SnapshotEvery))
            : null;

    private async Task LookAsync(IQueen queen, CancellationToken cancellation)
    {
        ClusterSettings settings = StoredSettings.Read(queen.Store.Snapshot());
        if (IntervalOf(settings) is not { } interval) return;
        var now = BackupTime.Of(queen);
        if (_failed?.IsWithin(interval < BackupLimits.RetryAfter ? interval : BackupLimits.RetryAfter, now) == true) return;
        try
        {
            if (!_hasListed) (_newest, _hasListed) = (folder.List().LastOrDefault()?.Time, true);
            if (_newest?.IsWithin(interval, now) == true || queen.IsRebuilding) return;
            // Without a majority the state may be old or empty, and its snapshots must not push out better ones.
            if (await queen.ReadAsync(cancellation) is not { Code: QueenCode.Ok, Snapshot: StoreSnapshot state }) return;
            KeptSnapshot kept = await folder.AddAsync(state, BackupTime.Of(queen), settings.Get(SettingTable.SnapshotsKept), cancellation);
            (_newest, _failed) = (kept.Time, null);
            log.SnapshotKept(kept.File);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            _failed = now;
            log.SnapshotFailed(failure is BackupException or IOException or UnauthorizedAccessException ? null : failure, failure.Message);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // The signal that stops the queen has also ended the check.
            throw new OperationCanceledException(failure.Message, failure, cancellation);
        }
    }
}
