using System.Text.Json.Nodes;

namespace Hive.Compose;

/// <summary>A project as Docker Compose reads it: merged, with its variables, in long forms, and checked.</summary>
public sealed class ComposeProject
{
    internal static readonly string[] ResourceSections = ["networks", "volumes", "secrets", "configs"];

    private const string NameVariable = "COMPOSE_PROJECT_NAME";

    private readonly EnvFile _variables;

    private ComposeProject(ComposeRequest request, Remarks remarks)
    {
        Invariant.Check(request.Sources.Count > 0 && Path.IsPathRooted(request.Sources[0].Path));
        Files = request.Files;
        Folder = Path.GetDirectoryName(request.Sources[0].Path)!;
        _variables = DocumentLoader.ReadVariables(Files, Folder, request.EnvFiles, request.Shell, remarks);
        Name = ChooseName(request.Sources, remarks);
        Document = new DocumentLoader(Files, Folder, LookUp, remarks, []).Load(request.Sources);
        Document.Set("name", Name);
        Document.Remove("version");

        Element services = Document.Section("services");
        OneOff = request.OneOff;
        Element? model = OneOff is null ? null : FindModel(services, OneOff.Service);
        InactiveServices = FindInactive(services, request.Profiles, model?.TextsOf("profiles") ?? []);
        if (model is not null) services.Set(OneOff!.Name, OneOff.Derive(model, Name));
        foreach (string name in InactiveServices) services.Remove(name);
        if (services.Entries.Count == 0) throw services.Mistake("there is none, or all have a profile that is off");
        foreach (Element service in services.Entries)
        {
            Consistency.Check(Document, service);
            AddEnvFiles(service, remarks);
        }
        Services = Consistency.StartOrder(services);
    }

    public string Name { get; }

    /// <summary>The services whose profile is on, in the order of their start.</summary>
    public IReadOnlyList<string> Services { get; }

    public IReadOnlyList<string> InactiveServices { get; }

    /// <inheritdoc cref="ComposeRequest.OneOff"/>
    public OneOff? OneOff { get; }

    internal string Folder { get; }

    internal IProjectFiles Files { get; }

    internal Element Document { get; }

    /// <summary>Reads a project. Returns null if a remark stops it.</summary>
    public static ComposeProject? Read(ComposeRequest request, Remarks remarks)
    {
        try
        {
            return new ComposeProject(request, remarks);
        }
        catch (ComposeException mistake)
        {
            remarks.Stop(mistake);
            return null;
        }
    }

    /// <summary>The project in the shape of <c>docker compose config</c>, with every value as a text.</summary>
    public JsonObject ToJson() => Document.ToJson()!.AsObject();

    internal string? LookUp(string variable) => variable == NameVariable ? Name : _variables.LookUp(variable);

    private string ChooseName(IReadOnlyList<ComposeSource> sources, Remarks remarks)
    {
        Element? written = sources.SelectMany(source => ComposeYaml.Read(source.Path, source.Text))
            .Select(document => document.Mapping is null ? null : document["name"])
            .LastOrDefault(name => name is not null);
        string? inFile = written is null ? null : new Interpolation(_variables.LookUp, remarks).Expand(written.Text, written.Place);
        if (inFile is not null && CleanName(inFile).Length < inFile.Length)
        {
            remarks.Warn(written!, "loses all characters except a to z, digits, dashes and underscores, as in Docker Compose");
        }
        string?[] candidates = [_variables.LookUp(NameVariable), inFile, Path.GetFileName(Folder)];
        return candidates.OfType<string>().Select(CleanName).FirstOrDefault(name => name.Length > 0)
            ?? throw new ComposeException(new(sources[0].Path, 1), "the project needs a name. Add a line such as \"name: shop\"");
    }

    private static string CleanName(string name) =>
        string.Concat(name.ToLowerInvariant().Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-'))
            .TrimStart('_', '-');

    private static Element FindModel(Element services, string name) => services[name]
        ?? throw services.Mistake($"there is no {name}. There are {string.Join(", ", services.Entries.Select(one => one.Key))}");

    /// <param name="implied">The profiles of a service that the user has named.</param>
    private string[] FindInactive(Element services, IReadOnlyList<string> active, string[] implied)
    {
        if (active.Count == 0) active = LookUp("COMPOSE_PROFILES")?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        active = [.. active, .. implied];
        bool IsOff(Element service) => service.TextsOf("profiles") is [_, ..] own && !own.Intersect(active).Any();
        return active.Contains("*") ? [] : [.. services.Entries.Where(IsOff).Select(service => service.Key)];
    }

    private void AddEnvFiles(Element service, Remarks remarks)
    {
        if (service["env_file"] is not { } list) return;
        Element environment = service.Section("environment");
        var read = new EnvFile(name => LookUp(name) ?? environment[name]?.Text, remarks);
        foreach (Element file in list.Items)
        {
            string path = file.Require("path").Text;
            bool isRaw = file["format"]?.OneOf("raw") is not null;
            if (Files.KindOf(path) is PathKind.File or PathKind.Special) read.Read(path, Files.ReadText(path), isRaw);
            else if (!file["required"].IsOff()) throw file.Mistake($"there is no file {path}");
        }
        foreach ((string name, string value) in read.Values.Where(pair => !environment.Has(pair.Key)))
        {
            environment.Set(name, list.NewText(value) with { IsFromVariable = true });
        }
        service.Remove("env_file");
    }
}
