namespace Hive.Runner;

/// <summary>A file among the logs of a green run. It describes the sources at the start of that run.</summary>
internal static class GreenMark
{
    private const string Name = "green";

    private static readonly string[] NoSources = ["artifacts", ".git", ".hive", "bin", "obj", "store"];

    /// <summary>The version of .NET, and the path, size and time of each file.</summary>
    public static string Describe(string repository) =>
        string.Join('\n', [$"{Environment.Version}", .. LinesOf(new DirectoryInfo(repository)).Order(StringComparer.Ordinal)]);

    public static void Write(string logs, string sources) => File.WriteAllText(Path.Combine(logs, Name), sources);

    /// <summary>Whether the run was green, and no file of the repository has changed since its start.</summary>
    public static bool IsCurrent(string logs, string repository)
    {
        string mark = Path.Combine(logs, Name);
        return File.Exists(mark) && File.ReadAllText(mark) == Describe(repository);
    }

    private static IEnumerable<string> LinesOf(FileSystemInfo entry) => entry is DirectoryInfo { LinkTarget: null } folder
        ? folder.EnumerateFileSystemInfos().Where(inner => !NoSources.Contains(inner.Name)).SelectMany(LinesOf)
        : [$"{entry.FullName} {entry.LinkTarget ?? $"{((FileInfo)entry).Length}"} {entry.LastWriteTimeUtc.Ticks}"];
}
