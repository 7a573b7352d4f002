namespace Hive.Drone.Features;

/// <summary>What a pod can ask for that not every runtime can give. <see cref="FeatureTable"/> has the fields of each.</summary>
[Flags]
public enum PodFeatures
{
    None = 0,
    User = 1 << 0,
    SupplementalGroups = 1 << 1,
    StrictGroups = 1 << 2,
    Unprivileged = 1 << 3,
    DroppedCapabilities = 1 << 4,
    NoNewPrivileges = 1 << 5,
    ReadOnlyRoot = 1 << 6,
    Seccomp = 1 << 7,
    AppArmor = 1 << 8,
    SeLinux = 1 << 9,
    UnmaskedProc = 1 << 10,
    ReadOnlyMounts = 1 << 11,
    RecursiveReadOnly = 1 << 12,
    MountPropagation = 1 << 13,
    Limits = 1 << 14,
    HugePageLimits = 1 << 15,
    SharedProcesses = 1 << 16,
    Hostname = 1 << 17,
    HostPorts = 1 << 18,
    Sysctls = 1 << 19,
    RuntimeClass = 1 << 20,
    UserNamespace = 1 << 21,
    SharedLimits = 1 << 22,
    All = (1 << 23) - 1,
}
