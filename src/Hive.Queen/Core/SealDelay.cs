using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Decides how long the journal must be idle before it is sealed. A seal costs two more writes to
/// the disk. Renewals of leases come regularly, so each is confirmed by the next one instead.
/// </summary>
public sealed class SealDelay(QueenLimits limits)
{
    /// <summary>A write that arrives during a seal waits for it. So a slow disk must be idle for as long as this many writes.</summary>
    private const int IdleWrites = 10;

    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private bool _hasMoreThanRenewals;
    private long _ticksOnSlowDisk;

    /// <summary>The time from the last write until the seal.</summary>
    public TimeSpan Current => TimeSpan.FromTicks(Math.Max(OnFastDisk.Ticks, _ticksOnSlowDisk));

    private TimeSpan OnFastDisk => _hasMoreThanRenewals ? limits.JournalIdle : limits.JournalIdleAfterRenewals;

    /// <summary>Notes how long a write took with its sync.</summary>
    public void Synced(TimeSpan took) => _ticksOnSlowDisk = Math.Min(took.Ticks * IdleWrites, Longest.Ticks);

    /// <summary>Notes a part of a write.</summary>
    /// <param name="ready">Null for a part that does not come from consensus.</param>
    public void Written(Ready? ready) => _hasMoreThanRenewals = _hasMoreThanRenewals
        || ready is not { HardState: null, Snapshot: null } || !ready.Entries.All(IsRenewal);

    public void Sealed() => _hasMoreThanRenewals = false;

    private static bool IsRenewal(Entry entry) => entry.Kind == EntryKind.Normal
        && ProposalHeader.TryRead(entry.Payload, out _, out ReadOnlyMemory<byte> command) && CommandCodec.IsRenewal(command.Span);
}
