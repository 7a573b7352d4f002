using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>A snapshot that is being taken, or that only a backup reads.</summary>
internal sealed record SnapshotDraft(IReplicaStore Store, string Name);

/// <summary>
/// Takes snapshots of several volumes that show one moment. They do so if, after the last snapshot, the
/// other volumes are still unchanged. The pods are paused only if they write to more than one volume.
/// </summary>
internal static class CommonMoment
{
    private const int PausedAttempts = 2;

    /// <exception cref="IOException">No draft is left then.</exception>
    public static async Task TakeAsync(IReplicaHost host, SnapshotDraft[] drafts, bool mayPause, CancellationToken cancellation)
    {
        try
        {
            SnapshotDraft[] busy = drafts.Length == 1 ? drafts : await FindBusyAsync(drafts, cancellation);
            SnapshotDraft[] inOrder = [.. drafts.Except(busy), .. busy];
            bool isTaken = false;
            if (busy.Length <= 1 || !mayPause) isTaken = await TryTakeAsync(inOrder, cancellation);
            for (int attempt = 0; attempt < PausedAttempts && mayPause && !isTaken; attempt++)
            {
                await DiscardAsync(drafts);
                isTaken = await TryTakePausedAsync(host, inOrder, cancellation);
            }
            if (!isTaken) throw new VolumeException("the claims of its pods get no common snapshot, because a writer cannot be paused");
            foreach (SnapshotDraft draft in drafts) await draft.Store.VerifyAsync(cancellation);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            await DiscardAsync(drafts).IgnoreFailure();
            throw;
        }
    }

    public static Task DiscardAsync(SnapshotDraft[] drafts) => Task.WhenAll(drafts.Select(draft => draft.Store.DiscardAsync(draft.Name)));

    private static async Task<SnapshotDraft[]> FindBusyAsync(SnapshotDraft[] drafts, CancellationToken cancellation)
    {
        List<SnapshotDraft> busy = [];
        foreach (SnapshotDraft draft in drafts)
        {
            ReplicaFacts state = await draft.Store.ReadAsync(isHeld: true, cancellation);
            if (state.Copies.Any(copy => copy.Epoch == state.LinkedEpoch && copy.SameAs is null)) busy.Add(draft);
        }
        return [.. busy];
    }

    private static async Task<bool> TryTakePausedAsync(IReplicaHost host, SnapshotDraft[] drafts, CancellationToken cancellation)
    {
        // The pods should not wait for their cached data.
        foreach (SnapshotDraft draft in drafts) await draft.Store.VerifyAsync(cancellation);

        bool isTaken = false;
        string[] folders = [.. drafts.Select(draft => draft.Store.Folder)];
        await host.WhilePausedAsync(folders, async () => isTaken = await TryTakeAsync(drafts, cancellation), cancellation);
        return isTaken;
    }

    private static async Task<bool> TryTakeAsync(SnapshotDraft[] drafts, CancellationToken cancellation)
    {
        foreach (SnapshotDraft draft in drafts) await draft.Store.DraftAsync(draft.Name, cancellation);
        foreach (SnapshotDraft earlier in drafts[..^1])
        {
            bool isUnchanged = await earlier.Store.IsUnchangedSinceAsync(earlier.Name, cancellation);
            if (!isUnchanged) return false;
        }
        return true;
    }
}
