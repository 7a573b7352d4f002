using System.Globalization;
using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>What containerd is asked to create for sandboxes and containers.</summary>
/// <param name="logFolder">Each pod has a folder of logs in it.</param>
/// <param name="groupParent">Control group above those of the containers.</param>
internal sealed class PodConfigs(RuntimeNode node, string logFolder, string groupParent)
{
    /// <summary>The pod's address, for the program that tells containerd about it; see <see cref="PodLinkage"/>.</summary>
    public const string Address = "hive.io/address";

    public string GroupParent => groupParent;

    public Cri.PodSandboxConfig Sandbox(SandboxSpec spec)
    {
        Cri.PodSandboxConfig config = Frame(spec.Pod, spec.Attempt, spec.HostNetwork ? "" : spec.Hostname,
            Namespaces(spec.HostNetwork, spec.HostIpc, spec.HostPid));
        config.Linux.SecurityContext.NamespaceOptions.UsernsOptions = UserRanges.Of(spec.HasOwnUsers, spec.Address);
        config.Labels.Add(ContainerLabels.For(node, spec.Pod, ContainerLabels.Sandbox, spec.Attempt, 0));
        if (spec.Address is { } address) config.Annotations[Address] = address;
        config.Linux.Sysctls.Add(spec.Sysctls);
        config.Linux.SecurityContext.Privileged = spec.IsPrivileged;
        config.Linux.SecurityContext.SelinuxOptions = LabelOf(spec.SeLinux);
        return config;
    }

    /// <summary>A container is created with the sandbox's description again, as far as it bears on the container.</summary>
    public Cri.CreateContainerRequest Container(ContainerSpec spec)
    {
        var config = new Cri.ContainerConfig
        {
            Metadata = new Cri.ContainerMetadata { Name = spec.Container, Attempt = (uint)spec.Attempt },
            Image = new Cri.ImageSpec { Image = spec.ImageId },
            WorkingDir = spec.WorkingDirectory,
            LogPath = LogFile(spec.Container, spec.Attempt),
            Stdin = spec.Stdin,
            StdinOnce = spec.StdinOnce,
            Tty = spec.Tty,
            Linux = new Cri.LinuxContainerConfig { Resources = ResourcesOf(spec), SecurityContext = SecurityOf(spec) },
        };
        config.Command.Add(spec.Command);
        config.Args.Add(spec.Arguments);
        config.Envs.Add(spec.Environment.Select(e => new Cri.KeyValue { Key = e.Key, Value = e.Value }));
        Cri.UserNamespace? users = UserRanges.Of(spec.HasOwnUsers, spec.Sandbox.Address);
        config.Linux.SecurityContext.NamespaceOptions.UsernsOptions = users;
        config.Mounts.Add(spec.Mounts.Select(mount => MountOf(mount, mount.IsImage ? null : users)));
        config.Devices.Add(spec.Devices.Select(
            d => new Cri.Device { HostPath = d.Source, ContainerPath = d.Target, Permissions = d.ReadOnly ? "mr" : "mrw" }));
        config.Labels.Add(ContainerLabels.For(node, spec.Pod, spec.Container, spec.Attempt, spec.SpecHash));
        Cri.PodSandboxConfig sandbox = Sandbox(new SandboxSpec(spec.Pod, spec.Sandbox.Attempt, spec.Hostname, spec.HostNetwork, [])
        {
            Address = spec.Sandbox.Address,
            HostIpc = spec.HostIpc,
            HostPid = spec.HostPid,
            HasOwnUsers = spec.HasOwnUsers,
            IsPrivileged = spec.Privileged,
        });
        sandbox.Linux.CgroupParent = PodGroupPaths.ParentOf(groupParent, spec);
        return new Cri.CreateContainerRequest { PodSandboxId = spec.Sandbox.RuntimeId, Config = config, SandboxConfig = sandbox };
    }

    public string LogFolder(PodIdentity pod) => Path.Combine(logFolder, Path.GetFileName(pod.Uid.Value));

    private static string LogFile(string container, int attempt) =>
        string.Create(CultureInfo.InvariantCulture, $"{container}-{attempt}.log");

    private Cri.PodSandboxConfig Frame(PodIdentity pod, int attempt, string hostname, Cri.NamespaceOption namespaces) => new()
    {
        Metadata = new Cri.PodSandboxMetadata { Name = pod.Name, Namespace = pod.Namespace, Uid = pod.Uid.Value, Attempt = (uint)attempt },
        Hostname = hostname,
        LogDirectory = LogFolder(pod),
        Linux = new Cri.LinuxPodSandboxConfig
        {
            CgroupParent = groupParent,
            SecurityContext = new Cri.LinuxSandboxSecurityContext { NamespaceOptions = namespaces },
        },
    };

    /// <summary>Those of the sandbox. containerd gives them to the pod's containers, too.</summary>
    private static Cri.NamespaceOption Namespaces(bool hostNetwork, bool hostIpc, bool hostPid) =>
        new() { Network = NodeOrPod(hostNetwork), Ipc = NodeOrPod(hostIpc), Pid = NodeOrPod(hostPid) };

    private static Cri.NamespaceMode NodeOrPod(bool isOfNode) => isOfNode ? Cri.NamespaceMode.Node : Cri.NamespaceMode.Pod;

    /// <param name="users">Files keep their owners: user 0 of the pod is shown as user 0 of the volume.</param>
    private static Cri.Mount MountOf(MountSpec mount, Cri.UserNamespace? users) => new()
    {
        UidMappings = { users?.Uids ?? [] },
        GidMappings = { users?.Gids ?? [] },
        HostPath = mount.Source,
        ContainerPath = mount.Target,
        Readonly = mount.ReadOnly,
        SelinuxRelabel = mount.NeedsLabel,
        RecursiveReadOnly = mount.RecursiveReadOnly,
        Propagation = mount.Propagation switch
        {
            "rslave" => Cri.MountPropagation.PropagationHostToContainer,
            "rshared" => Cri.MountPropagation.PropagationBidirectional,
            _ => Cri.MountPropagation.PropagationPrivate,
        },
    };

    private static Cri.LinuxContainerResources ResourcesOf(ContainerSpec spec)
    {
        Cri.LinuxContainerResources resources = ResourcesOf(spec.Amounts);
        resources.HugepageLimits.Add(spec.HugePages.Select(
            p => new Cri.HugepageLimit { PageSize = HugePageSize.KernelName(p.PageBytes), Limit = (ulong)p.Limit }));
        resources.OomScoreAdj = spec.OutOfMemoryScore;
        // As in Kubernetes, the kernel kills all processes of a container that is out of memory.
        if (KernelFeatures.HasUnifiedMemoryLimits) resources.Unified["memory.oom.group"] = "1";
        if (KernelFeatures.HasUnifiedProcessLimits && spec.ProcessLimit is { } most)
        {
            resources.Unified["pids.max"] = most.ToString(CultureInfo.InvariantCulture);
        }
        return resources;
    }

    public static Cri.LinuxContainerResources ResourcesOf(ContainerAmounts amounts) => new()
    {
        CpuShares = amounts.Shares,
        CpuPeriod = amounts.Period,
        CpuQuota = amounts.Quota,
        // runc refuses a value whose controller is missing.
        MemoryLimitInBytes = KernelFeatures.LacksMemoryController ? 0 : amounts.MemoryLimitBytes,
    };

    private Cri.LinuxContainerSecurityContext SecurityOf(ContainerSpec spec)
    {
        var context = new Cri.LinuxContainerSecurityContext
        {
            Privileged = spec.Privileged,
            ReadonlyRootfs = spec.ReadOnlyRoot,
            NoNewPrivs = spec.NoNewPrivileges,
            Capabilities = new Cri.Capability(),
            SelinuxOptions = LabelOf(spec.SeLinux),
            SupplementalGroupsPolicy = spec.StrictGroups ? Cri.SupplementalGroupsPolicy.Strict : Cri.SupplementalGroupsPolicy.Merge,
            NamespaceOptions = new Cri.NamespaceOption
            {
                Network = NodeOrPod(spec.HostNetwork),
                Ipc = NodeOrPod(spec.HostIpc),
                Pid = spec.HostPid ? Cri.NamespaceMode.Node : spec.ProcessesOf is not null ? Cri.NamespaceMode.Target
                    : spec.SharedPid ? Cri.NamespaceMode.Pod : Cri.NamespaceMode.Container,
                TargetId = spec.ProcessesOf ?? "",
            },
            Seccomp = spec.Privileged || KernelFeatures.SeccompLack is not null ? null : SeccompOf(spec),
            Apparmor = spec.AppArmorProfile switch
            {
                null => null,
                "unconfined" => new Cri.SecurityProfile { ProfileType = Cri.SecurityProfile.Types.ProfileType.Unconfined },
                var profile =>
                    new Cri.SecurityProfile { ProfileType = Cri.SecurityProfile.Types.ProfileType.Localhost, LocalhostRef = profile },
            },
        };
        if (spec.User is { } user) context.RunAsUser = new Cri.Int64Value { Value = user };
        if (spec.Group is { } group) context.RunAsGroup = new Cri.Int64Value { Value = group };
        if (spec is { User: null, Group: not null } or { HasNamedUser: true })
        {
            // containerd takes a group only together with a user.
            if (long.TryParse(spec.ImageUser, CultureInfo.InvariantCulture, out long id)) context.RunAsUser = new() { Value = id };
            else context.RunAsUsername = spec.ImageUser;
        }
        context.SupplementalGroups.Add(spec.SupplementalGroups);
        context.Capabilities.AddCapabilities.Add(spec.AddCapabilities);
        context.Capabilities.DropCapabilities.Add(spec.DropCapabilities);
        if (spec.Privileged || spec.UnmaskedProc) return context;
        context.MaskedPaths.Add(KernelPaths.Hidden);
        context.ReadonlyPaths.Add(KernelPaths.ReadOnly);
        return context;
    }

    private static Cri.SELinuxOption? LabelOf(Objects.SELinuxOptions? label) =>
        label is null ? null : new() { User = label.User, Role = label.Role, Type = label.Type, Level = label.Level };

    /// <summary>The interface takes the machine's own profiles as files.</summary>
    private Cri.SecurityProfile SeccompOf(ContainerSpec spec)
    {
        if (spec.SeccompProfile is not { } calls)
        {
            return new Cri.SecurityProfile { ProfileType = Cri.SecurityProfile.Types.ProfileType.RuntimeDefault };
        }
        if (calls.Length == 0) return new Cri.SecurityProfile { ProfileType = Cri.SecurityProfile.Types.ProfileType.Unconfined };
        string file = Path.Combine(LogFolder(spec.Pod), LogFile(spec.Container, spec.Attempt) + ".seccomp.json");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, calls);
        return new Cri.SecurityProfile { ProfileType = Cri.SecurityProfile.Types.ProfileType.Localhost, LocalhostRef = file };
    }
}
