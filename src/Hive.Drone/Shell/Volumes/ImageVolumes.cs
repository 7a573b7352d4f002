using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Images.Layers;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Volumes that show the files of an image. The drone mounts the layers itself, so that old engines have them too.</summary>
internal sealed class ImageVolumes(IContainerRuntime runtime, ImageFetcher images, Action<PodEvent> tell) : IVolumeDriver
{
    public IReadOnlyList<string> Types => ["image"];

    public bool Handles(Volume volume) => volume.Image is not null;

    public bool IsReadOnly(Volume volume) => true;

    public string Source(Volume volume, string path) => Overlay.Merged(path);

    public async Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation)
    {
        if (!HostCalls.IsRoot) return OrderOutcome.Retry("FailedMount", "the drone cannot mount an image. Run it as root");
        string merged = Overlay.Merged(path);
        // The pod keeps its version of the image when the drone restarts.
        if (Directory.Exists(merged) && Mounts.Below(merged).Count > 0) return OrderOutcome.Done;
        OrderOutcome image = await FetchAsync(pod, volume.Image!, cancellation);
        if (image.Result != OrderResult.Done) return image;
        Directory.CreateDirectory(path);
        IReadOnlyList<string> layers = await runtime.KeepLayersAsync(volume.Image!.Reference, image.Value, path, cancellation);
        Overlay.Mount(path, layers);
        tell(new PodEvent(pod, false, "Pulled", image.Message));
        return OrderOutcome.Done with { Warnings = image.Warnings };
    }

    private async Task<OrderOutcome> FetchAsync(DesiredPod pod, ImageVolumeSource source, CancellationToken cancellation)
    {
        var order = new Order.EnsureImage(pod.Uid, 0, Resource: "", pod, Container: "", source.Reference, source.PullPolicy, Pull: false);
        OrderOutcome found = await images.EnsureAsync(order, cancellation);
        if (found.Reason != ImageReasons.MustPull) return found;
        tell(new PodEvent(pod, false, "Pulling", $"Pulling image \"{source.Reference}\""));
        return await images.EnsureAsync(order with { Pull = true }, cancellation);
    }
}
