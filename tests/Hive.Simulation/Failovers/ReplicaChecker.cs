using System.Numerics;
using Hive.Control;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Failovers;

/// <summary>Plays the database in the running containers, and checks the files on which each one starts.</summary>
internal sealed class ReplicaChecker
{
    private readonly PodsWorld _world;
    private readonly Dictionary<string, WriteLedger> _ledgers = [];
    private readonly List<Writer> _writers = [];

    /// <summary>Each state that the first and the last volume have had at the same time.</summary>
    private readonly HashSet<(BigInteger, BigInteger)> _moments = [(0, 0)];
    private bool _acceptsMixedMoments;

    public ReplicaChecker(PodsWorld world)
    {
        _world = world;
        world.Witness.Changed += (changes, _) => Follow(changes);
    }

    public long Failovers { get; private set; }

    public long Moves { get; private set; }

    public long Rollbacks { get; private set; }

    public long RecordWrites { get; private set; }

    public bool IsServing => _writers.Any(writer => writer.Container.IsRunning);

    /// <summary>An administrator has given a node's name to a copy of its machine, with the files of that copy.</summary>
    public bool HasCopyTakenOver => _world.Names.HasCopyGotSession;

    public WriteLedger LedgerOf(string folder)
    {
        _ledgers.TryAdd(folder, new WriteLedger(folder));
        return _ledgers[folder];
    }

    public void Started(SimDrone drone, SimContainer container)
    {
        SimClaimFolders disk = drone.Disk.Claims;
        IEnumerable<Volume> claims = container.Order.Of.Pod.Spec.Volumes.Where(volume => volume.PersistentVolumeClaim is not null);
        string[] folders = [.. claims.Select(volume => disk.ReadLink(SimClaimFolders.LinkOf(container.Pod, volume.Name))!)];
        SimFiles[] files = [.. folders.Select(disk.Images.LinkedFiles).OfType<SimFiles>()];
        Violation.Unless(files.Length == folders.Length, "no-stale-copy-serves", () => $"{drone} starts {container.Id} without its files");

        _writers.RemoveAll(other => !other.Container.IsRunning);
        var writer = new Writer(drone, container, folders, files);
        if (!HasCopyTakenOver) CheckStart(writer);
        _writers.Add(writer);
    }

    /// <summary>Each running container writes to one of its volumes.</summary>
    public void Write(int volume)
    {
        foreach (Writer writer in _writers.Where(writer => writer.Container.IsRunning))
        {
            SimImages disk = writer.Drone.Disk.Claims.Images;
            if (disk.IsFull || disk.PausedUntil > _world.Timeline.Now) continue;
            LedgerOf(writer.Folders[volume]).Write(writer.Files[volume], _world.Timeline.Now);
            _moments.Add(writer.Moment);
        }
    }

    public void CheckKept()
    {
        if (HasCopyTakenOver) return;
        foreach ((string folder, WriteLedger ledger) in _ledgers)
        {
            IEnumerable<SimImage?> images = _world.Drones.Select(drone => drone.Disk.Claims.Images.ByFolder.GetValueOrDefault(folder));
            ledger.CheckKept(images.Aggregate(BigInteger.Zero, (all, image) => all | (image?.AllWrites ?? 0)));
        }
    }

    /// <summary>A user has read this problem, and accepts its offer.</summary>
    public void Accept(StandbyRecord record)
    {
        foreach (WriteLedger ledger in _ledgers.Values) ledger.AllowLoss(TimeSpan.MaxValue);
        _acceptsMixedMoments |= record.Problem!.Text.Contains("different moments", StringComparison.Ordinal);
    }

    private void CheckStart(Writer writer)
    {
        foreach (Writer other in _writers)
        {
            Violation.Unless(other.Files.SequenceEqual(writer.Files), "one-copy-is-written",
                () => $"{writer.Drone} starts {writer.Container.Id} while {other.Drone} runs {other.Container.Id} on another copy");
        }
        foreach ((string folder, SimFiles files) in writer.Folders.Zip(writer.Files)) LedgerOf(folder).CheckStart(files.Writes);

        bool isNewMoment = _moments.Add(writer.Moment);
        Violation.Unless(!isNewMoment || _acceptsMixedMoments, "claims-share-their-moment",
            () => $"{writer.Drone} starts {writer.Container.Id} on claims that never had these files at the same time");
        _acceptsMixedMoments = false;
    }

    private void Follow(IReadOnlyList<Change> changes)
    {
        foreach (Change change in changes)
        {
            if (change is not { Before: Stored<PersistentVolume> before, After: Stored<PersistentVolume> after }) continue;
            StandbyRecord old = StandbyStorage.RecordOf(before.Value)!, next = StandbyStorage.RecordOf(after.Value)!;
            RecordWrites++;
            if (_world.Trace.Prints) _world.Note($"record of {after.Value.Name}: {StandbyJson.Write(next)}");
            if (!next.IsUnconfirmed && next.Epoch > old.Epoch) NoteEpoch(LedgerOf(LocalStorage.FolderOf(after.Value)!), old, next);
        }
    }

    private void NoteEpoch(WriteLedger ledger, StandbyRecord old, StandbyRecord next)
    {
        if (next.LastFailover != old.LastFailover)
        {
            Failovers++;
            ledger.AllowLoss(TimeSpan.FromSeconds(StandbyStorage.UsualMaxLossSeconds));
        }
        else if (old.Change?.Kind == StandbyChangeKind.Rollback)
        {
            Rollbacks++;
            ledger.AllowLoss(TimeSpan.MaxValue);
            ledger.GiveUp(BigInteger.MinusOne);
        }
        else
        {
            Moves++;
        }
    }

    private sealed record Writer(SimDrone Drone, SimContainer Container, string[] Folders, SimFiles[] Files)
    {
        public (BigInteger, BigInteger) Moment => (Files[0].Writes, Files[^1].Writes);
    }
}
