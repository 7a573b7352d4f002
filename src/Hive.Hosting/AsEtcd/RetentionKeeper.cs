using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Hosting.AsEtcd;

/// <summary>In etcd, the leader compacts by its own flags. In Hive, the bounds are replicated, so each new leader sets its own.</summary>
internal static class RetentionKeeper
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>Sets the bounds once in each term that this member leads.</summary>
    public static BackgroundLoop Loop(IQueen queen, Retention wanted) => queen.WhileLeading("retention", async (term, run) =>
    {
        while (queen.Store.Snapshot().Retention != wanted)
        {
            ProposalResult result = await queen.ProposeAsync(queen.InTerm(term, new SetRetentionCommand(wanted)), run.Cancellation);
            if (result.Applied is { Error: StoreError.None }) return;
            await run.PauseAsync(RetryAfter);
        }
    });
}
