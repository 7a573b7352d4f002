using System.Numerics;
using Hive.Drone.Shell;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;
using Hive.Standby;

namespace Hive.Simulation.Failovers;

/// <summary>Replaces btrfs for one volume.</summary>
internal sealed class SimReplicaStore(string folder, SimDrone drone, SimReplicaHost host, PodsWorld world) : IReplicaStore
{
    private const int WritesOfTransfer = 10;
    private const string UnreadableBlock = "btrfs failed: ERROR: send ioctl failed with -5: Input/output error";

    private readonly SimImage _image = drone.Disk.Claims.Images.ByFolder[folder];

    /// <summary>The mount that this process has until its session ends. Null unless it plays a resumed one.</summary>
    public long? ResumedMount { get; set; }

    public string Folder => folder;

    public bool HasPlainFolder => drone.Disk.Claims.Rows.ContainsKey(folder);

    public bool HasImage => _image.Exists;

    public bool IsLinked => _image.LinkedEpoch is not null;

    public long UsedBytes => 0;

    public long ChargedBytes => 0;

    public ReplicaOrder? Order => _image.Order;

    private SimFiles LinkedFiles => _image.Copies[_image.LinkedEpoch!.Value];

    private BigInteger LinkedWrites => LinkedFiles.Writes;

    private string[] KeptInImage => [.. _image.Kept.Keys.Where(KeepsInImage)];

    public void Save(ReplicaOrder order)
    {
        host.DemandRoom();
        _image.Order = order;
    }

    public Task OpenAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task LimitAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task<ReplicaFacts> ReadAsync(bool isHeld, CancellationToken cancellation)
    {
        SnapshotId[] whole = [.. _image.Snapshots.Keys.Where(id => _image.Snapshots[id].IsMarked).OrderBy(id => id.Order)];
        WritableCopy Describe(long epoch)
        {
            SnapshotId? last = whole.LastOrDefault(snapshot => snapshot.Epoch == epoch);
            bool isSame = last is not null && _image.Snapshots[last].Writes == _image.Copies[epoch].Writes;
            return new WritableCopy(epoch, isSame || world.Plan.Mutant == Mutant.WritesGoUnnoticed ? last : null);
        }

        return Task.FromResult(new ReplicaFacts
        {
            IsHeld = isHeld,
            HasImage = HasImage,
            HasFolder = HasPlainFolder,
            LinkedEpoch = _image.LinkedEpoch,
            Copies = [.. _image.Copies.Keys.Select(Describe)],
            KeptEpochs = [.. _image.KeptCopies.Keys],
            KeptInImage = KeptInImage,
            Snapshots = whole,
            Labels = _image.Snapshots
                .Where(pair => pair.Value.Label is not null)
                .ToDictionary(pair => $"{pair.Key}", pair => pair.Value.Label!.Value),
        });
    }

    public async Task CarryAsync(ReplicaStep step, CancellationToken cancellation)
    {
        await host.WriteAsync(1, cancellation);
        world.Note($"{drone} does {step} to {folder}");
        Carry(step);
    }

    public async Task DraftAsync(string name, CancellationToken cancellation)
    {
        await host.WriteAsync(1, cancellation);
        _image.Snapshots[SnapshotId.Parse(name)!] = new SimSnapshot(LinkedWrites) { IsDamaged = LinkedFiles.IsDamaged };
        world.Replicas!.Drafted(drone, folder, SnapshotId.Parse(name)!, LinkedWrites);
    }

    public Task<bool> IsUnchangedSinceAsync(string draft, CancellationToken cancellation)
    {
        bool isUnchanged = _image.Snapshots[SnapshotId.Parse(draft)!].Writes == LinkedWrites;
        return Task.FromResult(isUnchanged || world.Plan.Mutant == Mutant.PartnersAreNotCompared);
    }

    public Task VerifyAsync(CancellationToken cancellation) => host.WriteAsync(1, cancellation);

    public Task DiscardAsync(string draft)
    {
        _image.Snapshots.Remove(SnapshotId.Parse(draft)!);
        return Task.CompletedTask;
    }

    public void MarkWhole(SnapshotId snapshot, long? label) =>
        _image.Snapshots[snapshot] = _image.Snapshots[snapshot] with { IsMarked = true, Label = label };

    public long DrawMountId()
    {
        long id = ResumedMount ?? host.DrawMountId();
        if (drone.Process?.Session.Grants > 0) ResumedMount = null;
        _image.Mount = id;
        return id;
    }

    public async Task SendAsync(SnapshotId snapshot, SnapshotId? parent, Stream target, CancellationToken cancellation)
    {
        if (IsLinked) world.Replicas!.Uses(drone, folder, LinkedWrites);
        if (parent is null && Read(snapshot).IsDamaged) throw new IOException(UnreadableBlock);
        ((SimTransfer)target).Parent = parent;
        await target.WriteAsync(Read(snapshot).Writes.ToByteArray(), cancellation);
    }

    public async Task ReceiveAsync(SnapshotId snapshot, long? label, Stream source, CancellationToken cancellation)
    {
        await host.WriteAsync(1, cancellation);
        if (_image.Snapshots.GetValueOrDefault(snapshot) is { IsMarked: true }) throw new IOException("File exists");
        _image.Exists = true;
        _image.Snapshots[snapshot] = new SimSnapshot(0, IsMarked: world.Plan.Mutant == Mutant.PartialSnapshotCounts, IsPartial: true);

        await host.WriteAsync(WritesOfTransfer, cancellation);
        var transfer = (SimTransfer)source;
        if (transfer.Parent is null && world.Copies is { } copies)
        {
            copies.NoteWholeCopy(drone);
            await host.WaitAsync(world.Plan.WholeCopyTakes, cancellation);
        }
        bool isDamaged = transfer.Parent is { } parent && _image.Snapshots.GetValueOrDefault(parent)?.IsDamaged == true;
        _image.Snapshots[snapshot] = new SimSnapshot(transfer.Finish(), IsMarked: true, Label: label) { IsDamaged = isDamaged };
        world.Note($"{drone} has received {snapshot} of {folder}");
    }

    public async Task<bool> IsSoundAsync(SnapshotId snapshot, CancellationToken cancellation)
    {
        bool isDamaged = Read(snapshot).IsDamaged;
        await host.WaitAsync(world.Plan.WholeCopyTakes / 10, cancellation);
        return !isDamaged;
    }

    public bool IsShortOfRoom() => drone.Disk.Claims.Images.IsShortOfRoom;

    public Task ReclaimAsync(CancellationToken cancellation) => Task.CompletedTask;

    public Task<bool> IsWritableAsync(CancellationToken cancellation) => Task.FromResult(host.FreeBytes > 0);

    public Task RemountAsync(bool isHeld, CancellationToken cancellation) => host.WriteAsync(1, cancellation);

    public string FilesOf(string draft) => throw new NotSupportedException("backups are not simulated");

    public Task RemoveAsync()
    {
        foreach (string name in KeptInImage) CopyOut(name);
        _image.LinkedEpoch = null;
        _image.Order = null;
        RemoveImage();
        return Task.CompletedTask;
    }

    public bool KeepsInImage(string name) => _image.Kept.GetValueOrDefault(name) is { IsInImage: true };

    public Task CopyOutAsync(string name, CancellationToken cancellation) => throw new NotSupportedException("no pod uses kept files");

    public Task DeleteKeptAsync(string name)
    {
        _image.Kept.Remove(name);
        return Task.CompletedTask;
    }

    /// <summary>Fails as btrfs does if a round has dropped the snapshot.</summary>
    private SimSnapshot Read(SnapshotId snapshot) =>
        _image.Snapshots.GetValueOrDefault(snapshot) ?? throw new IOException("No such file or directory");

    private void Keep(SnapshotId snapshot, string name)
    {
        Keep(_image.Snapshots[snapshot].Writes, name);
        _image.Snapshots.Remove(snapshot);
    }

    private void Keep(BigInteger writes, string name)
    {
        SimKeptFiles present = _image.Kept.GetValueOrDefault(name) ?? new SimKeptFiles(0, IsInImage: true);
        _image.Kept[name] = present with { Writes = present.Writes | writes };
    }

    private void CopyOut(string name)
    {
        // The files may have expired since the step was planned. The real store does nothing then.
        if (!_image.Kept.TryGetValue(name, out SimKeptFiles? kept)) return;
        if (world.Plan.HasSmallDisks) throw new IOException("the disk lacks room for a copy of its files");
        _image.Kept[name] = kept with { IsInImage = false };
    }

    private void RemoveImage()
    {
        foreach (string name in KeptInImage) _image.Kept.Remove(name);
        _image.Copies.Clear();
        _image.Snapshots.Clear();
        _image.Exists = false;
    }

    private void Carry(ReplicaStep step)
    {
        switch (step)
        {
            case ReplicaStep.Import import:
                drone.Disk.Claims.Rows.Remove(folder);
                _image.Copies[import.Epoch] = new SimFiles(_image.Plain?.Writes ?? 0);
                _image.Plain = null;
                _image.LinkedEpoch = import.Epoch;
                _image.Exists = true;
                break;
            case ReplicaStep.Export export:
                drone.Disk.Claims.Rows[folder] = [];
                _image.Plain = new SimFiles(_image.Copies[export.Epoch].Writes);
                _image.LinkedEpoch = null;
                break;
            case ReplicaStep.Promote promote:
                SimSnapshot start = _image.Snapshots[promote.Snapshot];
                if (start.IsPartial) world.Fail(new Violation("no-partial-copy-is-promoted", $"{drone} promotes {promote.Snapshot}"));
                _image.Copies.Add(promote.Epoch, new SimFiles(start.Writes) { IsDamaged = start.IsDamaged });
                break;
            case ReplicaStep.KeepCopy keep:
                BigInteger writes = world.Plan.Mutant == Mutant.FormerCopyIsNotKept ? 0 : _image.Copies[keep.Epoch].Writes;
                Keep(writes, StandbyStorage.KeptFolder(folder, keep.Epoch));
                _image.KeptCopies[keep.Epoch] = _image.Copies[keep.Epoch].Writes;
                _image.Copies.Remove(keep.Epoch);
                break;
            case ReplicaStep.CopyOut copy:
                world.Copies?.CheckCopyOut(drone, Order!.Record);
                CopyOut(copy.Folder);
                break;
            case ReplicaStep.KeepSnapshot keep: Keep(keep.Snapshot, StandbyStorage.KeptFolder(folder, keep.Snapshot.Epoch)); break;
            case ReplicaStep.KeepFork keep: Keep(keep.Snapshot, StandbyStorage.KeptFolder(folder, keep.Snapshot)); break;
            case ReplicaStep.RemoveImage: RemoveImage(); break;
            case ReplicaStep.Link link: _image.LinkedEpoch = link.Epoch; break;
            case ReplicaStep.Unlink: _image.LinkedEpoch = null; break;
            case ReplicaStep.DropCopy drop: _image.Copies.Remove(drop.Epoch); break;
            case ReplicaStep.DropSnapshot drop: _image.Snapshots.Remove(drop.Snapshot); break;
            default: throw new InvalidOperationException($"nothing in this scenario calls for {step}");
        }
    }
}
