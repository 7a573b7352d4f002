using System.CommandLine;
using System.Text.RegularExpressions;
using Hive.Compose;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;

namespace Hive.Commands.Applying;

/// <summary>What the option <c>-f</c> names: manifests, or the files of one Compose project.</summary>
/// <param name="Objects">Empty for a Compose project.</param>
internal sealed partial record GivenFiles(IReadOnlyList<Manifest> Objects, ComposeInput? Project)
{
    public const string Description = "Manifest, Compose file, folder of either, or - for standard input";

    public static readonly Option<bool> RemoveOrphans = new("--remove-orphans")
    {
        Description = "Compose: also delete the project's services that the files no longer have. Their volumes stay",
    };

    public static readonly Option<bool> NoBuild = new("--no-build")
    {
        Description = "Compose: build nothing. A service with the key build keeps its image, or else uses the named one",
    };

    public static readonly Option<bool> Pull = new("--pull") { Description = "Compose: take the images that the registries have now" };

    private static readonly Option<string[]> EnvFiles = new("--env-file") { Description = "Compose: file of variables, in place of .env" };
    private static readonly Option<string[]> Profiles = new("--compose-profile") { Description = "Compose: switch this profile on" };

    public static void AddOptionsTo(Command command)
    {
        command.Add(EnvFiles);
        command.Add(Profiles);
    }

    /// <summary>Reads each file once, because it may be a pipe.</summary>
    public static GivenFiles Read(ParseResult parsed, string[] sources, bool isRecursive = false, OneOff? oneOff = null)
    {
        var files = new LocalProjectFiles();
        string[] envFiles = EnvFilesOf(parsed);
        var folders = new ProjectFolder(files, envFiles);
        Dictionary<string, NamedText[]?> projects = sources.Distinct().ToDictionary(source => source, folders.Read);
        NamedText[] texts = [.. sources.SelectMany(source => projects[source] ?? Manifests.TextsOf(source, isRecursive))];
        if (texts.FirstOrDefault(IsCompose) is not { } main)
        {
            Option[] options = [EnvFiles, Profiles, RemoveOrphans, NoBuild, Pull];
            Option? useless = options.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false });
            if (useless is not null) throw new UsageException($"{useless.Name} needs a Compose file");
            return new(sources.Length == 0 ? [] : Manifests.Read(texts), null);
        }
        if (texts.FirstOrDefault(Manifests.HasObjects) is { } other)
        {
            throw new UsageException($"{main.Name} is a Compose file, and {other.Name} has manifests. Use one command for each");
        }
        if (sources.FirstOrDefault(source => Directory.Exists(source) && projects[source] is null) is { } folder)
        {
            throw new UsageException($"{folder} has no compose.yaml. Name each Compose file itself, such as {main.Name}");
        }
        string? named = projects[sources[0]] is null ? null : sources[0];
        if (texts.Length == 1 && named is null) folders.MentionUnread(main.Name);
        ComposeRequest request = RequestOf(texts, files, envFiles, named) with
        {
            Profiles = parsed.GetValue(Profiles) ?? [],
            OneOff = oneOff,
        };
        return new([], new ComposeInput(request, parsed.GetValue(CommandContext.Namespace)));
    }

    private static string[] EnvFilesOf(ParseResult parsed)
    {
        string[] named = parsed.GetValue(EnvFiles) ?? [];
        if (named.Contains("")) throw new UsageException("--env-file needs the name of a file");
        if (named.Length == 0) named = ProjectVariables.EnvFilesOf(Environment.GetEnvironmentVariable);
        return [.. named.Select(Path.GetFullPath)];
    }

    /// <param name="folder">The folder that the user has named, or null. <c>COMPOSE_FILE</c> may have led out of it.</param>
    private static ComposeRequest RequestOf(NamedText[] texts, LocalProjectFiles files, string[] envFiles, string? folder)
    {
        // A pipe has no folder of its own, so its project is in the current folder.
        static string PlaceOf(string name) => Path.GetFullPath(name.StartsWith("/dev/fd/", StringComparison.Ordinal) ? "pipe" : name);

        ComposeSource[] sources = [.. texts.Select(text => new ComposeSource(PlaceOf(text.Name), text.Text))];
        if (envFiles.Length == 0 && folder is not null)
        {
            string[] homes = [Path.GetDirectoryName(sources[0].Path)!, Path.GetFullPath(folder)];
            envFiles = ProjectVariables.UsualEnvFiles(homes, files, Environment.GetEnvironmentVariable);
        }
        return new ComposeRequest(sources, files, Environment.GetEnvironmentVariable) { EnvFiles = envFiles };
    }

    /// <summary>Also recognizes a Compose file with a mistake, so that the error is about Compose.</summary>
    public static bool IsCompose(NamedText file)
    {
        string text = file.Text.Text;
        bool seemsSo = TopKey().IsMatch(text) || (InnerKey().IsMatch(text) && !text.Contains("kind", StringComparison.Ordinal));
        return seemsSo && !Manifests.HasObjects(file);
    }

    [GeneratedRegex("^(services|include) *:", RegexOptions.Multiline)]
    private static partial Regex TopKey();

    [GeneratedRegex(@"\bservices[""']? *:")]
    private static partial Regex InnerKey();
}
