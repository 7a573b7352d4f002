using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Timeline;
using ResourceCatalog = Hive.Client.Kubernetes.ResourceCatalog;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// <c>hive diff [TYPE[/NAME]...] --from WHEN [--to WHEN]</c>: shows which objects changed between
/// two points in time, and how.
/// </summary>
internal static class DiffCommand
{
    private static readonly Argument<string[]> What = new("what")
    {
        Description = "TYPE, TYPE NAME... or TYPE/NAME...; default: all objects of the namespace, and with -A all of the cluster. "
            + "Most objects that a controller owns, such as the pods of a Deployment, are left out",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<string> From = new("--from") { Description = $"The older point: {MomentText.Forms}", Required = true };
    private static readonly Option<string?> To = new("--to") { Description = "The newer point (default: now)" };
    private static readonly Option<string> Form = new("--output", "-o")
    {
        Description = "table, json or yaml",
        DefaultValueFactory = _ => "table",
    };

    public static Command Create()
    {
        var command = new Command("diff", "Show what changed between two points in time. Exit code 0: no changes, 1: changes, 2: an error")
        {
            What,
            From,
            To,
            CommandContext.Namespace,
            CommandContext.AllNamespaces,
            Form,
        };
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => ExecuteAsync(context, parsed, cancellation)));
        return command;
    }

    private static async Task<int> ExecuteAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        OutputForm form = Output.ParseForm(parsed.GetValue(Form) ?? "table");
        CheckOrder(parsed.GetValue(From)!, parsed.GetValue(To));
        CommandContext older = await OldestSinceAsync(context, parsed.GetValue(From)!, cancellation);
        CommandContext newer = PastCluster.Open(context, parsed.GetValue(To));
        foreach (CommandContext side in new[] { older, newer })
        {
            ApiAnswer answer = await PastCluster.CheckAsync(side, cancellation);
            if (answer.Ok) continue;
            CommandContext.Complain(answer, "the past");
            return CommandContext.Misused;
        }
        string[] words = parsed.GetValue(What) ?? [];
        string? @namespace = parsed.GetValue(CommandContext.AllNamespaces) ? null : context.NamespaceOf(parsed);
        IReadOnlyList<(ApiResource Resource, string? Name)> targets = words.Length > 0
            ? await GetCommand.TargetsAsync(context, words, cancellation)
            : AllKinds(await older.CatalogAsync(cancellation), await newer.CatalogAsync(cancellation), @namespace is null);
        ApiResource[] compared = [.. targets.Select(target => target.Resource).Distinct()];
        var content = new NamespaceContent(compared, @namespace) { IsEmptyBeforeCreation = true };
        var objects = await content.CompareAsync(older, newer, cancellation);
        if (content.Forbidden is { } kinds) await Console.Error.WriteLineAsync($"Not compared, because you may not list them: {kinds}");
        foreach ((ApiResource resource, string? name) in targets)
        {
            if (name is null || objects.Any(found => found.Key.Resource == resource && found.Key.Name == name)) continue;
            string key = $"{resource.QualifiedSingular}/{name}";
            throw new UsageException(
                $"{key} existed at neither of the two points in time, or a controller made it; "
                + $"{ShellCommand.Cite($"hive history {key}")} shows its versions");
        }
        var changes = new JsonArray();
        foreach ((ObjectKey key, JsonObject? then, JsonObject? now) in objects)
        {
            if (!targets.Any(target => target.Resource == key.Resource && (target.Name is null || target.Name == key.Name))) continue;
            if (Describe(key, then, now, form == OutputForm.Table ? Console.Out : TextWriter.Null) is { } change)
            {
                changes.Add((JsonNode)change);
            }
        }
        if (!Output.TryWrite(form, new JsonObject { ["changes"] = changes }))
        {
            Console.WriteLine(changes.Count == 0 ? "No difference." : $"{changes.Count} object{(changes.Count == 1 ? "" : "s")} changed.");
        }
        return changes.Count == 0 ? 0 : 1;
    }

    /// <summary>The cluster at that point, or at the oldest kept one if that is later.</summary>
    private static async Task<CommandContext> OldestSinceAsync(CommandContext context, string from, CancellationToken cancellation)
    {
        CommandContext asked = PastCluster.Open(context, from);
        if ((await PastCluster.CheckAsync(asked, cancellation)).Code != 410) return asked;
        var reach = TimelinePage.Read((await context.Client.GetAsync("/hive/v1/timeline?limit=1", cancellation)).Body);
        if (reach.OldestRevision is not { } oldest) return asked;
        oldest = Math.Max(1, oldest);
        string time = reach.OldestTime is { } begin ? $" of {MomentText.Show(begin)}" : "";
        await Console.Error.WriteLineAsync($"Warning: the history begins at revision {oldest}{time}, so the comparison begins there");
        return PastCluster.Open(context, $"{oldest}");
    }

    /// <summary>The kinds of both points in time, because a definition may have been deleted between them.</summary>
    private static (ApiResource, string?)[] AllKinds(ResourceCatalog older, ResourceCatalog newer, bool isWholeCluster)
    {
        var both = new ResourceCatalog([.. newer.Resources, .. older.Resources]);
        IEnumerable<ApiResource> outside = isWholeCluster ? NamespaceContent.Kinds(both, isNamespaced: false) : [];
        return [.. NamespaceContent.Kinds(both, isNamespaced: true).Concat(outside).Select(kind => (kind, (string?)null))];
    }

    /// <exception cref="UsageException">The older point is the newer one.</exception>
    private static void CheckOrder(string from, string? to)
    {
        if (to is null) return;
        Moment older = MomentText.Parse(from), newer = MomentText.Parse(to);
        if (older.Time > newer.Time || older.Revision > newer.Revision)
        {
            throw new UsageException($"--from {from} is later than --to {to}; exchange the two");
        }
    }

    /// <summary>
    /// Prints the changes of one object. Null if only fields changed that the cluster fills in.
    /// </summary>
    private static JsonObject? Describe(ObjectKey key, JsonObject? then, JsonObject? now, TextWriter output)
    {
        string label = key.Namespace.Length > 0 ? $"{key}  (namespace {key.Namespace})" : $"{key}";
        var change = new JsonObject
        {
            ["change"] = then is null ? "added" : now is null ? "removed" : "changed",
            ["object"] = $"{key}",
            ["namespace"] = key.Namespace,
        };
        if (then is null || now is null)
        {
            output.WriteLine($"{(then is null ? '+' : '-')} {label}");
            return change;
        }
        (JsonObject before, JsonObject after) = (ObjectContent.Of(then), ObjectContent.Of(now));
        if (JsonNode.DeepEquals(before, after)) return null;
        (before, after) = ObjectContent.Shown(before, after);
        output.WriteLine($"~ {label}");
        DifferenceText.WriteFields(output, FieldChanges.OfObject(then, now));
        change["before"] = before;
        change["after"] = after;
        return change;
    }
}
