using Hive.Store;

namespace Hive.Queen;

/// <summary>Makes a past state readable through <see cref="IQueen"/>, so that the API server can serve it.</summary>
/// <param name="past">See <see cref="KeyValueStore.AsOf"/>.</param>
public sealed class PastQueen(KeyValueStore past, IQueen of) : IQueen
{
    public KeyValueStore Store => past;

    public Stamp Now => past.Snapshot().StampOf(past.Revision) ?? past.LastStamp;

    public QueenStatus Status => of.Status with { Revision = past.Revision };

    public ValueTask<ReadResult> ReadAsync(CancellationToken cancellation, bool isBrief = false) =>
        new(new ReadResult(QueenCode.Ok, past.Snapshot()));

    public ValueTask<ProposalResult> ProposeAsync(Command command, CancellationToken cancellation, bool isBrief = false) =>
        throw Unchangeable();

    public ValueTask<(QueenCode Code, long TimeToLiveSeconds)> RenewLeaseAsync(LeaseId lease, CancellationToken cancellation) =>
        throw Unchangeable();

    public ValueTask<ProposalResult> ProposeControlAsync(ControlBatchCommand batch, CancellationToken cancellation) => throw Unchangeable();

    public ValueTask<LeadershipScope> WaitForLeadershipAsync(CancellationToken cancellation) => throw Unchangeable();

    public ValueTask<QueenCode> TransferLeadershipAsync(MemberId target, CancellationToken cancellation) => throw Unchangeable();

    private static NotSupportedException Unchangeable() => new("the past cannot be changed");
}
