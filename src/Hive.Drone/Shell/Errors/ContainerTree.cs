using Hive.Drone.Desired;
using Hive.Drone.Runtimes;
using Hive.Images;
using Hive.Images.Layers;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Shell;

/// <summary>A volume in a container.</summary>
/// <param name="Source">The volume's path on this machine. Null if the mounted part is not known.</param>
internal sealed record TreeMount(string Target, string? Source, string SubPath = "");

/// <summary>
/// Looks at paths as a container sees them, also after it has ended. Each path is resolved below the
/// container's root or below one of its volumes, so that no link leads to another file of this machine.
/// </summary>
/// <param name="root">Null if the runtime does not show it. Then only paths in volumes are known.</param>
internal sealed class ContainerTree(ContainerRoot? root, IReadOnlyList<TreeMount> mounts)
{
    private const int LongestFirstLine = 256, MostWords = 8, Executable = 0b001_001_001;

    /// <summary>The runtime mounts other files there.</summary>
    private static readonly string[] Foreign = ["/proc", "/sys", "/dev", "/etc/hosts", "/etc/hostname", "/etc/resolv.conf"];

    public static ContainerTree Of(ContainerRoot? root, DesiredPod pod, Container container, VolumeKeeper volumes)
    {
        IEnumerable<TreeMount> mounts =
            from mount in container.VolumeMounts
            join volume in pod.Pod.Spec.Volumes on mount.Name equals volume.Name
            let source = mount.SubPathExpr.Length > 0 ? null : volumes.SourceOf(pod, volume)
            select new TreeMount(RootedPath.Clean(mount.MountPath), source, mount.SubPath);
        return new ContainerTree(root, [.. mounts]);
    }

    /// <summary>Looks at the paths of an error line, and for a script with Windows line ends in the command.</summary>
    public PathSight[] Examine(string error)
    {
        if (ErrorLine.FaultOf(error) is SystemFault.Lookup or SystemFault.Connection) return [];
        IEnumerable<PathSight> named = ErrorLine.PathsIn(error).Take(MostWords).Select(Look).OfType<PathSight>();
        IEnumerable<PathSight> scripts = (root?.Command ?? []).Take(MostWords).Where(word => word.Contains('/', StringComparison.Ordinal))
            .Select(Look).OfType<PathSight>().Where(script => script.HasCarriageReturn);
        return [.. scripts.Concat(named).DistinctBy(path => path.Path).Take(ContainerSight.MostPaths)];
    }

    /// <summary>Returns null if the state of the path is not known.</summary>
    public PathSight? Look(string path)
    {
        if (!path.StartsWith('/') && root is null) return null;
        try
        {
            path = RootedPath.Clean(path.StartsWith('/') ? path : $"{root!.WorkingDirectory}/{path}");
            for (string found = path; ; found = found[..found.LastIndexOf('/')])
            {
                if (Find(found) is not var (folder, part, below)) return null;
                using SafeFileHandle? file = TryOpen(folder, part, below);
                if (file is not null) return Describe(path, found, DirectoryHandle.PathOf(file));
                if (found.Length == 0) return null;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ImageException)
        {
            // A link leaves its volume, or the container is being removed.
            return null;
        }
    }

    private static bool IsWithin(string path, string folder) => $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    /// <summary>Returns null if there is no such file.</summary>
    /// <param name="part">The part of the folder that the container sees. Empty for all of it.</param>
    private static SafeFileHandle? TryOpen(string folder, string part, string below)
    {
        // A hostPath may be a single file.
        if (part.Length == 0 && !Directory.Exists(folder)) (folder, part) = (Path.GetDirectoryName(folder)!, Path.GetFileName(folder));
        using var top = DirectoryHandle.Open(folder);
        try
        {
            if (below.Length == 0) return top.Resolve($"./{part}");
            using DirectoryHandle seen = top.OpenDirectory($"./{part}");
            return seen.Resolve($".{below}");
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }

    private static bool HasCarriageReturn(string file)
    {
        using SafeFileHandle opened = File.OpenHandle(file, share: FileShare.ReadWrite | FileShare.Delete);
        Span<byte> start = stackalloc byte[LongestFirstLine];
        start = start[..RandomAccess.Read(opened, start, 0)];
        int end = start.IndexOf((byte)'\n');
        return start.StartsWith("#!"u8) && end > 0 && start[end - 1] == '\r';
    }

    /// <summary>Returns the folder of this machine that holds a path, and the path below it. Null if that is not known.</summary>
    private (string Folder, string Part, string Below)? Find(string path)
    {
        if (MountOf(path) is null && root is not null) path = RootedPath.Resolve(root.Folder, path);
        if (MountOf(path) is { } mount)
        {
            return mount.Source is null ? null : (mount.Source, mount.SubPath, path[mount.Target.Length..]);
        }
        return root is null || Foreign.Any(folder => IsWithin(path, folder)) ? null : (root.Folder, "", path);
    }

    /// <summary>A target may lead through a link of the image, as <c>/var/run</c> does.</summary>
    private TreeMount? MountOf(string path)
    {
        IEnumerable<TreeMount> resolved = root is null ? []
            : mounts.Select(mount => mount with { Target = RootedPath.Resolve(root.Folder, mount.Target) });
        return mounts.Concat(resolved).Where(mount => IsWithin(path, mount.Target)).MaxBy(mount => mount.Target.Length);
    }

    private PathSight? Describe(string path, string found, string file)
    {
        if (FileRights.Of(file) is not { } rights) return null;
        bool exists = found == path;
        // Opening a file locks it for a moment, which must not happen to a database.
        bool mayBeScript = (rights.Mode & Executable) != 0 || path.EndsWith(".sh", StringComparison.Ordinal);
        return new PathSight(path, found.Length > 0 ? found : "/", rights.Type == UnixFileType.Directory, rights.Owner, rights.Group,
            rights.Mode)
        {
            HasCarriageReturn = exists && mayBeScript && rights.Type == UnixFileType.Regular && HasCarriageReturn(file),
            IsHidden = !exists && MountOf(path) is not null && IsInImage(path),
        };
    }

    private bool IsInImage(string path)
    {
        if (root is null) return false;
        using SafeFileHandle? file = TryOpen(root.Folder, "", RootedPath.Resolve(root.Folder, path));
        return file is not null;
    }
}
