namespace Hive.Runner;

/// <summary>A file among the logs of a green run. Its time is the start of that run.</summary>
internal static class GreenMark
{
    private const string Name = "green";

    private static readonly string[] NoSources = ["artifacts", ".git", ".hive", "bin", "obj", "store"];

    public static void Write(string logs, DateTime began)
    {
        string file = Path.Combine(logs, Name);
        File.WriteAllText(file, "");
        File.SetLastWriteTimeUtc(file, began);
    }

    /// <summary>Whether the run was green, and no file of the repository has changed since its start.</summary>
    public static bool IsCurrent(string logs)
    {
        var mark = new FileInfo(Path.Combine(logs, Name));
        return mark.Exists && !new DirectoryInfo(".").EnumerateFileSystemInfos().Any(entry => HasChanged(entry, mark.LastWriteTimeUtc));
    }

    private static bool HasChanged(FileSystemInfo entry, DateTime since)
    {
        if (NoSources.Contains(entry.Name)) return false;
        if (entry.LastWriteTimeUtc > since) return true;
        return entry is DirectoryInfo { LinkTarget: null } folder
            && folder.EnumerateFileSystemInfos().Any(inner => HasChanged(inner, since));
    }
}
