using System.Numerics;
using Hive.Objects;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;

namespace Hive.Simulation.Failovers;

/// <summary>Knows which machines went back, and whether Hive can tell. Only a loss without a witness may stay unnoticed.</summary>
internal sealed class LossEvidence(PodsWorld world)
{
    /// <summary>The leader has heard a machine that it could reach for this time.</summary>
    private static readonly TimeSpan Hearing = TimeSpan.FromSeconds(6);

    /// <summary>Longer than the heartbeat of idle volumes, with the time of a call.</summary>
    private static readonly TimeSpan ReportLasts = TimeSpan.FromSeconds(15);

    private readonly Dictionary<SimDrone, TimeSpan> _restoredAt = [], _resumedAt = [], _lostDataAt = [];
    private readonly Dictionary<SimDrone, (DroneProcess Process, TimeSpan Since)> _reached = [];
    private TimeSpan _queensRestoredAt, _queensForgotAt;

    public long Restores { get; private set; }

    public bool HasRestoredMachine => Restores > 0;

    /// <summary>False if no copy can have gone back.</summary>
    public bool MayHaveForks => HasRestoredMachine || _queensForgotAt > TimeSpan.Zero;

    /// <summary>The queens may know nothing of these writes, and may be unaware of that.</summary>
    public BigInteger WritesThatQueensForgot => WriteLedger.Before(_queensForgotAt);

    private TimeSpan Now => world.Timeline.Now;

    public void NoteRestore(SimDrone drone, bool hasMemory)
    {
        Restores++;
        _restoredAt[drone] = Now + WriteLedger.Period;
        if (hasMemory) _resumedAt[drone] = Now;
        NoteLostDisk(drone);

        // This machine may have been the last to know a record that the restored queens lack.
        _queensForgotAt = _queensRestoredAt;
    }

    /// <summary>A disk that went back stays so in another machine.</summary>
    public void NoteMovedDisk(SimDrone from, SimDrone to)
    {
        if (_restoredAt.TryGetValue(from, out TimeSpan restored)) _restoredAt[to] = restored;
    }

    public void NoteLostDisk(SimDrone drone) => _lostDataAt[drone] = Now;

    public void NoteRestoreOfQueens(bool isAnnounced)
    {
        _queensRestoredAt = Now + WriteLedger.Period;
        if (!isAnnounced || HasRestoredMachine) _queensForgotAt = _queensRestoredAt;
    }

    public bool HasJustLostData(SimDrone drone) => _lostDataAt.TryGetValue(drone, out TimeSpan at) && Now - at < ReportLasts;

    /// <summary>The writes that a copy on this machine can lack because the machine or the queens went back.</summary>
    public BigInteger WritesBeforeRestore(SimDrone drone) =>
        WriteLedger.Before(_restoredAt.GetValueOrDefault(drone)) | WritesThatQueensForgot;

    /// <summary>Notes which drones the leader can reach. Call it once a second.</summary>
    public void Look()
    {
        foreach (SimDrone drone in world.Machines)
        {
            if (!IsReached(drone)) _reached.Remove(drone);
            else if (_reached.GetValueOrDefault(drone).Process != drone.Process) _reached[drone] = (drone.Process!, Now);
        }
    }

    /// <summary>True if the record or a standby that the leader hears knows some of the writes which a primary is missing.</summary>
    /// <param name="record">The record under which the primary used its copy. Null for the present one.</param>
    public bool HasWitness(SimDrone primary, string folder, BigInteger missing, StandbyRecord? record = null)
    {
        // A machine that resumes within its session goes on until the leader has heard it.
        bool isUnheard = _resumedAt.TryGetValue(primary, out TimeSpan resumed) && (Now - resumed < ReportLasts || !IsHeard(primary));
        if (isUnheard) return false;

        PersistentVolume volume = world.Witness.View.All<PersistentVolume>().First(one => LocalStorage.FolderOf(one.Value) == folder).Value;
        record ??= StandbyStorage.RecordOf(volume)!;
        BigInteger recorded = record.Reached is { } reached ? world.Replicas!.LedgerOf(folder).Snapshots[reached.Snapshot] : 0;
        if (!(recorded & missing).IsZero) return true;
        if (record.Standby is null || world.Names.HolderOf(record.Standby) is not { } standby || !IsHeard(standby)) return false;
        BigInteger writes = standby.Disk.Claims.Images.ByFolder.GetValueOrDefault(folder)?.NewestWrites ?? 0;
        return !(writes & missing & ~UndoneWrites(record, folder)).IsZero;
    }

    /// <summary>The writes that the present epoch's rollback gave up. On a standby, they do not show that the primary went back.</summary>
    private BigInteger UndoneWrites(StandbyRecord record, string folder)
    {
        if (record.Branches.LastOrDefault(branch => !branch.IsMount) is not { Undone: { } undone, Base: { } goal }) return 0;
        Dictionary<SnapshotId, BigInteger> snapshots = world.Replicas!.LedgerOf(folder).Snapshots;
        return snapshots[undone.Snapshot] & ~snapshots[goal.Snapshot];
    }

    private bool IsHeard(SimDrone drone)
    {
        if (!IsReached(drone) || !_reached.TryGetValue(drone, out var reached)) return false;
        return reached.Process == drone.Process && Now - reached.Since > Hearing;
    }

    private bool IsReached(SimDrone drone)
    {
        bool runs = drone.Process is { Scheduler.IsFrozen: false, Session.IsEstablished: true };
        return runs && !drone.IsCutOff && !drone.IsClosedToLeader && !drone.Disk.Claims.Images.IsFull && world.Log.Leader is not null;
    }
}
