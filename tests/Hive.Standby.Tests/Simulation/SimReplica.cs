using System.Numerics;

namespace Hive.Standby.Tests.Simulation;

/// <summary>One volume on one node. Its files are a set of writes, with one bit for each.</summary>
internal sealed class SimReplica(string node, Defect defect)
{
    private readonly SortedDictionary<long, BigInteger> _copies = [];
    private readonly Dictionary<SnapshotId, BigInteger> _snapshots = [];
    private readonly HashSet<SnapshotId> _partial = [];
    private BigInteger _kept;
    private long? _linked, _protectedAt;
    private bool _hasImage;
    private StandbyRecord? _stored, _offered;
    private ReplicaReport? _report;
    private SnapshotId? _delivered;
    private (SnapshotId Snapshot, long AsOf)? _sending;
    private string? _transferProblem;

    public BigInteger? Folder { get; set; }

    public string? Standby => _stored?.Standby;

    public BigInteger Files
    {
        get => _copies[_linked!.Value];
        set => _copies[_linked!.Value] = value;
    }

    public BigInteger Everything => _copies.Values.Concat(_snapshots.Values).Aggregate(_kept, (all, files) => all | files);

    private ReplicaPlanner Planner => new(node, _stored!);

    public ReplicaReport? ReportAt(long now)
    {
        if (_offered is null) return new ReplicaReport { Snapshots = [] };
        return _report is null ? null : _report with { LagSeconds = now - _protectedAt, TransferProblem = _transferProblem };
    }

    public void Offer(StandbyRecord record)
    {
        if (ReplicaPlanner.Supersedes(record, _offered)) _offered = record;
    }

    public void LoseMemory()
    {
        _offered = _stored;
        _report = null;
        ForgetStandby();
    }

    public void Fail(bool isHeld) => _report = new ReplicaReport { Record = _offered, Snapshots = [], IsBroken = true, IsHeld = isHeld };

    /// <summary>Takes one step, so that a fault can come between any two.</summary>
    public void Step(bool isHeld, bool isShortOfRoom, long now)
    {
        if (_offered is null) return;
        if ((_offered.Epoch, _offered.Standby) != (_stored?.Epoch, _stored?.Standby)) ForgetStandby();
        if (_sending is not null) return;
        _stored = _offered;
        ReplicaFacts state = Observe(isHeld) with { IsShortOfRoom = isShortOfRoom };
        if ((Planner.NextForRole(state) ?? Planner.NextCleanup(state)) is { } step)
        {
            Carry(step);
        }
        else if (Planner.IsServing(state))
        {
            SnapshotId snapshot = state.CopyOf(_stored.Epoch)!.SameAs ?? Planner.NextSnapshot(state, now);
            _snapshots[snapshot] = Files;
            if (snapshot == _delivered && _stored.HasCopy) (_protectedAt, _transferProblem) = (now, null);
            else _sending = (snapshot, now);
        }
    }

    /// <summary>Sends one half of a snapshot.</summary>
    /// <param name="standby">Null if it cannot be reached.</param>
    public void Send(SimReplica? standby)
    {
        if (_sending is not var (snapshot, asOf)) return;
        if (standby?._stored?.Primary != node || !standby.Planner.MayReceive(snapshot))
        {
            _transferProblem = "no answer";
            _sending = null;
            return;
        }
        standby._hasImage = true;
        if (standby._snapshots.TryAdd(snapshot, BigInteger.Zero))
        {
            standby._partial.Add(snapshot);
            return;
        }
        standby._partial.Remove(snapshot);
        standby._snapshots[snapshot] = _snapshots[snapshot];
        (_delivered, _protectedAt) = (snapshot, asOf);
        (_sending, _transferProblem) = (null, null);
    }

    private void ForgetStandby() => (_delivered, _protectedAt, _sending, _transferProblem) = (null, null, null, null);

    private ReplicaFacts Observe(bool isHeld)
    {
        SnapshotId[] whole = [.. _snapshots.Keys.Except(defect == Defect.PartialCounts ? [] : _partial).OrderBy(one => one.Order)];
        SnapshotId? SameAs(long epoch) =>
            whole.LastOrDefault(one => one.Epoch == epoch) is { } last && _snapshots[last] == _copies[epoch] ? last : null;

        var state = new ReplicaFacts
        {
            IsHeld = isHeld && _linked is not null,
            HasImage = _hasImage,
            HasFolder = Folder is not null,
            LinkedEpoch = _linked,
            Copies = [.. _copies.Keys.Select(epoch => new WritableCopy(epoch, SameAs(epoch)))],
            Snapshots = whole,
            Delivered = _delivered,
        };
        _report = Planner.Report(state);
        return state;
    }

    private void Carry(ReplicaStep step)
    {
        switch (step)
        {
            case ReplicaStep.Import import:
                _copies[import.Epoch] = Folder!.Value;
                (Folder, _linked, _hasImage) = (null, import.Epoch, true);
                break;
            case ReplicaStep.Promote promote:
                BrokenPromiseException.Unless(!_partial.Contains(promote.Snapshot), "a partial copy was promoted");
                _copies.Add(promote.Epoch, _snapshots[promote.Snapshot]);
                break;
            case ReplicaStep.KeepCopy keep:
                if (defect != Defect.NothingIsKept) _kept |= _copies[keep.Epoch];
                _copies.Remove(keep.Epoch);
                break;
            case ReplicaStep.RemoveImage:
                _copies.Clear();
                _snapshots.Clear();
                _hasImage = false;
                break;
            case ReplicaStep.Link link: _linked = link.Epoch; break;
            case ReplicaStep.Unlink: _linked = null; break;
            case ReplicaStep.DropCopy drop: _copies.Remove(drop.Epoch); break;
            case ReplicaStep.DropSnapshot drop: _snapshots.Remove(drop.Snapshot); break;
            default: throw new InvalidOperationException($"nothing in this simulation calls for {step}");
        }
    }
}
