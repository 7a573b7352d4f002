using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Oci;

/// <summary>
/// Debian's SELinux policy runs a service in <c>initrc_t</c>, and moves its crun or runc to a domain that cannot
/// read the drone's folder. A copy in that folder stays in the drone's domain. <c>runcon</c> would
/// not help, because crun executes itself again.
/// </summary>
internal sealed class OciCopies(ProcessPaths paths, ProcessOptions options)
{
    private static readonly bool AreNeeded =
        KernelFeatures.HasSeLinux && SystemFile.ReadText("/proc/self/attr/current").Contains(":initrc_t", StringComparison.Ordinal);

    /// <summary>When each copied program was modified. An upgrade of its package changes that.</summary>
    private readonly Dictionary<string, DateTime> _copied = new(StringComparer.Ordinal);

    /// <summary>The file to run: the installed program, or its current copy.</summary>
    public string Choose(string installed)
    {
        if (!AreNeeded) return installed;
        string copy = Path.Combine(paths.Root, "oci", "programs", Path.GetFileName(installed));
        try
        {
            lock (_copied) Refresh(installed, copy);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            options.Notice($"{installed} cannot be copied for SELinux: {failure.Message}");
        }
        return File.Exists(copy) ? copy : installed;
    }

    private void Refresh(string installed, string copy)
    {
        string target = File.ResolveLinkTarget(installed, returnFinalTarget: true)?.FullName ?? installed;
        DateTime modified = File.GetLastWriteTimeUtc(target);
        if (_copied.TryGetValue(copy, out DateTime known) && known == modified) return;
        WholeFiles.CreateFolder(Path.GetDirectoryName(copy)!);
        WholeFiles.Write(copy, SystemFile.ReadBytes(target), PrivateFiles.OwnerFile | UnixFileMode.UserExecute);
        _copied[copy] = modified;
    }
}
