using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Composition;

namespace Hive.Commands;

/// <summary>
/// <c>hive apply -f FILE|FOLDER|-</c>: changes the cluster's objects to match the manifests. The
/// last applied manifest is stored in an annotation (the same as for kubectl), so that a field
/// removed from the file is also removed from the object.
/// </summary>
internal static class ApplyCommand
{
    public const string LastApplied = "kubectl.kubernetes.io/last-applied-configuration";

    /// <summary>Maximum number of attempts after conflicts with other clients.</summary>
    private const int Tries = 5;

    private static readonly Option<string[]> Files = new("--filename", "-f")
    {
        Description = "Manifest, folder of manifests, or - for standard input",
        Required = true,
        AllowMultipleArgumentsPerToken = true,
    };

    public static Command Create()
    {
        var command = new Command("apply", "Create or change objects so that they match the manifests") { Files, CommandContext.Namespace };
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => ExecuteAsync(context, parsed, cancellation)));
        return command;
    }

    /// <summary>Applies the documents of one text. Returns 0 on success.</summary>
    /// <param name="quiet">Prints only errors.</param>
    public static async Task<int> ApplyAsync(
        CommandContext context, IReadOnlyList<JsonObject> documents, string @namespace, CancellationToken cancellation, bool quiet = false)
    {
        ResourceCatalog catalog = await context.CatalogAsync(cancellation);
        int code = 0;
        foreach (JsonObject document in documents.SelectMany(Flatten))
        {
            string apiVersion = (string?)document["apiVersion"] ?? "", kind = (string?)document["kind"] ?? "";
            string name = (string?)document["metadata"]?["name"] ?? "";
            if (catalog.FindKind(apiVersion, kind) is not { } resource)
            {
                await Console.Error.WriteLineAsync(
                    $"hive: the server has no kind \"{kind}\" in version \"{apiVersion}\" (object \"{name}\"); it was skipped");
                code = CommandContext.Failed;
                continue;
            }
            code = Math.Max(code, await ApplyOneAsync(context.Client, resource, document,
                (string?)document["metadata"]?["namespace"] ?? @namespace, name, quiet ? TextWriter.Null : Console.Out, cancellation));
        }
        return code;
    }

    /// <summary>Reads all documents from files, folders (sorted by name) or standard input.</summary>
    public static IReadOnlyList<JsonObject> Read(IEnumerable<string> sources)
    {
        var documents = new List<JsonObject>();
        foreach (string source in sources)
        {
            if (source == "-") documents.AddRange(Manifests.Read(Console.In.ReadToEnd(), "standard input"));
            else if (Directory.Exists(source))
            {
                string[] files = [.. Directory.GetFiles(source).Where(f => Path.GetExtension(f) is ".yaml" or ".yml" or ".json")
                    .Order(StringComparer.Ordinal)];
                foreach (string file in files) documents.AddRange(Manifests.Read(File.ReadAllText(file), file));
            }
            else if (File.Exists(source)) documents.AddRange(Manifests.Read(File.ReadAllText(source), source));
            else throw new UsageException($"the file or folder \"{source}\" does not exist");
        }
        if (documents.Count == 0) throw new UsageException("the manifests contain no objects");
        return documents;
    }

    private static async Task<int> ExecuteAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation) =>
        await ApplyAsync(context, Read(parsed.GetValue(Files) ?? []), context.NamespaceOf(parsed), cancellation);

    private static IEnumerable<JsonObject> Flatten(JsonObject document) =>
        (string?)document["kind"] == "List" && document["items"] is JsonArray items ? items.OfType<JsonObject>() : [document];

    private static async Task<int> ApplyOneAsync(
        KubernetesClient client, ApiResource resource, JsonObject wanted, string @namespace, string name, TextWriter output,
        CancellationToken cancellation)
    {
        string label = $"{resource.QualifiedSingular}/{name}";
        string path = resource.ObjectPath(@namespace, name);
        JsonObject marked = Mark(wanted);
        for (int attempt = 1; ; attempt++)
        {
            ApiAnswer live = name.Length == 0
                ? new ApiAnswer(404, null, Client.Connections.Fate.Answered, "")
                : await client.GetAsync(path, cancellation);
            ApiAnswer answer;
            if (live.Code == 404)
            {
                answer = await client.CreateAsync(resource.CollectionPath(@namespace) + "?fieldManager=hive-apply&fieldValidation=Strict",
                    marked, cancellation);
                if (answer.Ok) output.WriteLine($"{label} created");
            }
            else if (!live.Ok || live.Body is null)
            {
                return CommandContext.Complain(live, label);
            }
            else
            {
                var previous = TryParse((string?)live.Body["metadata"]?["annotations"]?[LastApplied]);
                JsonObject merged = ThreeWayMerge.Merge(live.Body, previous, marked);
                if (JsonNode.DeepEquals(merged, live.Body))
                {
                    output.WriteLine($"{label} unchanged");
                    return 0;
                }
                answer = await client.ReplaceAsync(path + "?fieldManager=hive-apply&fieldValidation=Strict", merged, cancellation);
                if (answer.Ok)
                {
                    output.WriteLine(answer.ResourceVersion == live.ResourceVersion ? $"{label} unchanged" : $"{label} configured");
                }
            }
            CommandContext.ShowWarnings(answer);
            if (answer.Ok) return 0;
            bool again = answer.Code == 409 && attempt < Tries && name.Length > 0;
            if (!again) return CommandContext.Complain(answer, label);
        }
    }

    private static JsonObject Mark(JsonObject wanted)
    {
        var marked = (JsonObject)wanted.DeepClone();
        if (marked["metadata"] is not JsonObject metadata) marked["metadata"] = metadata = [];
        if (metadata["annotations"] is not JsonObject annotations) metadata["annotations"] = annotations = [];
        annotations[LastApplied] = wanted.ToJsonString() + "\n";
        return marked;
    }

    private static JsonObject? TryParse(string? text)
    {
        try
        {
            return text is null ? null : JsonNode.Parse(text) as JsonObject;
        }
        catch (System.Text.Json.JsonException)
        {
            return null;
        }
    }
}
