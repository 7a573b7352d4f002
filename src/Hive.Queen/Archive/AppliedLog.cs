using System.Buffers;
using System.Collections.Immutable;
using Hive.Journal;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Archive;

/// <summary>A log entry as the state machine applies it.</summary>
/// <param name="Command">Empty for entries that only update index, term and time: the first entry
/// of a term, and membership entries.</param>
public readonly record struct AppliedEntry(LogIndex Index, Term Term, Stamp Stamp, ReadOnlyMemory<byte> Command)
{
    /// <summary>Returns the part of a log entry that the state machine applies.</summary>
    /// <param name="header">Identifies the proposer. Default if the entry has none.</param>
    /// <exception cref="UnknownFormatException">A later version wrote the entry.</exception>
    public static ReadOnlyMemory<byte> CommandOf(EntryKind kind, ReadOnlyMemory<byte> payload, out ProposalHeader header)
    {
        header = default;
        if (!FormatTable.Knows(FormatFamily.Entry, (byte)kind)) throw new UnknownFormatException($"a log entry of kind {(byte)kind}");
        if (kind != EntryKind.Normal || payload.IsEmpty) return default;
        return ProposalHeader.TryRead(payload, out header, out ReadOnlyMemory<byte> command)
            ? command
            : throw new UnknownFormatException($"a log entry with a header of form {payload.Span[0]}");
    }

    /// <summary>Applies only what led to revisions up to <paramref name="last"/>.</summary>
    /// <param name="state">The state before this entry.</param>
    /// <param name="whole">The result of applying the whole entry to that state.</param>
    public void ApplyUpTo(Revision last, KeyValueStore state, ApplyResult whole)
    {
        ReadOnlyMemory<byte> kept = CommandsUpTo(last, whole);
        if (!kept.IsEmpty || state.Revision < last) state.Apply(Index, Term, Stamp, kept, last);
    }

    private ReadOnlyMemory<byte> CommandsUpTo(Revision last, ApplyResult whole)
    {
        if (whole.Revision <= last) return Command;
        if (whole.Result is not CommandResults batch || !CommandCodec.TryDecode(Command, out Command? command)) return default;
        int kept = batch.Results.TakeWhile(one => one.Revision <= last).Count();
        if (kept == 0) return default;
        var encoded = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new BatchCommand(((BatchCommand)command!).Commands[..kept]), encoded);
        return encoded.WrittenMemory;
    }
}

/// <summary>The result of reading the log after a position.</summary>
public enum LogReadCode : byte
{
    /// <summary>Success. An empty result means that no later entry has been applied yet.</summary>
    Ok = 0,
    /// <summary>The log begins later. A snapshot covers the requested position.</summary>
    Gone,
    /// <summary>
    /// The position is not part of this log. It belongs to another history, for example from before
    /// a recovery after a lost quorum.
    /// </summary>
    Differs,
    /// <summary>The disk can no longer read the entry.</summary>
    Unreadable,
    /// <summary>This <see cref="IQueen"/> has no log.</summary>
    NotServed,
}

/// <summary>Consecutive entries after a position.</summary>
/// <param name="Complete">True if they include the last applied entry.</param>
public readonly record struct LogReading(LogReadCode Code, ImmutableArray<AppliedEntry> Entries, bool Complete)
{
    public static LogReading Failed(LogReadCode code) => new(code, [], false);
}

/// <summary>
/// Reads applied entries from a journal. These entries are committed, so they never change.
/// </summary>
internal static class AppliedLog
{
    /// <param name="applied">The last entry that the state machine has applied.</param>
    /// <param name="after">Read the entries after this position. Its term must match the entry there.</param>
    public static LogReading Read(Journal.Journal journal, LogIndex applied, LogPosition after, long maxBytes)
    {
        if (after.Index > applied) return LogReading.Failed(LogReadCode.Differs);
        if (journal.TermAt(after.Index) is not { } term) return LogReading.Failed(LogReadCode.Gone);
        if (term != after.Term) return LogReading.Failed(LogReadCode.Differs);
        var read = new List<JournalEntry>();
        try
        {
            if (after.Index < applied) journal.Read(after.Index.Next, applied, maxBytes, Entry.OverheadBytes, read);
        }
        catch (IOException)
        {
            return LogReading.Failed(LogReadCode.Unreadable);
        }
        // A snapshot has replaced the log in the meantime.
        if (read.Count == 0 && after.Index < applied) return LogReading.Failed(LogReadCode.Gone);
        var entries = ImmutableArray.CreateBuilder<AppliedEntry>(read.Count);
        foreach (JournalEntry entry in read)
        {
            entries.Add(new AppliedEntry(entry.Index, entry.Term, entry.Stamp,
                AppliedEntry.CommandOf((EntryKind)entry.Kind, entry.Data, out _)));
        }
        return new LogReading(LogReadCode.Ok, entries.MoveToImmutable(), read.Count == 0 || read[^1].Index >= applied);
    }
}
