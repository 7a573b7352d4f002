using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Features;

/// <summary>One feature, and how a pod asks for it.</summary>
/// <param name="What">Completes "the pod asks for".</param>
/// <param name="Fields">The fields that ask for it, as a manifest spells them.</param>
public sealed record FeatureRow(PodFeatures Feature, string What, string Fields)
{
    /// <summary>Null for a feature of single containers.</summary>
    public Func<Pod, bool>? OfPod { get; init; }

    /// <summary>Null for a feature of the whole pod.</summary>
    public Func<PodSpec, Container, bool>? OfContainer { get; init; }
}

/// <summary>The rows of the table of fields and runtimes. <see cref="RuntimeAbilities"/> has its columns.</summary>
public static class FeatureTable
{
    /// <summary>The reason of the event for a field that is not honoured.</summary>
    public const string NotEnforced = "NotEnforced";

    public static IReadOnlyList<FeatureRow> Rows { get; } =
    [
        new(PodFeatures.User, "its own user or group", "runAsUser, runAsGroup")
        {
            OfContainer = (pod, c) => (c.SecurityContext?.RunAsUser ?? c.SecurityContext?.RunAsGroup
                ?? pod.SecurityContext?.RunAsUser ?? pod.SecurityContext?.RunAsGroup) is not null,
        },
        new(PodFeatures.SupplementalGroups, "further groups of its processes", "supplementalGroups, fsGroup")
        {
            OfContainer = (pod, _) => pod.SecurityContext is { FsGroup: not null } or { SupplementalGroups.Count: > 0 },
        },
        new(PodFeatures.StrictGroups, "a strict list of groups", "supplementalGroupsPolicy: Strict")
        {
            OfContainer = (pod, _) => pod.SecurityContext?.SupplementalGroupsPolicy == SupplementalGroupsPolicy.Strict,
        },
        new(PodFeatures.Unprivileged, "isolation from the machine's devices and processes", "privileged: false")
        {
            OfContainer = (_, c) => c.SecurityContext?.Privileged == false,
        },
        new(PodFeatures.DroppedCapabilities, "a reduced set of capabilities", "capabilities.drop")
        {
            OfContainer = (_, c) => c.SecurityContext?.Capabilities?.Drop.Count > 0,
        },
        new(PodFeatures.NoNewPrivileges, "a ban on new privileges", "allowPrivilegeEscalation: false")
        {
            OfContainer = (_, c) => c.SecurityContext?.AllowPrivilegeEscalation == false,
        },
        new(PodFeatures.ReadOnlyRoot, "a read-only root", "readOnlyRootFilesystem")
        {
            OfContainer = (_, c) => c.SecurityContext?.ReadOnlyRootFilesystem == true,
        },
        new(PodFeatures.Seccomp, "a filter of system calls", "seccompProfile")
        {
            OfContainer = (pod, c) =>
                (c.SecurityContext?.SeccompProfile ?? pod.SecurityContext?.SeccompProfile) is { Type: not SeccompProfileType.Unconfined },
        },
        new(PodFeatures.AppArmor, "an AppArmor profile", "appArmorProfile")
        {
            OfContainer = (pod, c) => (c.SecurityContext?.AppArmorProfile ?? pod.SecurityContext?.AppArmorProfile)
                is { Type: not AppArmorProfileType.Unconfined },
        },
        new(PodFeatures.SeLinux, "an SELinux label", "seLinuxOptions")
        {
            OfContainer = (pod, c) => SeLinuxOf(pod, c) is not null,
        },
        new(PodFeatures.UnmaskedProc, "an unmasked /proc", "procMount: Unmasked")
        {
            OfContainer = (_, c) => c.SecurityContext?.ProcMount == ProcMountType.Unmasked,
        },
        new(PodFeatures.ReadOnlyMounts, "a read-only mount", "volumeMounts.readOnly")
        {
            OfContainer = (pod, c) => c.VolumeMounts.Any(mount => pod.Volumes.Any(volume => IsProtected(volume, mount))),
        },
        new(PodFeatures.RecursiveReadOnly, "read-only mounts below a mount", "recursiveReadOnly: Enabled")
        {
            OfContainer = (_, c) => c.VolumeMounts.Any(mount => mount.RecursiveReadOnly == RecursiveReadOnlyMode.Enabled),
        },
        new(PodFeatures.MountPropagation, "mounts that propagate", "mountPropagation")
        {
            OfContainer = (_, c) => c.VolumeMounts.Any(
                mount => mount.MountPropagation is MountPropagationMode.HostToContainer or MountPropagationMode.Bidirectional),
        },
        new(PodFeatures.Limits, "limits of processor time and memory", "limits.cpu, limits.memory")
        {
            OfContainer = (pod, c) => ContainerShares.Limits(pod, c).Keys.Any(name => name is "cpu" or "memory"),
        },
        new(PodFeatures.SharedLimits, "limits that several containers share", "spec.resources.limits")
        {
            OfPod = pod => pod.Spec.Resources?.Limits.Count > 0
                && pod.Spec.Containers.Count + pod.Spec.InitContainers.Count(RestartRule.IsSidecar) > 1,
        },
        new(PodFeatures.HugePageLimits, "a limit of huge pages", "limits.hugepages-*")
        {
            OfContainer = (pod, c) =>
                ContainerShares.Limits(pod, c).Keys.Any(name => name.StartsWith("hugepages-", StringComparison.Ordinal)),
        },
        new(PodFeatures.SharedProcesses, "the processes of its other containers", "shareProcessNamespace, targetContainerName")
        {
            OfContainer = (pod, c) => pod.ShareProcessNamespace == true
                || pod.EphemeralContainers.Any(guest => guest.Name == c.Name && guest.TargetContainerName.Length > 0),
        },
        new(PodFeatures.Hostname, "a host name of its own", "hostname, hostnameOverride, setHostnameAsFQDN")
        {
            OfPod = pod => !pod.Spec.HostNetwork
                && pod.Spec is { Hostname.Length: > 0 } or { HostnameOverride: not null } or { SetHostnameAsFQDN: true },
        },
        new(PodFeatures.HostPorts, "a port of the machine", "hostPort")
        {
            OfPod = pod => !pod.Spec.HostNetwork && PodContainers.Of(pod).Any(c => c.Ports.Any(port => port.HostPort > 0)),
        },
        new(PodFeatures.Sysctls, "kernel parameters", "sysctls") { OfPod = pod => pod.Spec.SecurityContext?.Sysctls.Count > 0 },
        new(PodFeatures.RuntimeClass, "another runtime", "runtimeClassName") { OfPod = pod => pod.Spec.RuntimeClassName?.Length > 0 },
        new(PodFeatures.UserNamespace, "a user namespace of its own", "hostUsers: false") { OfPod = pod => pod.Spec.HostUsers == false },
    ];

    /// <summary>The container's options replace the pod's as a whole. Null if they name no part of a label.</summary>
    public static SELinuxOptions? SeLinuxOf(PodSpec pod, Container container) =>
        (container.SecurityContext?.SeLinuxOptions ?? pod.SecurityContext?.SeLinuxOptions) is { } label
            && $"{label.User}{label.Role}{label.Type}{label.Level}".Length > 0
            ? label
            : null;

    /// <summary>Volumes that are made from objects do not count: each pod has a copy of its own.</summary>
    private static bool IsProtected(Volume volume, VolumeMount mount) =>
        volume.Name == mount.Name && (mount.ReadOnly || volume.PersistentVolumeClaim is { ReadOnly: true })
        && volume is { ConfigMap: null, Secret: null, Projected: null, DownwardAPI: null };
}
