using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Api.Settings;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Commands.Health;
using Hive.Context;
using Hive.Local;
using Hive.Objects;
using Hive.Platform;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup</c>: backups of state, keys and volumes in a restic repository. The queens make them.</summary>
internal static class BackupCommands
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(300), LongestIdle = TimeSpan.FromMinutes(2);

    public static Command Create() => new("backup", "Back up state, keys and volumes to a restic repository, and restore them")
    {
        Enable(),
        Now(),
        List(),
        new Command("restore", "Restore a claim, a namespace or the cluster from a backup")
        {
            ClaimRestore.Create(), NamespaceRestore.Create(), ClusterRestore.Create(),
        },
    };

    private static Command Enable()
    {
        var repository = new Argument<string>("repository")
        {
            Description = $"{RepositoryAddress.Forms}. S3 takes them from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        };
        Command command = RepositoryOptions.WithCredentials(
            new Command("enable", "Let the queens send backups to a repository, and wait for the first one") { repository });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            RepositoryAccess access = RepositoryOptions.Given(parsed, parsed.GetRequiredValue(repository), isForQueens: true);
            using EtcdClient store = EtcdClient.Connect(context.Settings);
            if (access.Address.Kind == RepositoryKind.Folder) CreateOnQueen(context, access.Address.Text);
            long credentials = await WriteSecretAsync(context.Client, access, cancellation);
            // Before the setting, so that the request and the schedule do not start one backup each.
            long request = await RequestAsync(store, cancellation);
            VolumeObjects.Demand(await context.Client.PatchAsync(SettingsEndpoint.Path,
                new JsonObject { [SettingTable.BackupRepository.Name] = access.Address.Text }, KubernetesClient.MergePatch, cancellation));
            Console.WriteLine($"Backups go to {access}. Keep the password away from the cluster: without it, nothing can be restored.");
            return await FollowAsync(
                store, status => status.Repository == access.Address.Text && status.Request >= request && status.Credentials >= credentials,
                cancellation);
        }));
        return command;
    }

    /// <summary>Creates only the last part of the path, so that a disk which is not mounted is noticed.</summary>
    private static void CreateOnQueen(CommandContext context, string folder)
    {
        bool isQueen = context.Settings.Queens.Any(queen =>
            System.Net.IPAddress.TryParse(new Uri(queen).IdnHost, out var address) && LocalEntry.IsOfThisMachine(address));
        if (!isQueen || Path.Exists(folder) || !Directory.Exists(Path.GetDirectoryName(folder.TrimEnd('/')))) return;
        PrivateFiles.CreateFolder(folder);
    }

    /// <summary>Returns the revision of the Secret.</summary>
    private static async Task<long> WriteSecretAsync(KubernetesClient client, RepositoryAccess access, CancellationToken cancellation)
    {
        var secret = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = RepositoryAccess.SecretName },
            ["stringData"] = new JsonObject(access.Credentials.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value))),
        };
        string secrets = VolumeObjects.PathOf<Secret>(RepositoryAccess.SecretNamespace);
        ApiAnswer answer = await client.CreateAsync(secrets, secret, cancellation);
        if (answer.Code == 409) answer = await client.ReplaceAsync($"{secrets}/{RepositoryAccess.SecretName}", secret, cancellation);
        VolumeObjects.Demand(answer);
        return long.Parse(answer.ResourceVersion, CultureInfo.InvariantCulture);
    }

    private static Command Now()
    {
        var command = new Command("now", "Make a backup now, and wait for it. It goes on if this command is interrupted");
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, async context =>
        {
            await RepositoryOptions.OfClusterAsync(context.Client, cancellation);
            using EtcdClient store = EtcdClient.Connect(context.Settings);
            long request = await RequestAsync(store, cancellation);
            return await FollowAsync(store, status => status.Request >= request, cancellation);
        }));
        return command;
    }

    private static async Task<long> RequestAsync(EtcdClient store, CancellationToken cancellation)
    {
        EtcdAnswer answer = await store.PutAsync(BackupStatus.RequestKey, [], cancellation);
        return answer.Error is null ? answer.Revision
            : throw new BackupException($"the queens cannot be asked for a backup: {answer.Error}");
    }

    /// <summary>Prints the steps of the queens until the wanted attempt has ended.</summary>
    private static async Task<int> FollowAsync(EtcdClient store, Func<BackupStatus, bool> isWanted, CancellationToken cancellation)
    {
        string? told = null;
        for (long busy = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(busy) < LongestIdle;)
        {
            BackupProgress? progress = await BackupProgress.ReadAsync(store, cancellation);
            if (progress is { Step: null, Status: { } status } && isWanted(status)) return Result(status);
            if (progress?.Step is { } step)
            {
                if (step != told) Console.WriteLine(told = step);
                busy = TimeProvider.System.GetTimestamp();
            }
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
        throw new BackupException("no queen has taken up the backup; check with `hive status` that they run, and have this release");
    }

    private static int Result(BackupStatus status)
    {
        bool isGood = status.Good == status.Tried;
        if (isGood) Console.WriteLine($"The backup {status.Id} is complete and checked.");
        string outcome = isGood ? "old backups were not deleted" : status.Written == status.Tried
            ? "the backup is stored, but is not good"
            : "the backup has failed";
        return status.Problem is null ? 0 : throw new BackupException($"{outcome}: {status.Problem}");
    }

    private static Command List()
    {
        var form = new Option<string>("--output", "-o") { Description = "json or yaml", DefaultValueFactory = _ => "table" };
        var id = new Argument<string?>("backup") { Description = "Show the volumes of this backup", Arity = ArgumentArity.ZeroOrOne };
        Command command = RepositoryOptions.WithRepository(new Command("list", "Show the backups in a repository") { id, form });
        command.SetAction((parsed, cancellation) =>
        {
            async Task<int> PrintAsync(Restic opened)
            {
                using Restic restic = opened;
                OutputForm chosen = Output.ParseForm(parsed.GetValue(form) ?? "table");
                var repository = new BackupRepository(restic);
                if (parsed.GetValue(id) is null) PrintBackups(await repository.ListAsync(cancellation), chosen);
                else PrintVolumes((await ChosenBackup.OpenAsync(
                    repository, parsed.GetValue(id), null, ConsoleReporter.Instance, cancellation)).Manifest, chosen);
                return 0;
            }
            return parsed.GetValue(RepositoryOptions.Repository) is { } given
                ? ErrorEdge.RunAsync(
                    () => PrintAsync(RepositoryOptions.Open(RepositoryOptions.Given(parsed, given, isForQueens: false))), cancellation)
                : CommandContext.RunAsync(parsed,
                    async context => await PrintAsync(await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation)));
        });
        return command;
    }

    private static void PrintBackups(BackupCatalog catalog, OutputForm form) => Print(form, "backups", [],
        catalog.Backups.Select(backup => new JsonObject
        {
            ["id"] = backup.Id,
            ["cluster"] = backup.Cluster,
            ["number"] = backup.Number,
            ["time"] = BackupTime.Text(backup.Time),
            ["volumes"] = backup.Volumes,
            ["complete"] = backup.IsComplete,
        }));

    private static void PrintVolumes(BackupManifest manifest, OutputForm form)
    {
        Print(form, "volumes", new JsonObject { ["problems"] = new JsonArray([.. manifest.Problems.Select(text => (JsonNode)text)]) },
            manifest.Volumes.Select(copy => new JsonObject
            {
                ["namespace"] = copy.Namespace,
                ["claim"] = copy.Claim,
                ["node"] = copy.Node,
                ["time"] = BackupTime.Text(copy.Time),
                ["bytes"] = copy.Bytes,
                ["part"] = copy.Part,
            }));
        foreach (string problem in manifest.Problems) Console.Error.WriteLine(TerminalText.Escape($"Warning: {problem}"));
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
