using Hive.Configuration;
using Hive.Etcd;
using Hive.Platform;
using Hive.Platform.Loops;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// The store of a process: its locked data folder, consensus, and the etcd server. It knows neither
/// the cluster file nor Kubernetes.
/// </summary>
internal sealed class StoreHost : IAsyncDisposable
{
    private static readonly TimeSpan CatchUpPause = TimeSpan.FromMilliseconds(50);

    private readonly DirectoryLock _directory;
    private readonly ILogger _log;
    private QueenServer? _queen;
    private EtcdServer? _etcd;

    /// <summary>Takes the folder. Nothing is served before <see cref="StartAsync"/>.</summary>
    /// <exception cref="UsageException">Another process or another user has the folder.</exception>
    public StoreHost(string dataFolder, ILogger log, LoopSupervisor loops)
    {
        Collector.PreferShortPauses();
        if (!Collector.IsForServing) log.NotSetUpToServe();
        (_log, _directory) = (log, TakeFolder(dataFolder));
        Loops = loops;
        Descriptors = DescriptorBudget.Claim();
    }

    public QueenServer Queen => _queen ?? throw new InvalidOperationException("the store has not been started");

    public DescriptorBudget Descriptors { get; }

    /// <summary>Runs the background loops of the whole queen.</summary>
    public LoopSupervisor Loops { get; }

    /// <summary>Completes with the reason if this process cannot continue. Other parts of the process complete it too.</summary>
    public TaskCompletionSource<Exception> Failure { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Opens the state and the ports. Returns even if there is no leader yet.</summary>
    /// <exception cref="QueenStartException">The state on disk cannot be opened. The message explains why.</exception>
    /// <exception cref="UsageException">A port is in use.</exception>
    public async Task StartAsync(QueenOptions queen, EtcdServerOptions etcd, CancellationToken cancellation)
    {
        _queen = await QueenServer.StartAsync(queen with
        {
            Log = Tell,
            Loops = Loops,
            Failed = reason => Failure.TrySetResult(reason),
            Removed = reason => Failure.TrySetResult(reason),
        }, cancellation);
        etcd = etcd with { Loops = Loops, MetricsSources = [.. etcd.MetricsSources, Loops] };
        EtcdLimits limits = etcd.Limits with { Connections = Math.Min(etcd.Limits.Connections, Descriptors.Etcd) };
        try
        {
            _etcd = await EtcdServer.StartAsync(_queen, etcd with { Limits = MemoryBudget.OfProcess().Fit(limits) }, cancellation);
        }
        catch (IOException refused)
        {
            throw new UsageException($"{queen.Name} cannot listen: {refused.Message}");
        }
    }

    /// <summary>
    /// Waits until this member has the cluster's state and can answer for it. Gives up after
    /// <paramref name="timeout"/>, because without a majority it never can.
    /// </summary>
    public async Task CatchUpAsync(TimeSpan timeout, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        try
        {
            while ((await Queen.ReadAsync(limit.Token)).Code != QueenCode.Ok)
            {
                await Task.Delay(CatchUpPause, TimeProvider.System, limit.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // It serves as soon as the others are there.
        }
    }

    /// <summary>
    /// Stops in this order: transfer leadership, so that clients of other members notice nothing;
    /// close the servers, whose current calls can still be answered through the new leader; stop
    /// consensus. The folder stays locked.
    /// </summary>
    /// <param name="server">A further server, which is closed together with the etcd server.</param>
    public async Task StopAsync(IAsyncDisposable? server = null)
    {
        if (Interlocked.Exchange(ref _queen, null) is not { } queen) return;
        await queen.HandOverAsync();
        await Task.WhenAll(new[] { _etcd, server }.OfType<IAsyncDisposable>().Select(open => open.DisposeAsync().AsTask()));
        await queen.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _directory.Dispose();
    }

    private void Tell(QueenLogLevel level, string line)
    {
        LogLevel severity = level switch
        {
            QueenLogLevel.Error => LogLevel.Error,
            QueenLogLevel.Warning => LogLevel.Warning,
            _ => LogLevel.Information,
        };
        _log.LineOfQueen(severity, line);
    }

    /// <summary>
    /// Locks the data folder, and removes access for other users, because the state contains every
    /// Secret. Older versions did not do this.
    /// </summary>
    private static DirectoryLock TakeFolder(string dataFolder)
    {
        try
        {
            PrivateFiles.CreateFolder(dataFolder);
            DirectoryLock taken = DirectoryLock.TryTake(dataFolder)
                ?? throw new UsageException($"another queen uses {dataFolder}; each queen needs its own data folder");
            PrivateFiles.Restrict(dataFolder);
            return taken;
        }
        catch (UnauthorizedAccessException refused)
        {
            throw new UsageException($"{dataFolder} must belong to the user who runs the queen: {refused.Message}");
        }
        catch (IOException failure)
        {
            throw new UsageException($"cannot write to {dataFolder}: {failure.Message}. Check its disk; `dmesg` shows I/O errors");
        }
    }
}
