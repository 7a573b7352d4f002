using System.Runtime.InteropServices;
using Hive.Platform;

namespace Hive.Images.Layers;

/// <summary>Stacks layers by overlayfs. The folder of an overlay has <c>upper</c> with the changes, and <c>merged</c>.</summary>
public static partial class Overlay
{
    private const int Invalid = 22, Detach = 2;
    private const UnixFileMode UsualFolder = (UnixFileMode)0b111_101_101;

    /// <summary>Without these features, the changes are complete files and can serve as a layer.</summary>
    private static string Plain => $"index=off,metacopy=off,redirect_dir={(Marks.Length > 0 ? "nofollow" : "off")}{Marks}";

    /// <summary>
    /// The end of an overlay's options. In a user namespace, the kernel can mark a deleted folder only by
    /// attributes of users, which it offers since Linux 5.11.
    /// </summary>
    public static string Marks { get; } = UserNamespace.IsNested && Environment.OSVersion.Version >= new Version(5, 11) ? ",userxattr" : "";

    public static string Changes(string folder) => Path.Combine(folder, "upper");

    public static string Merged(string folder) => Path.Combine(folder, "merged");

    /// <summary>Mounts a new overlay at <see cref="Merged"/>. Earlier changes in the folder are deleted.</summary>
    /// <param name="layers">Folders, the lowest first.</param>
    /// <param name="keepsChanges">Earlier changes stay, and what a program syncs is durable.</param>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static void Mount(string folder, IReadOnlyList<string> layers, bool keepsChanges = false)
    {
        string[] own = [Changes(folder), Path.Combine(folder, "work"), Merged(folder), Path.Combine(folder, "empty")];
        if (Directory.Exists(Merged(folder))) Mounts.Clear(Merged(folder));
        bool hasChanges = keepsChanges && Directory.Exists(Changes(folder));
        foreach (string part in own.Where(part => !hasChanges || part != Changes(folder)))
        {
            FileTree.Delete(part);
            Directory.CreateDirectory(part);
        }
        if (!hasChanges) File.SetUnixFileMode(own[0], UsualFolder);
        var opened = new List<DirectoryHandle>();
        try
        {
            // Paths of open folders are short, and have no character that the options would have to escape.
            foreach (string part in own[..2].Concat(layers.Reverse().DefaultIfEmpty(own[3]))) opened.Add(DirectoryHandle.Open(part));
            string lower = string.Join(':', opened.Skip(2).Select(layer => layer.Path));
            string options = $"upperdir={opened[0].Path},workdir={opened[1].Path},lowerdir={lower},{Plain}";
            // Unless it is volatile (Linux 5.10), an overlay flushes the whole disk when it is unmounted.
            if (mount("overlay", Merged(folder), "overlay", 0, keepsChanges ? options : $"{options},volatile") == 0) return;
            if (Marshal.GetLastPInvokeError() == Invalid && mount("overlay", Merged(folder), "overlay", 0, options) == 0) return;
            throw new IOException($"cannot mount an overlay in {folder}: {Marshal.GetLastPInvokeErrorMessage()}. "
                + "The drone's folder must be on a local file system such as ext4 or XFS, and the kernel needs overlayfs");
        }
        finally
        {
            opened.ForEach(handle => handle.Dispose());
        }
    }

    /// <summary>An overlay that only the returned handle reaches. It ends with the handle, also if this process is killed.</summary>
    internal static DirectoryHandle OpenDetached(string folder, IReadOnlyList<string> layers)
    {
        Mount(folder, layers);
        DirectoryHandle root = DirectoryHandle.Open(Merged(folder));
        if (umount2(Merged(folder), Detach) == 0) return root;
        var failure = new IOException($"cannot unmount {Merged(folder)}: {Marshal.GetLastPInvokeErrorMessage()}");
        root.Dispose();
        throw failure;
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int mount(string source, string target, string type, ulong flags, string options);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int umount2(string target, int flags);
}
