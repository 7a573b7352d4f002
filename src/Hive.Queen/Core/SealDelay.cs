using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Decides how long the journal must be idle before it is sealed. A seal costs two more writes to
/// the disk. Renewals of leases come every second, so each is confirmed by the next one instead.
/// </summary>
public sealed class SealDelay(QueenLimits limits)
{
    private bool _hasMoreThanRenewals;

    /// <summary>The time from the last write until the seal.</summary>
    public TimeSpan Current => _hasMoreThanRenewals ? limits.JournalIdle : limits.JournalIdleAfterRenewals;

    /// <summary>Notes a part of a write.</summary>
    /// <param name="ready">Null for a part that does not come from consensus.</param>
    public void Written(Ready? ready) => _hasMoreThanRenewals = _hasMoreThanRenewals
        || ready is not { HardState: null, Snapshot: null } || !ready.Entries.All(IsRenewal);

    public void Sealed() => _hasMoreThanRenewals = false;

    private static bool IsRenewal(Entry entry) => entry.Kind == EntryKind.Normal
        && ProposalHeader.TryRead(entry.Payload, out _, out ReadOnlyMemory<byte> command) && CommandCodec.IsRenewal(command.Span);
}
