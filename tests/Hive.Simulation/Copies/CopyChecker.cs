using System.Numerics;
using Hive.Control;
using Hive.Objects;
using Hive.Simulation.Failovers;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.World;

namespace Hive.Simulation.Copies;

/// <summary>What the owner expects during planned work without faults.</summary>
[Flags]
internal enum Expectations { None = 0, ShortPauses = 1, NoWholeCopy = 2, CurrentCopy = 4 }

/// <summary>Checks what planned work costs, and when Hive deletes files. <see cref="ReplicaChecker"/> checks the data.</summary>
internal sealed class CopyChecker(PodsWorld world)
{
    /// <summary>The setting <c>keepDeletedVolumes</c>.</summary>
    public static readonly TimeSpan Keep = TimeSpan.FromSeconds(90);

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>The controller may learn late that a node has left.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(15), LargestLag = TimeSpan.FromSeconds(25);

    /// <summary>For each deleted volume, the time in which a user could have fetched its files.</summary>
    private readonly Dictionary<string, TimeSpan> _offeredFor = [];
    private TimeSpan _servedAt;

    public Expectations Expected { get; set; }

    public long WholeCopies { get; private set; }

    public long Removals { get; private set; }

    public DeletedVolume[] Deleted =>
        [.. world.Witness.View.All<ConfigMap>(DeletedVolume.Namespace).Select(map => DeletedVolume.Of(map.Value)).OfType<DeletedVolume>()];

    private TimeSpan Now => world.Timeline.Now;

    /// <summary>Call this once in each <see cref="Period"/>.</summary>
    public void Look()
    {
        foreach (DeletedVolume deleted in Deleted.Where(one => !one.IsExpired && CanBeFetched(one)))
        {
            _offeredFor[deleted.Folder] = _offeredFor.GetValueOrDefault(deleted.Folder) + Period;
        }
        CheckPause();
        if (!Expected.HasFlag(Expectations.CurrentCopy)) return;
        foreach (Stored<PersistentVolume> volume in world.Witness.View.All<PersistentVolume>()) CheckCopy(volume.Value);
    }

    public void CheckPause()
    {
        if (world.Replicas!.IsServing || !Expected.HasFlag(Expectations.ShortPauses)) _servedAt = Now;
        Violation.Unless(Now - _servedAt <= LongestPause, "planned-pause-is-short", () => $"the database has stopped at {_servedAt}");
    }

    public void NoteWholeCopy(SimDrone receiver)
    {
        WholeCopies++;
        if (!Expected.HasFlag(Expectations.NoWholeCopy)) return;
        world.Fail(new Violation("reboot-needs-no-whole-copy", $"{receiver} gets a whole copy"));
    }

    public void CheckCopyOut(SimDrone drone, StandbyRecord record)
    {
        bool keepsImage = !record.IsEnded && (record.Primary == drone.Name || record.SendsTo(drone.Name));
        if (keepsImage) world.Fail(new Violation("kept-files-cost-their-difference", $"{drone} copies them beside its image"));
    }

    /// <summary>Does what a drone does when the leader removes an expired volume. Returns the drone's refusal, or null.</summary>
    public Task<string?> TryExpireAsync(SimDrone drone, string folder)
    {
        TimeSpan offered = _offeredFor.GetValueOrDefault(folder);
        Violation.Unless(offered >= Keep - Tolerance, "files-get-their-time", () => $"{folder} was offered for only {offered}");
        Removals++;
        return TryRemoveAsync(drone, folder);
    }

    /// <summary>Returns the drone's refusal, or null.</summary>
    public async Task<string?> TryRemoveAsync(SimDrone drone, string folder)
    {
        Dictionary<string, SimImage> images = drone.Disk.Claims.Images.ByFolder;
        foreach ((string volume, SimImage image) in images)
        {
            if (image.Kept.TryGetValue(folder, out SimKeptFiles? kept)) GiveUpLostWrites(volume, kept.Writes);
        }
        if (images.TryGetValue(folder, out SimImage? own)) world.Replicas!.LedgerOf(folder).GiveUp(~KeptWritesOf(folder));

        string? refusal = await RemoveInProcessAsync(drone.Process!, folder);
        if (refusal is not null) return refusal;
        foreach (SimImage image in images.Values) image.Kept.Remove(folder);
        own?.Plain = null;
        return null;
    }

    private async Task<string?> RemoveInProcessAsync(DroneProcess process, string folder)
    {
        var answer = new TaskCompletionSource<string?>();
        void Answer(string? refusal) => world.Timeline.After(TimeSpan.Zero, () => answer.TrySetResult(refusal));

        world.Timeline.After(LongestPause, () => Answer("no answer"));
        process.Scheduler.Run(async () =>
        {
            try
            {
                await process.Standby!.RemoveAsync(folder);
                Answer(null);
            }
            catch (IOException failure)
            {
                Answer(failure.Message);
            }
        });
        return await answer.Task;
    }

    /// <summary>The writes that the present data has must outlive the kept files.</summary>
    private void GiveUpLostWrites(string volume, BigInteger kept)
    {
        WriteLedger ledger = world.Replicas!.LedgerOf(volume);
        ledger.GiveUp(kept & ~ledger.Seen);
    }

    /// <summary>The writes that only kept files have. They must outlive their volume.</summary>
    private BigInteger KeptWritesOf(string volume)
    {
        IEnumerable<SimImage> images = world.Drones
            .Select(drone => drone.Disk.Claims.Images.ByFolder.GetValueOrDefault(volume))
            .OfType<SimImage>();
        return images.Aggregate(BigInteger.Zero, (all, image) => all | image.KeptWrites) & ~world.Replicas!.LedgerOf(volume).Seen;
    }

    /// <summary>A user who deletes a claim knows of its files. Those of a failover count only while their node is there.</summary>
    private bool CanBeFetched(DeletedVolume deleted)
    {
        if (!StandbyStorage.IsKeptFolder(deleted.Folder)) return true;
        return world.Witness.View.Find<Node>("", deleted.Node) is { } node && NodeReadiness.IsReady(node.Value);
    }

    /// <summary>A power cut of the primary at this moment must be followed by a failover that loses little.</summary>
    private void CheckCopy(PersistentVolume volume)
    {
        StandbyRecord record = StandbyStorage.RecordOf(volume)!;
        string folder = LocalStorage.FolderOf(volume)!;
        SimImage? image = world.Names.HolderOf(record.Standby!)!.Disk.Claims.Images.ByFolder.GetValueOrDefault(folder);
        BigInteger missing = world.Replicas!.LedgerOf(folder).Seen & ~(image?.NewestWrites ?? 0) & WriteLedger.Before(Now - LargestLag);
        Violation.Unless(record.HasCopy && missing.IsZero, "move-keeps-a-current-copy", () => $"{record.Standby} has no current copy");
    }
}
