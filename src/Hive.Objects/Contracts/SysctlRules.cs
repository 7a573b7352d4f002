namespace Hive.Objects.Contracts;

/// <summary>
/// Kernel parameters that a pod may set. They affect only the pod's own namespaces and cannot harm
/// the node. The list is that of Kubernetes.
/// </summary>
public static class SysctlRules
{
    private static readonly string[] Safe =
    [
        "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.tcp_syncookies", "net.ipv4.ping_group_range",
        "net.ipv4.ip_unprivileged_port_start",
        "net.ipv4.ip_local_reserved_ports", "net.ipv4.tcp_keepalive_time", "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl",
        "net.ipv4.tcp_keepalive_probes",
        "net.ipv4.tcp_rmem", "net.ipv4.tcp_wmem",
    ];

    /// <summary>The parameters of the network and IPC namespaces. All others belong to the whole machine.</summary>
    private static readonly string[] Namespaced = ["net.*", "kernel.shm*", "kernel.msg*", "kernel.sem", "fs.mqueue.*"];

    /// <summary>True if a node may allow this name or pattern.</summary>
    public static bool CanBeAllowed(string pattern) => Matches(Namespaced, pattern)
        && pattern.TrimEnd('*').All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '_' or '-');

    /// <summary>The reason why the pod cannot run, with Kubernetes' text. Null if it can.</summary>
    /// <param name="allowed">What the node allows besides the safe parameters.</param>
    public static string? Problem(PodSpec spec, IReadOnlyList<string>? allowed = null)
    {
        foreach (Sysctl sysctl in spec.SecurityContext?.Sysctls ?? [])
        {
            if (!Matches([.. Safe, .. allowed ?? []], Name(sysctl))) return $"forbidden sysctl: \"{sysctl.Name}\" not allowlisted";
            if (spec.HostNetwork && sysctl.Name.StartsWith("net", StringComparison.Ordinal))
            {
                return $"forbidden sysctl: \"{sysctl.Name}\" not allowed with host net enabled";
            }
            if (spec.HostIPC && !sysctl.Name.StartsWith("net", StringComparison.Ordinal))
            {
                return $"forbidden sysctl: \"{sysctl.Name}\" not allowed with host ipc enabled";
            }
        }
        return null;
    }

    /// <summary>Converts slashes to dots; both forms are allowed.</summary>
    public static string Name(Sysctl sysctl) => sysctl.Name.Replace('/', '.');

    private static bool Matches(string[] patterns, string name) =>
        patterns.Any(pattern => pattern.EndsWith('*') ? name.StartsWith(pattern.TrimEnd('*'), StringComparison.Ordinal) : name == pattern);
}
