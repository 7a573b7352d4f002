namespace Hive.Drone.Shell;

/// <summary>The cgroup by which the kernel freezes one container. All runtimes name it after the container's id.</summary>
/// <param name="SwitchFile">The path of <c>freezer.state</c> with cgroup v1, and of <c>cgroup.freeze</c> with v2.</param>
internal sealed record FreezerGroup(string SwitchFile)
{
    private const string Mount = "/sys/fs/cgroup";
    private const string OfVersion1 = "freezer.state";
    private const string OfVersion2 = "cgroup.freeze";

    public string ThawWord => IsVersion1 ? "THAWED" : "0";

    /// <summary>True once all processes have stopped, and if the container is gone.</summary>
    public bool IsFrozen => IsVersion1
        ? GroupFiles.Text(Folder, OfVersion1) is null or "FROZEN\n"
        : GroupFiles.Field(GroupFiles.Text(Folder, "cgroup.events"), "frozen") is null or 1;

    private bool IsVersion1 => Path.GetFileName(SwitchFile) == OfVersion1;

    private string Folder => Path.GetDirectoryName(SwitchFile)!;

    /// <summary>Finds the groups of containers through their processes. A container without one is missing in the result.</summary>
    public static Dictionary<string, FreezerGroup> Find(IReadOnlyCollection<string> ids)
    {
        Dictionary<string, FreezerGroup> found = [];
        foreach (string process in Directory.EnumerateDirectories("/proc"))
        {
            if (found.Count == ids.Count) break;
            if (GroupFiles.Text(process, "cgroup") is not { } text) continue;
            foreach (string id in ids.Where(id => !found.ContainsKey(id)))
            {
                if (SwitchesIn(text, id).FirstOrDefault(File.Exists) is { } file) found[id] = new FreezerGroup(file);
            }
        }
        return found;
    }

    public void Freeze() => Write(IsVersion1 ? "FROZEN" : "1");

    public void Thaw() => Write(ThawWord);

    /// <param name="text">Of <c>/proc/PID/cgroup</c>. The process may be in a group below that of its container.</param>
    internal static IEnumerable<string> SwitchesIn(string text, string id)
    {
        foreach (string line in text.Split('\n'))
        {
            if (line.Split(':', 3) is not [_, var controllers, var path]) continue;
            int at = path.IndexOf(id, StringComparison.Ordinal);
            if (at < 0) continue;
            int end = path.IndexOf('/', at);
            string group = end < 0 ? path : path[..end];
            if (controllers.Length == 0) yield return $"{Mount}{group}/{OfVersion2}";
            else if (controllers.Split(',').Contains("freezer")) yield return $"{Mount}/freezer{group}/{OfVersion1}";
        }
    }

    private void Write(string word)
    {
        try
        {
            using var file = new FileStream(SwitchFile, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
            file.Write(System.Text.Encoding.ASCII.GetBytes(word));
        }
        catch (IOException) when (!File.Exists(SwitchFile))
        {
            // The container has ended.
        }
    }
}
