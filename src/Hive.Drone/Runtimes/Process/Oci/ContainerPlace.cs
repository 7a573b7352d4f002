using System.Collections.Immutable;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>What the drone has prepared and found on the machine for one container.</summary>
/// <param name="Root">The mounted overlay.</param>
/// <param name="ControlGroup">The path below the root of the control groups.</param>
internal sealed record ContainerPlace(string Root, string ControlGroup, ContainerUser User)
{
    /// <summary>The files of the pod's namespaces. Null: that of the machine.</summary>
    public string? Network { get; init; }

    /// <inheritdoc cref="Network"/>
    public string? Ipc { get; init; }

    /// <inheritdoc cref="Network"/>
    public string? Uts { get; init; }

    /// <summary>Null if the container has the machine's users.</summary>
    public PodUsers? Users { get; init; }

    /// <summary>The file of a namespace of process ids that the container joins. Null: it joins none.</summary>
    public string? Processes { get; init; }

    /// <summary>Mounts that apply unless the pod mounts something at the same path.</summary>
    public IReadOnlyList<MountSpec> DefaultMounts { get; init; } = [];

    /// <summary>A mount for each <c>VOLUME</c> of the image. Their targets contain no links.</summary>
    public IReadOnlyList<MountSpec> DeclaredVolumes { get; init; } = [];

    /// <summary>Each with its path in the container.</summary>
    public IReadOnlyList<(DeviceFile Device, bool ReadOnly)> Devices { get; init; } = [];

    public ImmutableSortedDictionary<string, string> Sysctls { get; init; } = ImmutableSortedDictionary<string, string>.Empty;

    /// <summary>The bits of the drone's bounding set of capabilities.</summary>
    public ulong AvailableCapabilities { get; init; }

    public bool HasSeccomp { get; init; }
    public bool HasUnifiedControlGroups { get; init; }
    public bool IsArm { get; init; }
    public bool IsInUserNamespace { get; init; }

    /// <summary>The AppArmor profile of a container that names none. Null if the machine cannot load it.</summary>
    public string? DefaultProfile { get; init; }
}
