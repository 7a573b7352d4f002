using Hive.Objects;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>
/// Reads a node's newest snapshot beside the rounds, so that btrfs compares each block with its checksum.
/// It does so after the start of the drone, a new role or a failed read, and otherwise once a day.
/// </summary>
internal sealed class BlockCheck(string name, IReplicaStore store, ReplicaSite site)
{
    /// <summary>The next check waits at least this many times as long as the last one took.</summary>
    private const int RestFactor = 10;

    /// <summary>The pods that have just started get the disk first.</summary>
    private static readonly TimeSpan ShortPause = TimeSpan.FromSeconds(StandbyLimits.LateAfterSeconds);

    private readonly SideTask _task = new(site.Clock);
    private long _restsSince = site.Clock.GetTimestamp();
    private TimeSpan _rest = ShortPause;
    private volatile SnapshotId? _damaged;
    private volatile bool _isAwaited = true;

    /// <summary>True from a failed check until a later snapshot passes one. Any thread may read it.</summary>
    public bool IsDamaged => _damaged is not null;

    /// <summary>True from a reason for a check until one has ended. Any thread may read it.</summary>
    public bool IsAwaited => _isAwaited;

    /// <summary>Asks for a check soon. Further calls do not postpone it. Any thread may call this.</summary>
    public void Hasten()
    {
        if (!_isAwaited) Rest(ShortPause);
        _isAwaited = true;
    }

    public async Task BeginIfDueAsync(SnapshotId newest)
    {
        bool isDue = site.Clock.GetElapsedTime(_restsSince) >= _rest && newest != _damaged;
        if (!isDue || _task.IsRunning) return;
        await _task.StartAsync(stop => site.RunAloneAsync(() => CheckAsync(newest, stop)));
    }

    public Task StopAsync() => _task.StopAsync();

    private async Task CheckAsync(SnapshotId snapshot, CancellationToken cancellation)
    {
        long began = site.Clock.GetTimestamp();
        bool isSound = false;
        try
        {
            isSound = await store.IsSoundAsync(snapshot, cancellation);
            if (!isSound && !IsDamaged) site.Log.ReplicaFails(name, $"the snapshot {snapshot} has damaged blocks");
            _damaged = isSound ? null : snapshot;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            site.Log.ReplicaFails(name, $"its blocks cannot be checked: {failure.Message}");
        }
        TimeSpan usual = isSound ? TimeSpan.FromSeconds(StandbyLimits.CheckEverySeconds) : ShortPause;
        TimeSpan least = site.Clock.GetElapsedTime(began) * RestFactor;
        Rest(usual > least ? usual : least);
        _isAwaited = false;
    }

    private void Rest(TimeSpan time) => (_restsSince, _rest) = (site.Clock.GetTimestamp(), time);
}
