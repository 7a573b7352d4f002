using System.Globalization;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>
/// The mounts from which crun or runc builds a container with a user namespace. They show each file with
/// the owner that it has on disk. They lie outside the drone's folder, which the pod's root cannot enter,
/// and are needed only during the start.
/// </summary>
internal sealed class MappedViews(ContainerId container, PodUsers users)
{
    private const string Parent = "/run/hive-users";
    private const UnixFileMode OwnerOnly = (UnixFileMode)0b111_000_000, Passable = (UnixFileMode)0b111_001_001;

    private int _count;

    public static void Remove(ContainerId container)
    {
        string folder = FolderOf(container);
        if (!Directory.Exists(folder)) return;
        Mounts.Clear(folder);
        FileTree.Delete(folder);
    }

    /// <summary>The mount points stay, because runc enters that of the root for each exec.</summary>
    public void Unmount() => Mounts.Clear(FolderOf(container));

    public string[] OfLayers(IEnumerable<string> layers) => [.. layers.Select(layer => Mapped(layer, "the image"))];

    public ContainerSpec OfVolumes(ContainerSpec spec) => spec with { Mounts = [.. spec.Mounts.Select(OfMount)] };

    /// <summary>The root and the image's <c>VOLUME</c>s come from <see cref="OfLayers"/>, so their ids are already mapped.</summary>
    public ContainerPlace OfPlace(ContainerPlace place, ContainerSpec spec)
    {
        var defaults = place.DefaultMounts.ExceptBy(spec.Mounts.Select(mount => mount.Target), mount => mount.Target);
        return place with
        {
            Users = users,
            IsInUserNamespace = true,
            Root = Unmapped(place.Root),
            DefaultMounts = [.. defaults.Select(OfMount)],
            DeclaredVolumes = [.. place.DeclaredVolumes.Select(mount => mount with { Source = Unmapped(mount.Source) })],
        };
    }

    /// <summary>Gives a folder that the drone has created to the pod's root, because the machine's root is unknown in the pod.</summary>
    public void GiveToPod(string folder)
    {
        if (HostCalls.GroupOf(folder) == 0) HostCalls.GiveTo(folder, users.Root);
    }

    private static string FolderOf(ContainerId container) => Path.Combine(Parent, Path.GetFileName(container.ToString()));

    private MountSpec OfMount(MountSpec mount) =>
        mount with { Source = mount.IsImage ? Unmapped(mount.Source) : Mapped(mount.Source, mount.Target) };

    private string Mapped(string source, string what)
    {
        string point = NewPoint(source);
        if (IdMappedMounts.TryBind(source, point, users.Namespace, out string problem)) return point;
        throw new ContainerRefusedException($"hostUsers: false needs an idmapped mount for {what}, which failed: {problem}. "
            + "Use a file system such as ext4, XFS or btrfs, or remove the field");
    }

    private string Unmapped(string source)
    {
        string point = NewPoint(source);
        Mounts.BindTo(source, point);
        return point;
    }

    private string NewPoint(string source)
    {
        string folder = FolderOf(container);
        if (_count == 0)
        {
            Directory.CreateDirectory(Parent).UnixFileMode = Passable;
            Directory.CreateDirectory(folder, OwnerOnly);
            HostCalls.GiveTo(folder, users.Root);
        }
        _count++;
        string point = Path.Combine(folder, _count.ToString(CultureInfo.InvariantCulture));
        if (Directory.Exists(source)) Directory.CreateDirectory(point);
        else File.Open(point, FileMode.CreateNew).Dispose();
        return point;
    }
}
