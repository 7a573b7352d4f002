using System.Net;
using Hive.Api.Documents;
using Hive.Api.Storage;
using Hive.Histories;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Rollbacks;

/// <summary>Begins a branch of the <see cref="StoreHistory"/> in each term that this queen leads.</summary>
/// <param name="api">The address of this queen. Null if it has none, as in the simulator.</param>
internal sealed class BranchKeeper(IQueen queen, ObjectStorage storage, StoreClient store, IPEndPoint? api = null)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>False while a queen of an earlier release may lead, which begins no branch.</summary>
    public static bool IsInUse(IQueen queen) => queen.Status.ReachedLevel >= FormatLevel.Histories;

    /// <summary>Returns when the term has its branch.</summary>
    public async Task LeadAsync(LeadershipScope scope, LoopRun run)
    {
        while (!await TryBeginAsync(scope.Term, scope.FirstOfTerm, run.Cancellation)) await run.PauseAsync(RetryAfter);
    }

    /// <summary>Returns false if the caller must try again.</summary>
    public async Task<bool> TryBeginAsync(Term term, Revision firstOfTerm, CancellationToken cancellation)
    {
        if (!IsInUse(queen)) return false;
        StoreSnapshot at = queen.Store.Snapshot();
        var history = StoreHistory.Read(at);
        if (at.AppliedTerm != term || history.HasBranchOf(term)) return true;
        ClusterEpoch epoch = queen.Status.Epoch;
        // A recovery loses writes as a rollback does, but no drone reports it.
        if (history.IsBefore(epoch) && DeletedVolumeRecords.Removals(storage, at) is [_, ..] removals)
        {
            var endExpiry = new MutateCommand(new TxnOperation([], [.. removals], [])) { IsEssential = true };
            await store.InTerm(term).ProposeAsync(endExpiry, repeatable: true, cancellation);
            return false;
        }
        if (api is not null) history = history.SeenFrom(QueenPlaces.Of(queen.Status, api));
        SetRecordCommand begin = history.Begin(at, epoch, queen.Status.Self, store.Identifiers.Branch(), firstOfTerm);
        await store.InTerm(term).ProposeAsync(begin, repeatable: true, cancellation);
        return StoreHistory.Read(queen.Store.Snapshot()).HasBranchOf(term);
    }
}
