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

    private static readonly Option<string[]> EnvFiles = new("--env-file") { Description = "Compose: file of variables, in place of .env" };
    private static readonly Option<string[]> Profiles = new("--compose-profile") { Description = "Compose: switch this profile on" };

    private static readonly string[] MainNames = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
    private static readonly string[] OverrideNames =
        ["compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"];

    public static void AddOptionsTo(Command command)
    {
        command.Add(EnvFiles);
        command.Add(Profiles);
    }

    /// <summary>Reads each file once, because it may be a pipe.</summary>
    public static GivenFiles Read(ParseResult parsed, string[] sources, bool isRecursive = false)
    {
        NamedText[] texts = [.. sources.SelectMany(source => ProjectIn(source) ?? Manifests.TextsOf(source, isRecursive))];
        if (texts.FirstOrDefault(IsCompose) is not { } main)
        {
            Option[] options = [EnvFiles, Profiles, RemoveOrphans, NoBuild];
            Option? useless = options.FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false });
            if (useless is not null) throw new UsageException($"{useless.Name} needs a Compose file");
            return new(sources.Length == 0 ? [] : Manifests.Read(texts), null);
        }
        if (texts.FirstOrDefault(Manifests.HasObjects) is { } other)
        {
            throw new UsageException($"{main.Name} is a Compose file, and {other.Name} has manifests. Use one command for each");
        }
        if (sources.FirstOrDefault(source => Directory.Exists(source) && ProjectIn(source) is null) is { } folder)
        {
            throw new UsageException($"{folder} has no compose.yaml. Name each Compose file with -f, such as {main.Name}");
        }
        if (texts.Length == 1) MentionOverride(main.Name);
        return new([], new ComposeInput(RequestOf(parsed, texts), parsed.GetValue(CommandContext.Namespace)));
    }

    private static ComposeRequest RequestOf(ParseResult parsed, NamedText[] texts)
    {
        // A pipe has no folder of its own, so its project is in the current folder.
        static string PlaceOf(string name) => Path.GetFullPath(name.StartsWith("/dev/fd/", StringComparison.Ordinal) ? "pipe" : name);

        string[] variables = parsed.GetValue(EnvFiles) ?? [];
        if (variables.Contains("")) throw new UsageException("--env-file needs the name of a file");
        ComposeSource[] sources = [.. texts.Select(text => new ComposeSource(PlaceOf(text.Name), text.Text))];
        return new ComposeRequest(sources, new LocalProjectFiles(), Environment.GetEnvironmentVariable)
        {
            EnvFiles = [.. variables.Select(Path.GetFullPath)],
            Profiles = parsed.GetValue(Profiles) ?? [],
        };
    }

    /// <summary>The files that Docker Compose would read in a folder. Returns null if there are none.</summary>
    private static IEnumerable<NamedText>? ProjectIn(string folder)
    {
        if (!Directory.Exists(folder) || Find(folder, MainNames) is not { } file) return null;
        NamedText main = Manifests.TextOf(file);
        if (!IsCompose(main)) return null;
        return Find(folder, OverrideNames) is { } second ? [main, Manifests.TextOf(second)] : [main];
    }

    private static void MentionOverride(string main)
    {
        if (!MainNames.Contains(Path.GetFileName(main)) || Find(Path.GetDirectoryName(main) ?? "", OverrideNames) is not { } unread) return;
        Console.Error.WriteLine($"Warning: {unread} is not read. Name it with a second -f, or name the folder");
    }

    private static string? Find(string folder, string[] names) =>
        names.Select(name => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    /// <summary>Also recognizes a Compose file with a mistake, so that the error is about Compose.</summary>
    private static bool IsCompose(NamedText file)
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
