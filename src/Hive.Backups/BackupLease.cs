using System.Text;
using Hive.Api.Storage;
using Hive.Queen;
using Hive.Store;

namespace Hive.Backups;

/// <summary>The right of one queen to make a backup, held as <see cref="BackupStatus.RunningKey"/>.</summary>
internal sealed class BackupLease
{
    private const long TimeToLiveSeconds = 30;

    private readonly IQueen _queen;
    private readonly LeaseId _lease = new(Random.Shared.NextInt64(1, long.MaxValue));
    private Revision _taken;

    private BackupLease(IQueen queen) => _queen = queen;

    /// <summary>Takes the right and writes the status. Null if another queen was first.</summary>
    /// <param name="seen">The revision of the status from which the caller has decided.</param>
    public static async Task<BackupLease?> TryTakeAsync(
        IQueen queen, Revision seen, BackupStatus status, string step, CancellationToken cancellation)
    {
        var held = new BackupLease(queen);
        ProposalResult granted = await queen.ProposeAsync(
            new LeaseGrantCommand(held._lease, TimeToLiveSeconds) { IsEssential = true }, cancellation);
        if (granted.Applied is not { Error: StoreError.None }) return null;
        ApplyResult? taken = await held.WriteAsync(
            [
                new(CompareTarget.Mod, CompareResult.Equal, BackupStatus.RunningKey, Number: 0),
                new(CompareTarget.Mod, CompareResult.Equal, BackupStatus.Key, Number: seen.Value),
            ],
            [held.Put(step), new PutOperation(BackupStatus.Key, status.ToJson())], cancellation);
        if (taken?.Result is not TxnResult { Succeeded: true }) return null;
        held._taken = taken.Revision;
        return held;
    }

    /// <summary>False if the lease has ended. A queen that cannot ask keeps working, so that an election ends no backup.</summary>
    public async Task<bool> RenewAsync(CancellationToken cancellation) =>
        await _queen.RenewLeaseAsync(_lease, cancellation) is not (QueenCode.Ok, 0);

    public Task TellAsync(string step, CancellationToken cancellation) => WriteAsync([IsHeld], [Put(step)], cancellation);

    /// <summary>Writes a key, unless the right is lost. Tries until the store answers.</summary>
    /// <param name="value">Null deletes the key.</param>
    public Task SetAsync(byte[] key, byte[]? value, CancellationToken cancellation) =>
        InsistAsync([value is null ? new DeleteOperation(key) : new PutOperation(key, value)], cancellation);

    /// <summary>Writes the result and gives up the right, unless it is lost already. Tries until the store answers.</summary>
    public async Task EndAsync(BackupStatus status, CancellationToken cancellation)
    {
        byte[] cancellations = BackupStatus.CancelKey("");
        Operation[] writes =
        [
            new PutOperation(BackupStatus.Key, status.ToJson()), new DeleteOperation(BackupStatus.RunningKey),
            new DeleteOperation(cancellations, KeySpace.End(cancellations)),
        ];
        try
        {
            await InsistAsync(writes, cancellation);
        }
        catch (OperationCanceledException)
        {
            // The lease expires, and the status then says that the backup was interrupted.
        }
    }

    private async Task InsistAsync(Operation[] writes, CancellationToken cancellation)
    {
        while (await WriteAsync([IsHeld], writes, cancellation) is null)
        {
            await Task.Delay(BackupLimits.LookEvery, TimeProvider.System, cancellation);
        }
    }

    private Comparison IsHeld => new(CompareTarget.Create, CompareResult.Equal, BackupStatus.RunningKey, Number: _taken.Value);

    private PutOperation Put(string step) => new(BackupStatus.RunningKey, Encoding.UTF8.GetBytes(step), _lease);

    /// <summary>The write is essential, because a full store needs its backup too.</summary>
    private async Task<ApplyResult?> WriteAsync(Comparison[] conditions, Operation[] writes, CancellationToken cancellation) =>
        (await _queen.ProposeAsync(
            new MutateCommand(new TxnOperation([.. conditions], [.. writes], [])) { IsEssential = true }, cancellation)).Applied;
}
