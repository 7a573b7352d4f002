using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Features;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Variables;
using Hive.Drone.Volumes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Converts a pod's container, with everything it refers to, to the runtime's format.</summary>
internal sealed class ContainerSpecs(IContainerRuntime runtime, ContainerMounts mounting, ObjectSources sources, RuntimeHandlers handlers,
    string deadlineFile, string seccompFolder, long nodeMemoryBytes, Func<ClusterSettings> settings)
{
    private const int LongestKernelHostname = 64;

    public static PodIdentity IdentityOf(DesiredPod pod) => new(pod.Uid, pod.Namespace, pod.Name);

    public static string HostnameOf(Pod pod)
    {
        if (pod.Spec.HostnameOverride is { } chosen) return chosen;
        string name = pod.Spec.Hostname.Length > 0 ? pod.Spec.Hostname : pod.Metadata.Name;
        // A host name has at most 63 characters and ends with a letter or digit.
        return name.Length <= 63 ? name : name[..63].TrimEnd('-', '.');
    }

    /// <summary>The specification with the warnings about it, or why it cannot be made yet.</summary>
    public async Task<(SandboxSpec? Spec, OrderOutcome Problem)> SandboxAsync(Order.StartSandbox order, CancellationToken cancellation)
    {
        DesiredPod pod = order.Of;
        if (order.IsFirst && !pod.IsStatic && !await sources.IsSelectedAsync(pod.Pod, cancellation))
        {
            return (null, OrderOutcome.Refused(AdmissionRules.WrongNode, AdmissionRules.WrongNodeMessage));
        }
        (string handler, string problem) = await handlers.FindAsync(pod.Pod, cancellation);
        if (pod.Pod.Spec is { HostUsers: false, HostNetwork: true })
        {
            return NoSandbox("hostUsers: false and hostNetwork: true exclude each other");
        }
        if (problem.Length > 0) return NoSandbox(problem);
        if (pod.Pod.Spec.ResourceClaims.Count > 0) return NoSandbox(PodDeviceClaims.NotAllocated);
        FeatureCheck features = await FeatureCheck.OfPodAsync(runtime, pod.Pod, handler, cancellation);
        if (features.Refusal.Length > 0) return NoSandbox(features.Refusal);
        string hostname = KernelHostnameOf(pod);
        if (hostname.Length > LongestKernelHostname && !pod.Pod.Spec.HostNetwork)
        {
            return NoSandbox($"failed to construct FQDN from pod hostname and cluster domain, FQDN {hostname} is too long "
                + $"({LongestKernelHostname} characters is the max, {hostname.Length} characters requested)");
        }
        return (Sandbox(pod, order.Attempt, hostname) with { Handler = handler }, OrderOutcome.Done with { Warnings = features.Warnings });
    }

    private string KernelHostnameOf(DesiredPod pod) => pod.Pod.Spec is { SetHostnameAsFQDN: true, Subdomain: { Length: > 0 } subdomain }
        ? $"{HostnameOf(pod.Pod)}.{subdomain}.{pod.Namespace}.svc.{mounting.DomainOf(pod.Uid)}"
        : HostnameOf(pod.Pod);

    private static (SandboxSpec? Spec, OrderOutcome Problem) NoSandbox(string problem) =>
        (null, OrderOutcome.Retry("FailedCreatePodSandBox", problem));

    private static SandboxSpec Sandbox(DesiredPod pod, int attempt, string hostname)
    {
        var ports = ImmutableArray.CreateBuilder<(int, string, string, int)>();
        foreach (Container container in PodContainers.Of(pod.Pod))
        {
            foreach (ContainerPort port in container.Ports.Where(p => p.HostPort > 0))
            {
                ports.Add((port.Port, port.Protocol.Length > 0 ? port.Protocol : "TCP", port.HostIP, port.HostPort));
            }
        }
        return new SandboxSpec(IdentityOf(pod), attempt, hostname, pod.Pod.Spec.HostNetwork, ports.ToImmutable())
        {
            HostPid = pod.Pod.Spec.HostPID,
            HostIpc = pod.Pod.Spec.HostIPC,
            HasOwnUsers = pod.Pod.Spec.HostUsers == false,
            SeLinux = pod.Pod.Spec.SecurityContext?.SeLinuxOptions,
            IsPrivileged = PodContainers.Of(pod.Pod).Any(c => c.SecurityContext?.Privileged == true),
            Sysctls = (pod.Pod.Spec.SecurityContext?.Sysctls ?? []).ToImmutableSortedDictionary(SysctlRules.Name, s => s.Value,
                StringComparer.Ordinal),
        };
    }

    /// <summary>The specification with the warnings about it, or why it cannot be made yet.</summary>
    public async Task<(ContainerSpec? Spec, OrderOutcome Problem)> ContainerAsync(
        Order.StartContainer order, AddressPair hostAddress, CancellationToken cancellation)
    {
        Pod pod = order.Of.Pod;
        Container container = order.Container;
        (string handler, string wrong) = await handlers.KnownAsync(pod, cancellation);
        if (wrong.Length > 0) return Unready(wrong);
        FeatureCheck features = await FeatureCheck.OfContainerAsync(runtime, pod, container, handler, cancellation);
        if (features.Refusal.Length > 0) return Unready(features.Refusal);
        (SortedSet<string> maps, SortedSet<string> secrets) = EnvironmentRules.References(container);
        AddressPair address = pod.Spec.HostNetwork ? hostAddress : order.Sandbox.Addresses;
        (VariableSources? found, string unreachable) =
            await sources.FetchAsync(pod, maps, secrets, address, mounting.KeptObjectsOf(order.Pod), cancellation);
        if (found is null) return Unready(unreachable);
        EnvironmentResult environment = EnvironmentRules.Build(pod, container, found with
        {
            Services = await sources.ServicesAsync(pod, cancellation),
            Files = selector => mounting.ReadVariable(order.Pod, selector),
        });
        if (environment.Problem.Length > 0) return Unready(environment.Problem);
        VariableSet variables = environment.Variables;
        if (variables.Expand(container.Command) is not { } command || variables.Expand(container.Args) is not { } arguments)
        {
            return Unready(VariableSet.TooLarge);
        }
        bool isRecursive = await FeatureCheck.HasRecursiveMountsAsync(runtime, pod, container, handler, cancellation);
        (ImmutableArray<MountSpec> mounts, wrong) = mounting.Of(order, variables, address, isRecursive);
        if (wrong.Length > 0) return Unready(wrong);
        (ImmutableArray<DeviceSpec> devices, wrong) = mounting.DevicesOf(order);
        if (wrong.Length > 0) return Unready(wrong);
        SecurityContext? own = container.SecurityContext;
        PodSecurityContext? shared = pod.Spec.SecurityContext;
        string? namedUser = NamedUser.Of(pod, container);
        string imageUser = namedUser ?? "";
        if (namedUser is null && UserRules.DependsOnImage(pod, container))
        {
            RuntimeImage? image = await FindImageAsync(order, cancellation);
            if (image is null) return Unready($"the image {container.Image} was removed from this node, so its user cannot be verified");
            imageUser = image.User;
        }
        if (UserRules.Problem(order.Of, container, imageUser) is { } refused) return Unready(refused);
        string? unmounted = await CheckImageVolumesAsync(order, cancellation);
        if (unmounted is not null) return Unready(unmounted);
        SeccompProfile? profile = own?.SeccompProfile ?? shared?.SeccompProfile;
        if (LoadSeccomp(seccompFolder, profile, out string? seccomp) is { } unusable)
        {
            return Unready($"cannot load seccomp profile \"{profile!.LocalhostProfile}\" from {seccompFolder}: {unusable}");
        }
        return (new ContainerSpec
        {
            Pod = IdentityOf(order.Of),
            Container = container.Name,
            Attempt = order.Attempt,
            SpecHash = order.SpecHash,
            Image = container.Image,
            ImageId = order.ImageId,
            Sandbox = order.Sandbox,
            Hostname = KernelHostnameOf(order.Of),
            Command = command,
            Arguments = arguments,
            Environment = variables.ToArray(),
            Mounts = mounts,
            Devices = devices,
            HugePages = HugePages.LimitsOf(ContainerShares.Limits(pod.Spec, container)),
            Handler = handler,
            WorkingDirectory = container.WorkingDir,
            HostNetwork = pod.Spec.HostNetwork,
            HostPid = pod.Spec.HostPID,
            IsConfined = Confinement.IsConfined(pod),
            HostIpc = pod.Spec.HostIPC,
            HasOwnUsers = pod.Spec.HostUsers == false,
            SharedPid = pod.Spec.ShareProcessNamespace == true,
            SeccompProfile = seccomp,
            AppArmorProfile = AppArmorOf(own?.AppArmorProfile ?? shared?.AppArmorProfile),
            ProcessesOf = order.ProcessesOf,
            KeepsFiles = KeptFiles.AreWanted(pod),
            Predecessor = order.Predecessor,
            Scratch = [.. mounts.Where(mount => mount.IsDirectory && KeptFiles.IsScratch(pod, mount.Volume)).Select(mount => mount.Source)],
            Tty = container.Tty,
            Stdin = container.Stdin,
            StdinOnce = container.StdinOnce,
            Amounts = AmountsOf(pod.Spec, container),
            PodAmounts = PodLevelResources.AreSet(pod.Spec) && PodGroupPaths.LackBelow(runtime.ControlGroup) is null
                ? AmountsOf(pod.Spec.Resources! with { Requests = PodResources.Requests(pod.Spec) })
                : null,
            ProcessLimit = LimitProcesses(),
            OutOfMemoryScore = Math.Max(OutOfMemoryScores.Of(pod, container, nodeMemoryBytes), KernelFeatures.LowestScore),
            User = own?.RunAsUser ?? shared?.RunAsUser,
            Group = own?.RunAsGroup ?? shared?.RunAsGroup,
            SupplementalGroups = [.. shared?.SupplementalGroups ?? [], .. shared?.FsGroup is { } group ? new[] { group } : []],
            ImageUser = imageUser.Split(':')[0] is { Length: > 0 } user ? user : "0",
            HasNamedUser = namedUser is not null,
            StrictGroups = shared?.SupplementalGroupsPolicy == SupplementalGroupsPolicy.Strict,
            SeLinux = FeatureTable.SeLinuxOf(pod.Spec, container),
            UnmaskedProc = own?.ProcMount == ProcMountType.Unmasked,
            Privileged = own?.Privileged == true,
            ReadOnlyRoot = own?.ReadOnlyRootFilesystem == true,
            NoNewPrivileges = own?.AllowPrivilegeEscalation == false,
            AddCapabilities = [.. own?.Capabilities?.Add ?? []],
            DropCapabilities = [.. own?.Capabilities?.Drop ?? []],
            DeadlineFile = order.Of.Unique ? deadlineFile : null,
            StartBefore = order.StartBefore,
        }, OrderOutcome.Done with { Warnings = features.Warnings, HasRecursiveMounts = isRecursive });
    }

    private async Task<RuntimeImage?> FindImageAsync(Order.StartContainer order, CancellationToken cancellation) =>
        await runtime.FindImageAsync(order.ImageId, cancellation) ?? await runtime.FindImageAsync(order.Container.Image, cancellation);

    /// <summary>Returns null if the container may start. Without its image, the start fails anyway.</summary>
    private async Task<string?> CheckImageVolumesAsync(Order.StartContainer order, CancellationToken cancellation)
    {
        if (!ImageVolumeGuard.AppliesTo(order.Of.Pod, order.Container)) return null;
        RuntimeImage? image = await FindImageAsync(order, cancellation);
        return ImageVolumeGuard.FindProblem(order.Container, image?.Volumes ?? []);
    }

    /// <summary>A profile of type Localhost is a file in the drone's folder for profiles.</summary>
    /// <returns>Null, or why the profile cannot be loaded.</returns>
    internal static string? LoadSeccomp(string folder, SeccompProfile? profile, out string? calls)
    {
        calls = profile?.Type == SeccompProfileType.Unconfined ? "" : null;
        if (profile?.Type != SeccompProfileType.Localhost) return null;
        string name = FileSet.Clean(profile.LocalhostProfile ?? "");
        if (!FileSet.IsInside(name)) return "it is outside that folder";
        try
        {
            // All names in a profile are ASCII. Other letters stand in its fields for comments.
            calls = UserFile.Read(Path.Combine(folder, name)).Text;
            return calls.Length > 0 ? null : "it is empty";
        }
        catch (UserFileException unreadable)
        {
            return unreadable.Reason;
        }
    }

    private static string? AppArmorOf(AppArmorProfile? profile) => profile?.Type switch
    {
        AppArmorProfileType.Unconfined => "unconfined",
        AppArmorProfileType.Localhost => profile.LocalhostProfile,
        _ => null,
    };

    /// <summary>
    /// Releases temporary resources after the runtime has used the specification. They are created
    /// again if needed.
    /// </summary>
    public void Release(Order.StartContainer order) => mounting.Release(order);

    private static (ContainerSpec? Spec, OrderOutcome Problem) Unready(string problem) =>
        (null, OrderOutcome.Retry("CreateContainerConfigError", problem));

    public static ContainerAmounts AmountsOf(ResourceRequirements resources) => new(
        Milli(resources.Requests, resources.Limits, "cpu"),
        resources.Limits.TryGetValue("cpu", out Quantity cpu) ? cpu.MilliValue : 0,
        resources.Limits.TryGetValue("memory", out Quantity memory) ? memory.Value : 0);

    private static ContainerAmounts AmountsOf(PodSpec pod, Container container) =>
        AmountsOf(container.Resources with { Limits = ContainerShares.Limits(pod, container) }) with
        {
            MilliCpuRequest = AmountsOf(container.Resources).MilliCpuRequest + ContainerShares.ExtraRequest(pod, "cpu").MilliValue,
        };

    private static long Milli(OrdinalMap<Quantity> requests, OrdinalMap<Quantity> limits, string resource) =>
        requests.TryGetValue(resource, out Quantity request) ? request.MilliValue
            : limits.TryGetValue(resource, out Quantity limit) ? limit.MilliValue : 0;

    /// <summary>Renews the limit of all pods, whose group an engine may just have made. Returns the limit of one container.</summary>
    private long LimitProcesses()
    {
        ProcessRoom room = PidLimits.OfMachine.Confine(runtime.ControlGroup);
        return settings().Get(SettingTable.PodPidsLimit) is > 0 and var most ? most : room.ForContainer;
    }
}
