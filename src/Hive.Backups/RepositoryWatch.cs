using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;

namespace Hive.Backups;

/// <summary>
/// Looks between two backups whether the repository is still there. Each queen looks at a folder,
/// and the leader at a server.
/// </summary>
/// <param name="open">Opens the repository with the cluster's credentials.</param>
internal sealed class RepositoryWatch(IQueen queen, Func<RepositoryAddress, CancellationToken, Task<Restic>> open, TimeProvider clock)
{
    private static readonly TimeSpan FolderEvery = TimeSpan.FromSeconds(10), FolderPatience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ServerEvery = TimeSpan.FromMinutes(15), ServerPatience = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan FailingServerEvery = TimeSpan.FromMinutes(1);

    private volatile RepositorySight? _sight;
    private (string Folder, Task<RepositoryListing> Work)? _folderLook;
    private (HashSet<string> Ids, BackupCatalog Catalog) _listed = ([], new([]));
    private Revision _status;
    private long _looked = clock.GetTimestamp();
    private bool _hasFailed;

    /// <summary>Null if this queen has not looked.</summary>
    public RepositorySight? Sight => _sight;

    public async Task RunAsync(LoopRun run)
    {
        while (true)
        {
            await run.NextBeatAsync(BackupLimits.LookEvery);
            await StepAsync(new BackupOrder(queen.Store.Snapshot()), run.Cancellation);
        }
    }

    private async Task StepAsync(BackupOrder order, CancellationToken cancellation)
    {
        bool isFolder = order.Address.Kind == RepositoryKind.Folder;
        bool isOwnJob = isFolder || (order.Address.Kind != RepositoryKind.None && queen.Status.Leader == queen.Status.Self);
        if (!isOwnJob) _sight = null;
        if (!isOwnJob || !IsDue(order, isFolder)) return;

        _status = order.Seen;
        string? backup = order.Records.LastBackup;
        string? problem = backup is null ? null : await LookAsync(order, backup, cancellation);
        // One failure of a server may be its restart.
        bool isSure = isFolder || _hasFailed || order.Records.Problem is not null;
        _sight = backup is null ? null : new RepositorySight(backup, isSure ? problem : null);
        _hasFailed = problem is not null;
        _looked = clock.GetTimestamp();
    }

    /// <summary>Says why the backup cannot be had. Returns null if it can.</summary>
    private async Task<string?> LookAsync(BackupOrder order, string backup, CancellationToken cancellation)
    {
        try
        {
            RepositoryListing listing = order.Address.Kind == RepositoryKind.Folder
                ? await ListFolderAsync(order, cancellation)
                : await ListServerAsync(order, cancellation);
            // A running attempt may have let the backup expire.
            if (listing.Problem is not null || order.Records.Step is not null) return listing.Problem;
            return await ContainsAsync(order.Address, listing.Snapshots, backup, cancellation)
                ? null
                : $"the last one, {backup}, is no longer in {order.Address}; `hive backup now` makes another";
        }
        catch (Exception failure) when (failure is BackupException or IOException or UnauthorizedAccessException)
        {
            // Another queen may have restic, and make the backups.
            return failure.Message == Restic.Missing ? null : failure.Message;
        }
    }

    /// <summary>After <c>restic tag</c>, only restic knows the former id. It is asked once for each set of snapshots.</summary>
    private async Task<bool> ContainsAsync(RepositoryAddress address, HashSet<string> ids, string backup, CancellationToken cancellation)
    {
        if (ids.Any(id => id.StartsWith(backup, StringComparison.Ordinal))) return true;
        if (!_listed.Ids.SetEquals(ids))
        {
            using Restic restic = await open(address, cancellation);
            _listed = (ids, await new BackupRepository(restic).ListAsync(cancellation));
        }
        return _listed.Catalog.Contains(backup);
    }

    private bool IsDue(BackupOrder order, bool isFolder)
    {
        TimeSpan age = clock.GetElapsedTime(_looked);
        if (isFolder) return age >= FolderEvery || order.Seen != _status;
        bool isOld = age >= (_hasFailed ? FailingServerEvery : ServerEvery);
        if (!isOld && order.Seen == _status) return false;
        // After a failed attempt, a look tells whether the earlier backups are affected too.
        return order.Records.Step is null && (isOld || order.Records.Problem is not null);
    }

    /// <summary>A dead mount holds its thread, so no second look begins until the first has ended.</summary>
    private async Task<RepositoryListing> ListFolderAsync(BackupOrder order, CancellationToken cancellation)
    {
        (string folder, string? id) = (order.Address.Text, order.Records.Known?.Id);
        if (_folderLook is not { Work.IsCompleted: false } running || running.Folder != folder)
        {
            _folderLook = (folder, Task.Run(() => RepositoryFolder.List(folder, id), cancellation));
        }
        try
        {
            return await _folderLook.Value.Work.WaitAsync(FolderPatience, clock, cancellation);
        }
        catch (TimeoutException)
        {
            return new([], $"{folder} does not answer");
        }
    }

    private async Task<RepositoryListing> ListServerAsync(BackupOrder order, CancellationToken cancellation)
    {
        using Restic restic = await open(order.Address, cancellation);
        string ids = await restic.RunAsync(["list", "snapshots", "--no-lock", "--quiet"], ServerPatience, cancellation);
        string id = await new BackupRepository(restic).IdentifyAsync(cancellation);
        return (order.Records.Known?.Id ?? id) == id ? new([.. ids.Split('\n')]) : new([], $"{order.Address} has another repository");
    }
}
