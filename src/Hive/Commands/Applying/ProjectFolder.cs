using Hive.Compose;
using Hive.Configuration;
using Hive.Platform;

namespace Hive.Commands.Applying;

/// <summary>Finds the files that Docker Compose would read in a folder.</summary>
/// <param name="envFiles">The absolute paths that replace <c>.env</c>.</param>
internal sealed class ProjectFolder(LocalProjectFiles files, IReadOnlyList<string> envFiles)
{
    private static readonly string[] MainNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
    private static readonly string[] OverrideNames =
        ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    /// <summary>Returns null if the folder has no project.</summary>
    /// <exception cref="UsageException">The folder has manifests too.</exception>
    public NamedText[]? Read(string folder)
    {
        if (!Directory.Exists(folder)) return null;
        NamedText? main = Find(folder, MainNames) is { } file ? Manifests.TextOf(file) : null;
        if (main is not null && !GivenFiles.IsCompose(main)) return null;

        string? manifest = FindManifest(folder);
        if (manifest is not null && main is null) return null;
        if (manifest is not null)
        {
            throw new UsageException($"{main!.Name} is a Compose file, and {manifest} has manifests. Name the files that you mean with -f");
        }

        // The shell's variable must not turn a folder of manifests into some other project.
        string[] chosen = ChosenIn(folder);
        string inside = Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)) + "/";
        bool isMeant = chosen.Length > 0 && (main is not null || chosen[0].StartsWith(inside, StringComparison.Ordinal));
        if (isMeant) return [.. chosen.Select(Manifests.TextOf)];
        if (main is null) return null;
        return Find(folder, OverrideNames) is { } second ? [main, Manifests.TextOf(second)] : [main];
    }

    /// <summary>Warns of the files that Docker Compose would read beside one that the user has named.</summary>
    public void MentionUnread(string named)
    {
        if (!MainNames.Contains(Path.GetFileName(named))) return;
        string folder = Path.GetDirectoryName(named) ?? "";
        string? unread = ChosenIn(folder) is [_, ..] chosen
            ? chosen.FirstOrDefault(path => path != Path.GetFullPath(named))
            : Find(folder, OverrideNames);
        if (unread is not null) Console.Error.WriteLine($"Warning: {unread} is not read. Name it with a second -f, or name the folder");
    }

    private static string? Find(string folder, string[] names) =>
        names.Select(name => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    private static string? FindManifest(string folder) => Directory.EnumerateFiles(folder)
        .Where(path => Path.GetExtension(path) is ".yaml" or ".yml")
        .Order(StringComparer.Ordinal)
        .FirstOrDefault(HasObjects);

    private static bool HasObjects(string path)
    {
        try
        {
            return Manifests.HasObjects(Manifests.TextOf(path));
        }
        catch (UserFileException)
        {
            // A project may have settings that only its container can read. A folder of manifests reports this file later.
            return false;
        }
    }

    private string[] ChosenIn(string folder) =>
        ProjectVariables.FilesIn(Path.GetFullPath(folder.Length > 0 ? folder : "."), files, envFiles, Environment.GetEnvironmentVariable);
}
