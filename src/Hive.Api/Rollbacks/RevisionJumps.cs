using Hive.Api.Documents;
using Hive.Platform.Loops;
using Hive.Queen;

namespace Hive.Api.Rollbacks;

/// <summary>
/// Tells open watches that the revision has jumped. A client may have resumed its watch from a
/// revision of the lost history before a drone showed the rollback, and must list again.
/// </summary>
public sealed class RevisionJumps(IQueen queen) : IDisposable
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private volatile CancellationTokenSource _next = new();
    private long _last;

    /// <summary>The target of the last jump. A watch from an earlier revision has expired.</summary>
    public long Last => Volatile.Read(ref _last);

    /// <summary>Cancelled after <see cref="Last"/> has changed.</summary>
    public CancellationToken Next => _next.Token;

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        (ulong? digest, long target) = (null, 0);
        while (true)
        {
            ulong present = queen.Store.RecordDigest;
            if (present != digest) (digest, target) = (present, StoreHistory.Read(queen.Store.Snapshot()).JumpTo);
            if (target > Last && queen.Store.Revision.Value >= target) Announce(target);
            await run.NextBeatAsync(LookEvery);
        }
    }

    public void Dispose() => _next.Dispose();

    private void Announce(long target)
    {
        Volatile.Write(ref _last, target);
        CancellationTokenSource waiting = _next;
        _next = new CancellationTokenSource();
        waiting.Cancel();
    }
}
