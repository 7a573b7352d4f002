using static Hive.Drone.Features.PodFeatures;

namespace Hive.Drone.Features;

/// <summary>
/// What a runtime can honour: one column of the table in <c>docs/reference/pod-fields.md</c>. A pod
/// that asks for a feature which the runtime lacks waits, unless the feature is in <see cref="Warned"/>.
/// </summary>
/// <param name="Title">The runtime's name in messages and in the table.</param>
/// <param name="Remedy">What to do about a feature in <see cref="Missing"/>.</param>
public sealed record RuntimeAbilities(string Title, string Remedy)
{
    public static readonly RuntimeAbilities Docker = new("Docker", "Run the pod on a node with containerd 2.0 or later")
    {
        Missing = StrictGroups | UnmaskedProc | UserNamespace | HugePageLimits,
        Conditional = Seccomp | AppArmor | SeLinux | RecursiveReadOnly | Limits | SharedLimits,
        Warned = SeLinux | HugePageLimits | Limits,
    };

    public static readonly RuntimeAbilities Containerd = new("containerd", "")
    {
        Conditional = StrictGroups | Seccomp | AppArmor | SeLinux | RecursiveReadOnly | HugePageLimits | UserNamespace
            | Limits | SharedLimits,
        Warned = SeLinux | HugePageLimits | Limits,
    };

    /// <summary>The process runtime, if it leaves isolation to crun or runc.</summary>
    public static readonly RuntimeAbilities BuiltInIsolated = new(
        "the process runtime with crun or runc", "Run the pod on a node with containerd 2.0 or later")
    {
        Missing = SeLinux | HugePageLimits,
        Conditional = Limits | SharedLimits | HostPorts | Seccomp | AppArmor | RecursiveReadOnly | RuntimeClass | UserNamespace,
        Warned = SeLinux | HugePageLimits | Limits | SharedLimits | HostPorts,
    };

    /// <summary>The process runtime without an OCI runtime. Pods that earlier releases ran keep running, with warnings.</summary>
    public static readonly RuntimeAbilities BuiltInPlain = new(
        "the process runtime without crun or runc", "Use an image of a registry, on a drone that is root and has crun or runc")
    {
        Missing = All & ~(User | ReadOnlyMounts | Limits | SharedLimits | HostPorts | SharedProcesses | UnmaskedProc),
        Conditional = User | ReadOnlyMounts | Limits | SharedLimits | HostPorts,
        Warned = All & ~(Sysctls | RuntimeClass | UserNamespace),
    };

    /// <summary>The columns of the table.</summary>
    public static IReadOnlyList<RuntimeAbilities> Columns => [Docker, Containerd, BuiltInIsolated, BuiltInPlain];

    /// <summary>Features that the runtime never has.</summary>
    public PodFeatures Missing { get; init; }

    /// <summary>Features that depend on the machine or the engine's version. The runtime is asked about each.</summary>
    public PodFeatures Conditional { get; init; }

    /// <summary>Features without which a pod still runs. It then gets a warning event.</summary>
    public PodFeatures Warned { get; init; }
}
