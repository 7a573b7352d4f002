using Hive.Configuration;
using Hive.Journal;
using Hive.Queen.Archive;
using Hive.Store;
using Hive.Transfer;

namespace Hive.Backups.Archives;

/// <summary>Why reading a chain ended.</summary>
internal enum ChainEnd
{
    /// <summary>Everything was read.</summary>
    Whole,
    /// <summary>The caller stopped the reading.</summary>
    Stopped,
    /// <summary>
    /// The last record is incomplete, because an archiver was interrupted or is still writing.
    /// </summary>
    CutOff,
    /// <summary>The following data is invalid.</summary>
    Damaged,
}

/// <summary>
/// Replays a chain: loads the state of its base and applies one log entry after another, as the
/// cluster's members did.
/// </summary>
internal sealed class ChainReader(ArchiveChain chain, IReporter reporter)
{
    /// <summary>The state after the last applied entry.</summary>
    public KeyValueStore State { get; private set; } = new();

    /// <summary>The error and its file. Null if there is none.</summary>
    public string? Problem { get; private set; }

    /// <summary>Replays the chain from its base until <paramref name="wants"/> returns false.</summary>
    /// <param name="wants">Called before each entry is applied.</param>
    /// <param name="applied">Called after each entry, with its result.</param>
    /// <exception cref="UsageException">The base cannot be read, or a later version wrote a part of the chain.</exception>
    public ChainEnd Replay(Func<AppliedEntry, bool> wants, Action<AppliedEntry, ApplyResult>? applied = null)
    {
        try
        {
            return ReplayLogs(wants, applied);
        }
        catch (UnknownFormatException later)
        {
            throw new UsageException($"{chain.Folder}: {later.Message}");
        }
    }

    private ChainEnd ReplayLogs(Func<AppliedEntry, bool> wants, Action<AppliedEntry, ApplyResult>? applied)
    {
        State = SnapshotFile.Read(chain.Base, reporter, CancellationToken.None).State;
        var last = new LogPosition(State.AppliedIndex, State.AppliedTerm);
        if (last != chain.Start.Position)
        {
            throw new UsageException(
                $"{chain.Base} does not match {ArchiveChain.StartName}: it ends with entry {last.Index}, not {chain.Start.Index}");
        }
        IReadOnlyList<string> logs = chain.Logs;
        using var progress = reporter.Progress("replayed");
        long done = 0, all = logs.Sum(l => new FileInfo(l).Length);
        for (int i = 0; i < logs.Count; i++)
        {
            using FileStream file = new(logs[i], FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (ArchiveReader.ReadHeader(file) is not { } header) return Stop(logs[i], "is damaged at its beginning");
            if (header.After != last)
            {
                return Stop(logs[i], $"continues after entry {header.After.Index}, but the part before it ends with {last.Index}");
            }
            var reader = new ArchiveReader(file, last);
            while (reader.Next() is { } entry)
            {
                if (!wants(entry)) return ChainEnd.Stopped;
                ApplyResult result = State.Apply(entry.Index, entry.Term, entry.Stamp, entry.Command);
                applied?.Invoke(entry, result);
                progress.Tell(done + reader.Position, all - done - reader.Position);
            }
            done += file.Length;
            last = reader.Last;
            if (reader.Problem is not { } problem) continue;
            Problem = $"{logs[i]} {problem} at byte {ArchiveFormat.HeaderBytes + reader.Position}, after revision {State.Revision}";
            return i == logs.Count - 1 && reader.IsCutOff ? ChainEnd.CutOff : ChainEnd.Damaged;
        }
        return ChainEnd.Whole;
    }

    private ChainEnd Stop(string file, string problem)
    {
        Problem = $"{file} {problem}";
        return ChainEnd.Damaged;
    }
}
