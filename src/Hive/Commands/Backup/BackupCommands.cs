using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects;
using Hive.Operations;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup</c>: backups of state, keys and volumes in a restic repository. The queens make them.</summary>
internal static class BackupCommands
{
    public static Command Create() => new("backup", "Back up state, keys and volumes to a restic repository, and restore them")
    {
        EnableCommand.Create(),
        Now(),
        Cancel(),
        List(),
        KeepCommands.Keep(),
        KeepCommands.Release(),
        VerifyCommand.Create(),
        new Command("restore", "Restore a claim, a namespace, the volumes of a node or the cluster from a backup")
        {
            ClaimRestore.Create(), NamespaceRestoreCommand.Create(), NodeRestoreCommand.Create(), ClusterRestore.Create(),
        },
    };

    private static Command Now()
    {
        var command = new Command("now", "Make a backup now, and wait for it. It goes on if this command is interrupted");
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            await RepositoryOptions.OfClusterAsync(context.Client, cancellation);
            using EtcdClient store = EtcdClient.Connect(context.Settings);
            var queens = new BackupFollower(store, cancellation);
            long request = await queens.PutAsync(BackupStatus.RequestKey, []);
            return await queens.ResultAsync(status => status.Request >= request);
        }));
        return command;
    }

    private static Command Cancel()
    {
        var space = new Argument<string?>("namespace")
        {
            Description = "Give up only the remaining volumes of this namespace. The other volumes and the state are stored",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("cancel", "End the running backup, or its work on one namespace") { space };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            string? name = parsed.GetValue(space) ?? parsed.GetValue(CommandContext.Namespace);
            if (name is "") throw new UsageException("the name of the namespace is empty");
            if (name is not null) await new VolumeObjects(context.Client, cancellation).GetAsync<Namespace>("", name);
            using EtcdClient store = EtcdClient.Connect(context.Settings);
            BackupRecords running = await BackupRecords.ReadAsync(store, null, cancellation)
                ?? throw new BackupException("the store cannot be read; use an administrator's --profile, and check `hive status`");
            if (running.Step is null) throw new BackupException("no backup is running");
            var queens = new BackupFollower(store, cancellation);
            await queens.PutAsync(BackupStatus.CancelKey(name ?? ""), []);
            if (name is null) await queens.UntilAsync(now => now.Step is null || now.Status.Tried != running.Status.Tried);
            Console.WriteLine(name is null ? "The backup has ended." : $"The backup goes on without the remaining volumes of {name}.");
            return 0;
        }));
        return command;
    }

    private static Command List()
    {
        var form = new Option<string>("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };
        var id = new Argument<string?>("backup") { Description = "Show the volumes of this backup", Arity = ArgumentArity.ZeroOrOne };
        Command command = RepositoryOptions.WithRepository(new Command("list", "Show the backups in a repository") { id, form });
        command.SetAction((parsed, cancellation) =>
        {
            async Task<int> PrintAsync(Restic opened, ClientProfile? cluster = null)
            {
                using Restic restic = opened;
                OutputForm chosen = Output.ParseForm(parsed.GetValue(form) ?? "table");
                var repository = new BackupRepository(restic);
                if (parsed.GetValue(id) is null) await ListAsync(repository, cluster, chosen, cancellation);
                else PrintVolumes((await ChosenBackup.OpenAsync(
                    repository, parsed.GetValue(id), null, ConsoleReporter.Instance, cancellation)).Manifest, chosen);
                return 0;
            }
            return parsed.GetValue(RepositoryOptions.Repository) is { } given
                ? ErrorEdge.RunAsync(
                    () => PrintAsync(RepositoryOptions.Open(RepositoryOptions.Given(parsed, given, isForQueens: false))), cancellation)
                : CommandContext.RunAsync(parsed, async context =>
                    await PrintAsync(await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation), context.Settings));
        });
        return command;
    }

    private static async Task ListAsync(
        BackupRepository repository, ClientProfile? cluster, OutputForm form, CancellationToken cancellation)
    {
        BackupCatalog catalog = await repository.ListAsync(cancellation);
        using EtcdClient? store = cluster is { Etcd.Count: > 0 } ? EtcdClient.Connect(cluster) : null;
        BackupRecords? records = store is null ? null : await BackupRecords.ReadAsync(store, repository.Address.Text, cancellation);
        string? damage = records?.Damage?.Problem ?? catalog.Damage;
        HashSet<string> held = records?.Gone.HeldBackups() ?? [];
        string TroubleOf(BackupPart backup) => catalog.LacksParts(backup) ? "copy-missing"
            : damage is not null ? "check-failed"
            : records?.Verification.Failed == backup.Id ? "verify-failed" : "none";
        string KeptOf(BackupPart backup) => catalog.IsKept(backup) ? "by-owner" : held.Contains(backup.Id) ? "last-copy" : "no";

        PrintBackups(catalog, form, TroubleOf, KeptOf);
        if (damage is not null) ConsoleReporter.Instance.Warn($"{RepositoryDamage.Describe(damage)}; {RepositoryDamage.Advice}");
    }

    private static void PrintBackups(
        BackupCatalog catalog, OutputForm form, Func<BackupPart, string> troubleOf, Func<BackupPart, string> keptOf) =>
        Print(form, "backups", [], catalog.Backups.Select(backup => new JsonObject
        {
            ["id"] = backup.Id,
            ["cluster"] = backup.Cluster,
            ["number"] = backup.Number,
            ["time"] = BackupTime.Text(backup.Time),
            ["volumes"] = backup.Volumes,
            ["complete"] = backup.IsComplete,
            ["trouble"] = troubleOf(backup),
            ["kept"] = keptOf(backup),
        }));

    private static void PrintVolumes(BackupManifest manifest, OutputForm form)
    {
        var document = new JsonObject
        {
            ["problems"] = new JsonArray([.. manifest.Problems.Select(text => (JsonNode)text)]),
            ["images"] = JsonSerializer.SerializeToNode(manifest.Images, BackupJson.Default.IReadOnlyListImageCopy!),
            ["claims"] = JsonSerializer.SerializeToNode(manifest.Claims, BackupJson.Default.IReadOnlyListClaimEntry!),
        };
        Print(form, "volumes", document,
            manifest.Volumes.Select(copy => new JsonObject
            {
                ["namespace"] = copy.Namespace,
                ["claim"] = copy.Claim,
                ["node"] = copy.Node,
                ["time"] = BackupTime.Text(copy.Time),
                ["bytes"] = copy.Bytes,
                ["part"] = copy.Part,
            }));
        foreach (ClaimEntry entry in manifest.Claims ?? [])
        {
            if (entry is { Outcome: not ClaimOutcome.Copied, IsProblem: false }) Console.Error.WriteLine($"{entry}");
        }
        foreach (string remark in manifest.Remarks ?? []) Console.Error.WriteLine(TerminalText.Line(remark));
        foreach (string problem in manifest.Problems) Console.Error.WriteLine($"Warning: {problem}");
    }

    /// <param name="document">Gets the rows under <paramref name="name"/>, for the forms that programs read.</param>
    private static void Print(OutputForm form, string name, JsonObject document, IEnumerable<JsonObject> items)
    {
        JsonObject[] rows = [.. items];
        document[name] = new JsonArray([.. rows]);
        if (Output.TryWrite(form, document)) return;
        if (rows.Length == 0) Console.Error.WriteLine($"No {name} found.");
        else
        {
            Output.Columns(Console.Out, [.. rows[0].Select(cell => cell.Key.ToUpperInvariant())],
                [.. rows.Select(row => (IReadOnlyList<string>)[.. row.Select(cell => TerminalText.Escape($"{cell.Value}"))])]);
        }
    }
}
