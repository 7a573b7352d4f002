using Hive.Drone.Features;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes.Process.Oci;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process;

/// <summary>What the plain or the isolated containers of the process runtime can honour on this machine.</summary>
internal sealed class ProcessFeatures(RuntimeAbilities abilities, ProcessMachine machine, OciContainers isolated) : IFeatureSource
{
    public RuntimeAbilities Abilities => abilities;

    public async Task<string?> FindLackAsync(PodFeatures feature, string handler, CancellationToken cancellation) => feature switch
    {
        PodFeatures.User when !HostCalls.IsRoot => "the drone cannot change users. Run it as root",
        PodFeatures.ReadOnlyMounts when !machine.HasOwnRoots => "the drone cannot mount. Run it as root",
        PodFeatures.Limits or PodFeatures.SharedLimits when machine.Groups is null =>
            "the drone cannot write control groups. Run it as root",
        PodFeatures.Limits or PodFeatures.SharedLimits when !machine.Groups.LimitsMemory => KernelFeatures.MemoryLack,
        PodFeatures.HostPorts or PodFeatures.UserNamespace when !machine.HasPodNetwork =>
            "the drone has no pod network. Run it as root, and install nftables",
        PodFeatures.UserNamespace => KernelFeatures.FindUserNamespaceLack(),
        PodFeatures.Seccomp => KernelFeatures.SeccompLack,
        PodFeatures.AppArmor => (await isolated.AppArmor.LoadAsync(cancellation)).Lack,
        PodFeatures.RecursiveReadOnly => KernelFeatures.RecursiveReadOnlyLack,
        PodFeatures.RuntimeClass => await isolated.FindLackAsync(handler, cancellation),
        _ => null,
    };
}
