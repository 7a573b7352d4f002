using System.Globalization;
using Hive.Configuration;
using Hive.Objects;
using Hive.Queen.Archive;
using Hive.Store;
using Hive.Transfer;

namespace Hive.Backups.Archives;

/// <summary>Restores the state at one moment from an archive.</summary>
internal static class ArchiveReplay
{
    /// <summary>
    /// Returns the state at the end of the archive or at a moment. For a revision, this includes
    /// everything before the next revision; for a time, everything until then.
    /// </summary>
    /// <exception cref="UsageException">The archive does not contain that moment. The message says
    /// what it contains or what is damaged.</exception>
    public static KeyValueStore Read(ArchiveFolder folder, Moment? moment, IReporter reporter)
    {
        IReadOnlyList<ArchiveChain> chains = folder.Chains;
        if (chains.Count == 0) throw new UsageException($"{folder.Path} contains no archive (no chains 000001, ...)");
        int at = moment is { } then ? LastBefore(chains, then) : chains.Count - 1;
        if (at < 0)
        {
            throw new UsageException(string.Create(CultureInfo.InvariantCulture,
                $"the archive begins with revision {chains[0].Start.Revision} of {Text(chains[0].Start.Time)}, so it does not contain {Name(moment!.Value)}"));
        }
        var reader = new ChainReader(chains[at], reporter);
        ChainEnd end = moment switch
        {
            { Revision: { } revision } => ToRevision(reader, revision),
            { Time: { } time } => reader.Replay(entry => entry.Stamp.Wall.Ticks <= time.UtcTicks),
            _ => reader.Replay(_ => true),
        };
        if (end == ChainEnd.Damaged)
        {
            throw new UsageException(
                $"{reader.Problem}: later changes cannot be restored; --to {reader.State.Revision} restores the last state before the damage");
        }
        if (end == ChainEnd.Stopped || moment is null || reader.State.Revision.Value == moment.Value.Revision) return reader.State;
        string next = at + 1 < chains.Count
            ? string.Create(CultureInfo.InvariantCulture,
                $", and continues with revision {chains[at + 1].Start.Revision} of {Text(chains[at + 1].Start.Time)}")
            : "";
        throw new UsageException(
            $"{Name(moment.Value)} is not in the archive: this part of it ends with {SnapshotFile.Describe(reader.State)}{next}");
    }

    /// <summary>
    /// Only the next revision shows that the requested one is complete. So the log is replayed once
    /// to find the end, and then again up to it. An entry that ends leases or has several commands
    /// may go beyond the requested revision.
    /// </summary>
    private static ChainEnd ToRevision(ChainReader reader, long revision)
    {
        (AppliedEntry Entry, ApplyResult Result)? beyond = null;
        ChainEnd end = reader.Replay(_ => beyond is null, (entry, result) =>
        {
            if (reader.State.Revision.Value > revision) beyond = (entry, result);
        });
        if (beyond is not var (last, whole)) return end;
        end = reader.Replay(entry => entry.Index < last.Index);
        last.ApplyUpTo(new Revision(revision), reader.State, whole);
        return end;
    }

    private static int LastBefore(IReadOnlyList<ArchiveChain> chains, Moment moment)
    {
        int at = -1;
        for (int i = 0; i < chains.Count; i++)
        {
            bool before = moment.Revision is { } revision
                ? chains[i].Start.Revision <= revision
                : chains[i].Start.Time <= moment.Time!.Value.UtcDateTime;
            if (before) at = i;
        }
        return at;
    }

    private static string Name(Moment moment) =>
        moment.Revision is { } revision
            ? string.Create(CultureInfo.InvariantCulture, $"revision {revision}")
            : Text(moment.Time!.Value.UtcDateTime);

    private static string Text(DateTime time) => time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
