using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Carries out the decisions of <see cref="ReplicaPlanner"/> for one volume. The caller runs one method at a time.</summary>
internal sealed class Replica
{
    private const string DiskIsFull = "the node's disk is full";

    /// <summary>The kernel frees a deleted snapshot in the background. The next one is given up only after this time.</summary>
    private static readonly TimeSpan ReclaimTime = TimeSpan.FromSeconds(4);

    private readonly ReplicaSite _site;
    private readonly string _orderFile;
    private volatile ReplicaReport? _report;
    private volatile ReplicaSender? _sender;
    private (long Epoch, long Bytes) _limit;
    private long? _reclaimedAt;
    private bool _isSwept;
    private string? _problem;

    public Replica(string name, ReplicaSite site)
    {
        _site = site;
        string home = Path.Combine(site.Root, name);
        _orderFile = Path.Combine(home, "order.json");
        Image = new BtrfsImage(home);
        Disk = new ReplicaDisk(name, Image, site.Folders);
        Stored = File.Exists(_orderFile) ? StandbyJson.Read<ReplicaOrder>(SystemFile.ReadText(_orderFile)) : null;
    }

    public BtrfsImage Image { get; }

    public ReplicaDisk Disk { get; }

    /// <summary>The order on the disk. It outlives the image, because it tells a restored cluster where the data went.</summary>
    public ReplicaOrder? Stored { get; private set; }

    /// <summary>Null before the first round. Any thread may read it.</summary>
    public ReplicaReport? Report
    {
        get
        {
            (ReplicaReport? report, ReplicaSender? sender) = (_report, _sender);
            if (report is null || sender?.Serves(report.Record) != true) return report;
            return report with { LagSeconds = sender.LagSeconds, TransferProblem = sender.Problem };
        }
    }

    private bool IsDiskFull => _site.Folders.FreeBytes == 0;

    /// <summary>Takes the node's role, sends what is new, and frees room. A failure becomes part of the report.</summary>
    public async Task RunRoundAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        string? problem = null;
        try
        {
            Store(order);
            if (_report is { IsBroken: true }) await RepairAsync(cancellation);
            await OpenAsync(order, cancellation);
            await TakeRoleAsync(order, cancellation);
            await ProtectAsync(order, cancellation);
            await CleanUpAsync(order, cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problem = failure.Message;
            if (_problem is null) _site.Log.ReplicaFails(order.Folder, problem);
            await ExamineAsync(order, cancellation);
        }
        _problem = problem;
        _report = _report! with { Problem = problem };
    }

    /// <exception cref="IOException">The snapshot is not wanted here, or has not arrived whole.</exception>
    public async Task ReceiveAsync(SnapshotId snapshot, Stream source, CancellationToken cancellation)
    {
        if (Stored is not { } order || !PlannerOf(order).MayReceive(snapshot))
        {
            throw new VolumeException($"{_site.Node} is not the standby of this epoch");
        }
        DemandRoom();
        try
        {
            await CreateAsync(order, cancellation);
            await Disk.ReceiveAsync(snapshot, source, DemandRoom, cancellation);
            await ObserveAsync(order, cancellation);
        }
        catch (IOException)
        {
            await ExamineAsync(order, cancellation);
            throw;
        }
    }

    /// <summary>Deletes all that the node has of the volume.</summary>
    public void Remove()
    {
        Disk.Unlink();
        Image.Unmount();
        FileTree.Delete(Path.GetDirectoryName(_orderFile)!);
        Stored = null;
        _report = null;
        _sender = null;
    }

    private ReplicaPlanner PlannerOf(ReplicaOrder order) => new(_site.Node, order.Record);

    /// <summary>The pods of this node come before the copy of another node's volume.</summary>
    private void DemandRoom()
    {
        if (ClaimSnapshots.IsAtEviction(_site.Root)) throw new VolumeException($"the disk of {_site.Node} is nearly full");
    }

    private void Store(ReplicaOrder order)
    {
        if (order.Record.Serial == Stored?.Record.Serial && order.Bytes == Stored.Bytes) return;
        WholeFiles.CreateFolder(Path.GetDirectoryName(_orderFile)!);
        WholeFiles.Write(_orderFile, StandbyJson.Write(order));
        Stored = order;
    }

    private async Task CreateAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        if (!Image.Exists) await Image.CreateAsync(StandbyLimits.ImageBytes(order.Bytes), cancellation);
        await OpenAsync(order, cancellation);
    }

    private async Task OpenAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        if (!Image.Exists && !Image.IsMounted) Disk.Unlink();
        if (!Image.Exists) return;
        if (!Image.IsMounted) await Image.MountAsync(cancellation);
        if (!_isSwept) await Disk.SweepAsync(withScratch: true, cancellation);
        _isSwept = true;
        await Image.GrowAsync(StandbyLimits.ImageBytes(order.Bytes), cancellation);
    }

    private async Task<ReplicaFacts> ObserveAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        ReplicaFacts state = await Disk.ReadAsync(_site.IsHeld(Disk.Folder), cancellation);
        _report = PlannerOf(order).Report(state) with { Problem = _problem };
        return state with { Delivered = _sender?.Delivered };
    }

    private async Task TakeRoleAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        while (true)
        {
            await LimitAsync(order, cancellation);
            ReplicaFacts state = await ObserveAsync(order, cancellation);
            if (PlannerOf(order).NextForRole(state) is not { } step) return;
            _site.Log.ReplicaChanges(order.Folder, step);
            if (step is ReplicaStep.Import) await CreateAsync(order, cancellation);
            _limit = default;
            await Disk.CarryAsync(step, cancellation);
        }
    }

    private async Task LimitAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        long epoch = order.Record.Epoch;
        if (_limit == (epoch, order.Bytes) || Disk.LinkedEpoch != epoch) return;
        await Image.LimitAsync(ReplicaDisk.CopyName(epoch), order.Bytes, cancellation);
        _limit = (epoch, order.Bytes);
    }

    private async Task ProtectAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        if (_sender?.Serves(order.Record) == false) _sender = null;
        if (_report is not { IsServing: true }) return;
        ReplicaSender sender = _sender ??= new ReplicaSender(order.Record, Disk, _site);

        long asOf = _site.Clock.GetTimestamp();
        ReplicaFacts state = await ObserveAsync(order, cancellation);
        if (state.CopyOf(order.Record.Epoch)?.SameAs is not { } snapshot)
        {
            if (IsDiskFull) throw new VolumeException(DiskIsFull);
            snapshot = PlannerOf(order).NextSnapshot(state, _site.Clock.GetUtcNow().ToUnixTimeSeconds());
            await Disk.TakeSnapshotAsync(snapshot, cancellation);
            _report = _report with { Snapshots = Disk.Snapshots() };
        }
        await sender.DeliverAsync(order, snapshot, asOf, cancellation);
    }

    private async Task CleanUpAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        while (true)
        {
            ReplicaFacts state = await ObserveAsync(order, cancellation);
            ReplicaStep? usual = PlannerOf(order).NextCleanup(state);
            ReplicaStep? step = PlannerOf(order).NextCleanup(state with { IsShortOfRoom = IsShortOfRoom(order) });
            if (step is null) return;
            if (step != usual || step is not ReplicaStep.DropSnapshot) _site.Log.ReplicaChanges(order.Folder, step);
            await Disk.CarryAsync(step, cancellation);
            if (step == usual) continue;
            _reclaimedAt = _site.Clock.GetTimestamp();
            await Image.ReclaimAsync(cancellation);
        }
    }

    private bool IsShortOfRoom(ReplicaOrder order)
    {
        if (_reclaimedAt is { } at && _site.Clock.GetElapsedTime(at) < ReclaimTime) return false;
        bool isImageShort = DiskCalls.SpaceAt(Image.Root)?.AvailableBytes < StandbyLimits.ImageBytes(order.Bytes) / 3;
        return isImageShort || ClaimSnapshots.IsNearEviction(_site.Root);
    }

    /// <summary>After a failure, finds out whether the volume itself still works.</summary>
    private async Task ExamineAsync(ReplicaOrder order, CancellationToken cancellation)
    {
        bool isHeld = _site.IsHeld(Disk.Folder);
        bool isWritable = await IsWritableAsync(cancellation);
        if (isWritable && !IsDiskFull && order.Record.Serial == Stored?.Record.Serial)
        {
            await ObserveAsync(order, cancellation);
            return;
        }
        _report = new ReplicaReport
        {
            Record = order.Record,
            Snapshots = [],
            HasImage = Image.Exists,
            IsHeld = isHeld,
            IsBroken = true,
            NeedsRemount = !isWritable && isHeld && !IsDiskFull,
            Problem = _problem,
        };
    }

    private async Task<bool> IsWritableAsync(CancellationToken cancellation)
    {
        if (!Image.IsMounted) return !Image.Exists;
        try
        {
            await Image.ProbeAsync(cancellation);
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>After a failed write, only a new mount shows what the disk really has.</summary>
    private async Task RepairAsync(CancellationToken cancellation)
    {
        if (IsDiskFull) throw new VolumeException(DiskIsFull);
        if (await IsWritableAsync(cancellation)) return;
        if (Image.IsMounted && _site.IsHeld(Disk.Folder)) throw new VolumeException("a write to its image has failed");
        Image.Unmount();
        _limit = default;
        _isSwept = false;
        await Image.MountAsync(cancellation);
        await Image.ProbeAsync(cancellation);
    }
}
