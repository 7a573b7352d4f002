using System.Globalization;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Features;
using Hive.Drone.Runtimes;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Folders that live as long as their pod: on disk, in memory, or in huge pages.</summary>
internal sealed class EmptyDirs(long nodeMemoryBytes) : IVolumeDriver
{
    private static readonly EnumerationOptions AllFiles = new()
    {
        RecurseSubdirectories = true,
        IgnoreInaccessible = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    public IReadOnlyList<string> Types => ["emptyDir"];

    /// <summary>A volume without a source is an empty directory, as in Kubernetes.</summary>
    public bool Handles(Volume volume) => volume.EmptyDir is not null || volume == new Volume { Name = volume.Name };

    public Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation) =>
        Task.FromResult(Prepare(volume.EmptyDir ?? new EmptyDirVolumeSource(), path, pod));

    public long Usage(string path)
    {
        try
        {
            return !Directory.Exists(path) ? 0 : new DirectoryInfo(path).EnumerateFiles("*", AllFiles).Sum(f => f.Length);
        }
        catch (IOException)
        {
            // A file was deleted during the count. The next call counts again.
            return 0;
        }
    }

    /// <summary>The least of the volume's limit, the pod's limit, and what the node has for pods.</summary>
    public static long MemorySize(EmptyDirVolumeSource source, PodSpec pod, long nodeMemoryBytes)
    {
        bool isLimited = pod.Containers.Concat(pod.InitContainers).All(c => !PodLevelResources.Limit(pod, c, "memory").IsZero);
        long[] bounds = [source.SizeLimit?.Value ?? 0, isLimited ? PodResources.Limits(pod)["memory"].Value : 0];
        return bounds.Where(bytes => bytes > 0).Append(Math.Max(1, nodeMemoryBytes)).Min();
    }

    private OrderOutcome Prepare(EmptyDirVolumeSource source, string path, DesiredPod pod)
    {
        OrderOutcome outcome = OrderOutcome.Done;
        // A reboot leaves the empty mount point of a volume in memory.
        if (!Directory.Exists(path)
            || (source.Medium.Length > 0 && !Directory.EnumerateFileSystemEntries(path).Any() && Mounts.Below(path).Count == 0))
        {
            Directory.CreateDirectory(path);
            if (source.Medium.StartsWith(StorageMedium.HugePages, StringComparison.Ordinal)
                && HugePages.TryMount(path, source.Medium, source.SizeLimit, pod.Pod) is { } problem)
            {
                Directory.Delete(path);
                return OrderOutcome.Retry("FailedMount", problem);
            }
            if (source.Medium == StorageMedium.Memory)
            {
                string size = string.Create(CultureInfo.InvariantCulture, $"size={MemorySize(source, pod.Pod.Spec, nodeMemoryBytes)}");
                if (!Mounts.TryMountMemory(path, size, out string refusal))
                {
                    string words = $"volume {Path.GetFileName(path)} is on disk, because the drone cannot mount memory: {refusal}";
                    outcome = outcome with { Warnings = [new OrderWarning(FeatureTable.NotEnforced, words)] };
                }
            }
            UnixFileMode sticky = source.Medium == StorageMedium.Memory ? UnixFileMode.StickyBit : UnixFileMode.None;
            File.SetUnixFileMode(path, (UnixFileMode)0b111_111_111 | sticky);
            if (pod.Pod.Spec.SecurityContext?.FsGroup is { } group) HostCalls.GiveToGroup(path, (uint)group);
        }
        return outcome;
    }
}
