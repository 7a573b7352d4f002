using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Brings the snapshots of one epoch to one node, and knows how far that is behind.</summary>
internal sealed class ReplicaSender(StandbyRecord first, string? node, IReplicaStore store, ReplicaSite site)
{
    private const long Never = long.MinValue;
    private const int UndoPointAttempts = 3, RepairAttempts = 3;

    /// <summary>The attempts that are left for each undo point. A standby that has deleted one for room does not get it again.</summary>
    private Dictionary<SnapshotId, int> _attempts = [];
    private long _protectedAt = Never;
    private bool _sendsWhole;
    private Repair _repair;
    private int _failedRepairs;
    private long _notBefore;
    private long _deliveredAt;

    /// <summary>A standby with damaged blocks gets one whole copy. A difference would share those blocks.</summary>
    private enum Repair { Needless, Due, Tried }

    /// <summary>True if a repair waits for a snapshot that the standby lacks.</summary>
    public bool NeedsSnapshot => _repair == Repair.Due;

    public SnapshotId? Delivered { get; private set; }

    /// <summary>The snapshots that the running transfer may read.</summary>
    public IReadOnlyList<SnapshotId> InTransfer { get; private set; } = [];

    /// <summary>The last snapshot that the standby has confirmed together with those of all partners.</summary>
    public SnapshotId? Protected { get; private set; }

    /// <inheritdoc cref="ReplicaFacts.Ahead"/>
    public SnapshotId? Ahead { get; private set; }

    public string? Problem { get; private set; }

    public long? LagSeconds => Volatile.Read(ref _protectedAt) is not Never and var at
        ? (long)site.Clock.GetElapsedTime(at).TotalSeconds
        : null;

    public bool Serves(StandbyRecord record, string? receiver) =>
        record.Epoch == first.Epoch && receiver == node && record.Partners.SequenceEqual(first.Partners);

    public void NoteDamage(bool needsRepair)
    {
        if (!needsRepair) (_repair, _failedRepairs) = (Repair.Needless, 0);
        else if (_repair == Repair.Needless) _repair = Repair.Due;
    }

    /// <summary>True if the standby has had this snapshot for some time, and a recent round has found no write.</summary>
    public bool IsIdleAt(SnapshotId? current)
    {
        if (current is null || current != Delivered) return false;
        double quietSeconds = site.Clock.GetElapsedTime(_deliveredAt).TotalSeconds;
        return quietSeconds > StandbyLimits.IdleAfterSeconds && LagSeconds <= StandbyLimits.IdleLagSeconds;
    }

    /// <summary>Brings the newest snapshot of the epoch to the node. Makes no call if the standby has it already.</summary>
    public async Task<bool> TryDeliverAsync(ReplicaOrder order, ReplicaReport own, CancellationToken cancellation)
    {
        bool isStandby = node == order.Record.Standby;
        Invariant.Check(Serves(order.Record, isStandby ? node : order.Record.Candidate));
        SnapshotId snapshot = own.Snapshots.Last(one => one.Epoch == first.Epoch);
        if (snapshot == Delivered && isStandby && order.Record.HasCopy)
        {
            Problem = null;
            return true;
        }
        long began = site.Clock.GetTimestamp();
        ReplicaPeer? peer = isStandby ? order.Peer : order.CandidatePeer;
        if (peer is null || began < _notBefore) return false;

        Problem = await TrySendAsync(peer, order.Folder, snapshot, own, cancellation);
        if (Problem is not null)
        {
            BackOff(began);
            return false;
        }
        _deliveredAt = site.Clock.GetTimestamp();
        Delivered = snapshot;
        return true;
    }

    /// <summary>Sends the older snapshots to which a user may return, so that an undo also works after a move or a failover.</summary>
    public async Task SendUndoPointsAsync(
        ReplicaOrder order, ReplicaReport own, SnapshotId[] marked, CancellationToken cancellation)
    {
        if (order.Peer is not { } peer) return;
        var history = new VolumeHistory(order.Record);

        // No user can return to a fork. A former primary would take it for a part of its kept files, and delete it.
        bool IsGoal(SnapshotId one) => marked.Any(one.SharesMomentWith) && history.WasPresentData(one, own.LabelOf(one));
        SnapshotId[] points = [.. own.Snapshots.Where(IsGoal).Reverse()];
        _attempts = points.ToDictionary(point => point, point => _attempts.GetValueOrDefault(point, UndoPointAttempts));

        long began = site.Clock.GetTimestamp();
        foreach (SnapshotId point in points.Where(point => _attempts[point] > 0))
        {
            string? problem = await TrySendAsync(peer, order.Folder, point, own, cancellation);
            _attempts[point] = problem is null ? 0 : _attempts[point] - 1;
            if (problem is not null)
            {
                site.Log.ReplicaFails(order.Folder, problem);
                return;
            }

            // New writes come first, unless a move waits for the end of this round.
            bool isNextRoundDue = site.Clock.GetElapsedTime(began).TotalSeconds > StandbyLimits.SnapshotEverySeconds;
            if (isNextRoundDue && order.Record.Target is null) return;
        }
    }

    /// <summary>The standby has all writes from before this timestamp, also those of the volume's partners.</summary>
    public void NoteProtected(long asOf)
    {
        Protected = Delivered;
        Volatile.Write(ref _protectedAt, asOf);
    }

    /// <summary>A long transfer that fails again and again takes at most half of the time.</summary>
    private void BackOff(long began)
    {
        long now = site.Clock.GetTimestamp();
        if (site.Clock.GetElapsedTime(began, now).TotalSeconds > StandbyLimits.LateAfterSeconds) _notBefore = now + (now - began);
    }

    /// <summary>Returns null on success, otherwise the error.</summary>
    private async Task<string?> TrySendAsync(
        ReplicaPeer peer, string folder, SnapshotId snapshot, ReplicaReport own, CancellationToken cancellation)
    {
        InTransfer = own.Snapshots;
        bool isRepair = false;
        try
        {
            IReadOnlyList<SnapshotId> theirs = await site.Peers.ListAsync(peer, folder, cancellation);
            Ahead = ReplicaPlanner.FindAhead(own.Snapshots.Last(one => one.Epoch == first.Epoch), own.Snapshots, theirs);
            if (Ahead is { } ahead) return $"it has a snapshot of {ahead.Taken} whose writes {site.Node} lacks";
            if (theirs.Contains(snapshot)) return null;
            isRepair = _repair == Repair.Due;
            SnapshotId? parent = _sendsWhole || isRepair ? null : ReplicaPlanner.CommonParent(own.Snapshots, theirs);
            InTransfer = [snapshot, parent ?? snapshot];
            Task WriteAsync(Stream stream) => store.SendAsync(snapshot, parent, stream, cancellation);
            await site.Peers.SendAsync(peer, folder, snapshot, own.LabelOf(snapshot), WriteAsync, cancellation);
            _sendsWhole = false;
            if (isRepair) _repair = Repair.Tried;
            return null;
        }
        catch (IOException failure)
        {
            // After these attempts, the standby at least gets differences again.
            if (isRepair) _failedRepairs++;
            if (_failedRepairs >= RepairAttempts) _repair = Repair.Tried;

            // If btrfs cannot apply a difference twice in a row, it may never succeed.
            _sendsWhole = IsOfBtrfs(failure.Message) && IsOfBtrfs(Problem) && !MessageParts.SaysDiskIsFull(failure.Message);
            return failure.Message;
        }
        finally
        {
            InTransfer = [];
        }
    }

    private static bool IsOfBtrfs(string? problem) => problem?.Contains("btrfs failed: ERROR", StringComparison.Ordinal) == true;
}
