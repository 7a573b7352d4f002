using System.CommandLine;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Commands.Operations;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup restore namespace</c>: creates the missing objects of a namespace, with their data.</summary>
internal static class NamespaceRestoreCommand
{
    private static readonly Argument<string> Name = new("namespace") { Description = "Name of the namespace" };
    private static readonly Option<bool> Overwrite = new("--overwrite")
    {
        Description = "Give existing objects their saved content too. Claims keep their data",
    };
    private static readonly Option<string?> As = new("--as")
    {
        Description = "Restore it as a new namespace with this name, which takes no host or address from the original",
    };
    private static readonly Option<bool> Isolate = new("--isolate")
    {
        Description = "With --as: a network policy lets the pods of the copy call only each other, DNS and their own node",
    };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would change" };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Restore roles and bindings without asking" };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(new("namespace", "Restore the objects and volumes that a namespace lacks")
        {
            Name, RepositoryOptions.Backup, As, Isolate, Overwrite, DryRun, Yes,
        });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => RunAsync(parsed, context, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        string space = parsed.GetRequiredValue(Name);
        string target = parsed.GetValue(As) ?? space;
        if (target == space && parsed.GetValue(Isolate)) throw new UsageException("--isolate needs --as with another name");
        bool isolates = false;
        if (target != space)
        {
            Namespace? earlierCopy = await FindTargetAsync(new VolumeObjects(context.Client, cancellation), space, target);
            isolates = ChooseIsolation(parsed, target, earlierCopy);
        }
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        ChosenBackup backup = await ChosenBackup.ToRestoreAsync(
            restic, parsed.GetValue(RepositoryOptions.Backup), context.Settings.ReadOwnAuthority(), ConsoleReporter.Instance, cancellation);
        var state = new SavedState((await backup.ReadStateAsync(cancellation)).Snapshot(), backup.Codec);
        RestoredClaim[] claims = backup.ClaimsOf(state, space);
        SavedObject[] saved = [.. SavedNamespace.ObjectsOf(space, state, claims).Select(json => new SavedObject(json))];
        var renamed = new RenamedNamespace(space, target);
        if (target != space) (saved, claims) = (renamed.Rename(saved), renamed.Rename(claims));
        if (isolates) saved = CopyIsolation.Apply(saved, target, renamed.Notes);
        saved = [.. saved, .. await NeededDefinitions.FindMissingAsync(context.Client, state, saved, cancellation)];
        LatestRights? rights = await LatestRights.FindAsync(context.Client, space, cancellation);
        LatestRights? ofCopy = target == space ? null : await LatestRights.FindAsync(context.Client, target, cancellation);
        KeepConfinement(saved, [rights, ofCopy]);
        var choices = new CopyChoices { Overwrites = parsed.GetValue(Overwrite) };
        CopyPlan plan = await PlanCheck.PlanAsync(context.Client, saved, null, choices, cancellation);
        Console.WriteLine($"Restoring the objects of {space}{(target == space ? "" : $" as {target}")}");
        PlanPreview.Write(Console.Out, plan);
        renamed.Notes.ForEach(backup.Reporter.Say);
        TellClaims(plan, claims);
        var images = new ImageRestore(context.Client, backup, cancellation) { Only = ClusterImage.NamedIn(state, space) };
        images.WarnOfUnsaved(state);
        if (parsed.GetValue(DryRun))
        {
            Console.WriteLine($"Objects: {plan.Changes.Count()} would be restored. Nothing was changed.");
            return plan.Steps.Any(step => step.Action == CopyAction.Refuse) ? CommandContext.Failed : 0;
        }
        bool wasDeleted = target == space && plan.Changes.Any(step => step is { Object.Type: "Namespace", Present: null });
        if (wasDeleted) await AgreeToLostRightsAsync(plan, rights, cancellation);
        if (!parsed.GetValue(Yes)) plan = PlanPreview.AskForRights(plan);

        PlannedClaim[] planned = [.. claims.Select(one => new PlannedClaim(ObjectText.Write(one.Claim), one.Entry, one.Copy is not null))];
        var workflow = new NamespaceRestore(backup.Id, backup.IsNamed, space, target, [.. images.Only.OfType<string>()], planned);
        var steps = new BackupSteps(context.Client, backup);
        return await new OperationFollower(context.Client, cancellation) { Plan = plan, Backups = steps }.RunAsync(workflow);
    }

    private static void KeepConfinement(SavedObject[] saved, LatestRights?[] sources)
    {
        SavedObject space = saved.Single(item => item.Type == "Namespace");
        foreach (LatestRights rights in sources.OfType<LatestRights>())
        {
            bool hasChanged = rights.KeepConfinement(space);
            if (hasChanged) Console.WriteLine($"! {space.Title}: stays confined, although it was not at the time of the backup");
        }
    }

    /// <summary>The roles that went with a deleted namespace need no consent. Those that were taken away before do.</summary>
    private static async Task AgreeToLostRightsAsync(CopyPlan plan, LatestRights? rights, CancellationToken cancellation)
    {
        SavedObject[] grants = [.. plan.Grants.Select(step => step.Object)];
        if (rights is null && grants.Length > 0)
        {
            Console.WriteLine("! the history lacks this namespace, so its rights are those of the backup; check that they still hold");
        }
        foreach (SavedObject grant in grants)
        {
            bool wasInForce = rights is null || await rights.IncludeAsync(grant, cancellation);
            if (wasInForce) plan.Choices.Named.Add(grant.Key);
        }
    }

    /// <summary>An earlier copy stays as it is. Its pods may have run already, and its policies may have egress rules.</summary>
    private static bool ChooseIsolation(ParseResult parsed, string target, Namespace? earlierCopy)
    {
        if (earlierCopy?.Metadata.Annotations.Get(CopyIsolation.Annotation) == "true") return true;
        if (parsed.GetValue(Isolate) && earlierCopy is not null)
        {
            throw new UsageException($"{target} exists, and is not isolated; delete it, or choose a new name. Nothing was changed");
        }
        if (parsed.GetValue(Isolate)) return true;

        string risk = $"{target} has the Secrets of the original, and can call its databases and outside servers";
        bool canAsk = earlierCopy is null && !Console.IsInputRedirected && !parsed.GetValue(Yes) && !parsed.GetValue(DryRun);
        if (canAsk) return Confirmation.Ask($"The copy {risk}. Isolate it?", "the copy is not isolated");
        ConsoleReporter.Instance.Warn($"the copy {risk}. --isolate prevents that for a new copy");
        return false;
    }

    /// <summary>Returns an earlier copy, or null. The users of another namespace must not get the Secrets and the data by a slip.</summary>
    private static async Task<Namespace?> FindTargetAsync(VolumeObjects objects, string space, string target)
    {
        if (Names.Label(target) is { } problem) throw new UsageException($"--as needs the name of a namespace: {problem}");
        Namespace? present = await objects.FindAsync<Namespace>("", target);
        if (present is null || present.Metadata.Annotations.Get(RenamedNamespace.Annotation) == space) return present;
        throw new UsageException($"the namespace {target} exists, and is no copy of {space}; choose a new name. Nothing was changed");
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
