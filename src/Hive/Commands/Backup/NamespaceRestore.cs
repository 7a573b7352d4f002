using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Store;
using Hive.Terminal;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;
using Command = System.CommandLine.Command;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup restore namespace</c>: creates the missing objects of a namespace, with their data.</summary>
internal static class NamespaceRestore
{
    private static readonly Argument<string> Name = new("namespace") { Description = "Name of the namespace" };
    private static readonly Option<bool> Overwrite = new("--overwrite")
    {
        Description = "Give existing objects their saved content too. Claims keep their data",
    };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(new Command("namespace", "Restore the objects and volumes that a namespace lacks")
        {
            Name, RepositoryOptions.Backup, Overwrite,
        });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => RunAsync(parsed, context, cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        string space = parsed.GetRequiredValue(Name);
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        ChosenBackup backup = await ChosenBackup.ToRestoreAsync(
            restic, parsed.GetValue(RepositoryOptions.Backup), context.Settings.ReadAuthority(), ConsoleReporter.Instance, cancellation);
        var state = new SavedState((await backup.ReadStateAsync(cancellation)).Snapshot(), backup.Codec);
        RestoredClaim[] claims = backup.ClaimsOf(state, space);
        SavedObject[] saved = [.. ObjectsOf(space, state, claims).Select(json => new SavedObject(json))];
        Console.WriteLine($"Restoring the objects of {space}");
        IReadOnlyList<CopyResult> results = await ObjectCopier.CopyAsync(
            context.Client, saved, new CopyOptions { Overwrites = parsed.GetValue(Overwrite), Waiting = Console.WriteLine }, cancellation);
        foreach (CopyResult result in results)
        {
            if (Describe(result, backup) is { } text) Console.WriteLine(TerminalText.Escape($"{result.Object}: {text}"));
        }
        int Count(params CopyOutcome[] outcomes) => results.Count(result => outcomes.Contains(result.Outcome));
        Console.WriteLine(
            $"Objects: {Count(CopyOutcome.Copied)} restored, {Count(CopyOutcome.Present, CopyOutcome.Differs)} left as they are");
        await new VolumeRestore(context.Client, backup, cancellation).FillAsync(claims, space, _ => null, VolumeObjects.Patience);
        return Count(CopyOutcome.Failed, CopyOutcome.Waits) is > 0 and var missing
            ? throw new BackupException($"objects that were not restored: {missing}. Remove the cause, and run this command again")
            : 0;
    }

    /// <summary>Null if there is nothing to say.</summary>
    private static string? Describe(CopyResult result, ChosenBackup backup) => result switch
    {
        { Note.Length: > 0 } => result.Note,
        { Outcome: CopyOutcome.Differs } => "has other content now, which stays; --overwrite replaces it",
        { Outcome: CopyOutcome.Present, Object: { Type: "PersistentVolumeClaim" } claim }
            when backup.Manifest.Find(claim.Namespace, claim.Name) is not null =>
            "exists, and keeps any data that it has; `hive backup restore claim` can replace it",
        _ => null,
    };

    /// <summary>The store has a custom resource as the JSON of one of its versions.</summary>
    private static JsonObject Custom(RegistryKey key, KeyValue pair)
    {
        try
        {
            return HiveJson.ParseNode(pair.Value.Span) as JsonObject ?? throw new JsonException("it is no object");
        }
        catch (JsonException damaged)
        {
            throw new BackupException($"{key} cannot be read: {damaged.Message}");
        }
    }

    /// <summary>The namespace, its objects, and the volumes of its claims whose data is not in the backup.</summary>
    private static IEnumerable<JsonObject> ObjectsOf(string space, SavedState state, RestoredClaim[] claims)
    {
        yield return HiveJson.ToNode(state.Find<Namespace>("", space)
            ?? throw new UsageException($"this backup has no namespace {space}; --backup chooses another one from `hive backup list`"));
        foreach (KeyValue pair in state.Pairs(RegistryKeys.Root))
        {
            if (!RegistryKeys.TryParse(Encoding.UTF8.GetString(pair.Key.Span), out RegistryKey? parsed) || parsed is not { } key
                || key.Namespace != space)
            {
                continue;
            }
            if (!KindCatalog.BuiltIn.TryFindStored(key.Resource, out KindDefinition? kind))
            {
                yield return Custom(key, pair);
                continue;
            }
            HiveObject value = state.Read(kind, pair);
            if (value is ConfigMap && value.Metadata.Labels.ContainsKey(DeletedVolume.Label)) continue;
            if (value is PersistentVolumeClaim claim)
            {
                RestoredClaim restored = claims.First(one => one.Claim.Name == claim.Name);
                if (restored.Volume is { } volume) yield return HiveJson.ToNode(volume);
                value = restored.Claim;
            }
            yield return HiveJson.ToNode(value);
        }
    }
}
