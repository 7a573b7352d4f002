using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>Writes decisions of the control plane in a form that members of a lower level can apply.</summary>
public static class ControlBatchLevels
{
    /// <summary>A read that always fails, because the store never reaches this revision.</summary>
    private static readonly RangeOperation Failure = new(new RangeQuery("/"u8.ToArray()) { At = new Revision(long.MaxValue) });

    /// <summary>
    /// A batch with the same effect that needs at most <paramref name="level"/>. A decision whose
    /// comparison fails is then reported as refused instead of as a conflict.
    /// </summary>
    public static ControlBatchCommand Within(this ControlBatchCommand batch, FormatLevel level) =>
        level >= FormatLevel.Batches ? batch : batch with { Transactions = [.. batch.Transactions.Select(WithoutComparingGuards)] };

    /// <summary>
    /// Moves the comparisons into a first step. If they do not hold, that step fails, and none of the
    /// writes is executed.
    /// </summary>
    private static GuardedTransaction WithoutComparingGuards(GuardedTransaction decision)
    {
        if (decision.Guards.IsDefault) return decision;
        ImmutableArray<Comparison> comparisons = [.. decision.Guards.OfType<Guard.Holds>().Select(guard => guard.Comparison)];
        if (comparisons.IsEmpty) return decision;
        var check = new TxnOperation(comparisons, [], [Failure]);
        return decision with { Guards = decision.Guards.RemoveAll(guard => guard is Guard.Holds), Writes = [check, .. decision.Writes] };
    }
}
