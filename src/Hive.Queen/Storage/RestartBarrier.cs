using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Storage;

/// <summary>
/// Decides when a restarted member again has all that it had applied. The mark cannot say so, because
/// it is written later than the entries are applied. But a member applies only durable entries, so
/// the end of its log is an upper bound.
/// </summary>
/// <param name="End">The last entry that the member's disk had at the start, or had lost by damage.</param>
internal readonly record struct RestartBarrier(EntryId End)
{
    public static RestartBarrier Of(EntryId logEnd, Journal.JournalDamage? damage)
    {
        if (damage is not { Promise: { IsKnown: true, End: var end } }) return new RestartBarrier(logEnd);
        var promised = new EntryId(end.Index, end.Term);
        return new RestartBarrier(promised.IsBeyond(logEnd) ? promised : logEnd);
    }

    /// <summary>
    /// A leader may replace the end of the log. Its first entry then passes the barrier, because all
    /// committed entries of earlier terms come before it.
    /// </summary>
    public bool IsPassedBy(KeyValueStore store) => store.AppliedIndex >= End.Index || store.AppliedTerm > End.Term;
}
