using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Network.Kernel;

/// <summary>
/// The network namespace of a pod. The path alone does not identify it, because the path can contain
/// a process id that is used again.
/// </summary>
internal sealed record PodNamespace(string Path, string Boot, ulong Inode)
{
    private static readonly string ThisBoot = SystemFile.ReadText("/proc/sys/kernel/random/boot_id").Trim();

    public static PodNamespace Of(string path, SafeFileHandle opened) => new(path, ThisBoot, PathCalls.InodeOf(opened));

    /// <summary>Null if the namespace has ended.</summary>
    public SafeFileHandle? TryOpen()
    {
        try
        {
            SafeFileHandle file = File.OpenHandle(Path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (Inode != 0 && Of(Path, file) == this) return file;
            file.Dispose();
            return null;
        }
        catch (Exception ended) when (ended is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
