using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;

namespace Hive.Drone.Shell;

/// <summary>Lists what a disk that is short of room can give up without harm to a running pod. Not thread-safe.</summary>
internal sealed class SpareFiles(
    DroneLoop loop, PulledImages pulled, RecordedImages pushed, DiskCensus census, IContainerRuntime runtime, TimeProvider clock)
{
    /// <summary>
    /// Runtimes other than Docker tell an image's compressed size. The estimate is generous, because a
    /// needless removal costs less than a needless eviction.
    /// </summary>
    private const int Unpacking = 4;

    /// <summary>
    /// Docker with containerd's image store does not tell where the files of an ended container are. In
    /// an urgent case, such a pod counts as large enough to end any shortage, so that it goes before a running one.
    /// </summary>
    private const long UnknownLayerBytes = 10L << 30;

    /// <summary>An estimate of the runtime's own files for one container. They matter when inodes are short.</summary>
    private const long RecordBytes = 128 << 10;

    private const long LargePodBytes = 4 << 20;

    private const string LogsRemoved = "The node was low on disk space, and has removed the containers and logs of this finished pod.";
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(10), RemovalPoll = TimeSpan.FromMilliseconds(50);

    private readonly AwaitedImages _awaited = new();

    /// <summary>The files of a finished pod no longer change, so each is measured once.</summary>
    private Dictionary<PodUid, long> _finishedBytes = [];

    private bool IsDocker => runtime is Runtimes.Docker.DockerRuntime;

    /// <inheritdoc cref="AwaitedImages.NextRound"/>
    public void NextRound(bool takesPods) => _awaited.NextRound(loop.View.Where(pod => !pod.Memory.HasOnlyLogs), takesPods);

    /// <summary>
    /// What can be made again comes first, and among equals the oldest. Large finished pods come before
    /// pushed versions, so that one user's logs do not displace them. Small ones would free too little.
    /// </summary>
    /// <param name="isUrgent">True if a pod would be evicted or a push would fail without more room.</param>
    public async Task<List<Spare>> ListAsync(ulong device, bool isUrgent, CancellationToken cancellation)
    {
        int factor = IsDocker ? 1 : Unpacking;
        Spare OfImage(RuntimeImage image, Func<string, CancellationToken, Task> remove) =>
            new(image.Id, image.Bytes * factor, stop => remove(image.Id, stop)) { ImageId = image.Id };

        List<Spare> spare = [];
        foreach (RuntimeImage image in await pulled.UnusedAsync(cancellation)) spare.Add(OfImage(image, pulled.RemoveAsync));
        foreach (RuntimeImage image in await pushed.Versions.FindIdleUnpackedAsync(cancellation))
        {
            spare.Add(OfImage(image, pushed.Versions.RemoveUnpackedAsync));
        }
        Spare[] finished = ListFinishedPods(device, isUrgent);
        spare.AddRange(finished.Where(pod => pod.Bytes > LargePodBytes));
        spare.AddRange(await pushed.FindUnusedAsync(cancellation));
        spare.AddRange(finished.Where(pod => pod.Bytes <= LargePodBytes));
        return [.. spare.Where(one => one.ImageId is null || !_awaited.Contains(one.ImageId)).DistinctBy(one => one.Name)];
    }

    public async Task RemoveAsync(Spare spare, CancellationToken cancellation)
    {
        if (spare.ImageId is { } image) await RemoveContainersAsync(pod => PulledImages.IdsOf(pod).Contains(image), cancellation);
        await spare.RemoveAsync(cancellation);
    }

    private static bool KeepsContainers(PodView pod) =>
        pod is { Desired: not null, Memory.HasOnlyLogs: true, Observed.Containers.IsEmpty: false };

    private Spare[] ListFinishedPods(ulong device, bool isUrgent)
    {
        long Measure(PodView pod) => _finishedBytes.TryGetValue(pod.Uid, out long known) ? known : EstimateBytes(pod, device);
        long SizeOf(PodView pod) => isUrgent && IsDocker && census.HasUnknownLayer(pod) ? UnknownLayerBytes : _finishedBytes[pod.Uid];
        Spare OfPod(PodView pod) => new(pod.Uid.Value, SizeOf(pod), stop => RemoveContainersAsync(one => one.Uid == pod.Uid, stop));

        PodView[] finished = [.. loop.View.Where(KeepsContainers)];
        _finishedBytes = finished.ToDictionary(pod => pod.Uid, Measure);
        return [.. finished.OrderBy(pod => pod.Observed!.Containers.Max(one => one.FinishedAt?.Ticks)).Select(OfPod)];
    }

    private long EstimateBytes(PodView pod, ulong device) =>
        census.UseOf(pod, device).Bytes + (pod.Observed!.Containers.Length * RecordBytes);

    /// <summary>Waits for the removal, because the caller measures the disk next.</summary>
    private async Task RemoveContainersAsync(Func<PodView, bool> isChosen, CancellationToken cancellation)
    {
        IEnumerable<PodView> Left() => loop.View.Where(KeepsContainers).Where(isChosen);

        foreach (PodView pod in Left().Where(pod => !pod.Memory.MustFreeSpace)) await loop.EvictAsync(pod.Uid, LogsRemoved, cancellation);
        long began = clock.GetTimestamp();
        while (Left().Any() && clock.GetElapsedTime(began) < RemovalTimeout) await Task.Delay(RemovalPoll, clock, cancellation);
    }
}
