using System.Globalization;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// The checks of Kubernetes' Pod Security Standards. Each returns the problem with Kubernetes'
/// text, or null.
/// </summary>
internal static class PodSecurityChecks
{
    /// <summary>The checked parts of a container of any type.</summary>
    private sealed record Box(string Name, SecurityContext Context, IReadOnlyList<ContainerPort> Ports);

    private sealed record Subject(PodSpec Spec, PodSecurityContext Context, IReadOnlyList<Box> Boxes, int Minor, bool IsRestricted)
    {
        /// <summary>From Kubernetes 1.35 on, root counts as harmless in a pod with its own user namespace.</summary>
        public bool HasHarmlessRoot => Minor >= 35 && Spec.HostUsers == false;
    }

    private static readonly SecurityContext NoContext = new();

    private static readonly Func<Subject, string?>[] Shared = [AppArmor, HostNamespaces, HostPorts, ProbeHosts, Privileged,
        ProcMount, SeLinux, Sysctls, HostImage];
    private static readonly Func<Subject, string?>[] Baseline = [.. Shared, AddedCapabilities, HostPaths, Seccomp];
    private static readonly Func<Subject, string?>[] Restricted = [.. Shared, Escalation, DroppedCapabilities, VolumeTypes, RunsAsNonRoot,
        RunsAsUser, SeccompStated];

    private static readonly HashSet<string> HarmlessCapabilities = new(
        ["AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "SETFCAP", "SETGID", "SETPCAP",
            "SETUID", "SYS_CHROOT"], StringComparer.Ordinal);

    private static readonly HashSet<string> HarmlessVolumes = new(
        ["configMap", "csi", "downwardAPI", "emptyDir", "ephemeral", "image", "persistentVolumeClaim", "projected", "secret"],
        StringComparer.Ordinal);

    private static readonly HashSet<string> HarmlessSysctls = new(
        [
            "kernel.shm_rmid_forced", "net.ipv4.ip_local_port_range", "net.ipv4.ip_local_reserved_ports",
            "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ping_group_range",
            "net.ipv4.tcp_fin_timeout", "net.ipv4.tcp_keepalive_intvl", "net.ipv4.tcp_keepalive_probes", "net.ipv4.tcp_keepalive_time",
            "net.ipv4.tcp_rmem", "net.ipv4.tcp_syncookies", "net.ipv4.tcp_wmem",
        ],
        StringComparer.Ordinal);

    /// <summary>Everything in the pod that the level does not allow.</summary>
    /// <param name="version">The version in the namespace's label, such as <c>v1.33</c>. Null for the latest.</param>
    public static IEnumerable<string> Run(PodSpec spec, bool restricted, string? version)
    {
        int minor = version?.Split('.') is ["v1", var text] && int.TryParse(text, CultureInfo.InvariantCulture, out int pinned)
            ? pinned
            : HiveVersion.KubernetesMinor;
        var subject = new Subject(spec, spec.SecurityContext ?? new PodSecurityContext(),
        [
            .. spec.InitContainers.Concat(spec.Containers)
                .Select(container => new Box(container.Name, container.SecurityContext ?? NoContext, container.Ports)),
            .. spec.EphemeralContainers.Select(container => new Box(container.Name, container.SecurityContext ?? NoContext, [])),
        ], minor, restricted);
        return (restricted ? Restricted : Baseline).Select(check => check(subject)).OfType<string>();
    }

    /// <summary>Kubernetes has no such image, and so no such check.</summary>
    private static string? HostImage(Subject pod) => PodSecurity.Images(pod.Spec).Contains(Confinement.HostImage)
        ? $"the node's file system (image \"{Confinement.HostImage}\")"
        : null;

    private static string? AppArmor(Subject pod)
    {
        static bool IsBad(AppArmorProfile? profile) =>
            profile?.Type is not (null or AppArmorProfileType.RuntimeDefault or AppArmorProfileType.Localhost);
        string who = Setters(pod, IsBad(pod.Context.AppArmorProfile), context => IsBad(context.AppArmorProfile));
        string[] types = Distinct([pod.Context.AppArmorProfile, .. pod.Boxes.Select(box => box.Context.AppArmorProfile)], IsBad,
            profile => profile!.Type);
        return who.Length == 0
            ? null
            : $"{Plural("forbidden AppArmor profile", types.Length)} ({who} must not set AppArmor profile type to {Quoted(types)})";
    }

    private static string? HostNamespaces(Subject pod)
    {
        string[] shared = [.. new[] { (pod.Spec.HostIPC, "hostIPC"), (pod.Spec.HostNetwork, "hostNetwork"),
            (pod.Spec.HostPID, "hostPID") }.Where(one => one.Item1).Select(one => one.Item2)];
        return shared.Length == 0 ? null : $"host namespaces ({string.Join(", ", shared.Select(name => name + "=true"))})";
    }

    private static string? ProbeHosts(Subject pod)
    {
        const int Since = 34;
        Container[] bad = [.. pod.Spec.InitContainers.Concat(pod.Spec.Containers).Where(container => HostsOf(container).Any())];
        if (pod.Minor < Since || bad.Length == 0) return null;
        string[] names = [.. bad.Select(container => container.Name).Order(StringComparer.Ordinal)];
        string[] hosts = [.. bad.SelectMany(HostsOf).Distinct().Order(StringComparer.Ordinal)];
        const string What = "probe or lifecycle host";
        return $"{What} ({Containers(names)} {Uses(names)} {Plural(What, hosts.Length)} {Quoted(hosts)})";
    }

    private static IEnumerable<string> HostsOf(Container container)
    {
        Probe?[] probes = [container.LivenessProbe, container.ReadinessProbe, container.StartupProbe];
        LifecycleHandler?[] hooks = [container.Lifecycle?.PostStart, container.Lifecycle?.PreStop];
        return probes.Select(probe => probe?.HttpGet?.Host ?? probe?.TcpSocket?.Host ?? "")
            .Concat(hooks.Select(hook => hook?.HttpGet?.Host ?? hook?.TcpSocket?.Host ?? "")).Where(host => host.Length > 0);
    }

    private static string? HostPorts(Subject pod)
    {
        string[] names = Where(pod, box => box.Ports.Any(port => port.HostPort != 0));
        string[] ports = [.. pod.Boxes.SelectMany(box => box.Ports).Where(port => port.HostPort != 0)
            .Select(port => port.HostPort.ToString(CultureInfo.InvariantCulture)).Distinct().Order(StringComparer.Ordinal)];
        return names.Length == 0
            ? null
            : $"hostPort ({Containers(names)} {Uses(names)} {Plural("hostPort", ports.Length)} {string.Join(", ", ports)})";
    }

    private static string? Privileged(Subject pod) =>
        Where(pod, box => box.Context.Privileged == true) is { Length: > 0 } names
            ? $"privileged ({Containers(names)} must not set securityContext.privileged=true)"
            : null;

    private static string? ProcMount(Subject pod)
    {
        if (pod.HasHarmlessRoot && !pod.IsRestricted) return null;
        string[] names = Where(pod, box => box.Context.ProcMount is not (null or ProcMountType.Default));
        return names.Length == 0
            ? null
            : $"procMount ({Containers(names)} must not set securityContext.procMount to \"{ProcMountType.Unmasked}\")";
    }

    private static string? SeLinux(Subject pod)
    {
        static bool HasBadType(SELinuxOptions? options) =>
            options?.Type is not (null or "" or "container_t" or "container_init_t" or "container_kvm_t" or "container_engine_t");
        static bool IsBad(SELinuxOptions? options) => HasBadType(options) || options is { User.Length: > 0 } or { Role.Length: > 0 };
        string who = Setters(pod, IsBad(pod.Context.SeLinuxOptions), context => IsBad(context.SeLinuxOptions));
        if (who.Length == 0) return null;
        SELinuxOptions?[] all = [pod.Context.SeLinuxOptions, .. pod.Boxes.Select(box => box.Context.SeLinuxOptions)];
        string[] types = Distinct(all, HasBadType, options => options!.Type);
        var why = new List<string>();
        if (types.Length > 0) why.Add($"{Plural("type", types.Length)} {Quoted(types)}");
        if (all.Any(options => options is { User.Length: > 0 })) why.Add("user may not be set");
        if (all.Any(options => options is { Role.Length: > 0 })) why.Add("role may not be set");
        return $"seLinuxOptions ({who} set forbidden securityContext.seLinuxOptions: {string.Join("; ", why)})";
    }

    private static string? Sysctls(Subject pod)
    {
        string[] names = [.. pod.Context.Sysctls.Select(sysctl => sysctl.Name).Where(name => !HarmlessSysctls.Contains(name))];
        return names.Length == 0 ? null : $"forbidden sysctls ({string.Join(", ", names)})";
    }

    private static string? AddedCapabilities(Subject pod) =>
        Added(pod, HarmlessCapabilities.Contains) is { Length: > 0 } added ? $"non-default capabilities ({added})" : null;

    private static string? HostPaths(Subject pod)
    {
        string[] names = [.. pod.Spec.Volumes.Where(volume => volume.HostPath is not null).Select(volume => volume.Name)];
        return names.Length == 0 ? null : $"hostPath volumes ({Plural("volume", names.Length)} {Quoted(names)})";
    }

    private static string? Seccomp(Subject pod)
    {
        string who = Setters(pod, IsUnconfined(pod.Context.SeccompProfile), context => IsUnconfined(context.SeccompProfile));
        return who.Length == 0
            ? null
            : $"seccompProfile ({who} must not set securityContext.seccompProfile.type to \"{SeccompProfileType.Unconfined}\")";
    }

    private static string? Escalation(Subject pod) =>
        Where(pod, box => box.Context.AllowPrivilegeEscalation != false) is { Length: > 0 } names
            ? $"allowPrivilegeEscalation != false ({Containers(names)} must set securityContext.allowPrivilegeEscalation=false)"
            : null;

    private static string? DroppedCapabilities(Subject pod)
    {
        string[] keeping = Where(pod, box => box.Context.Capabilities?.Drop.Contains("ALL") != true);
        string added = Added(pod, capability => capability == "NET_BIND_SERVICE");
        if (keeping.Length == 0 && added.Length == 0) return null;
        string kept = keeping.Length == 0 ? "" : $"{Containers(keeping)} must set securityContext.capabilities.drop=[\"ALL\"]";
        return $"unrestricted capabilities ({kept}{(kept.Length > 0 && added.Length > 0 ? "; " : "")}{added})";
    }

    private static string? VolumeTypes(Subject pod)
    {
        var bad = pod.Spec.Volumes.Select(volume => (volume.Name, Type: VolumeSources.Of(volume).FirstOrDefault() ?? "unknown"))
            .Where(volume => !HarmlessVolumes.Contains(volume.Type)).ToArray();
        string[] names = [.. bad.Select(volume => volume.Name)],
            types = [.. bad.Select(volume => volume.Type).Distinct().Order(StringComparer.Ordinal)];
        return names.Length == 0
            ? null
            : $"restricted volume types ({Plural("volume", names.Length)} {Quoted(names)} {Uses(names)} {Plural("restricted volume type", types.Length)} {Quoted(types)})";
    }

    private static string? RunsAsNonRoot(Subject pod)
    {
        if (pod.HasHarmlessRoot) return null;
        string who = Setters(pod, pod.Context.RunAsNonRoot == false, context => context.RunAsNonRoot == false);
        if (who.Length > 0) return $"runAsNonRoot != true ({who} must not set securityContext.runAsNonRoot=false)";
        string[] silent = pod.Context.RunAsNonRoot == true ? [] : Where(pod, box => box.Context.RunAsNonRoot is null);
        return silent.Length == 0 ? null : $"runAsNonRoot != true (pod or {Containers(silent)} must set securityContext.runAsNonRoot=true)";
    }

    private static string? RunsAsUser(Subject pod)
    {
        if (pod.HasHarmlessRoot) return null;
        string who = Setters(pod, pod.Context.RunAsUser == 0, context => context.RunAsUser == 0);
        return who.Length == 0 ? null : $"runAsUser=0 ({who} must not set runAsUser=0)";
    }

    private static string? SeccompStated(Subject pod)
    {
        if (Seccomp(pod) is { } bad) return bad;
        string[] silent = pod.Context.SeccompProfile is not null ? [] : Where(pod, box => box.Context.SeccompProfile is null);
        return silent.Length == 0
            ? null
            : $"seccompProfile (pod or {Containers(silent)} must set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")";
    }

    private static bool IsUnconfined(SeccompProfile? profile) =>
        profile?.Type is not (null or SeccompProfileType.RuntimeDefault or SeccompProfileType.Localhost);

    private static string Added(Subject pod, Func<string, bool> isHarmless)
    {
        string[] names = Where(pod, box => box.Context.Capabilities?.Add.All(isHarmless) == false);
        string[] added = [.. pod.Boxes.SelectMany(box => box.Context.Capabilities?.Add ?? []).Where(capability => !isHarmless(capability))
            .Distinct().Order(StringComparer.Ordinal)];
        return names.Length == 0 ? "" : $"{Containers(names)} must not include {Quoted(added)} in securityContext.capabilities.add";
    }

    private static string[] Where(Subject pod, Func<Box, bool> isBad) => [.. pod.Boxes.Where(isBad).Select(box => box.Name)];

    /// <summary>Describes where an invalid value is set: in the pod, in containers, or both.</summary>
    private static string Setters(Subject pod, bool isPodBad, Func<SecurityContext, bool> isBad)
    {
        string[] names = Where(pod, box => isBad(box.Context));
        if (names.Length == 0) return isPodBad ? "pod" : "";
        return (isPodBad ? "pod and " : "") + Containers(names);
    }

    private static string[] Distinct<T>(IEnumerable<T> all, Func<T, bool> isBad, Func<T, string> text) =>
        [.. all.Where(isBad).Select(text).Distinct().Order(StringComparer.Ordinal)];

    private static string Containers(string[] names) => $"{Plural("container", names.Length)} {Quoted(names)}";

    private static string Uses(string[] names) => names.Length == 1 ? "uses" : "use";

    private static string Plural(string word, int count) => count == 1 ? word : word + "s";

    private static string Quoted(IEnumerable<string> values) => string.Join(", ", values.Select(value => $"\"{value}\""));
}
