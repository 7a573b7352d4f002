using System.Security.Cryptography;
using System.Text;
using Hive.Drone.Pods;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>The log file of one attempt of a container.</summary>
/// <param name="File">Empty while it is not known. An existing link then stays.</param>
internal sealed record ContainerLog(ObservedPod Pod, ObservedContainer Container, string File);

/// <summary>
/// The folders <c>pods</c> and <c>containers</c> that log collectors read. A collector mounts only
/// these, so the files in <c>pods</c> are hard links to the runtime's files. Several drones and a
/// kubelet may share the folders: a file in each pod's folder names the drone that owns it.
/// </summary>
/// <param name="root">Usually <c>/var/log</c>.</param>
public sealed class PodLogFolders(string root)
{
    private const string OwnerFile = ".hive-drone", Extension = ".log";
    private const int LongestName = 255, IdLength = 64;

    /// <summary>The runtime's files may be readable for all users, because its own folder is not.</summary>
    private const UnixFileMode NotForOthers = PrivateFiles.OwnerFolder | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;
    private readonly string _pods = Path.Combine(root, "pods"), _containers = Path.Combine(root, "containers");

    /// <summary>Removes the entries of all drones whose data lies below a folder, and both folders if they are then empty.</summary>
    public void RemoveAll(string dataFolder)
    {
        Remove([.. OwnedBy(owner => (owner + "/").StartsWith(dataFolder + "/", StringComparison.Ordinal))], keep: []);
        foreach (string folder in new[] { _pods, _containers })
        {
            if (Directory.Exists(folder) && !Directory.EnumerateFileSystemEntries(folder).Any()) Directory.Delete(folder);
        }
    }

    /// <summary>Makes the drone's entries those of these logs. Returns the files that could only get a symbolic link.</summary>
    /// <param name="owner">The drone's data folder.</param>
    internal List<string> Apply(string owner, IReadOnlyList<ContainerLog> logs)
    {
        Directory.CreateDirectory(_pods);
        Directory.CreateDirectory(_containers);
        Remove([.. OwnedBy(found => found == owner)], keep: [.. logs.Select(PathOf)]);
        var far = new List<string>();
        foreach (ContainerLog log in logs.Where(log => File.Exists(log.File)))
        {
            string path = PathOf(log), pod = FolderOf(log.Pod), name = Path.Combine(_containers, NameOf(log));
            if (!File.Exists(Path.Combine(pod, OwnerFile)))
            {
                Directory.CreateDirectory(pod, NotForOthers);
                File.WriteAllText(Path.Combine(pod, OwnerFile), owner);
            }
            if (!IsCurrent(log) && !Link(log.File, path)) far.Add(log.File);
            if (new FileInfo(name).LinkTarget == path) continue;
            File.Delete(name);
            File.CreateSymbolicLink(name, path);
        }
        return far;
    }

    /// <summary>False if the link is missing, or the runtime has begun a new file.</summary>
    internal bool IsCurrent(ContainerLog log) => DiskCalls.FactsOf(log.File) is not { } file
        || (DiskCalls.FactsOf(PathOf(log)) is { } link && (link.Device, link.Inode) == (file.Device, file.Inode))
        || new FileInfo(PathOf(log)).LinkTarget == log.File;

    /// <summary>Replaces the link in one step. False if it is a symbolic one.</summary>
    private static bool Link(string file, string path)
    {
        string next = Path.Combine(Directory.CreateDirectory(Path.GetDirectoryName(path)!).FullName, ".next");
        File.Delete(next);
        bool isHard = DiskCalls.TryLink(file, next);
        // A file that was rotated just now gets its link in the next round.
        if (!isHard && !File.Exists(file)) return true;
        if (!isHard) File.CreateSymbolicLink(next, file);
        WholeFiles.Rename(next, path, Durability.Cache("the next round makes a missing link"));
        return isHard;
    }

    /// <summary>Collectors expect an id of 64 hexadecimal digits. The built-in runtime has other ids.</summary>
    private static string NameOf(ContainerLog log)
    {
        string id = log.Container.RuntimeId;
        if (id.Length != IdLength || !id.All(char.IsAsciiHexDigit))
        {
            id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));
        }
        return Shortened($"{log.Pod.Name}_{log.Pod.Namespace}_{log.Container.Name}", $"-{id}{Extension}");
    }

    private static string Shortened(string start, string end) =>
        (start[..Math.Min(start.Length, LongestName - end.Length)] + end).Replace('/', '_');

    private string FolderOf(ObservedPod pod) => Path.Combine(_pods, Shortened($"{pod.Namespace}_{pod.Name}", $"_{pod.Uid.Value}"));

    private string PathOf(ContainerLog log) =>
        Path.Combine(FolderOf(log.Pod), Path.GetFileName(log.Container.Name), $"{log.Container.Attempt}{Extension}");

    private IEnumerable<string> OwnedBy(Func<string, bool> isOwner) => !Directory.Exists(_pods) ? [] : Directory.GetDirectories(_pods)
        .Where(pod => Path.Combine(pod, OwnerFile) is var file && File.Exists(file) && isOwner(SystemFile.ReadText(file)));

    /// <summary>Removes what these folders of pods hold beside the logs to keep. The names in <c>containers</c> go first.</summary>
    private void Remove(HashSet<string> pods, HashSet<string> keep)
    {
        static string PodOf(string log) => Path.GetDirectoryName(Path.GetDirectoryName(log)) ?? "";

        foreach (string name in Directory.Exists(_containers) ? Directory.GetFiles(_containers) : [])
        {
            if (new FileInfo(name).LinkTarget is { } log && pods.Contains(PodOf(log)) && !keep.Contains(log)) File.Delete(name);
        }
        HashSet<string> used = [.. keep.Select(PodOf)];
        foreach (string pod in pods)
        {
            foreach (string log in Directory.GetDirectories(pod).SelectMany(Directory.GetFiles).Except(keep)) File.Delete(log);
            if (!used.Contains(pod)) FileTree.Delete(pod);
        }
    }
}
