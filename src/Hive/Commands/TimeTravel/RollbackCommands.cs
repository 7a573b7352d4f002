using System.CommandLine;
using Hive.Client.Kubernetes;
using Hive.Commands.Waiting;
using Hive.Configuration;
using Hive.Context;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Timeline;
using Hive.Transfer.Copying;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// <c>hive rollback TYPE/NAME --to WHEN</c> and <c>hive undelete TYPE NAME</c>: restore objects or
/// whole namespaces to an earlier state.
/// </summary>
internal static class RollbackCommands
{
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would change" };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask" };
    private static readonly Option<bool> NewVolumes = new("--new-volumes")
    {
        Description = "Go on if the former volume of a deleted claim is gone. The claim then gets an empty one",
    };
    private static readonly Option<bool> WithData = new("--with-data")
    {
        Description = "Also take the files of the namespace's claims of the class standby back",
    };
    private static readonly Option<string[]> Claims = new("--claim")
    {
        Description = "With --with-data: only this claim, and those that share a pod with it. Can be repeated",
    };
    private static readonly Argument<string[]> What = new("what")
    {
        Description = "TYPE NAME... or TYPE/NAME...; namespace/NAME means everything in the namespace",
        Arity = ArgumentArity.OneOrMore,
    };
    private static readonly Argument<string[]> WhatOrNothing = new("what") { Description = What.Description };
    private static readonly Option<string?> To = new("--to")
    {
        Description = $"The point in time to restore: {MomentText.Forms}. Default: before the object's last change other than scaling",
    };
    private static readonly Option<long?> Change = new("--change")
    {
        Description = "Take back the writes of one command, and restart its readers. Some new objects, such as claims and Secrets, stay. "
            + "Give the revision of any of its writes",
    };
    private static readonly Option<bool> Prune = new("--prune")
    {
        Description = "Also delete objects that were created in the namespace since then, except claims",
    };
    private static readonly Option<bool> PruneClaims = new("--prune-claims")
    {
        Description = "Also delete claims that were created in the namespace since then, with their volumes",
    };
    private static readonly Option<bool> Alone = new("--without-content")
    {
        Description = "Of a namespace, restore only its own labels and annotations",
    };

    public static Command CreateRollback()
    {
        var command = new Command("rollback",
            "Restore objects, or a whole namespace, to an earlier state. Shows the changes, and asks before it replaces or deletes.\n"
            + "The files in volumes go back only with --with-data")
        {
            WhatOrNothing, To, Change, CommandContext.Namespace, Prune, PruneClaims, Alone, WithData, Claims, NewVolumes, DryRun, Yes,
        };
        WaitOptions.AddTo(command);
        command.Validators.Add(result =>
        {
            bool namesObjects = result.GetResult(WhatOrNothing)?.Tokens.Count > 0;
            if (!namesObjects && result.GetResult(Change) is null) result.AddError("name the objects as TYPE/NAME, or give --change");
        });
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => RollBackAsync(context, parsed, cancellation)));
        return command;
    }

    private static async Task<int> RollBackAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        var wait = WaitOptions.Of(parsed, parsed.GetValue(DryRun));
        string[] claims = parsed.GetValue(Claims) ?? [];
        if (claims.Length > 0 && !parsed.GetValue(WithData)) throw new UsageException("--claim needs --with-data");
        CommandContext? past = parsed.GetValue(To) is { } when ? PastCluster.Open(context, when) : null;
        ApiAnswer? kept = past is null ? null : await PastCluster.CheckAsync(past, cancellation);
        if (kept is { Ok: false }) return CommandContext.Complain(kept, "the past");

        Pruning pruning = (parsed.GetValue(Prune) ? Pruning.Objects : 0) | (parsed.GetValue(PruneClaims) ? Pruning.Claims : 0);
        var source = new UndoSource(context, pruning, cancellation) { WithContent = !parsed.GetValue(Alone) };
        ChangeRollback? change = await ReadChangeAsync(context, parsed, cancellation);
        List<RollbackTarget> targets = change is null
            ? await AddNamedAsync(context, parsed, source, past, cancellation)
            : await change.AddToAsync(source);
        CopyPlan plan = await source.PlanAsync();
        var notes = new InputNotes(context, plan, cancellation);
        foreach (RollbackTarget target in targets) await notes.PrintAsync(target);

        var dialog = new UndoDialog(parsed.GetValue(DryRun), parsed.GetValue(Yes), parsed.GetValue(NewVolumes))
        {
            Restarts = change?.Restarts ?? [],
        };
        bool hasMoment = past is not null || change is not null;
        int code = parsed.GetValue(WithData)
            ? await new DataUndo(context, claims, hasMoment, cancellation).RunAsync(dialog, plan, targets)
            : await dialog.RunAsync(context, plan, change?.Title ?? TitleOf("roll back", targets.Select(one => one.Key)), cancellation);
        if (code == 0 && change is not null) code = ChangeRollback.ReportNewerClaims(plan);
        List<WaitTarget> awaited = [.. TargetsOf(plan)];
        if (code == 0) awaited.AddRange(change?.RestartedWorkloads ?? await notes.PrintReadersAsync());
        return await RolloutWait.FinishAsync(context, code, awaited, wait, cancellation);
    }

    private static string TitleOf(string verb, IEnumerable<ObjectKey> keys) =>
        $"{verb} {string.Join(", ", keys.Select(key => key.Resource.Namespaced ? $"{key.Namespace}/{key}" : $"{key}"))}";

    private static async Task<ChangeRollback?> ReadChangeAsync(CommandContext context, ParseResult parsed, CancellationToken cancellation)
    {
        if (parsed.GetValue(Change) is not { } revision) return null;
        bool choosesObjects = parsed.GetValue(WhatOrNothing) is [_, ..] || parsed.GetValue(To) is not null
            || parsed.GetValue(Prune) || parsed.GetValue(PruneClaims) || parsed.GetValue(Alone);
        if (choosesObjects) throw new UsageException("--change chooses the objects and the moment; leave out names, --to and pruning");
        return await ChangeRollback.ReadAsync(context, revision, cancellation);
    }

    /// <param name="past">Null if each object goes back by one version.</param>
    private static async Task<List<RollbackTarget>> AddNamedAsync(
        CommandContext context, ParseResult parsed, UndoSource source, CommandContext? past, CancellationToken cancellation)
    {
        IReadOnlyList<ObjectKey> keys = await HistoryCommand.KeysAsync(context, parsed, parsed.GetValue(WhatOrNothing) ?? [], cancellation);
        bool prunes = parsed.GetValue(Prune) || parsed.GetValue(PruneClaims);
        if (prunes && parsed.GetValue(Alone)) throw new UsageException("--without-content leaves nothing to prune");
        if (prunes && !keys.Any(key => key.IsNamespace))
        {
            await Console.Error.WriteLineAsync("Warning: nothing is pruned, because no namespace/NAME is given");
        }
        var targets = new List<RollbackTarget>();
        foreach (ObjectKey key in keys)
        {
            RollbackTarget target = past is null
                ? await RollbackTarget.FindPreviousAsync(context, key, cancellation)
                : await RollbackTarget.FindAsync(context, key, parsed.GetValue(To)!, past, cancellation);
            await source.AddAsync(key, target.Past);
            if (target.Parts is { } parts) await source.AddPartsAsync(key.Namespace, parts, target.Past);
            targets.Add(target);
        }
        return targets;
    }

    /// <summary>The objects that the plan restores or finds as they were. Their pods are judged with them.</summary>
    private static IEnumerable<WaitTarget> TargetsOf(CopyPlan plan) => plan.Steps
        .Where(step => step.Saved is not null && (step.Action == CopyAction.Keep || plan.Changes.Contains(step)))
        .Where(step => step.Object.Json["metadata"]?["ownerReferences"] is null || step.Object.Type is not ("Pod" or "ReplicaSet.apps"))
        .Select(step => WaitTarget.Of(step.Object.Json));

    public static Command CreateUndelete()
    {
        var command = new Command("undelete", "Restore deleted objects as they were before the deletion. A claim gets its former volume")
        {
            What,
            CommandContext.Namespace,
            NewVolumes,
            DryRun,
            Yes,
        };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            var source = new UndoSource(context, Pruning.None, cancellation);
            IReadOnlyList<ObjectKey> keys = await HistoryCommand.KeysAsync(context, parsed, parsed.GetValue(What) ?? [], cancellation);
            foreach (ObjectKey key in keys)
            {
                CommandContext past = PastCluster.Open(context, await LastRevisionAsync(context, key, cancellation));
                await source.AddAsync(key, past);
            }
            // The rights were in force until this very deletion, so a script gives its consent by naming it.
            bool yes = parsed.GetValue(Yes) || Console.IsInputRedirected;
            var dialog = new UndoDialog(parsed.GetValue(DryRun), yes, parsed.GetValue(NewVolumes));
            return await dialog.RunAsync(context, await source.PlanAsync(), TitleOf("undelete", keys), cancellation);
        }));
        return command;
    }

    /// <summary>The last revision before an object's deletion began.</summary>
    /// <exception cref="UsageException">It is not deleted, or its history is no longer kept.</exception>
    private static async Task<string> LastRevisionAsync(CommandContext context, ObjectKey key, CancellationToken cancellation)
    {
        ApiAnswer answer = await HistoryCommand.ReadAsync(context, key, cancellation);
        if (!answer.Ok || answer.Body is null) throw new UsageException($"the history of {key} cannot be read: {answer.Message}");
        var history = VersionList.Read(answer.Body);
        if (history.Versions is [{ Deleted: false } newest, ..])
        {
            throw new UsageException(newest.Ending
                ? $"{key} is still being deleted; try again later"
                : history.Versions.FirstOrDefault(version => version.Deleted) is { } deletion
                ? $"{key} exists again; {WayToDeleted(key, deletion)}"
                : $"{key} exists; {ShellCommand.Cite($"hive rollback {key.Words} --to WHEN")} restores an earlier state");
        }
        if (history.RevisionBeforeDeletion() is not { } revision)
        {
            string time = history.OldestTime is { } oldest ? $" of {oldest.UtcDateTime:yyyy-MM-ddTHH:mm:ss.fffZ}" : "";
            throw new UsageException($"the history contains no {key}; it begins at revision {history.OldestRevision}{time}");
        }
        return $"{revision}";
    }

    /// <summary>A rollback leaves a newer claim as it is, because it has other data.</summary>
    private static string WayToDeleted(ObjectKey key, ObjectVersion deletion) =>
        key.Resource is { Group: "", Kind: "PersistentVolumeClaim" }
        ? $"{ShellCommand.Cite($"hive volume restore {key.Name} -n {key.Namespace} --as NAME")} brings the deleted data back beside it"
        : $"{ShellCommand.Cite($"hive rollback {key.Words} --to {deletion.Revision - 1}")} gives it the deleted content";
}
