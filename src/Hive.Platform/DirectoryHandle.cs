using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// An open directory. Paths are resolved below it, and no link, <c>..</c> or concurrent rename can
/// lead outside. Use it if others can write to the directory, for example a container to its
/// volume.
/// </summary>
public sealed class DirectoryHandle : IDisposable
{
    private const int MaxLinks = 40;
    private readonly SafeFileHandle _descriptor;
    private int? _mountId;

    private DirectoryHandle(SafeFileHandle descriptor) => _descriptor = descriptor;

    /// <summary>
    /// A path to exactly this directory, even if it was moved. Valid while the handle is open.
    /// </summary>
    public string Path => PathOf(_descriptor);

    /// <summary>The present path of this directory, without links.</summary>
    internal string RealPath => new FileInfo(Path).LinkTarget ?? Path;

    /// <summary>The kernel's number of the mount in which this directory was opened.</summary>
    internal int MountId => _mountId ??= PathCalls.MountOf(_descriptor);

    /// <summary>Opens a directory by a trusted path.</summary>
    public static DirectoryHandle Open(string path) => new(PathCalls.Open(null, path, PathCalls.DirectoryOnly));

    /// <summary>Opens a directory below this one.</summary>
    /// <exception cref="PathEscapeException">The path leads outside this directory.</exception>
    public DirectoryHandle OpenDirectory(string path) => new(Resolve(path, PathCalls.DirectoryOnly));

    /// <summary>
    /// Opens any file or directory below this one, without access to its content.
    /// <see cref="PathOf"/> returns a path to it.
    /// </summary>
    /// <exception cref="PathEscapeException">The path leads outside this directory.</exception>
    public SafeFileHandle Resolve(string path) => Resolve(path, 0);

    /// <summary>Opens a directory below this one. Creates missing parts of the path with this mode.</summary>
    public DirectoryHandle MakeDirectory(string path, UnixFileMode mode)
    {
        var at = new DirectoryHandle(PathCalls.Open(_descriptor, ".", PathCalls.DirectoryOnly));
        string walked = ".";
        foreach (string part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            // Each part is resolved from the start again, because a link on the way may lead up within this directory.
            walked += "/" + part;
            DirectoryHandle next;
            try
            {
                next = OpenDirectory(walked);
            }
            catch (FileNotFoundException)
            {
                PathCalls.MakeDirectory(at._descriptor, part, mode);
                next = OpenDirectory(walked);
            }
            at.Dispose();
            at = next;
        }
        return at;
    }

    /// <summary>
    /// Deletes a file, a link, or a directory with its content. Links are deleted, never followed.
    /// Mounts are never entered.
    /// </summary>
    /// <param name="name">A name in this directory, not a path.</param>
    /// <exception cref="MountsKeptException">Everything else was deleted.</exception>
    public void Delete(string name) => Delete([name]);

    /// <summary>Deletes the content of this directory, like <see cref="Delete(string)"/>.</summary>
    public void Empty() => Delete(Names());

    /// <summary>A path that leads to the open file or directory.</summary>
    public static string PathOf(SafeFileHandle descriptor) =>
        string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{descriptor.DangerousGetHandle()}");

    public void Dispose() => _descriptor.Dispose();

    private string[] Names() => [.. FileNames.In(Path)];

    private void Delete(string[] names)
    {
        var kept = new List<string>();
        foreach (string name in names) Delete(name, kept);
        if (kept.Count > 0) throw new MountsKeptException(kept);
    }

    /// <param name="kept">Receives the mount points that were found.</param>
    private void Delete(string name, List<string> kept)
    {
        Removal asFile = PathCalls.Remove(_descriptor, name, directory: false);
        if (asFile == Removal.Mounted) kept.Add(System.IO.Path.Combine(RealPath, name));
        if (asFile != Removal.OtherType) return;
        int keptBefore = kept.Count;
        using (var inside = new DirectoryHandle(PathCalls.Open(_descriptor, name, PathCalls.DirectoryOnly | PathCalls.NoFollow)))
        {
            // Device numbers cannot tell, because a bind mount has the number of its source.
            if (inside.MountId != MountId) kept.Add(inside.RealPath);
            else Array.ForEach(inside.Names(), entry => inside.Delete(entry, kept));
        }
        if (kept.Count > keptBefore) return;
        Removal asDirectory = PathCalls.Remove(_descriptor, name, directory: true);
        if (asDirectory == Removal.Mounted) kept.Add(System.IO.Path.Combine(RealPath, name));
        if (asDirectory == Removal.OtherType) throw new IOException($"cannot delete directory {name}: it was replaced at the same time");
    }

    private SafeFileHandle Resolve(string path, int flags)
    {
        if (path.StartsWith('/')) throw new PathEscapeException(path);
        return PathCalls.TryOpenBeneath(_descriptor, path, flags) ?? Walk(path, flags);
    }

    /// <summary>
    /// Resolves a path in the same way as the kernel's openat2, for kernels without it. Opens each
    /// part relative to its parent and follows links itself.
    /// </summary>
    internal SafeFileHandle Walk(string path, int flags)
    {
        var parents = new Stack<SafeFileHandle>();
        var left = new Stack<string>(Parts(path));
        SafeFileHandle at = PathCalls.Open(_descriptor, ".", PathCalls.DirectoryOnly);
        int links = 0;
        try
        {
            while (left.TryPop(out string? part))
            {
                if (part == ".") continue;
                if (part == "..")
                {
                    if (!parents.TryPop(out SafeFileHandle? parent)) throw new PathEscapeException(path);
                    at.Dispose();
                    at = parent;
                    continue;
                }
                SafeFileHandle next = PathCalls.Open(at, part, PathCalls.NoFollow);
                if (PathCalls.ReadLink(next) is not { } target)
                {
                    parents.Push(at);
                    at = next;
                    continue;
                }
                next.Dispose();
                if (target.StartsWith('/')) throw new PathEscapeException(path);
                if (++links > MaxLinks) throw new IOException($"too many symbolic links in {path}");
                foreach (string step in Parts(target)) left.Push(step);
            }
            return PathCalls.Open(null, PathOf(at), flags);
        }
        finally
        {
            at.Dispose();
            foreach (SafeFileHandle parent in parents) parent.Dispose();
        }
    }

    private static IEnumerable<string> Parts(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse();
}
