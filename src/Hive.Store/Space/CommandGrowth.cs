using Hive.Store.State;

namespace Hive.Store;

/// <summary>Predicts how much memory a command adds. Both branches of a transaction count.</summary>
public static class CommandGrowth
{
    /// <summary>
    /// An update of an object is small if it adds at most this many stored bytes. A status or a
    /// condition is smaller.
    /// </summary>
    public const int SmallUpdateBytes = 4096;

    /// <summary>The key and value bytes of a command that is a single put. Otherwise null.</summary>
    public static int? SinglePutBytes(Command command) => Unguarded(command) is MutateCommand { Operation: PutOperation put }
        ? put.Key.Length + put.Value.Length
        : null;

    /// <summary>The most that the command adds to any state, as present data or as history.</summary>
    public static long AtMost(Command command, StoreMeter meter) => Unguarded(command) switch
    {
        MutateCommand mutate => AtMost(mutate.Operation, meter),
        LeaseGrantCommand => StoreFootprint.LeaseBytes,
        SessionOpenCommand open => StoreFootprint.LeaseBytes + AtMost(open.Operation, meter),
        _ => StoreLimits.RestoreBytes,
    };

    /// <summary>
    /// True if the command adds nothing to this state. It only replaces values by ones that are no
    /// larger, or it repeats a request that was already answered.
    /// </summary>
    public static bool IsNone(Command command, StoreMeter meter, StoreSnapshot state) =>
        (Unguarded(command) is MutateCommand repeated && state.Roots.Requests.TryFind(new RequestOrder(), repeated.RequestId, out _))
        || OnlyReplaces(command, state, (put, old) =>
            put.IgnoreValue || meter.WeightOf(put.Key.Span, put.Value.Span) <= meter.WeightOf(put.Key.Span, old.Value.Span));

    /// <summary>True if the command only makes small updates of existing decoded objects.</summary>
    public static bool IsSmallUpdate(Command command, StoreMeter meter, StoreSnapshot state) =>
        OnlyReplaces(command, state, (put, old) =>
            meter.IsDecoded(put.Key.Span) && put.Value.Length - old.Value.Length <= SmallUpdateBytes);

    private static Command Unguarded(Command command) => command is GuardedCommand guarded ? guarded.Inner : command;

    private static long AtMost(Operation operation, StoreMeter meter)
    {
        if (operation is PutOperation put) return meter.WeightOf(put.Key.Span, put.Value.Span);
        if (operation is not TxnOperation txn) return 0;
        long bytes = 0;
        foreach (Operation step in txn.Success) bytes += AtMost(step, meter);
        foreach (Operation step in txn.Failure) bytes += AtMost(step, meter);
        return bytes;
    }

    private static bool OnlyReplaces(Command command, StoreSnapshot state, Func<PutOperation, KeyValue, bool> fits) =>
        Unguarded(command) is MutateCommand mutate && PutsOf(mutate.Operation).All(put => state.Get(put.Key) is { } old && fits(put, old));

    private static IEnumerable<PutOperation> PutsOf(Operation operation) => operation switch
    {
        PutOperation put => [put],
        TxnOperation txn => txn.Success.Concat(txn.Failure).SelectMany(PutsOf),
        _ => [],
    };
}
