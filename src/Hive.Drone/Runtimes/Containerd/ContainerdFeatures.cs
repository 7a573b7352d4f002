using Hive.Drone.Features;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// Asks containerd for the features that depend on its version and its machine. An older version
/// would skip the fields that it does not know without an error.
/// </summary>
internal static class ContainerdFeatures
{
    /// <inheritdoc cref="IFeatureSource.FindLackAsync"/>
    public static async Task<string?> FindLackAsync(
        ContainerdConnection containerd, PodFeatures feature, string handler, CancellationToken cancellation)
    {
        if (feature == PodFeatures.Seccomp) return KernelFeatures.SeccompLack;
        if (feature == PodFeatures.Limits) return KernelFeatures.MemoryLimitLack;
        ContainerdAnswer<Cri.StatusResponse> answer =
            await containerd.AskAsync(containerd.Pods.StatusAsync, new Cri.StatusRequest { Verbose = true }, cancellation);
        return answer.Value is { } status
            ? LackOf(status, feature, handler)
            : throw new RuntimeUnavailableException($"containerd does not describe itself: {answer.Message}");
    }

    public static string? LackOf(Cri.StatusResponse status, PodFeatures feature, string handler)
    {
        const string Cannot = "containerd cannot do that on this machine. Install containerd 2.0 or later";
        Cri.RuntimeHandlerFeatures? offered = status.RuntimeHandlers.FirstOrDefault(known => known.Name == handler)?.Features;
        return feature switch
        {
            PodFeatures.AppArmor => KernelFeatures.AppArmorLack
                ?? (IsSet(status, "disableApparmor") ? "containerd has disable_apparmor. Set it to false" : null),
            PodFeatures.SeLinux when !IsSet(status, "enableSelinux") => "containerd does not use SELinux on this machine",
            PodFeatures.HugePageLimits => KernelFeatures.HugePageLimitLack
                ?? (IsSet(status, "disableHugetlbController") ? "containerd has disable_hugetlb_controller. Set it to false" : null),
            PodFeatures.StrictGroups when status.Features?.SupplementalGroupsPolicy != true => Cannot,
            PodFeatures.RecursiveReadOnly when offered?.RecursiveReadOnlyMounts != true => $"{Cannot}, with Linux 5.12 or later",
            PodFeatures.UserNamespace when offered?.UserNamespaces != true =>
                $"{Cannot}, with runc 1.2 or crun 1.9 or later and Linux 6.3 or later",
            _ => null,
        };
    }

    private static bool IsSet(Cri.StatusResponse status, string setting) =>
        status.Info.TryGetValue("config", out string? config) && (bool?)DeepJson.Parse(config)?[setting] == true;
}
