using Hive.Objects;

namespace Hive.Backups;

/// <summary>Bounds the time that each namespace takes of one backup, so that it cannot hold up the others.</summary>
/// <param name="live">Returns the present order, because a new limit or a cancellation counts at once.</param>
internal sealed class NamespaceTurns(Func<BackupOrder> live)
{
    private readonly Dictionary<string, TimeSpan> _used = [], _overtime = [];

    /// <summary>Runs a first hook or a copy. Returns why it has failed or was ended, or null.</summary>
    /// <param name="withdrawal">Returns a further reason to end the work, or null.</param>
    public async Task<string?> RunAsync(
        string space, Func<CancellationToken, Task<string?>> work, Func<string?>? withdrawal, CancellationToken cancellation)
    {
        (string? problem, _used[space]) = await WatchAsync(
            work, _used.GetValueOrDefault(space), used => EndOf(space, used) ?? withdrawal?.Invoke(), cancellation);
        return problem;
    }

    /// <summary>Runs a second hook. It gets some time after the end of the turn, because a database must not stay locked.</summary>
    public async Task<string?> FinishAsync(string space, Func<CancellationToken, Task<string?>> work, CancellationToken cancellation)
    {
        if (EndOf(space) is not { } end) return await RunAsync(space, work, null, cancellation);
        (string? problem, _overtime[space]) = await WatchAsync(
            work, _overtime.GetValueOrDefault(space), used => used < BackupLimits.Overtime ? null : end, cancellation);
        return problem;
    }

    /// <summary>Why the namespace gets no more time. Null if it does.</summary>
    public string? EndOf(string space) => EndOf(space, _used.GetValueOrDefault(space));

    private string? EndOf(string space, TimeSpan used)
    {
        BackupOrder order = live();
        Setting<long> limit = SettingTable.BackupNamespaceTime;
        if (order.IsCancelled(space)) return $"the backup of the namespace {space} was cancelled";
        return used < order.SpanOf(limit)
            ? null
            : $"the namespace {space} has used up its {order.Settings.TextOf(limit)}; the setting {limit.Name} allows more";
    }

    /// <param name="endAt">Gets the time used so far, and returns why the work must end, or null.</param>
    private static async Task<(string? Problem, TimeSpan Used)> WatchAsync(
        Func<CancellationToken, Task<string?>> work, TimeSpan before, Func<TimeSpan, string?> endAt, CancellationToken cancellation)
    {
        long start = TimeProvider.System.GetTimestamp();
        TimeSpan Used() => before + TimeProvider.System.GetElapsedTime(start);
        string? end = endAt(before);
        if (end is not null) return (end, before);
        using var turn = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<string?> running = work(turn.Token);
        while (end is null && await Task.WhenAny(running, PauseAsync()) != running) end = endAt(Used());
        await turn.CancelAsync();
        try
        {
            string? problem = await running;
            return (problem is null ? null : end ?? problem, Used());
        }
        catch (OperationCanceledException) when (end is not null && !cancellation.IsCancellationRequested)
        {
            return (end, Used());
        }

        static Task PauseAsync() => Task.Delay(BackupLimits.LookEvery, TimeProvider.System, CancellationToken.None);
    }
}
