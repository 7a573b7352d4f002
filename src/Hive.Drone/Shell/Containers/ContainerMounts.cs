using System.Collections.Immutable;
using System.Net;
using Hive.Drone.Contracts;
using Hive.Drone.Dns;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Variables;
using Hive.Drone.Volumes;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Everything that is mounted in a container: volumes, hosts file, resolv.conf, and the file for
/// the termination message.
/// </summary>
internal sealed class ContainerMounts(
    VolumeKeeper volumes, SubPathMounts subPaths, Func<IPAddress?> findClusterDns, Func<ClusterSettings> settings)
{
    private const string HostsPath = "/etc/hosts";
    private const string ResolverPath = "/etc/resolv.conf";
    private const UnixFileMode Everybody = (UnixFileMode)0b110_110_110;

    /// <summary>The mounts, or the reason why they cannot be created.</summary>
    /// <param name="isRecursive">True if the runtime can make the mounts below a source read-only too.</param>
    public (ImmutableArray<MountSpec> Mounts, string Problem) Of(
        Order.StartContainer order, VariableSet variables, AddressPair podAddress, bool isRecursive)
    {
        var mounts = ImmutableArray.CreateBuilder<MountSpec>();
        subPaths.Clear(order);
        foreach (VolumeMount mount in order.Container.VolumeMounts)
        {
            Volume? volume = order.Of.Pod.Spec.Volumes.FirstOrDefault(v => v.Name == mount.Name);
            if (volume is null) return ([], $"the container mounts a volume \"{mount.Name}\" that the pod does not have");
            string source = volumes.SourceOf(order.Of, volume);
            if (volume.HostPath is null && HostCalls.TypeOf(source) == UnixFileType.BlockDevice)
            {
                return ([], $"volume {mount.Name} has volumeMode Block, but is specified in volumeMounts");
            }
            if (volume.HostPath is { Type: null or "" }) HostPaths.CreateIfMissing(source);
            bool isOwn = volumes.IsMadeHere(volume, source);
            (string inside, string problem) = SubPathOf(mount, variables);
            if (problem.Length > 0) return ([], problem);
            if (inside.Length > 0)
            {
                try
                {
                    source = subPaths.Mount(order, mounts.Count, source, inside, creates: volume.Image is null);
                }
                catch (IOException)
                {
                    // Do not report the exact reason, because it could reveal files of this machine.
                    return ([], $"failed to prepare subPath for volumeMount \"{mount.Name}\" of container \"{order.Container.Name}\"");
                }
            }
            mounts.Add(new MountSpec(
                source, Absolute(mount.MountPath), mount.ReadOnly || volumes.IsReadOnly(volume), Directory.Exists(source), mount.Name,
                PropagationOf(mount))
            { RecursiveReadOnly = isRecursive && WantsRecursion(mount), NeedsLabel = isOwn, IsImage = volume.Image is not null });
        }
        mounts.Add(OwnFile(LastWords(order),
            order.Container.TerminationMessagePath is { Length: > 0 } path ? Absolute(path) : "/dev/termination-log"));
        string domain = DomainOf(order.Pod);
        if (!mounts.Any(m => m.Target == HostsPath))
        {
            mounts.Add(OwnFile(HostsFile(order, podAddress, domain), HostsPath));
        }
        if (ResolverFile(order, domain) is { } resolver && !mounts.Any(m => m.Target == ResolverPath))
        {
            mounts.Add(OwnFile(resolver, ResolverPath));
        }
        return (mounts.ToImmutable(), "");
    }

    /// <summary>The block devices that the container uses, or why it cannot have them.</summary>
    public (ImmutableArray<DeviceSpec> Devices, string Problem) DevicesOf(Order.StartContainer order)
    {
        var devices = ImmutableArray.CreateBuilder<DeviceSpec>();
        foreach (VolumeDevice wanted in order.Container.VolumeDevices)
        {
            Volume? volume = order.Of.Pod.Spec.Volumes.FirstOrDefault(v => v.Name == wanted.Name);
            if (volume is null) return ([], $"the container uses a volume \"{wanted.Name}\" that the pod does not have");
            // The machine's devices are given to pods by persistent volumes alone, which only administrators create.
            if (volume.PersistentVolumeClaim is null && volume.Ephemeral is null)
            {
                return ([], $"volume {wanted.Name} is in volumeDevices, which can only use volumes of the type persistentVolumeClaim or ephemeral");
            }
            string source = volumes.SourceOf(order.Of, volume);
            if (HostCalls.TypeOf(source) != UnixFileType.BlockDevice)
            {
                return ([], $"volume {wanted.Name} has volumeMode Filesystem, but is specified in volumeDevices");
            }
            devices.Add(new DeviceSpec(source, wanted.DevicePath, volume.PersistentVolumeClaim is { ReadOnly: true }));
        }
        return (devices.ToImmutable(), "");
    }

    public FileValue ReadVariable(PodUid pod, FileKeySelector selector) =>
        EnvFileReader.Read(volumes.VolumePath(pod, selector.VolumeName), selector);

    public KeptObjects KeptObjectsOf(PodUid pod) => new(Path.Combine(volumes.PodDirectory(pod), "objects"));

    public void Release(Order.StartContainer order) => subPaths.Clear(order);

    public static bool WantsRecursion(VolumeMount mount) =>
        mount is { ReadOnly: true, RecursiveReadOnly: RecursiveReadOnlyMode.Enabled or RecursiveReadOnlyMode.IfPossible };

    private static MountSpec OwnFile(string source, string target) => new(source, target, false, false) { NeedsLabel = true };

    private static string Absolute(string path) => path.StartsWith('/') ? path : "/" + path;

    /// <summary>The part of the volume to mount. Empty for all of it.</summary>
    private static (string Path, string Problem) SubPathOf(VolumeMount mount, VariableSet variables)
    {
        string path = mount.SubPath;
        if (mount.SubPathExpr.Length > 0)
        {
            // An empty variable would give the container the folders of all others.
            var missing = new SortedSet<string>(StringComparer.Ordinal);
            if (!Expansion.TryExpand(mount.SubPathExpr, variables.Values, DroneLimits.ProgramTextLength, out path, missing))
            {
                return ("", VariableSet.TooLarge);
            }
            if (missing.Count > 0) return ("", $"missing value for {string.Join(", ", missing)}");
        }
        string clean = FileSet.Clean(path);
        return clean.Length == 0 || FileSet.IsInside(clean)
            ? (clean, "")
            : ("", $"the subPath \"{path}\" leads outside of volume \"{mount.Name}\"");
    }

    private static string? PropagationOf(VolumeMount mount) => mount.MountPropagation switch
    {
        MountPropagationMode.HostToContainer => "rslave",
        MountPropagationMode.Bidirectional => "rshared",
        _ => null,
    };

    /// <summary>Creates an empty file for the attempt's termination message.</summary>
    private string LastWords(Order.StartContainer order)
    {
        string file = Path.Combine(volumes.PodDirectory(order.Pod), "containers", $"{order.Container.Name}-{order.Attempt}",
            TerminationMessageFile.FileName);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllBytes(file, []);
        File.SetUnixFileMode(file, Everybody);
        return file;
    }

    /// <summary>The pod's cluster domain. A file remembers it unless it is the usual one, which earlier releases wrote too.</summary>
    public string DomainOf(PodUid pod)
    {
        string folder = Directory.CreateDirectory(volumes.PodDirectory(pod)).FullName, file = Path.Combine(folder, "domain");
        string? earlier = File.Exists(file) ? SystemFile.ReadText(file)
            : Directory.EnumerateFiles(folder, "etc-*").Any() ? ClusterDomains.Usual : null;
        string domain = PodDomain.Of(settings(), earlier);
        if (domain != (earlier ?? ClusterDomains.Usual)) File.WriteAllText(file, domain);
        return domain;
    }

    /// <summary>
    /// Null: use the runtime's default. Without a cluster DNS server on this node, a pod resolves
    /// names like its machine.
    /// </summary>
    private string? ResolverFile(Order.StartContainer order, string domain)
    {
        IPAddress? clusterDns = findClusterDns();
        if (clusterDns is null && order.Of.Pod.Spec.DnsPolicy != DNSPolicy.None) return null;
        ResolverConfiguration machine = File.Exists(ResolverPath)
            ? ResolverConfiguration.Read(SystemFile.ReadText(ResolverPath))
            : ResolverConfiguration.Empty;
        string file = Path.Combine(volumes.PodDirectory(order.Pod), "etc-resolv.conf");
        File.WriteAllText(file, PodResolver.Of(order.Of.Pod, clusterDns, machine, domain).ToString());
        return file;
    }

    /// <summary>
    /// One file for all containers of the pod. It is updated in place, because running containers
    /// have it mounted.
    /// </summary>
    private string HostsFile(Order.StartContainer order, AddressPair podAddress, string domain)
    {
        string file = Path.Combine(volumes.PodDirectory(order.Pod), "etc-hosts");
        string ofMachine = order.Of.Pod.Spec.HostNetwork && File.Exists(HostsPath) ? SystemFile.ReadText(HostsPath) : "";
        File.WriteAllText(file, HostsText.Of(order.Of.Pod, podAddress, ContainerSpecs.HostnameOf(order.Of.Pod), ofMachine, domain));
        return file;
    }
}
