using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Variables;
using Hive.Drone.Volumes;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Volumes that the drone writes from objects and tokens. Containers can only read them, as in Kubernetes.</summary>
internal sealed class ObjectVolumes(ObjectSources sources, TokenKeeper tokens) : IVolumeDriver
{
    public IReadOnlyList<string> Types => ["configMap", "secret", "downwardAPI", "projected"];

    public bool Handles(Volume volume) =>
        volume.ConfigMap is not null || volume.Secret is not null || volume.Projected is not null || volume.DownwardAPI is not null;

    public bool IsReadOnly(Volume volume) => true;

    public Task ReleaseAsync(PodUid pod, CancellationToken cancellation)
    {
        tokens.Forget(pod);
        return Task.CompletedTask;
    }

    public async Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation)
    {
        (SortedSet<string> maps, SortedSet<string> secrets) = FileSet.References(volume);
        (VariableSources? found, string problem) = await sources.FetchAsync(pod.Pod, maps, secrets, "", null, cancellation);
        if (found is null) return Unavailable(problem);
        var issued = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (VolumeProjection projection in volume.Projected?.Sources ?? [])
        {
            if (projection.ServiceAccountToken is not { } wanted) continue;
            LinkAnswer<string> token = await tokens.GetAsync(pod.Pod, wanted.Audience, wanted.ExpirationSeconds ?? 3600, cancellation);
            if (!token.Ok) return Unavailable($"failed to fetch token: {token.Problem}");
            issued[wanted.Path] = token.Value!;
        }
        FileSetResult files = FileSet.Build(pod.Pod, volume, found, issued);
        if (files.Problem.Length > 0) return OrderOutcome.Retry("FailedMount", files.Problem);
        AtomicFolder.Replace(path, files.Files, (uint?)pod.Pod.Spec.SecurityContext?.FsGroup);
        return OrderOutcome.Done;

        // Pods must start after a reboot even if no queen answers.
        OrderOutcome Unavailable(string why) => AtomicFolder.IsWritten(path) ? OrderOutcome.Stale : OrderOutcome.Retry("FailedMount", why);
    }
}
