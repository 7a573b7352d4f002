using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;
using Hive.Platform;
using Hive.Transfer.Copying;
using Hive.Transfer.Moving;

namespace Hive.Commands.Moving;

/// <summary><c>hive export</c>: writes the cluster's objects as manifests that Kubernetes accepts.</summary>
internal static class ExportCommand
{
    public static Command Create()
    {
        var folder = new Argument<string?>("folder")
        {
            Description = "Gets up to three files to apply in turn (default: all manifests go to standard output)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("export", "Write all objects as manifests for another cluster") { folder, CommandContext.Namespace };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed,
            context => RunAsync(context, parsed.GetValue(folder), parsed.GetValue(CommandContext.Namespace), cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(CommandContext context, string? folder, string? space, CancellationToken cancellation)
    {
        if (folder == "" || File.Exists(folder)) throw new UsageException($"\"{folder}\" is no folder; name one, or leave it out");
        if (folder is not null && ExportRules.Files.Select(file => Path.Combine(folder, file)).FirstOrDefault(File.Exists) is { } earlier)
        {
            throw new UsageException($"{earlier} is of an earlier export; name another folder, or delete its files. Nothing was changed");
        }
        ClusterContent content = await ClusterContent.ReadAsync(PagedList.ReaderOf(context.Client), null, cancellation);
        if (space is not null && !content.Objects.Any(item => item.Key == ("Namespace", "", space)))
        {
            throw new UsageException($"there is no namespace \"{space}\"");
        }
        var (manifests, claims) = ExportRules.Of(content.Objects, space);
        if (folder is null or "-")
        {
            await using Stream output = Console.OpenStandardOutput();
            foreach (string file in ExportRules.Files) await output.WriteAsync(TextOf(manifests[file]), cancellation);
        }
        else WriteFiles(folder, manifests);
        foreach (SavedObject item in manifests.SelectMany(file => file).Where(item => HasFragileText(item.Json)))
        {
            await Console.Error.WriteLineAsync(TerminalText.Escape(
                $"Warning: {item} has control characters that server-side apply changes or refuses; use `kubectl create` for it"));
        }
        foreach (SavedObject claim in claims)
        {
            await Console.Error.WriteLineAsync(
                $"Warning: the data of {claim} is not exported; "
                + $"{ShellCommand.Cite($"hive volume save {claim.Name} -n {claim.Namespace} FILE")} writes it");
        }
        foreach (var (resource, error) in content.Unread) await Console.Error.WriteLineAsync($"hive: {resource} are missing: {error}");
        return content.Unread.Count == 0 ? 0 : CommandContext.Failed;
    }

    /// <summary>kube-apiserver reads the JSON of an apply as YAML, which allows these characters only when they are escaped.</summary>
    private static bool HasFragileText(JsonNode? value) => value switch
    {
        JsonObject fields => fields.Any(field => HasFragileText(field.Value)),
        JsonArray items => items.Any(HasFragileText),
        _ => $"{value}".AsSpan().ContainsAnyInRange('\u007f', '\u009f'),
    };

    private static void WriteFiles(string folder, ILookup<string, SavedObject> manifests)
    {
        Directory.CreateDirectory(folder, PrivateFiles.OwnerFolder);
        Console.WriteLine($"{ImportReport.Count(manifests.Sum(file => file.Count()), "object")} exported. Apply them in this order:");
        foreach (string file in ExportRules.Files)
        {
            string path = Path.Combine(folder, file);
            // kubectl refuses a file without objects.
            if (!manifests.Contains(file)) continue;
            WholeFiles.Write(path, TextOf(manifests[file]), durability: Durability.Cache("the cluster still has the objects"));
            Console.WriteLine($"  {ShellCommand.Of($"kubectl apply --server-side -f {path}")}");
        }
    }

    private static byte[] TextOf(IEnumerable<SavedObject> manifests) =>
        Encoding.UTF8.GetBytes(string.Concat(manifests.Select(item => "---\n" + YamlWriter.Write(item.Json))));
}
