using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Carries out the decisions of <see cref="ReplicaPlanner"/> for one volume. The caller runs one method at a time.</summary>
internal sealed class Replica(IReplicaStore store, ReplicaSite site)
{
    private volatile ReplicaReport? _report;
    private volatile ReplicaSender? _sender;
    private volatile CandidateFeed? _feed;
    private volatile BlockCheck? _check;

    /// <summary>The first failure of the running round, and that of the last finished round.</summary>
    private string? _failure, _problem;

    /// <summary>True once this process has seen that no plain folder has the volume's name.</summary>
    private bool _hasLackedFolder;

    /// <summary>The number of snapshots since the last call of the leader or the last confirmation of the standby.</summary>
    private int _unheardSnapshots;

    public IReplicaStore Store => store;

    public MountBranch Mount { get; } = new(store, site);

    /// <summary>The order of the last round. It is not stored if the disk has refused that.</summary>
    public ReplicaOrder Order { get => field ?? throw Invariant.Fail("no round has begun"); private set; }

    /// <summary>Null before the first round. Any thread may read it.</summary>
    public ReplicaReport? Report
    {
        get
        {
            // The mount is read first, so that the report lists all snapshots of the mounts before it.
            long mount = Mount.ReportedId;
            (ReplicaReport? report, ReplicaSender? sender) = (_report, _sender);
            if (report?.Record is not { } record) return report;
            if (record.Primary == site.Node) report = report with { Mount = mount };

            // A load, a move or a restore may have made the folder since the last round. The leader must not take it for lost.
            if (report is { HasFolder: false, HasImage: false }) report = report with { HasFolder = store.HasPlainFolder };
            bool awaitsCheck = record.Standby == site.Node && report.Snapshots.Count > 0 && _check?.IsAwaited != false;
            report = report with { IsDamaged = _check?.IsDamaged == true, AwaitsCheck = awaitsCheck };
            bool isWell = report is { IsBroken: false, IsDamaged: false, AwaitsCheck: false, Problem: null };
            if (_feed is { } feed && feed.Serves(record)) report = report with { CandidateProblem = feed.Sender.Problem };
            if (sender?.Serves(record, record.Standby) != true) return report with { IsIdle = isWell && IsPassive(record, report) };

            bool isIdle = isWell && !AwaitsLeader && sender.IsIdleAt(report.Current);

            // The lag is read first, so that the snapshot has at least the writes that the lag promises.
            report = report with { LagSeconds = sender.LagSeconds, Protected = sender.Protected };
            return report with { TransferProblem = sender.Problem, IsIdle = isIdle };
        }
    }

    /// <summary>True if the node has the writable copy, and nothing has failed in this round.</summary>
    public bool CanProtect => _failure is null && _report is { IsServing: true } && !AwaitsLeader;

    /// <summary>
    /// True if a further snapshot must wait for the leader or the standby. The machine may have resumed with
    /// an older memory, and its numbers would then pass the standby's without a trace.
    /// </summary>
    public bool AwaitsContact =>
        Volatile.Read(ref _unheardSnapshots) >= StandbyLimits.UnheardSnapshots && Order.Record.Standby is not null;

    /// <summary>The label of the snapshots that this round takes.</summary>
    public long? Label => Order.AdmitsMounts ? Order.Record.Branches[^1].Id : null;

    public ReplicaSender Sender => _sender ??= new ReplicaSender(Order.Record, Order.Record.Standby, store, site);

    /// <summary>Null unless the record has a candidate.</summary>
    public CandidateFeed? Feed => Order.Record.Candidate is null ? null : _feed ??= new CandidateFeed(Order.Record, store, site);

    private BlockCheck Check => _check ??= new BlockCheck(Order.Folder, store, site);

    private ReplicaPlanner Planner => new(site.Node, Order.Record) { Mutant = site.Mutant };

    /// <summary>After a boot, the copy may have gone back, or another node may have taken over. A snapshot would stamp it as new.</summary>
    private bool AwaitsLeader => Order.IsRemembered || (Order.AdmitsMounts && !Order.Record.Admits(Mount.Id));

    private bool IsDiskFull => site.Host.FreeBytes == 0;

    private bool IsOrderStored => Order.Record.Serial == store.Order?.Record.Serial;

    /// <summary>Stores the order, and takes the node's role.</summary>
    public async Task BeginRoundAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        await EndOutdatedFeedAsync(order);

        // A new standby may have got only a difference to an old snapshot, which no recent check has read.
        bool becomesStandby = order.Record.Standby == site.Node && _report?.Record?.Standby != site.Node;
        if (becomesStandby) _check?.Hasten();
        Order = order;
        _failure = null;
        Mount.RenewIfEnded(order.Record);
        if (_sender?.Serves(order.Record, order.Record.Standby) == false) _sender = null;
        if (order.Record.Primary == site.Node) Sender.NoteDamage(order.Peer?.IsDamaged == true && !Check.IsDamaged);
        await ReportFailureAsync(TakeRoleAsync(cancellation), cancellation);
    }

    /// <summary>Frees room, and puts the round's failure into the report.</summary>
    /// <param name="common">See <see cref="ReplicaFacts.Common"/>.</param>
    /// <param name="marked">See <see cref="ReplicaFacts.MarkedByPartners"/>.</param>
    public async Task EndRoundAsync(SnapshotId? common, SnapshotId[] marked, CancellationToken cancellation)
    {
        // A node that has failed to take its role may still need all that it has.
        bool mayCleanUp = _failure is null || _report!.IsServing;
        if (mayCleanUp) await ReportFailureAsync(CleanUpAsync(common, marked, cancellation), cancellation);
        if (_failure is not null && _problem is null) site.Log.ReplicaFails(Order.Folder, _failure);
        _problem = _failure;
        _report = _report! with { Problem = _problem };
        bool hasMetDamage = BtrfsImage.SaysDamage(_sender?.Problem) || BtrfsImage.SaysDamage(_feed?.Sender.Problem);
        if (hasMetDamage) NoteFailedRead();
        if (FindSnapshotInUse(common) is { } inUse) await Check.BeginIfDueAsync(inUse);
    }

    /// <summary>Awaits a part of the round. Its failure becomes part of the report.</summary>
    public async Task ReportFailureAsync(Task work, CancellationToken cancellation)
    {
        try
        {
            await work;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _failure ??= failure.Message;
            await ExamineAsync(cancellation);
        }
    }

    /// <summary>Reads the disk, and updates the report.</summary>
    public async Task<ReplicaFacts> ObserveAsync(CancellationToken cancellation)
    {
        ReplicaFacts state = await store.ReadAsync(site.IsHeld(store.Folder), cancellation);
        _hasLackedFolder |= !state.HasFolder;
        _report = Planner.Report(state) with { Problem = _problem, HadFolderAtStart = !_hasLackedFolder };
        return state with
        {
            Delivered = _sender?.Delivered,
            InUse = [.. _feed?.InUse ?? []],
            Ahead = _sender?.Ahead ?? _feed?.Sender.Ahead,
            AwaitsLeader = AwaitsLeader,
            IsCopyInDoubt = Order.IsCopyInDoubt || Order.IsRemembered,
        };
    }

    /// <summary>A damaged block may be the cause, so a check follows. Any thread may call this.</summary>
    public void NoteFailedRead()
    {
        if (site.Mutant == StandbyMutant.FailedReadIsIgnored) return;
        if (_check is { IsDamaged: false } check) check.Hasten();
    }

    public void NoteSnapshot() => Interlocked.Increment(ref _unheardSnapshots);

    /// <summary>The leader or the standby has seen the list of snapshots. Any thread may call this.</summary>
    public void NoteContact() => Volatile.Write(ref _unheardSnapshots, 0);

    /// <summary>Brings the newest snapshot of a report to the standby. Returns true if the standby has it.</summary>
    public async Task<bool> TryDeliverAsync(ReplicaReport own, CancellationToken cancellation)
    {
        bool isDelivered = await Sender.TryDeliverAsync(Order, own, cancellation);
        if (isDelivered) NoteContact();
        return isDelivered;
    }

    public void DemandRoom()
    {
        if (IsDiskFull) throw new VolumeException("the node's disk is full");
    }

    /// <exception cref="IOException">The snapshot is not wanted here, or has not arrived whole.</exception>
    public async Task ReceiveAsync(SnapshotId snapshot, long? label, Stream source, CancellationToken cancellation)
    {
        if (_report is null || !IsOrderStored) throw new VolumeException($"{site.Node} is not the standby of this epoch");
        if (Planner.FindRefusal(snapshot, label, _report) is { } refusal) throw new VolumeException(refusal);
        try
        {
            await store.ReceiveAsync(snapshot, label, source, cancellation);
            await ObserveAsync(cancellation);
        }
        catch (IOException)
        {
            await ExamineAsync(cancellation);
            throw;
        }
    }

    /// <summary>Deletes all that the node has of the volume.</summary>
    public async Task RemoveAsync()
    {
        await StopSideWorkAsync();
        await store.RemoveAsync();
        _report = null;
        _sender = null;
        _feed = null;
        _check = null;
    }

    /// <summary>Ends the work that reads the image beside the rounds. The next round begins it again.</summary>
    public async Task StopSideWorkAsync()
    {
        if (_feed is { } feed) await feed.StopAsync();
        if (_check is { } check) await check.StopAsync();
    }

    private async Task EndOutdatedFeedAsync(ReplicaOrder next)
    {
        if (_feed is not { } feed) return;
        bool isStillCandidate = feed.Serves(next.Record);
        if (!isStillCandidate || next.CandidatePeer != Order.CandidatePeer) await feed.StopAsync();
        if (isStillCandidate) return;

        // The sender knows which snapshot the new standby has, so the primary keeps that one.
        if (feed.Sender.Serves(next.Record, next.Record.Standby)) _sender = feed.Sender;
        _feed = null;
    }

    /// <summary>
    /// Finds the snapshot whose blocks the pods use, or would use after a failover. A later one may have
    /// other blocks, because a repair is a whole copy. Returns null if there is none yet.
    /// </summary>
    private SnapshotId? FindSnapshotInUse(SnapshotId? common)
    {
        if (_report is not { IsBroken: false, Snapshots: [.., var newest] }) return null;
        if (Order.Record.Primary == site.Node) return newest.Epoch == Order.Record.Epoch ? newest : null;
        return common ?? newest;
    }

    /// <summary>True for a standby that has a copy, and for a node that only remembers the volume.</summary>
    private bool IsPassive(StandbyRecord record, ReplicaReport report)
    {
        if (record.IsEnded) return !report.HasImage;
        if (record.Primary == site.Node) return false;

        // A deposed leader may have sent this record. The present one must learn that a pod runs without the role.
        if (report.IsHeld) return false;
        return record.SendsTo(site.Node) ? report.Snapshots.Count > 0 : !report.HasImage;
    }

    private async Task TakeRoleAsync(CancellationToken cancellation)
    {
        if (!IsOrderStored || Order.Bytes != store.Order!.Bytes) store.Save(Order);
        if (_report is { IsBroken: true }) await RepairAsync(cancellation);
        await store.OpenAsync(cancellation);
        while (true)
        {
            ReplicaFacts state = await ObserveAsync(cancellation);
            if (Planner.NextForRole(state) is not { } step) return;
            site.Log.ReplicaChanges(Order.Folder, step);
            await StopSideWorkAsync();
            await store.CarryAsync(step, cancellation);
            if (step is ReplicaStep.Promote) Check.Hasten();
        }
    }

    private async Task CleanUpAsync(SnapshotId? common, SnapshotId[] marked, CancellationToken cancellation)
    {
        while (true)
        {
            ReplicaFacts state = await ObserveAsync(cancellation) with { Common = common, MarkedByPartners = marked };
            ReplicaStep? step = Planner.NextCleanup(state with { IsShortOfRoom = store.IsShortOfRoom() });
            if (step is null) return;

            bool isForRoom = step != Planner.NextCleanup(state);
            if (isForRoom || step is not ReplicaStep.DropSnapshot) site.Log.ReplicaChanges(Order.Folder, step);
            if (step is ReplicaStep.RemoveImage) await StopSideWorkAsync();
            await store.CarryAsync(step, cancellation);
            if (step is ReplicaStep.RemoveImage) _check = null;
            if (isForRoom) await store.ReclaimAsync(cancellation);
        }
    }

    /// <summary>After a failure, finds out whether the volume itself still works.</summary>
    private async Task ExamineAsync(CancellationToken cancellation)
    {
        bool isHeld = site.IsHeld(store.Folder);
        bool isWritable = await store.IsWritableAsync(cancellation);
        if (isWritable && !IsDiskFull && IsOrderStored)
        {
            isWritable = await TryObserveAsync(cancellation);
            if (isWritable) return;
        }
        _report = new ReplicaReport
        {
            Record = Order.Record,
            Snapshots = [],
            HasImage = store.HasImage,
            IsHeld = isHeld,
            IsBroken = true,
            NeedsRemount = !isWritable && isHeld && !IsDiskFull,
            Problem = _problem ?? _failure,
        };
    }

    private async Task<bool> TryObserveAsync(CancellationToken cancellation)
    {
        try
        {
            await ObserveAsync(cancellation);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private async Task RepairAsync(CancellationToken cancellation)
    {
        DemandRoom();
        bool isWritable = await store.IsWritableAsync(cancellation);
        if (isWritable) return;
        Mount.Renew();
        await StopSideWorkAsync();
        await store.RemountAsync(site.IsHeld(store.Folder), cancellation);
    }
}
