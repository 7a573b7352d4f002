using Hive.Objects;

namespace Hive.Commands.Applying;

/// <summary>Decides from a series of looks at a pod of <see cref="ImagePulls"/> what its node has got. It has no clock.</summary>
/// <param name="isRenewed">True if the node asks the registry, so that the image must have a digest.</param>
internal sealed class PullWatch(string image, bool isRenewed)
{
    private static readonly string[] Failures = ["ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"];

    /// <summary>A drone reports the failed start first, and the digest after its next look. A loaded image has none.</summary>
    private readonly TimeSpan _digestDelay = TimeSpan.FromSeconds(isRenewed ? 30 : 5);

    private TimeSpan? _endedAt;

    /// <summary>Returns null while the result is open. An image without a digest gives neither a digest nor a problem.</summary>
    public (string? Digest, string? Problem)? Observe(Pod pod, TimeSpan now)
    {
        ContainerStatus? container = pod.Status.ContainerStatuses.Count > 0 ? pod.Status.ContainerStatuses[0] : null;
        string imageId = container?.ImageID ?? "";
        if (imageId.Contains('@', StringComparison.Ordinal)) return (ImageFacts.DigestIn(imageId, image), null);
        if (container?.State.Waiting is { } waiting && Failures.Contains(waiting.Reason)) return (null, waiting.Message);
        if (pod.Status.Conditions.FirstOrDefault(one => one.Reason == "Unschedulable") is { } lack) return (null, lack.Message);

        bool hasEnded = imageId.Length > 0 || pod.Status.Phase == PodPhase.Failed;
        if (!hasEnded) return null;
        _endedAt ??= now;
        if (now - _endedAt < _digestDelay) return null;
        return (null, imageId.Length > 0 ? null : $"the node names no digest. {pod.Status.Message}".TrimEnd());
    }
}
