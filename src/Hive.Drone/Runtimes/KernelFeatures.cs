using System.Globalization;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// What this machine's kernel offers to containers. Each lack is null, or a text for
/// <see cref="IFeatureSource.FindLackAsync"/>.
/// </summary>
internal static class KernelFeatures
{
    public const string MemoryLack = "the kernel's memory controller is off. Add cgroup_enable=memory to the kernel's command line";

    private const int SysResourceCapability = 24;

    public static string? SeccompLack { get; } =
        File.Exists("/proc/sys/kernel/seccomp/actions_avail") ? null : "this machine's kernel has no seccomp. Run the pod on another node";

    public static string? AppArmorLack { get; } = Read("/sys/module/apparmor/parameters/enabled") == "Y"
        ? null
        : "AppArmor is not enabled on this machine. Run the pod on a node that has it";

    public static string? RecursiveReadOnlyLack { get; } = Environment.OSVersion.Version >= new Version(5, 12)
        ? null
        : "this machine's kernel is older than Linux 5.12. Run the pod on another node";

    public static string? HugePageLimitLack { get; } =
        Directory.Exists("/sys/fs/cgroup/hugetlb") || Read("/sys/fs/cgroup/cgroup.controllers").Split(' ').Contains("hugetlb")
            ? null
            : "this machine has no control groups for huge pages";

    public static bool HasSeLinux { get; } = File.Exists("/sys/fs/selinux/enforce");

    public static bool HasUnifiedProcessLimits { get; } = Read("/sys/fs/cgroup/cgroup.controllers").Split().Contains("pids");

    public static bool HasUnifiedMemoryLimits { get; } = Read("/sys/fs/cgroup/cgroup.controllers").Split().Contains("memory");

    public static bool HasUnifiedControlGroups { get; } = File.Exists("/sys/fs/cgroup/cgroup.controllers");

    public static bool LacksMemoryController => HasUnifiedControlGroups && !HasUnifiedMemoryLimits;

    public static string? MemoryLimitLack => LacksMemoryController ? MemoryLack : null;

    /// <summary>A negative out-of-memory score needs CAP_SYS_RESOURCE in the machine's first user namespace.</summary>
    public static int LowestScore { get; } = MayLowerScores() ? -1000 : 0;

    /// <summary>A pod's shared memory needs an idmapped mount, which tmpfs has since Linux 6.3.</summary>
    public static string? FindUserNamespaceLack()
    {
        const string Elsewhere = "Run the pod on another node";
        if (Environment.OSVersion.Version < new Version(6, 3)) return $"this machine's kernel is older than Linux 6.3. {Elsewhere}";
        if (UserNamespace.IsNested) return $"the drone runs in a user namespace itself. {Elsewhere}";
        bool isOff = Read("/proc/sys/user/max_user_namespaces") is "" or "0";
        return isOff ? "this machine allows no user namespaces. Raise the sysctl user.max_user_namespaces" : null;
    }

    private static bool MayLowerScores() =>
        !UserNamespace.IsNested
        && Read("/proc/self/status").Split("CapEff:") is [_, var rest]
        && (ulong.Parse(rest.Split('\n')[0], NumberStyles.HexNumber, CultureInfo.InvariantCulture) & (1UL << SysResourceCapability)) != 0;

    private static string Read(string file) => File.Exists(file) ? SystemFile.ReadText(file).Trim() : "";
}
