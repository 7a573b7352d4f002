using System.Globalization;
using Hive.Drone.Pods;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Shell;

/// <summary>
/// Mounts a part of a volume in a container. Resolves the path below the volume, then mounts the
/// result at a place to which only the drone can write. The runtime uses that place. So a link that
/// the container changes in the meantime cannot lead to another file of this machine.
/// </summary>
/// <param name="filesAreShared">True if containers see this machine's files anyway, so that nothing
/// is mounted.</param>
internal sealed class SubPathMounts(VolumeKeeper volumes, bool filesAreShared)
{
    /// <summary>
    /// Resolves a path in a volume, and creates it if it is missing. Returns the path for the
    /// runtime.
    /// </summary>
    /// <param name="index">Position of the mount in the container.</param>
    /// <param name="creates">False if a missing path is an error.</param>
    /// <exception cref="PathEscapeException">The path leads outside the volume.</exception>
    public string Mount(Order.StartContainer order, int index, string volume, string path, bool creates)
    {
        using SafeFileHandle found = Find(volume, path, creates);
        string source = DirectoryHandle.PathOf(found);
        if (filesAreShared) return new FileInfo(source).LinkTarget ?? source;
        string place = Path.Combine(Folder(order), string.Create(CultureInfo.InvariantCulture, $"{order.Attempt}-{index}"));
        Directory.CreateDirectory(Folder(order));
        if (Directory.Exists(source)) Directory.CreateDirectory(place);
        else File.WriteAllBytes(place, []);
        Mounts.BindTo(source, place);
        return place;
    }

    /// <summary>
    /// Removes the temporary mounts after the container has started with its own ones. None may be
    /// left, because a user who deletes the drone's directory would delete the host's files through it.
    /// </summary>
    public void Clear(Order.StartContainer order)
    {
        string folder = Folder(order);
        if (!Directory.Exists(folder)) return;
        Mounts.Clear(folder);
        FileTree.Delete(folder);
    }

    private string Folder(Order.StartContainer order) => Path.Combine(volumes.PodDirectory(order.Pod), "subpaths", order.Container.Name);

    private static SafeFileHandle Find(string volume, string path, bool creates)
    {
        using DirectoryHandle root = DirectoryHandle.Open(volume);
        try
        {
            return root.Resolve(path);
        }
        catch (FileNotFoundException) when (creates)
        {
            // Uses the volume's permissions.
            using DirectoryHandle made = root.MakeDirectory(path, File.GetUnixFileMode(root.Path));
            return made.Resolve(".");
        }
    }
}
