using Hive.Api.Drones;
using Hive.Control;
using Hive.Objects;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Failovers;

/// <summary>Causes the faults that <see cref="PodsNemesis"/> lacks. It aims at primaries and standbys.</summary>
internal sealed class StandbyNemesis(PodsWorld world, SimRandom random)
{
    public static readonly Faults[] OwnFaults =
    [
        Faults.LongOutage, Faults.ClosedPort, Faults.FullImages, Faults.LostImages, Faults.OldRecords, Faults.LateOrders, Faults.OldImages,
    ];

    private static readonly TimeSpan LongestCalm = TimeSpan.FromSeconds(40);

    /// <summary>Longer than a session and its kill budget.</summary>
    private static readonly TimeSpan RestoreTakes = TimeSpan.FromSeconds(8);

    /// <summary>Long enough for a failover. The second outage begins shortly before the first one ends.</summary>
    private static readonly TimeSpan OutageTakes = TimeSpan.FromSeconds(35), Overlap = TimeSpan.FromSeconds(1);

    private readonly List<Backup> _backups = [];
    private readonly List<Action> _repairs = [];
    private bool _isCalm;

    public int Strikes { get; private set; }

    public bool HasLostDisk { get; private set; }

    private IEnumerable<(Faults Fault, Action<SimDrone> Strike)> AllStrikes =>
    [
        (Faults.LongOutage, CutPower),
        (Faults.LongOutage, drone => ForAWhile(isOn => drone.IsCutOff = isOn)),
        (Faults.LongOutage, _ => CutPowerInTurn()),
        (Faults.ClosedPort, drone => ForAWhile(isOn => drone.IsClosedToLeader = isOn)),
        (Faults.ClosedPort, drone => ForAWhile(isOn => drone.IsCutFromDrones = isOn)),
        (Faults.FullImages, drone => ForAWhile(isOn => drone.Disk.Claims.Images.IsFull = isOn)),
        (Faults.FullImages, drone => ForAWhile(isOn => drone.Disk.Claims.Images.IsShortOfRoom = isOn)),
        (Faults.LostImages, LoseDisk),
        (Faults.OldRecords, _ => RestoreSomehow()),
        (Faults.OldImages, RestoreOneMachine),
        (Faults.OldImages, drone => RestoreInOutage(drone, random.Pick(_backups))),
        (Faults.OldImages, _ => AfterCalm(RestoreStandbyWithoutPrimary)),
        (Faults.OldImages, _ => AfterCalm(RestoreStandbyWithoutPrimary)),
        (Faults.OldImages, _ => AfterCalm(backup => RestoreInOutage(Holders()[0], backup))),
        (Faults.OldImages, _ => RestoreSeveralMachines()),
    ];

    public void Start()
    {
        Repeat(LongestCalm, Strike);
        Repeat(LongestCalm, BackUp);
    }

    public void Heal() => _repairs.ForEach(repair => repair());

    private void Repeat(TimeSpan longestPause, Action act) => world.Timeline.After(random.Between(TimeSpan.Zero, longestPause), () =>
    {
        if (world.IsHealed) return;
        act();
        Repeat(longestPause, act);
    });

    private void BackUp()
    {
        Stored<PersistentVolume>[] volumes = [.. world.Witness.View.All<PersistentVolume>()];
        if (volumes.Length > 0) _backups.Add(new Backup(volumes, [.. world.Drones.Select(drone => new MachineCopy(drone, world))]));
    }

    private void Strike()
    {
        Stored<PersistentVolume>[] volumes = [.. world.Witness.View.All<PersistentVolume>()];
        var possible = AllStrikes.Where(one => world.Has(one.Fault)).ToArray();
        if (_isCalm || volumes.Length == 0 || possible.Length == 0) return;
        if (_backups.Count == 0) BackUp();

        StandbyRecord record = StandbyStorage.RecordOf(volumes[0].Value)!;
        string node = random.Pick([record.Primary, .. record.Nodes]);
        SimDrone drone = world.Drones.First(one => one.Name == node);
        int choice = random.Below(possible.Length);
        world.Note($"nemesis: {possible[choice].Fault} on {drone}");
        possible[choice].Strike(drone);
        Strikes++;
    }

    private void ForAWhile(Action<bool> set)
    {
        set(true);
        RepairLater(() => set(false));
    }

    private void RepairLater(Action repair)
    {
        int seconds = random.Between(1, random.Pick([15, 40, 120]));
        world.Note($"nemesis: that lasts {seconds} s");
        world.Timeline.After(TimeSpan.FromSeconds(seconds), repair);
        _repairs.Add(repair);
    }

    private void CutPower(SimDrone drone)
    {
        drone.PowerOff();
        RepairLater(drone.Start);
    }

    private void LoseDisk(SimDrone drone)
    {
        if (HasLostDisk) return;
        HasLostDisk = true;
        CutPower(drone);
        Dictionary<string, SimImage> images = drone.Disk.Claims.Images.ByFolder;
        foreach ((string folder, SimImage image) in images) world.Replicas!.LedgerOf(folder).GiveUp(image.AllWrites);
        images.Clear();
        world.Replicas!.Evidence.NoteLostDisk(drone);
    }

    /// <summary>The former primary returns while the node that took over is off.</summary>
    private void CutPowerInTurn()
    {
        CutPowerOfPrimary();
        world.Timeline.After(OutageTakes - Overlap, () =>
        {
            if (!world.IsHealed) CutPowerOfPrimary();
        });
    }

    /// <summary>Lets the database write for about as long as its class may lose, and then strikes with the copies from before.</summary>
    private void AfterCalm(Action<Backup> strike)
    {
        BackUp();
        Backup backup = _backups[^1];
        int limit = StandbyStorage.RecordOf(backup.Volumes[0].Value)!.MaxLossSeconds;
        _isCalm = true;
        world.Timeline.After(TimeSpan.FromSeconds(limit + random.Between(0, 15)), () =>
        {
            _isCalm = false;
            if (!world.IsHealed) strike(backup);
        });
    }

    private void RestoreOneMachine(SimDrone drone)
    {
        Backup backup = random.Pick(_backups);
        if (backup.CopyOf(drone) is not { } copy) return;
        if (copy.CanResume && random.OneIn(2))
        {
            copy.Resume();
            return;
        }
        copy.Restore();
        BootLater(drone);
    }

    /// <summary>Primary and standby lose their power, and one of them returns with an older disk.</summary>
    private void RestoreInOutage(SimDrone restored, Backup backup)
    {
        backup.CopyOf(restored)?.Restore();
        foreach (SimDrone drone in Holders().Union([restored]))
        {
            drone.PowerOff();
            BootLater(drone);
        }
    }

    /// <summary>The standby returns with an older disk, and the primary stays off until a failover could be over.</summary>
    private void RestoreStandbyWithoutPrimary(Backup backup)
    {
        CutPowerOfPrimary();
        foreach (SimDrone standby in Holders().Where(drone => !drone.IsOff))
        {
            backup.CopyOf(standby)?.Restore();
            world.Timeline.After(random.Between(TimeSpan.Zero, RestoreTakes), standby.Start);
        }
    }

    private void RestoreSeveralMachines()
    {
        Backup common = random.Pick(_backups);
        bool isOneMoment = random.OneIn(2);
        foreach (SimDrone drone in random.OneIn(2) ? Holders() : world.Drones.Where(_ => !random.OneIn(3)))
        {
            Backup backup = isOneMoment ? common : random.Pick(_backups);
            backup.CopyOf(drone)?.Restore();
            BootLater(drone);
        }
        if (random.OneIn(2)) Restore(common.Volumes, isAnnounced: false);
    }

    /// <summary>The machines of the primary and the standby, in this order.</summary>
    private SimDrone[] Holders()
    {
        StandbyRecord record = StandbyStorage.RecordOf(world.Witness.View.All<PersistentVolume>().First().Value)!;
        string?[] nodes = [record.Primary, record.Standby];
        return [.. nodes.SelectMany(node => world.Drones.Where(drone => drone.Name == node))];
    }

    /// <summary>Half of the machines return before a failover can begin.</summary>
    private void BootLater(SimDrone drone)
    {
        if (random.OneIn(2)) RepairLater(drone.Start);
        else world.Timeline.After(random.Between(TimeSpan.Zero, RestoreTakes), drone.Start);
    }

    private void RestoreSomehow()
    {
        if (Strikes % 2 == 0) RestoreAcrossFailover();
        else Restore(random.Pick(_backups).Volumes, isAnnounced: true);
    }

    /// <summary>The restored record names a primary that has missed its failover, and the node that knows better is off.</summary>
    private void RestoreAcrossFailover()
    {
        BackUp();
        Stored<PersistentVolume>[] backup = _backups[^1].Volumes;
        CutPowerOfPrimary();
        world.Timeline.After(OutageTakes - Overlap, () =>
        {
            if (world.IsHealed) return;
            CutPowerOfPrimary();
            Restore(backup, isAnnounced: true);
        });
    }

    private void CutPowerOfPrimary()
    {
        string? node = LocalStorage.NodeOf(world.Witness.View.All<PersistentVolume>().First().Value);
        SimDrone primary = world.Drones.First(drone => drone.Name == node);
        primary.PowerOff();
        world.Timeline.After(OutageTakes, primary.Start);
        _repairs.Add(primary.Start);
    }

    /// <param name="isAnnounced">True for a restore by Hive's command. The queens cannot tell a restore of their machines.</param>
    private void Restore(Stored<PersistentVolume>[] backup, bool isAnnounced)
    {
        if (world.AreQueensAway || world.Log.Consensus is not null) return;
        world.AreQueensAway = true;
        world.Timeline.After(RestoreTakes, () =>
        {
            foreach (SimDrone drone in world.Drones) world.Log.Apply(new MutateCommand(new DeleteOperation(Sessions.Key(drone.Name))));
            world.Replicas!.BeginRestoreOfQueens(isAnnounced);
            foreach (Stored<PersistentVolume> saved in backup)
            {
                StandbyRecord record = StandbyStorage.RecordOf(saved.Value)!;
                bool isMarked = isAnnounced && world.Plan.Mutant != Mutant.RestoredRecordIsTrusted;
                if (isMarked) record = record with { IsUnconfirmed = true, Accepted = null };
                byte[] restored = ObjectCodec.Encode(StandbyStorage.With(saved.Value, record));
                world.Log.Apply(new MutateCommand(new PutOperation(saved.Key.ToStoreKey(), restored)));
            }
            world.Replicas.EndRestoreOfQueens();
            world.AreQueensAway = false;
        });
    }

    private sealed record Backup(Stored<PersistentVolume>[] Volumes, MachineCopy[] Machines)
    {
        public MachineCopy? CopyOf(SimDrone drone) => Machines.FirstOrDefault(copy => copy.Drone == drone);
    }
}
