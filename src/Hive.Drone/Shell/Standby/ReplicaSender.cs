using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Brings the snapshots of one epoch to one standby, and knows how far that is behind.</summary>
internal sealed class ReplicaSender(StandbyRecord first, ReplicaDisk disk, ReplicaSite site)
{
    private const long Never = long.MinValue;

    private long _protectedAt = Never;
    private bool _sendsWhole;
    private long _notBefore;

    public SnapshotId? Delivered { get; private set; }

    public string? Problem { get; private set; }

    public long? LagSeconds => Volatile.Read(ref _protectedAt) is not Never and var at
        ? (long)site.Clock.GetElapsedTime(at).TotalSeconds
        : null;

    public bool Serves(StandbyRecord? record) => record?.Epoch == first.Epoch && record.Standby == first.Standby;

    /// <summary>Makes no call if the standby has the snapshot already.</summary>
    /// <param name="asOf">The snapshot has all writes from before this timestamp.</param>
    public async Task DeliverAsync(ReplicaOrder order, SnapshotId snapshot, long asOf, CancellationToken cancellation)
    {
        Invariant.Check(Serves(order.Record));
        if (snapshot != Delivered || !order.Record.HasCopy)
        {
            if (order.Peer is not { } peer) return;
            long began = site.Clock.GetTimestamp();
            if (began < _notBefore) return;
            Problem = await TrySendAsync(peer, order.Folder, snapshot, cancellation);
            if (Problem is not null)
            {
                BackOff(began);
                return;
            }
        }
        Problem = null;
        Delivered = snapshot;
        Volatile.Write(ref _protectedAt, asOf);
    }

    /// <summary>A long transfer that fails again and again takes at most half of the time.</summary>
    private void BackOff(long began)
    {
        long now = site.Clock.GetTimestamp();
        if (site.Clock.GetElapsedTime(began, now).TotalSeconds > StandbyLimits.LateAfterSeconds) _notBefore = now + (now - began);
    }

    /// <summary>Returns null on success, otherwise the error.</summary>
    private async Task<string?> TrySendAsync(ReplicaPeer peer, string folder, SnapshotId snapshot, CancellationToken cancellation)
    {
        try
        {
            IReadOnlyList<SnapshotId> theirs = await site.Peers.ListAsync(peer, folder, cancellation);
            if (theirs.Contains(snapshot)) return null;
            SnapshotId? parent = _sendsWhole ? null : ReplicaPlanner.CommonParent(disk.Snapshots(), theirs);
            Task WriteAsync(Stream stream) => disk.SendAsync(snapshot, parent, stream, cancellation);
            await site.Peers.SendAsync(peer, folder, snapshot, WriteAsync, cancellation);
            _sendsWhole = false;
            return null;
        }
        catch (IOException failure)
        {
            // If btrfs cannot apply a difference twice in a row, it may never succeed.
            _sendsWhole = IsOfBtrfs(failure.Message) && IsOfBtrfs(Problem) && !MessageParts.SaysDiskIsFull(failure.Message);
            return failure.Message;
        }
    }

    private static bool IsOfBtrfs(string? problem) => problem?.Contains("btrfs failed: ERROR", StringComparison.Ordinal) == true;
}
