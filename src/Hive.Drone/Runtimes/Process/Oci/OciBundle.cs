using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Images.Layers;
using Hive.Images.Manifests;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>Prepares the folder from which crun or runc creates a container: its root, and its configuration.</summary>
internal static class OciBundle
{
    private const int LargestAccountFile = 4 << 20;
    private const string Resolver = "/etc/resolv.conf";

    /// <summary>Each container has its own of these.</summary>
    private static readonly string[] OwnDevices = ["/dev/console", "/dev/ptmx", "/dev/pts", "/dev/shm", "/dev/mqueue"];

    private static readonly string[] KernelFolders = ["/dev", "/proc", "/sys"];

    private static readonly ulong BoundingSet = ulong.Parse(
        SystemFile.EachLine("/proc/self/status").First(line => line.StartsWith("CapBnd:", StringComparison.Ordinal))["CapBnd:".Length..],
        NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    /// <param name="join">Adds what the container shares with its pod.</param>
    /// <param name="views">Null if the container has the machine's users.</param>
    /// <exception cref="ContainerRefusedException">The container cannot be created as it is described.</exception>
    public static void Write(
        string bundle, ContainerSpec spec, ProcessImage image, string controlGroup, Func<ContainerPlace, ContainerPlace> join,
        MappedViews? views = null)
    {
        foreach (MountSpec mount in spec.Mounts.Where(mount => mount.Propagation is not null)) CheckPropagation(mount);
        if (spec.HostNetwork) spec = spec with { Hostname = System.Net.Dns.GetHostName() };
        Overlay.Mount(bundle, views?.OfLayers(image.Layers) ?? image.Layers, spec.KeepsFiles);
        // runc refuses a root whose path has a link, and the data folder may be one.
        string root = RootedPath.Resolve("", Overlay.Merged(bundle));
        views?.GiveToPod(root);
        var user = ContainerUser.Of(spec, image.Defaults.User, ReadIn(root, "/etc/passwd"), ReadIn(root, "/etc/group"));
        ContainerPlace place = join(new ContainerPlace(root, controlGroup, user)
        {
            DefaultMounts = [.. DefaultMounts(bundle, spec)],
            DeclaredVolumes = [.. DeclaredVolumes(bundle, spec, image.Defaults, views)],
            Devices = [.. DevicesOf(spec)],
            AvailableCapabilities = BoundingSet,
            HasSeccomp = KernelFeatures.SeccompLack is null,
            HasUnifiedControlGroups = KernelFeatures.HasUnifiedControlGroups,
            IsArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64,
            IsInUserNamespace = UserNamespace.IsNested,
        });
        if (views is not null) (spec, place) = (views.OfVolumes(spec), views.OfPlace(place, spec));
        // The configuration contains the variables, which may include secrets.
        WholeFiles.Write(Path.Combine(bundle, OciProgram.Configuration),
            Encoding.UTF8.GetBytes(OciConfiguration.Of(spec, image.Defaults, place).ToJsonString()),
            durability: Durability.Cache("each start of a container writes it"));
        OciProgram.ClearLog(bundle);
    }

    /// <summary>Returns null unless the bundle has a configuration, and its overlay is still mounted.</summary>
    public static ContainerRoot? FindRoot(string bundle)
    {
        string root = Overlay.Merged(bundle), file = Path.Combine(bundle, OciProgram.Configuration);
        bool isMounted = DiskCalls.FactsOf(root) is { } merged && merged.Device != DiskCalls.FactsOf(file)?.Device;
        if (!isMounted || !File.Exists(file)) return null;
        JsonNode process = DeepJson.Parse(SystemFile.ReadBytes(file))!["process"]!;
        string[] command = [.. process["args"]!.AsArray().Select(word => $"{word}")];
        return new ContainerRoot(root, (long)process["user"]!["uid"]!, $"{process["cwd"]}", command);
    }

    /// <summary>Empty unless it is a regular file. A pipe or device in its place would block the drone.</summary>
    private static string ReadIn(string root, string path)
    {
        string file = root + RootedPath.Resolve(root, path);
        if (HostCalls.TypeOf(file) != UnixFileType.Regular) return "";
        return new FileInfo(file).Length <= LargestAccountFile
            ? SystemFile.ReadText(file)
            : throw new ContainerRefusedException($"the image's {path} has more than {LargestAccountFile} bytes");
    }

    private static IEnumerable<MountSpec> DefaultMounts(string bundle, ContainerSpec spec)
    {
        string hostname = Path.Combine(bundle, "hostname");
        File.WriteAllText(hostname, spec.Hostname + "\n");
        File.SetUnixFileMode(hostname, (UnixFileMode)0b110_100_100);
        yield return new MountSpec(hostname, "/etc/hostname", spec.ReadOnlyRoot, false);
        if (File.Exists(Resolver)) yield return new MountSpec(Resolver, Resolver, true, false);
    }

    private static IEnumerable<MountSpec> DeclaredVolumes(string bundle, ContainerSpec spec, ImageDefaults image, MappedViews? views)
    {
        string root = Overlay.Merged(bundle);
        string[] covered = [.. KernelFolders, .. spec.Mounts.Select(mount => mount.Target)];
        foreach (string inside in image.Volumes.Select(volume => RootedPath.Resolve(root, volume)).Distinct())
        {
            if (inside.Length == 0 || File.Exists(root + inside) || covered.Any(folder => IsWithin(inside, folder))) continue;
            CreateFolder(root + inside, views);
            yield return new MountSpec(PrepareVolume(bundle, inside), inside, false, true);
        }
    }

    /// <summary>
    /// Returns the source for a <c>VOLUME</c> of the image. As a mount of its own, it stays writable in a
    /// read-only root. An empty one is taken from beneath the overlay, so that Docker or BuildKit can
    /// mount overlays in it. It still counts as the container's storage there.
    /// </summary>
    private static string PrepareVolume(string bundle, string inside)
    {
        string folder = Overlay.Merged(bundle) + inside;
        if (Directory.EnumerateFileSystemEntries(folder).Any()) return folder;
        // This makes the kernel copy the folder to the changes, with its owner.
        File.SetUnixFileMode(folder, File.GetUnixFileMode(folder));
        return Overlay.Changes(bundle) + inside;
    }

    private static void CreateFolder(string folder, MappedViews? views)
    {
        if (Directory.Exists(folder)) return;
        CreateFolder(Path.GetDirectoryName(folder)!, views);
        Directory.CreateDirectory(folder);
        views?.GiveToPod(folder);
    }

    private static bool IsWithin(string path, string folder) =>
        (path + "/").StartsWith(RootedPath.Clean(folder) + "/", StringComparison.Ordinal);

    private static IEnumerable<(DeviceFile, bool)> DevicesOf(ContainerSpec spec)
    {
        foreach (DeviceSpec wanted in spec.Devices)
        {
            DeviceFile device = DeviceFile.At(wanted.Source) ?? throw new ContainerRefusedException($"{wanted.Source} is no device");
            yield return (device with { Path = wanted.Target }, wanted.ReadOnly);
        }
        foreach (DeviceFile device in spec.Privileged ? DeviceFile.Below("/dev") : [])
        {
            if (!OwnDevices.Concat(spec.Devices.Select(given => given.Target)).Any(own => IsWithin(device.Path, own)))
            {
                yield return (device, false);
            }
        }
    }

    private static void CheckPropagation(MountSpec mount)
    {
        (bool sends, bool receives) = Mounts.PropagationOf(mount.Source);
        if (mount.Propagation == "rshared" ? sends : receives) return;
        throw new ContainerRefusedException($"the volume {mount.Volume} has a mountPropagation, but {mount.Source} is not on "
            + "a shared mount; run `mount --make-rshared` for that mount");
    }
}
