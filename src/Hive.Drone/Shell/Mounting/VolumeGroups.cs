using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Gives the files of a persistent volume to a pod's <c>fsGroup</c>.</summary>
internal static class VolumeGroups
{
    /// <exception cref="VolumeException">A file cannot be changed.</exception>
    public static async Task GiveAsync(string folder, PodSecurityContext? pod, CancellationToken cancellation)
    {
        if (pod?.FsGroup is not { } group) return;
        if (pod.FsGroupChangePolicy == PodFSGroupChangePolicy.OnRootMismatch && GroupOwnership.IsGiven(folder, (uint)group)) return;
        try
        {
            await LongWork.RunAsync(() => GroupOwnership.Give(folder, (uint)group, cancellation));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new VolumeException($"{folder} cannot be given to group {group}: {failure.Message}");
        }
    }
}
