using Hive.Store.Trees;

namespace Hive.Store.State;

/// <summary>The place of a change in history: its revision and its position within that revision.</summary>
internal readonly record struct ChangePosition(long Revision, int Position) : IComparable<ChangePosition>
{
    public int CompareTo(ChangePosition other)
    {
        var standing = Revision.CompareTo(other.Revision);
        return standing != 0 ? standing : Position.CompareTo(other.Position);
    }
}

/// <summary>
/// One change of one key. If Put is 0, it is a delete. If Previous is 0, it is a creation. If both
/// are 0, the key was created and deleted in the same revision, and readers see nothing.
/// </summary>
internal readonly record struct Change(ChangePosition At, ulong Put, ulong Previous);

internal readonly struct ChangeOrder : IOrder<ChangePosition, Change, ChangePosition>
{
    public int Compare(ChangePosition key, in Change entry) => key.CompareTo(entry.At);
    public int CompareToSeparator(ChangePosition key, in ChangePosition separator) => key.CompareTo(separator);
    public ChangePosition Between(in Change left, in Change right) => right.At;
}

/// <summary>The time at which a revision was made.</summary>
internal readonly record struct RevisionStamp(long Revision, Stamp Stamp);

internal readonly struct RevisionStampOrder : IOrder<long, RevisionStamp, RevisionStamp>
{
    public int Compare(long key, in RevisionStamp entry) => key.CompareTo(entry.Revision);
    public int CompareToSeparator(long key, in RevisionStamp separator) => key.CompareTo(separator.Revision);
    public RevisionStamp Between(in RevisionStamp left, in RevisionStamp right) => right;
}

/// <summary>
/// The same stamps, searched by wall time. Wall time never decreases in the log. A search finds the
/// last revision that was made at or before a time.
/// </summary>
internal readonly struct WallTimeOrder : IOrder<WallTime, RevisionStamp, RevisionStamp>
{
    public int Compare(WallTime key, in RevisionStamp entry) => entry.Stamp.Wall.CompareTo(key) <= 0 ? 1 : -1;
    public int CompareToSeparator(WallTime key, in RevisionStamp separator) => Compare(key, separator);
    public RevisionStamp Between(in RevisionStamp left, in RevisionStamp right) => right;
}

/// <param name="Seconds">The granted time to live.</param>
/// <param name="Deadline">Log time at which the lease ends unless it is renewed.</param>
internal readonly record struct Lease(long Id, long Seconds, LogTime Deadline)
{
    /// <summary>The deadline of a session.</summary>
    public static LogTime Never => new(long.MaxValue);

    /// <summary>
    /// The deadline of a session in an export for clients. It lies before that of any granted lease,
    /// so an earlier release that restores the export ends the session at once.
    /// </summary>
    public static LogTime ExportedNever => new(1);

    public bool IsSession => Deadline == Never;

    /// <summary>The deadline of a client session lies beyond all log time, and states the entry that opened it.</summary>
    public static LogTime NeverSince(LogIndex opened) => new(long.MaxValue - (long)opened.Value);

    public bool IsClientSession => Deadline.Ticks > long.MaxValue / 2 && !IsSession;

    /// <summary>Has a meaning only if <see cref="IsClientSession"/> is true.</summary>
    public ClientSession AsClientSession => new(Seconds, new LogIndex((ulong)(long.MaxValue - Deadline.Ticks)));

    /// <summary>Both kinds of sessions get a deadline in the past. That of a client session is its negated entry.</summary>
    public Lease ForClient() =>
        IsSession ? this with { Deadline = ExportedNever }
        : IsClientSession ? this with { Deadline = new LogTime(Deadline.Ticks - long.MaxValue) }
        : this;

    /// <summary>The reverse of <see cref="ForClient"/>.</summary>
    public Lease FromClient() =>
        Deadline == ExportedNever ? this with { Deadline = Never }
        : Deadline.Ticks < 0 ? this with { Deadline = new LogTime(Deadline.Ticks + long.MaxValue) }
        : this;

    public ulong Digest => StableHash.Mix(StableHash.Mix((ulong)Id, (ulong)Seconds), (ulong)Deadline.Ticks);
}

internal readonly struct LeaseOrder : IOrder<long, Lease, long>
{
    public int Compare(long key, in Lease entry) => key.CompareTo(entry.Id);
    public int CompareToSeparator(long key, in long separator) => key.CompareTo(separator);
    public long Between(in Lease left, in Lease right) => right.Id;
}

/// <summary>Leases in the order in which they end.</summary>
internal readonly record struct LeaseDeadline(LogTime At, long Id);

internal readonly struct LeaseDeadlineOrder : IOrder<LeaseDeadline, LeaseDeadline, LeaseDeadline>
{
    public int Compare(LeaseDeadline key, in LeaseDeadline entry) => Order(key, entry);
    public int CompareToSeparator(LeaseDeadline key, in LeaseDeadline separator) => Order(key, separator);
    public LeaseDeadline Between(in LeaseDeadline left, in LeaseDeadline right) => right;

    private static int Order(LeaseDeadline left, LeaseDeadline right)
    {
        var standing = left.At.CompareTo(right.At);
        return standing != 0 ? standing : left.Id.CompareTo(right.Id);
    }
}

/// <summary>A key that is attached to a lease.</summary>
internal readonly record struct Attachment(long Lease, byte[] Key);

internal readonly ref struct AttachmentKey(long lease, ReadOnlySpan<byte> key)
{
    public readonly long Lease = lease;
    public readonly ReadOnlySpan<byte> Key = key;
}

internal readonly struct AttachmentOrder : IOrder<AttachmentKey, Attachment, Attachment>
{
    public int Compare(AttachmentKey key, in Attachment entry)
    {
        var standing = key.Lease.CompareTo(entry.Lease);
        return standing != 0 ? standing : key.Key.SequenceCompareTo(entry.Key);
    }

    public int CompareToSeparator(AttachmentKey key, in Attachment separator) => Compare(key, separator);
    public Attachment Between(in Attachment left, in Attachment right) => right;
}

/// <summary>A hidden counter: holds the revision that last changed it. Not visible as a key.</summary>
internal readonly record struct HiddenCounter(byte[] Key, long BumpedAt)
{
    public ulong Digest => StableHash.Mix(StableHash.Of(Key, 0x48), (ulong)BumpedAt);
}

internal readonly ref struct HiddenKey(ReadOnlySpan<byte> key)
{
    public readonly ReadOnlySpan<byte> Key = key;
}

internal readonly struct HiddenOrder : IOrder<HiddenKey, HiddenCounter, byte[]>
{
    public int Compare(HiddenKey key, in HiddenCounter entry) => key.Key.SequenceCompareTo(entry.Key);
    public int CompareToSeparator(HiddenKey key, in byte[] separator) => key.Key.SequenceCompareTo(separator);
    public byte[] Between(in HiddenCounter left, in HiddenCounter right) => right.Key;
}

/// <summary>A side record: a value outside the key space, without history.</summary>
/// <param name="Version">The first value has 1; each further one adds 1.</param>
internal readonly record struct SideRecord(byte[] Name, long Version, byte[] Value)
{
    public ulong Digest => StableHash.Mix(StableHash.Of(Value, StableHash.Of(Name, 0x52)), (ulong)Version);
}

internal readonly struct SideRecordOrder : IOrder<HiddenKey, SideRecord, byte[]>
{
    public int Compare(HiddenKey key, in SideRecord entry) => key.Key.SequenceCompareTo(entry.Name);
    public int CompareToSeparator(HiddenKey key, in byte[] separator) => key.Key.SequenceCompareTo(separator);
    public byte[] Between(in SideRecord left, in SideRecord right) => right.Name;
}

/// <summary>The answer to a request with an id. A repeated request gets the same answer.</summary>
/// <param name="Turn">Its place in the order of arrival. The oldest is forgotten first.</param>
/// <param name="Answer">The encoded result (Commands/ResultCodec).</param>
internal readonly record struct RememberedRequest(UInt128 Id, long Turn, LogTime At, long Revision, StoreError Error, byte[] Answer)
{
    public long Weight => 96 + Answer.Length;

    public ulong Digest => StableHash.Mix(StableHash.Mix((ulong)Id, (ulong)(Id >> 64)), StableHash.Of(Answer, (ulong)Revision));
}

internal readonly struct RequestOrder : IOrder<UInt128, RememberedRequest, UInt128>
{
    public int Compare(UInt128 key, in RememberedRequest entry) => key.CompareTo(entry.Id);
    public int CompareToSeparator(UInt128 key, in UInt128 separator) => key.CompareTo(separator);
    public UInt128 Between(in RememberedRequest left, in RememberedRequest right) => right.Id;
}

/// <summary>Remembered requests in order of arrival.</summary>
internal readonly record struct RequestTurn(long Turn, UInt128 Id);

internal readonly struct RequestTurnOrder : IOrder<long, RequestTurn, long>
{
    public int Compare(long key, in RequestTurn entry) => key.CompareTo(entry.Turn);
    public int CompareToSeparator(long key, in long separator) => key.CompareTo(separator);
    public long Between(in RequestTurn left, in RequestTurn right) => right.Turn;
}
