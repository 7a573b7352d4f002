using System.CommandLine;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Context;
using Hive.Objects;
using Hive.Terminal;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup restore namespace</c>: creates the missing objects of a namespace, with their data.</summary>
internal static class NamespaceRestore
{
    private static readonly Argument<string> Name = new("namespace") { Description = "Name of the namespace" };
    private static readonly Option<bool> Overwrite = new("--overwrite")
    {
        Description = "Give existing objects their saved content too. Claims keep their data",
    };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would change" };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Restore roles and bindings without asking" };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(new("namespace", "Restore the objects and volumes that a namespace lacks")
        {
            Name, RepositoryOptions.Backup, Overwrite, DryRun, Yes,
        });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => RunAsync(parsed, context, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        string space = parsed.GetRequiredValue(Name);
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        ChosenBackup backup = await ChosenBackup.ToRestoreAsync(
            restic, parsed.GetValue(RepositoryOptions.Backup), context.Settings.ReadOwnAuthority(), ConsoleReporter.Instance, cancellation);
        var state = new SavedState((await backup.ReadStateAsync(cancellation)).Snapshot(), backup.Codec);
        RestoredClaim[] claims = backup.ClaimsOf(state, space);
        SavedObject[] saved = [.. SavedNamespace.ObjectsOf(space, state, claims).Select(json => new SavedObject(json))];
        var choices = new CopyChoices { Overwrites = parsed.GetValue(Overwrite) };
        CopyPlan plan = await PlanCheck.PlanAsync(context.Client, saved, null, choices, cancellation);
        Console.WriteLine($"Restoring the objects of {space}");
        PlanPreview.Write(Console.Out, plan);
        TellClaims(plan, claims);
        if (parsed.GetValue(DryRun))
        {
            Console.WriteLine($"Objects: {plan.Changes.Count()} would be restored. Nothing was changed.");
            return plan.Steps.Any(step => step.Action == CopyAction.Refuse) ? CommandContext.Failed : 0;
        }
        if (!parsed.GetValue(Yes)) plan = PlanPreview.AskForRights(plan);
        IReadOnlyList<CopyResult> results =
            await ObjectCopier.RunAsync(context.Client, plan, new CopyOptions { Waiting = Console.WriteLine }, cancellation);
        foreach (CopyResult result in results.Where(result => result is { Note.Length: > 0, Outcome: not CopyOutcome.Derived }))
        {
            Console.WriteLine($"{result.Object}: {result.Note}");
        }
        int Count(params CopyOutcome[] outcomes) => results.Count(result => outcomes.Contains(result.Outcome));
        Console.WriteLine(
            $"Objects: {Count(CopyOutcome.Copied)} restored, {Count(CopyOutcome.Present, CopyOutcome.Differs)} left as they are");
        await new VolumeRestore(context.Client, backup, cancellation).FillAsync(claims, space, _ => null, VolumeObjects.Patience);
        return Count(CopyOutcome.Failed, CopyOutcome.Waits) is > 0 and var missing
            ? throw new BackupException($"objects that were not restored: {missing}. Remove the cause, and run this command again")
            : 0;
    }

    /// <summary>Names beforehand each claim that will not get its data from the backup.</summary>
    private static void TellClaims(CopyPlan plan, RestoredClaim[] claims)
    {
        var named = claims.ToDictionary(one => one.Claim.Name, StringComparer.Ordinal);
        foreach (CopyStep step in plan.Steps.Where(step => step.Object.IsClaim))
        {
            RestoredClaim claim = named[step.Object.Name];
            bool isFilled = step.Action == CopyAction.Keep && step.Present!.Annotation(LocalStorage.AwaitingData) is null;
            if (isFilled && claim.Copy is not null)
            {
                Console.WriteLine($"{step.Object}: exists, and keeps any data that it has; `hive backup restore claim` can replace it");
            }
            if (step.Action == CopyAction.Create && claim.Entry.IsProblem)
            {
                Console.WriteLine($"! {step.Object.Title}: gets no data, so its pods will wait: {claim.Entry.Reason}");
            }
        }
    }
}
