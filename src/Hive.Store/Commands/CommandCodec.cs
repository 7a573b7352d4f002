using System.Buffers;
using System.Collections.Immutable;
using Hive.Store.Wire;

namespace Hive.Store;

/// <summary>
/// The compact binary format of commands in the log. The first byte is the kind. Unknown kinds are
/// refused.
/// </summary>
public static class CommandCodec
{
    // Kinds are part of the log's format: never change the meaning of one, only add.
    private const byte Mutate = 1, Compact = 2, LeaseGrant = 3, LeaseRevoke = 4, LeaseRenew = 5, Tick = 6, ControlBatch = 7,
        SetRetention = 8, SetRecord = 9, Restore = 10, AdvanceRevision = 11, Guarded = 12, SetBoundedRetention = 13, Batch = 14,
        AuthoredMutate = 15, SessionOpen = 16, SessionAdopt = 17, ClientSessionGrant = 18, ClientSessionAdopt = 19, ClientSessionEnd = 20;
    private const byte GuardUnchanged = 1, GuardIncarnation = 2, GuardHidden = 3, GuardLease = 4, GuardRecord = 5, GuardComparison = 6,
        GuardTerm = 7;

    public static void Encode(Command command, IBufferWriter<byte> output)
    {
        var writer = new WireWriter(output);
        switch (command)
        {
            case MutateCommand mutate:
                writer.Byte(mutate.Author is null ? Mutate : AuthoredMutate);
                if (mutate.Author is { } author)
                {
                    writer.Bytes(author.EncodedUser.Span);
                    writer.Bytes(author.EncodedProgram.Span);
                }
                writer.Flag(mutate.RequestId != default);
                if (mutate.RequestId != default)
                {
                    writer.Fixed64((ulong)mutate.RequestId);
                    writer.Fixed64((ulong)(mutate.RequestId >> 64));
                }
                WriteKeys(writer, mutate.Bumps);
                OperationCodec.Write(writer, mutate.Operation);
                break;
            case CompactCommand compact:
                writer.Byte(Compact);
                writer.Signed(compact.At.Value);
                break;
            case LeaseGrantCommand grant:
                writer.Byte(grant.IsClientSession ? ClientSessionGrant : LeaseGrant);
                writer.Signed(grant.Lease.Value);
                writer.Signed(grant.TimeToLiveSeconds);
                break;
            case LeaseRevokeCommand revoke:
                writer.Byte(LeaseRevoke);
                writer.Signed(revoke.Lease.Value);
                break;
            case LeaseRenewCommand renew:
                writer.Byte(LeaseRenew);
                WriteLeases(writer, renew.Leases);
                break;
            case SessionOpenCommand open:
                writer.Byte(SessionOpen);
                writer.Signed(open.Lease.Value);
                writer.Signed(open.TimeToLiveSeconds);
                OperationCodec.Write(writer, open.Operation);
                break;
            case SessionAdoptCommand adopt:
                writer.Byte(SessionAdopt);
                WriteLeases(writer, adopt.Leases);
                break;
            case ClientSessionAdoptCommand adopt:
                writer.Byte(ClientSessionAdopt);
                WriteLeases(writer, adopt.Leases);
                break;
            case ClientSessionEndCommand end:
                writer.Byte(ClientSessionEnd);
                writer.Signed(end.Lease.Value);
                writer.Unsigned(end.Opened.Value);
                break;
            case TickCommand:
                writer.Byte(Tick);
                break;
            case ControlBatchCommand batch:
                writer.Byte(ControlBatch);
                WriteBatch(writer, batch);
                break;
            case SetRetentionCommand set:
                // Retention with a limit on revisions has its own kind. Entries without such a limit keep the old format, and older
                // versions refuse the new one instead of misreading it.
                writer.Byte(set.Retention.Revisions == 0 ? SetRetention : SetBoundedRetention);
                writer.Signed(set.Retention.Age.Ticks);
                writer.Signed(set.Retention.PercentOfLive);
                writer.Signed(set.Retention.FreeBytes);
                if (set.Retention.Revisions != 0) writer.Signed(set.Retention.Revisions);
                break;
            case SetRecordCommand set:
                writer.Byte(SetRecord);
                writer.Bytes(set.Name.Span);
                writer.Signed(set.ExpectedVersion);
                writer.Bytes(set.Value.Span);
                break;
            case RestoreCommand restore:
                writer.Byte(Restore);
                writer.Bytes(restore.Key.Span);
                writer.Bytes(restore.RangeEnd.Span);
                writer.Signed(restore.To.Value);
                writer.Signed(restore.UnchangedSince.Value);
                break;
            case AdvanceRevisionCommand advance:
                writer.Byte(AdvanceRevision);
                writer.Signed(advance.To.Value);
                break;
            case GuardedCommand guarded:
                Invariant.Check(guarded.Inner is not GuardedCommand);
                writer.Byte(Guarded);
                WriteGuard(writer, guarded.Guard);
                Encode(guarded.Inner, output);
                break;
            case BatchCommand batch:
                writer.Byte(Batch);
                writer.Unsigned((ulong)batch.Commands.Length);
                foreach (var one in batch.Commands) writer.Bytes(one.Span);
                break;
            default:
                throw Invariant.Fail($"no codec for {command.GetType()}");
        }
    }

    /// <summary>Whether an encoded command is a <see cref="BatchCommand"/>, which members of earlier versions do not know.</summary>
    public static bool IsBatch(ReadOnlySpan<byte> encoded) => encoded is [Batch, ..];

    /// <summary>Whether an encoded command is a <see cref="LeaseRenewCommand"/>.</summary>
    public static bool IsRenewal(ReadOnlySpan<byte> encoded) => encoded is [LeaseRenew, ..];

    /// <summary>Whether an encoded command is a <see cref="ClientSessionEndCommand"/>.</summary>
    public static bool EndsClientSession(ReadOnlySpan<byte> encoded) => encoded is [ClientSessionEnd, ..];

    /// <summary>
    /// The number of single puts in an encoded command, guarded or not, in a batch or not. 0 if it
    /// contains anything else. The cost of a put hardly depends on the content of the store.
    /// </summary>
    public static int CountSinglePuts(ReadOnlyMemory<byte> encoded)
    {
        if (!IsBatch(encoded.Span)) return IsSinglePut(encoded) ? 1 : 0;
        var reader = new WireReader(encoded[1..]);
        var count = reader.Count();
        for (var i = 0; i < count; i++)
        {
            if (!IsSinglePut(reader.Bytes())) return 0;
        }
        return reader.IsDone ? count : 0;
    }

    /// <summary>Reads a command if it is a <see cref="PlainPut"/>. False for every other command, also for a malformed one.</summary>
    internal static bool TryReadPlainPut(ReadOnlyMemory<byte> encoded, out PlainPut put)
    {
        put = default;
        var reader = new WireReader(encoded);
        var kind = reader.Byte();
        ReadOnlyMemory<byte> record = default;
        long version = 0;
        if (kind == Guarded)
        {
            if (reader.Byte() != GuardRecord) return false;
            record = reader.Bytes();
            version = reader.Signed();
            kind = reader.Byte();
            if (record.IsEmpty) return false;
        }
        // Each zero is an option that is not set: request id, hidden counters, flags and lease.
        if (kind != Mutate || reader.Byte() != 0 || reader.Byte() != 0) return false;
        if (reader.Byte() != OperationCodec.Put || reader.Byte() != 0 || reader.Byte() != 0) return false;
        var key = reader.Bytes();
        var value = reader.Bytes();
        if (!reader.IsDone || key.IsEmpty) return false;
        put = new PlainPut(record.Span, version, key.Span, value.Span);
        return true;
    }

    private static bool IsSinglePut(ReadOnlyMemory<byte> encoded)
    {
        if (TryReadPlainPut(encoded, out _)) return true;
        var reader = new WireReader(encoded);
        var kind = reader.Byte();
        if (kind == Guarded && ReadGuard(ref reader) is not null) kind = reader.Byte();
        if (kind != Mutate) return false;
        if (reader.Flag()) _ = (reader.Fixed64(), reader.Fixed64());
        return reader.Unsigned() == 0 && reader.Byte() == OperationCodec.Put && !reader.Failed;
    }

    /// <summary>
    /// Decodes a command. False if it is malformed. Keys and values are slices of the input.
    /// </summary>
    public static bool TryDecode(ReadOnlyMemory<byte> input, out Command? command)
    {
        var reader = new WireReader(input);
        command = ReadWhole(ref reader);
        return command is not null;
    }

    /// <summary>
    /// Decodes a committed command. Null if it is malformed, which every version finds alike.
    /// </summary>
    /// <exception cref="UnknownFormatException">It contains a kind of a later version.</exception>
    internal static Command? DecodeCommitted(ReadOnlyMemory<byte> input, LogIndex index)
    {
        var reader = new WireReader(input);
        Command? command = ReadWhole(ref reader);
        return reader.Unknown is var (family, kind)
            ? throw new UnknownFormatException($"entry {index} of the log ({family} of kind {kind})")
            : command;
    }

    /// <summary>The lowest level that can read an encoded command. Null if this program cannot.</summary>
    public static FormatLevel? LevelOf(ReadOnlyMemory<byte> input)
    {
        var reader = new WireReader(input);
        Command? command = ReadWhole(ref reader);
        if (reader.Unknown is not null) return null;
        FormatLevel level = reader.Level;
        foreach (var one in (command as BatchCommand)?.Commands ?? [])
        {
            // A batch in a batch is malformed, and its commands are never read.
            if (IsBatch(one.Span)) continue;
            if (LevelOf(one) is not { } inner) return null;
            if (inner > level) level = inner;
        }
        return level;
    }

    private static Command? ReadWhole(ref WireReader reader)
    {
        Command? command = reader.Kind(FormatFamily.Command) switch
        {
            Guarded => ReadGuarded(ref reader),
            Batch => ReadCommands(ref reader),
            var kind => Read(ref reader, kind),
        };
        return reader.IsDone ? command : null;
    }

    private static Command? Read(ref WireReader reader, byte kind) =>
        kind switch
        {
            Mutate => ReadMutate(ref reader, null),
            AuthoredMutate => ReadMutate(ref reader, new Author(reader.Bytes().ToArray(), reader.Bytes().ToArray())),
            Compact => new CompactCommand(new Revision(reader.Signed())),
            LeaseGrant => new LeaseGrantCommand(new LeaseId(reader.Signed()), reader.Signed()),
            LeaseRevoke => new LeaseRevokeCommand(new LeaseId(reader.Signed())),
            LeaseRenew => new LeaseRenewCommand(ReadLeases(ref reader)),
            SessionOpen => ReadSessionOpen(ref reader),
            SessionAdopt => new SessionAdoptCommand(ReadLeases(ref reader)),
            ClientSessionGrant => new LeaseGrantCommand(new LeaseId(reader.Signed()), reader.Signed()) { IsClientSession = true },
            ClientSessionAdopt => new ClientSessionAdoptCommand(ReadLeases(ref reader)),
            ClientSessionEnd => new ClientSessionEndCommand(new LeaseId(reader.Signed()), new LogIndex(reader.Unsigned())),
            Tick => TickOnly,
            ControlBatch => ReadBatch(ref reader),
            SetRetention => ReadRetention(ref reader, isBounded: false),
            SetBoundedRetention => ReadRetention(ref reader, isBounded: true),
            SetRecord => new SetRecordCommand(reader.Bytes(), reader.Signed(), reader.Bytes()),
            Restore => new RestoreCommand(reader.Bytes(), reader.Bytes(), new Revision(reader.Signed()), new Revision(reader.Signed())),
            AdvanceRevision => new AdvanceRevisionCommand(new Revision(reader.Signed())),
            _ => null,
        };

    private static GuardedCommand? ReadGuarded(ref WireReader reader) =>
        ReadGuard(ref reader) is { } guard && Read(ref reader, reader.Kind(FormatFamily.Command)) is { } inner
            ? new GuardedCommand(guard, inner)
            : null;

    private static readonly TickCommand TickOnly = new();

    private static BatchCommand? ReadCommands(ref WireReader reader)
    {
        var commands = ReadKeys(ref reader);
        return commands.IsEmpty ? null : new BatchCommand(commands);
    }

    private static MutateCommand? ReadMutate(ref WireReader reader, Author? author)
    {
        UInt128 id = default;
        if (reader.Flag())
        {
            var low = reader.Fixed64();
            id = new UInt128(reader.Fixed64(), low);
        }
        var bumps = ReadKeys(ref reader);
        return OperationCodec.Read(ref reader, 0) is { } operation ? new MutateCommand(operation, id, bumps) { Author = author } : null;
    }

    private static SessionOpenCommand? ReadSessionOpen(ref WireReader reader)
    {
        var lease = new LeaseId(reader.Signed());
        var seconds = reader.Signed();
        var operation = OperationCodec.Read(ref reader, 0);
        return operation is null ? null : new SessionOpenCommand(lease, seconds, operation);
    }

    private static void WriteLeases(WireWriter writer, ImmutableArray<LeaseId> leases)
    {
        writer.Unsigned((ulong)leases.Length);
        foreach (var lease in leases) writer.Signed(lease.Value);
    }

    private static ImmutableArray<LeaseId> ReadLeases(ref WireReader reader)
    {
        var count = reader.Count();
        var leases = ImmutableArray.CreateBuilder<LeaseId>(count);
        for (var i = 0; i < count; i++) leases.Add(new LeaseId(reader.Signed()));
        return leases.MoveToImmutable();
    }

    private static SetRetentionCommand? ReadRetention(ref WireReader reader, bool isBounded)
    {
        var age = new TimeSpan(reader.Signed());
        var percent = reader.Signed();
        var free = reader.Signed();
        var revisions = isBounded ? reader.Signed() : 0;
        if (age < TimeSpan.Zero || percent is < 0 or > int.MaxValue || free < 0 || revisions <= 0 == isBounded) return null;
        return new SetRetentionCommand(new Retention(age, (int)percent, free, revisions));
    }

    private static void WriteBatch(WireWriter writer, ControlBatchCommand batch)
    {
        var header = batch.Header;
        writer.Unsigned(header.Leadership.Value);
        writer.Signed(header.Sequence);
        writer.Signed(header.ReadAt.Value);
        writer.Signed(header.DecidedAt.Log.Ticks);
        writer.Signed(header.DecidedAt.Wall.Ticks);
        writer.Unsigned(header.RulesVersion);
        writer.Unsigned((ulong)batch.Transactions.Length);
        foreach (var transaction in batch.Transactions)
        {
            var guards = transaction.Guards.IsDefault ? [] : transaction.Guards;
            writer.Unsigned((ulong)guards.Length);
            foreach (var guard in guards) WriteGuard(writer, guard);
            OperationCodec.WriteAll(writer, transaction.Writes);
            WriteKeys(writer, transaction.Bumps);
        }
    }

    private static ControlBatchCommand? ReadBatch(ref WireReader reader)
    {
        var term = new Term(reader.Unsigned());
        var sequence = reader.Signed();
        var readAt = new Revision(reader.Signed());
        var decidedAt = new Stamp(new LogTime(reader.Signed()), new WallTime(reader.Signed()));
        var rules = reader.Unsigned();
        if (rules > uint.MaxValue) return null;
        var count = reader.Count();
        var transactions = ImmutableArray.CreateBuilder<GuardedTransaction>(count);
        for (var i = 0; i < count && !reader.Failed; i++)
        {
            var guardCount = reader.Count();
            var guards = ImmutableArray.CreateBuilder<Guard>(guardCount);
            for (var j = 0; j < guardCount; j++)
            {
                if (ReadGuard(ref reader) is not { } guard) return null;
                guards.Add(guard);
            }
            var writes = OperationCodec.ReadAll(ref reader, 0);
            transactions.Add(new GuardedTransaction(guards.MoveToImmutable(), writes, ReadKeys(ref reader)));
        }
        return reader.Failed
            ? null
            : new ControlBatchCommand(new DecisionHeader(term, sequence, readAt, decidedAt, (uint)rules), transactions.MoveToImmutable());
    }

    private static void WriteGuard(WireWriter writer, Guard guard)
    {
        switch (guard)
        {
            case Guard.Unchanged unchanged:
                writer.Byte(GuardUnchanged);
                writer.Bytes(unchanged.Key.Span);
                writer.Signed(unchanged.ModifiedAt.Value);
                break;
            case Guard.SameIncarnation same:
                writer.Byte(GuardIncarnation);
                writer.Bytes(same.Key.Span);
                writer.Signed(same.CreatedAt.Value);
                break;
            case Guard.HiddenUnchanged hidden:
                writer.Byte(GuardHidden);
                writer.Bytes(hidden.Hidden.Span);
                writer.Signed(hidden.BumpedAt.Value);
                break;
            case Guard.LeaseIs lease:
                writer.Byte(GuardLease);
                writer.Signed(lease.Lease.Value);
                writer.Flag(lease.Alive);
                break;
            case Guard.RecordIs record:
                writer.Byte(GuardRecord);
                writer.Bytes(record.Name.Span);
                writer.Signed(record.Version);
                break;
            case Guard.TermIs term:
                writer.Byte(GuardTerm);
                writer.Fixed64(term.Term.Value);
                break;
            case Guard.Holds holds:
                writer.Byte(GuardComparison);
                OperationCodec.WriteComparison(writer, holds.Comparison);
                break;
            default:
                throw Invariant.Fail($"no codec for {guard.GetType()}");
        }
    }

    private static Guard? ReadGuard(ref WireReader reader) => reader.Kind(FormatFamily.Guard) switch
    {
        GuardUnchanged => new Guard.Unchanged(reader.Bytes(), new Revision(reader.Signed())),
        GuardIncarnation => new Guard.SameIncarnation(reader.Bytes(), new Revision(reader.Signed())),
        GuardHidden => new Guard.HiddenUnchanged(reader.Bytes(), new Revision(reader.Signed())),
        GuardLease => new Guard.LeaseIs(new LeaseId(reader.Signed()), reader.Flag()),
        GuardRecord => new Guard.RecordIs(reader.Bytes(), reader.Signed()),
        GuardTerm => new Guard.TermIs(new Term(reader.Fixed64())),
        GuardComparison => new Guard.Holds(OperationCodec.ReadComparison(ref reader)),
        _ => null,
    };

    private static void WriteKeys(WireWriter writer, ImmutableArray<ReadOnlyMemory<byte>> keys)
    {
        writer.Unsigned(keys.IsDefault ? 0 : (ulong)keys.Length);
        if (keys.IsDefault) return;
        foreach (var key in keys) writer.Bytes(key.Span);
    }

    private static ImmutableArray<ReadOnlyMemory<byte>> ReadKeys(ref WireReader reader)
    {
        var count = reader.Count();
        if (count == 0) return [];
        var keys = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>(count);
        for (var i = 0; i < count; i++) keys.Add(reader.Bytes());
        return keys.MoveToImmutable();
    }
}
