using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Platform;

namespace Hive.Commands.Applying;

/// <summary>The content of a file or of standard input.</summary>
internal sealed record NamedText(string Name, UserText Text);

/// <summary>Finds and reads the manifests that a command names.</summary>
internal static class Manifests
{
    /// <summary>A file may contain many objects. The API server limits the size of each.</summary>
    private static readonly YamlBounds Bounds = new(Nodes: 5_000_000, ObjectLimits.Depth, Characters: 64 * 1024 * 1024);

    /// <summary>Reads all objects from files, folders (sorted by name) or standard input.</summary>
    /// <exception cref="UsageException">A source is missing or wrong, or all are empty.</exception>
    public static IReadOnlyList<Manifest> Load(IEnumerable<string> sources, bool isRecursive = false) =>
        Read(sources.SelectMany(source => TextsOf(source, isRecursive)));

    public static IEnumerable<NamedText> TextsOf(string source, bool isRecursive) =>
        source == "-" ? [new("standard input", StandardInput())] : FilesOf(source, isRecursive).Select(TextOf);

    public static NamedText TextOf(string file) => new(file, UserFile.Read(file));

    public static bool HasObjects(NamedText file) => ManifestFile.Read(file.Text, Bounds).Objects.Count > 0;

    /// <exception cref="UsageException">A text is wrong, or all are empty.</exception>
    public static IReadOnlyList<Manifest> Read(IEnumerable<NamedText> files)
    {
        List<Manifest> all = [.. files.SelectMany(file => Read(file.Text, file.Name))];
        return all.Count > 0 ? all : throw new UsageException("the manifests contain no objects");
    }

    /// <summary>All objects of a text.</summary>
    /// <exception cref="UsageException">The text is wrong. The message contains the file and the place.</exception>
    public static IReadOnlyList<Manifest> Read(string text, string name) => Read(new UserText(text, IsExact: true), name);

    private static IReadOnlyList<Manifest> Read(UserText text, string name)
    {
        var file = ManifestFile.Read(text, Bounds);
        foreach (string warning in file.Warnings) Console.Error.WriteLine(TerminalText.Line($"Warning: {name}: {warning}"));
        return file.Problem is { } problem ? throw new UsageException($"{name}: {problem}") : file.Objects;
    }

    private static UserText StandardInput()
    {
        using Stream input = Console.OpenStandardInput();
        return UserText.Decode(UserFile.ReadBytes(input, "standard input"));
    }

    private static IEnumerable<string> FilesOf(string source, bool isRecursive)
    {
        if (File.Exists(source)) return [source];
        if (!Directory.Exists(source)) throw new UsageException($"the file or folder \"{source}\" does not exist");
        FileSystemInfo[] entries = new DirectoryInfo(source).GetFileSystemInfos();
        return entries.OrderBy(entry => entry.Name, StringComparer.Ordinal).SelectMany(entry => entry switch
        {
            DirectoryInfo { LinkTarget: null } when isRecursive => FilesOf(Path.Combine(source, entry.Name), isRecursive),
            FileInfo { Extension: ".yaml" or ".yml" or ".json" } => [Path.Combine(source, entry.Name)],
            _ => [],
        });
    }
}
