using System.Collections.Concurrent;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Usage;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Prevents shortages of memory, process ids, disk space and inodes on the node. Removes unused images,
/// then evicts pods one by one, and reports shortages in the node's status.
/// </summary>
internal sealed class PressureWatch(
    DroneLoop loop, UsageMeter meter, VolumeKeeper volumes, PulledImages images, KnownPaths paths, DroneOptions options) : IMetricsSource
{
    private const string Evictions = "kubelet_evictions";
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(10);

    /// <summary>The longest wait for an evicted pod to free what it uses, before the next one is evicted.</summary>
    private static readonly TimeSpan Cleanup = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, long> _evictions = new(StringComparer.Ordinal);
    private (DesiredPod? Pod, long At) _lastEvicted;

    /// <summary>A folder on the disk of the runtime's images and containers. Null until a container has run.</summary>
    private string? _layers;

    /// <summary>The resources that are short now.</summary>
    public Pressure Current { get; private set; }

    /// <summary>See <see cref="NodeHealth.DiskUsers"/>.</summary>
    public string DiskUsers { get; private set; } = "";

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(Every, options.Clock, cancellation);
            await paths.UpdateAsync(loop.View, cancellation);
            await MakeRoomAsync(cancellation);
            (ulong Device, NodeCapacity Room)[] disks =
                [.. new[] { options.DataDirectory, _layers }.OfType<string>().Select(DiskCalls.SpaceAt)
                    .OfType<DiskSpace>().DistinctBy(disk => disk.Device).Select(disk => (disk.Device, Measure(disk)))];
            Pressure now = disks.Aggregate(Pressure.None, (all, disk) => all | PressureRules.Of(disk.Room, Current));
            if (now != Current)
            {
                Current = now;
                loop.TellNodeChanged();
            }
            PodView[] running = [.. loop.View.Where(pod => pod.Desired is not null && pod.Memory.Record.Terminal is null)];
            // A pod that has passed its own limit may have caused the shortage.
            if (!await KeepLimitsAsync(running, cancellation)) await RelieveAsync(running, disks, cancellation);
        }
    }

    public void Write(MetricsText text)
    {
        text.Family(Evictions, "counter", "Pods that this drone has evicted.");
        foreach ((string signal, long count) in _evictions) text.Sample(Evictions, $"eviction_signal=\"{signal}\"", count);
    }

    private static NodeCapacity Measure(DiskSpace disk)
    {
        (long most, long used) = UsageReader.ProcessIds();
        return new NodeCapacity(UsageReader.MemoryAvailable, disk.Bytes, disk.AvailableBytes)
        {
            InodesTotal = disk.Inodes,
            InodesAvailable = disk.FreeInodes,
            ProcessIdsTotal = most,
            ProcessIdsAvailable = most - used,
        };
    }

    private static IEnumerable<ObservedContainer> ContainersOf(PodView pod) => pod.Observed?.Containers ?? [];

    private async Task MakeRoomAsync(CancellationToken cancellation)
    {
        ObservedContainer[] containers = [.. loop.View.SelectMany(ContainersOf)];
        // The folder two levels above a layer outlives the container.
        _layers = containers.Select(paths.Find).Select(found => Path.GetDirectoryName(Path.GetDirectoryName(found?.Layer)))
            .FirstOrDefault(Directory.Exists) ?? _layers;
        bool NeedsRoom() => DiskCalls.SpaceAt(Directory.Exists(_layers) ? _layers : options.DataDirectory) is { } disk
            && PressureRules.NeedsImageRoom(Measure(disk));
        try
        {
            while (NeedsRoom())
            {
                if (!await images.RemoveOldestAsync(cancellation)) return;
            }
        }
        catch (RuntimeUnavailableException)
        {
            // The next round tries again. The drone's loop reports that the runtime is unavailable.
        }
    }

    /// <summary>True if a pod was evicted.</summary>
    private async Task<bool> KeepLimitsAsync(PodView[] running, CancellationToken cancellation)
    {
        bool any = false;
        foreach (PodView pod in running.Where(pod => PressureRules.MayEvict(pod.Desired!)))
        {
            long OfContainer(string name) =>
                pod.Observed?.Latest(name) is { } container ? FilesOf(container).Sum(path => DiskCalls.UseOf(path).Bytes) : 0;

            DesiredPod desired = pod.Desired!;
            if (StorageLimits.Exceeded(desired.Pod, volume => volumes.DiskUse(desired, volume), OfContainer) is var (signal, message))
            {
                await EvictAsync(desired, signal, message, cancellation);
                any = true;
            }
        }
        return any;
    }

    /// <summary>Evicts at most one pod.</summary>
    private async Task RelieveAsync(PodView[] running, (ulong Device, NodeCapacity Room)[] disks, CancellationToken cancellation)
    {
        foreach (Pressure shortage in PressureRules.ByUrgency)
        {
            foreach ((ulong device, NodeCapacity room) in disks.Where(disk => PressureRules.Of(disk.Room, Current).HasFlag(shortage)))
            {
                if (options.Clock.GetElapsedTime(_lastEvicted.At) < Cleanup && loop.View.Any(
                    pod => pod.Desired is not null && pod.Uid == _lastEvicted.Pod?.Uid && UseOf(pod, shortage, device) > 0))
                {
                    continue;
                }
                EvictionCandidate? victim = PressureRules.Victim(
                    running.Select(pod => new EvictionCandidate(pod.Desired!, UseOf(pod, shortage, device))), shortage);
                if (victim is null) continue;
                await EvictAsync(victim.Pod, PressureRules.SignalOf(shortage),
                    PressureRules.Message(shortage, room, victim.Used), cancellation);
                return;
            }
        }
    }

    private long UseOf(PodView pod, Pressure shortage, ulong device)
    {
        PodUsage? usage = meter.Figures?.Pods.FirstOrDefault(measured => measured.Uid == pod.Uid);
        if (shortage == Pressure.Memory) return usage?.Bytes ?? 0;
        if (shortage == Pressure.ProcessIds)
        {
            return usage?.Containers.Sum(c => c.Reading.Details.GetValueOrDefault(KernelCounter.Threads)) ?? 0;
        }
        return ContainersOf(pod).SelectMany(FilesOf)
            .Concat(StorageLimits.DiskVolumes(pod.Desired!.Pod).Select(volume => volumes.VolumePath(pod.Uid, volume.Name)))
            .Where(path => DiskCalls.FactsOf(path)?.Device == device).Select(DiskCalls.UseOf)
            .Sum(use => shortage == Pressure.Inodes ? use.Inodes : use.Bytes);
    }

    private IEnumerable<string> FilesOf(ObservedContainer container) => paths.Find(container) is { } found
        ? new[] { found.Layer, found.Log, found.Log.Length > 0 ? LogFiles.Older(found.Log) : "" }.Where(path => path.Length > 0)
        : [];

    private ValueTask EvictAsync(DesiredPod pod, string signal, string message, CancellationToken cancellation)
    {
        _lastEvicted = (pod, options.Clock.GetTimestamp());
        _evictions.AddOrUpdate(signal, 1, static (_, count) => count + 1);
        return loop.EvictAsync(pod.Uid, message, cancellation);
    }
}
