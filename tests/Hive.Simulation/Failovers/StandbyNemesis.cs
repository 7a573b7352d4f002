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
        [Faults.LongOutage, Faults.ClosedPort, Faults.FullImages, Faults.LostImages, Faults.OldRecords, Faults.LateOrders];

    private static readonly TimeSpan LongestCalm = TimeSpan.FromSeconds(40);

    /// <summary>Longer than a session and its kill budget.</summary>
    private static readonly TimeSpan RestoreTakes = TimeSpan.FromSeconds(8);

    /// <summary>Long enough for a failover. The second outage begins shortly before the first one ends.</summary>
    private static readonly TimeSpan OutageTakes = TimeSpan.FromSeconds(35), Overlap = TimeSpan.FromSeconds(1);

    private readonly List<Stored<PersistentVolume>[]> _backups = [];
    private readonly List<Action> _repairs = [];

    public int Strikes { get; private set; }

    public bool HasLostDisk { get; private set; }

    private IEnumerable<(Faults Fault, Action<SimDrone> Strike)> AllStrikes =>
    [
        (Faults.LongOutage, CutPower),
        (Faults.LongOutage, drone => ForAWhile(isOn => drone.IsCutOff = isOn)),
        (Faults.ClosedPort, drone => ForAWhile(isOn => drone.IsClosedToLeader = isOn)),
        (Faults.ClosedPort, drone => ForAWhile(isOn => drone.IsCutFromDrones = isOn)),
        (Faults.FullImages, drone => ForAWhile(isOn => drone.Disk.Claims.Images.IsFull = isOn)),
        (Faults.FullImages, drone => ForAWhile(isOn => drone.Disk.Claims.Images.IsShortOfRoom = isOn)),
        (Faults.LostImages, LoseDisk),
        (Faults.OldRecords, _ => RestoreSomehow()),
    ];

    public void Start() => world.Timeline.After(random.Between(TimeSpan.Zero, LongestCalm), () =>
    {
        if (world.IsHealed) return;
        Strike();
        Start();
    });

    public void Heal() => _repairs.ForEach(repair => repair());

    private void Strike()
    {
        Stored<PersistentVolume>[] volumes = [.. world.Witness.View.All<PersistentVolume>()];
        var possible = AllStrikes.Where(one => world.Has(one.Fault)).ToArray();
        if (volumes.Length == 0 || possible.Length == 0) return;
        _backups.Add(volumes);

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
    }

    private void RestoreSomehow()
    {
        if (Strikes % 2 == 0) RestoreAcrossFailover();
        else Restore(random.Pick(_backups));
    }

    /// <summary>The restored record names a primary that has missed its failover, and the node that knows better is off.</summary>
    private void RestoreAcrossFailover()
    {
        Stored<PersistentVolume>[] backup = _backups[^1];
        CutPowerOfPrimary();
        world.Timeline.After(OutageTakes - Overlap, () =>
        {
            if (world.IsHealed) return;
            CutPowerOfPrimary();
            Restore(backup);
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

    private void Restore(Stored<PersistentVolume>[] backup)
    {
        if (world.AreQueensAway) return;
        world.AreQueensAway = true;
        world.Timeline.After(RestoreTakes, () =>
        {
            foreach (SimDrone drone in world.Drones) world.Log.Apply(new MutateCommand(new DeleteOperation(Sessions.Key(drone.Name))));
            foreach (Stored<PersistentVolume> saved in backup)
            {
                StandbyRecord record = StandbyStorage.RecordOf(saved.Value)!;
                if (world.Plan.Mutant != Mutant.RestoredRecordIsTrusted) record = record with { IsUnconfirmed = true, Accepted = null };
                byte[] restored = ObjectCodec.Encode(StandbyStorage.With(saved.Value, record));
                world.Log.Apply(new MutateCommand(new PutOperation(saved.Key.ToStoreKey(), restored)));
            }
            world.AreQueensAway = false;
        });
    }
}
