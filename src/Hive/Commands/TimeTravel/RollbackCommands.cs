using System.CommandLine;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Composition;
using Hive.Objects;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// <c>hive rollback TYPE/NAME --to WHEN</c> and <c>hive undelete TYPE NAME</c>: restore objects or
/// whole namespaces to an earlier state.
/// </summary>
internal static class RollbackCommands
{
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would change" };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask" };
    private static readonly Argument<string[]> What = new("what")
    {
        Description = "TYPE NAME... or TYPE/NAME...; namespace/NAME means everything in the namespace",
        Arity = ArgumentArity.OneOrMore,
    };

    public static Command CreateRollback()
    {
        var to = new Option<string>("--to") { Description = $"The point in time to restore: {MomentText.Forms}", Required = true };
        var prune = new Option<bool>("--prune") { Description = "Also delete objects that were created in the namespace since then" };
        var command = new Command("rollback",
            "Restore objects, or a whole namespace, to an earlier state. Shows the changes, and asks before it makes them.\nThe data in volumes does not change") { What, to, CommandContext.Namespace, prune, DryRun, Yes };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            CommandContext past = PastCluster.Open(context, parsed.GetValue(to));
            ApiAnswer kept = await PastCluster.CheckAsync(past, cancellation);
            if (!kept.Ok) return CommandContext.Complain(kept, "the past");
            var steps = new List<RestoreStep>();
            foreach (ObjectKey key in await HistoryCommand.KeysAsync(context, parsed, parsed.GetValue(What) ?? [], cancellation))
            {
                RestoreStep step = await StepAsync(context, past, key, cancellation);
                if (step.Then is null)
                {
                    throw new UsageException(
                        $"{key} did not exist then; `hive history {key}` shows its versions{(step.Now is null ? "" : $", and `hive delete {key}` removes it")}");
                }
                steps.Add(step);
                if (IsNamespace(key)) steps.AddRange(await InsideAsync(context, past, key.Name, parsed.GetValue(prune), cancellation));
            }
            return await new Restoration(context, steps).RunAsync(parsed.GetValue(DryRun), parsed.GetValue(Yes), cancellation);
        }));
        return command;
    }

    public static Command CreateUndelete()
    {
        var command = new Command("undelete",
            "Restore deleted objects as they were before the deletion. A claim of the class local gets its data back")
            {
                What,
                CommandContext.Namespace,
                DryRun,
            };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var steps = new List<RestoreStep>();
            foreach (ObjectKey key in await HistoryCommand.KeysAsync(context, parsed, parsed.GetValue(What) ?? [], cancellation))
            {
                CommandContext past = PastCluster.Open(context, await LastRevisionAsync(context, key, cancellation));
                steps.Add(await StepAsync(context, past, key, cancellation));
                if (IsNamespace(key)) steps.AddRange(await InsideAsync(context, past, key.Name, prune: false, cancellation));
            }
            return await new Restoration(context, steps).RunAsync(parsed.GetValue(DryRun), yes: true, cancellation);
        }));
        return command;
    }

    /// <summary>The last revision before an object's deletion began.</summary>
    /// <exception cref="UsageException">It is not deleted, or its history is no longer kept.</exception>
    private static async Task<string> LastRevisionAsync(CommandContext context, ObjectKey key, CancellationToken cancellation)
    {
        ApiAnswer answer = await HistoryCommand.ReadAsync(context, key, cancellation);
        if (!answer.Ok || answer.Body is null) throw new UsageException($"the history of {key} cannot be read: {answer.Message}");
        JsonObject[] versions = [.. HistoryCommand.VersionsOf(answer.Body)];
        if (versions.Length > 0 && (bool?)versions[0]["deleted"] != true)
        {
            throw new UsageException((bool?)versions[0]["ending"] == true
                ? $"{key} is still being deleted; try again later"
                : $"{key} exists; `hive rollback {key} --to WHEN` restores an earlier state");
        }
        int whole = Array.FindIndex(versions, version => (bool?)version["deleted"] != true && (bool?)version["ending"] != true);
        if (whole < 0) whole = Array.FindIndex(versions, version => (bool?)version["deleted"] != true);
        if (whole < 0)
        {
            throw new UsageException(
                $"the history contains no {key}; it begins at revision {answer.Body["oldestRevision"]}{(answer.Body["oldestTime"] is { } time ? $" of {time}" : "")}");
        }
        // Use the revision just before the deletion, when dependent objects still existed.
        return $"{(long)versions[whole - 1]["revision"]! - 1}";
    }

    private static async Task<RestoreStep> StepAsync(
        CommandContext context, CommandContext past, ObjectKey key, CancellationToken cancellation)
    {
        var step = new RestoreStep(key, await ReadAsync(past, key, cancellation), await ReadAsync(context, key, cancellation));
        return IsEnding(step.Now) ? throw new UsageException($"{key} is still being deleted; try again later") : step;
    }

    private static bool IsEnding(JsonObject? now) => now?["metadata"]?["deletionTimestamp"] is not null;

    private static async Task<JsonObject?> ReadAsync(CommandContext context, ObjectKey key, CancellationToken cancellation)
    {
        ApiAnswer answer = await context.Client.GetAsync(key.Path, cancellation);
        return answer.Ok || answer.Code == 404
            ? answer.Ok ? answer.Body : null
            : throw new UsageException($"{key} cannot be read: {answer.Message}");
    }

    private static async Task<IReadOnlyList<RestoreStep>> InsideAsync(
        CommandContext context, CommandContext past, string @namespace, bool prune, CancellationToken cancellation)
    {
        IReadOnlyList<ApiResource> kinds = NamespaceContent.Kinds(await context.CatalogAsync(cancellation));
        var then = await NamespaceContent.ReadAsync(past, kinds, @namespace, cancellation);
        var now = await NamespaceContent.ReadAsync(context, kinds, @namespace, cancellation);
        var steps = new List<RestoreStep>();
        foreach (string path in then.Keys.Union(now.Keys).Order(StringComparer.Ordinal))
        {
            ObjectKey key = (then.TryGetValue(path, out var old) ? old : now[path]).Key;
            var step = new RestoreStep(key, old.Value, now.TryGetValue(path, out var present) ? present.Value : null);
            steps.Add(step with { LeftAlone = WhyLeftAlone(step, prune) });
        }
        return steps;
    }

    private static string? WhyLeftAlone(RestoreStep step, bool prune) => step switch
    {
        _ when IsEnding(step.Now) => "is being deleted now",
        { Then: null } when !prune => "was created later and is not changed; --prune deletes it",
        { Then: { } done, Now: null } when ObjectContent.IsDone(done) =>
            $"was complete; `hive undelete {step.Key}` creates it again, and then it runs again",
        _ => null,
    };

    private static bool IsNamespace(ObjectKey key) => key.Resource is { Group: "", Plural: "namespaces" };
}
