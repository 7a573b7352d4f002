using System.Collections.Immutable;
using Hive.Objects;

namespace Hive.Drone.Contracts;

/// <summary>Identifies the pod of a container. Stored in labels.</summary>
public sealed record PodIdentity(PodUid Uid, string Namespace, string Name);

/// <summary>A pod's sandbox, which holds its network.</summary>
/// <param name="Hostname">The kernel's host name in the pod. With <c>setHostnameAsFQDN</c>, the full name.</param>
/// <param name="HostPorts">(container port, protocol, host address, host port).</param>
public sealed record SandboxSpec(
    PodIdentity Pod, int Attempt, string Hostname, bool HostNetwork,
    ImmutableArray<(int Port, string Protocol, string HostAddress, int HostPort)> HostPorts)
{
    /// <summary>Address that the pod network will assign. Null: use the runtime's own network.</summary>
    public string? Address { get; init; }

    /// <summary>Which of the engine's runtimes runs the pod; empty is the usual one.</summary>
    public string Handler { get; init; } = "";

    /// <summary>Whether a container of the pod is privileged, which some runtimes must know beforehand.</summary>
    public bool IsPrivileged { get; init; }

    /// <summary>Whether the pod uses the machine's process numbers. containerd takes these namespaces from the sandbox.</summary>
    public bool HostPid { get; init; }

    /// <summary>Whether the pod uses the machine's shared memory and semaphores.</summary>
    public bool HostIpc { get; init; }

    /// <summary>True if the pod has a user namespace of its own, so that root in it is an ordinary user of the machine.</summary>
    public bool HasOwnUsers { get; init; }

    /// <summary>The pod's SELinux label. Null: the runtime's default.</summary>
    public SELinuxOptions? SeLinux { get; init; }

    /// <summary>Kernel parameters of the pod's own namespaces.</summary>
    public ImmutableSortedDictionary<string, string> Sysctls { get; init; } = ImmutableSortedDictionary<string, string>.Empty;
}
