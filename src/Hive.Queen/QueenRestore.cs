using System.Buffers;
using Hive.Histories;
using Hive.Journal;
using Hive.Primitives;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen;

/// <summary>
/// Starts a new cluster with the state of a backup. Each member begins with the same snapshot
/// instead of an empty one. The log begins after it, in a new term.
/// </summary>
public static class QueenRestore
{
    /// <summary>
    /// Prepares a state from a backup. Raises its revision to <paramref name="goesOnAt"/> and
    /// compacts the history before, so that no client sees the same revision twice. Older watches
    /// and lists are told that their revision is compacted.
    /// </summary>
    public static void Advance(KeyValueStore state, Revision goesOnAt)
    {
        var command = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(new AdvanceRevisionCommand(goesOnAt), command);
        state.Apply(state.AppliedIndex.Next, state.AppliedTerm.Next, state.LastStamp, command.WrittenMemory);
    }

    /// <summary>
    /// Stores the state durably as the start of this member. Its directory must not hold another
    /// one.
    /// </summary>
    /// <param name="options">The options with which the member will be started.
    /// <see cref="QueenOptions.InitialMembers"/> are the members of the new cluster.</param>
    /// <param name="epoch">The same on each member.</param>
    /// <exception cref="QueenStartException">There is already a state, or not enough space.</exception>
    public static void Place(QueenOptions options, StoreSnapshot state, ClusterEpoch epoch = default)
    {
        if (options.Disk.List("journal").Count > 0 || options.Disk.List("snapshots").Count > 0)
        {
            throw new QueenStartException("this directory already contains data of a queen");
        }
        Raft.Membership membership = options.Genesis().InEpoch(epoch);
        var snapshots = new SnapshotFiles(options.Disk, new JournalIdentity(options.Cluster, options.Self),
            options.JournalLimits, options.Faults);
        var position = new LogPosition(state.AppliedIndex, state.AppliedTerm);
        var metadata = new SnapshotMetadata(position.Index, position.Term, state.Stamp, membership);
        SnapshotWriter? writer = snapshots.Prepare() == DiskStatus.Ok
            ? snapshots.Begin(position, QueenStorage.EncodeHeader(metadata))
            : null;
        if (writer is null) throw new QueenStartException("no space on the disk for the restored data");
        using (writer)
        {
            foreach (ReadOnlyMemory<byte> chunk in state.Export())
            {
                if (writer.Write(chunk.Span) != DiskStatus.Ok) throw new QueenStartException("no space on the disk for the restored data");
            }
            if (writer.Finish() is null) throw new QueenStartException("no space on the disk for the restored data");
        }
        // A snapshot without a journal would look like a member that has lost its log.
        options = options.FitToDisk();
        using Journal.Journal? journal =
            Journal.Journal.Open(options.Disk, options.Identity, options.JournalLimits, options.Faults).Journal;
        var start = new JournalBatch();
        start.Reset(position);
        start.SetHardState(new Journal.HardState(position.Term, MemberId.None));
        if (journal?.Write(start) != DiskStatus.Ok) throw new QueenStartException("no space on the disk for the restored data");
    }
}
