using System.CommandLine;
using System.Text.Json;
using Hive.Backups;
using Hive.Backups.Restores;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;
using Hive.Terminal;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup verify</c>: a trial restore that changes no object and no volume.</summary>
internal static class VerifyCommand
{
    private static readonly Argument<string?> Id = new("backup")
    {
        Description = "Id of the backup (default: the newest one)",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string?> Scratch = new("--scratch")
    {
        Description = "A folder with room for the largest volume (default: the variable TMPDIR, or /var/tmp)",
    };
    private static readonly Option<string> Form =
        new("--output", "-o") { Description = "table, json or yaml", DefaultValueFactory = _ => "table" };

    public static Command Create()
    {
        Command command = RepositoryOptions.WithRepository(
            new Command("verify", "Restore a backup to a scratch folder, compare it, and delete that again") { Id, Scratch, Form });
        command.SetAction((parsed, cancellation) => parsed.GetValue(RepositoryOptions.Repository) is { } given
            ? ErrorEdge.RunAsync(
                () => RunAsync(parsed, RepositoryOptions.Given(parsed, given, isForQueens: false), null, cancellation), cancellation)
            : CommandContext.RunAsync(parsed, async context =>
                await RunAsync(parsed, await RepositoryOptions.AccessAsync(parsed, context.Client, cancellation), context, cancellation)));
        return command;
    }

    /// <param name="cluster">The cluster whose repository it is. Without one, nothing is recorded.</param>
    private static async Task<int> RunAsync(
        ParseResult parsed, RepositoryAccess access, CommandContext? cluster, CancellationToken cancellation)
    {
        OutputForm form = Output.ParseForm(parsed.GetRequiredValue(Form));
        TextWriter lines = form is OutputForm.Json or OutputForm.Yaml ? Console.Error : Console.Out;
        // Both the private folder of this command and the temporary files of restic go there.
        Environment.SetEnvironmentVariable("TMPDIR", ScratchOf(parsed));
        using Restic restic = RepositoryOptions.Open(access);
        using EtcdClient? store = cluster is { Settings.Etcd.Count: > 0 } ? EtcdClient.Connect(cluster.Settings) : null;
        var repository = new BackupRepository(restic);
        ChosenBackup backup;
        try
        {
            backup = await ChosenBackup.OpenAsync(
                repository, parsed.GetValue(Id), cluster?.Settings.ReadOwnAuthority(), ConsoleReporter.Instance, cancellation);
        }
        catch (BackupException unreadable) when (unreadable.IsOfData && store is not null)
        {
            await RecordDamageAsync(store, repository, unreadable.Message, cancellation);
            throw;
        }
        await lines.WriteLineAsync($"Verifying the backup {backup.Id} of {BackupTime.Text(backup.Manifest.Time.Wall)}");
        TrialReport report = await new BackupTrial(backup, line => lines.WriteLine(TerminalText.Escape(line)), cancellation).RunAsync();
        foreach (string lack in report.Lacks) ConsoleReporter.Instance.Warn(lack);
        Output.TryWrite(form, JsonSerializer.SerializeToNode(report, RecordJson.Default.TrialReport)!);

        if (store is not null && report.Damage is { } damage) await RecordDamageAsync(store, repository, damage, cancellation);
        // The verdict on an older backup says nothing about the newest one.
        if (store is not null && parsed.GetValue(Id) is null) await RecordAsync(store, backup, report, cancellation);
        if (!report.Passed)
        {
            string failed = BackupStatus.Summary([.. report.Parts.Where(part => !part.Passed).Select(part => part.Name)]);
            throw new BackupException($"these parts of the backup {backup.Id} have failed: {failed}"
                + (report.Damage is null ? "" : $". If the repository is damaged, {RepositoryDamage.Advice}"));
        }
        await lines.WriteLineAsync($"The backup {backup.Id} can be restored{(report.Lacks.Count > 0 ? ", without what it lacks" : "")}.");
        return 0;
    }

    /// <summary>The default is not <c>/tmp</c>, because that is often in memory.</summary>
    private static string ScratchOf(ParseResult parsed)
    {
        string folder = parsed.GetValue(Scratch) ?? Environment.GetEnvironmentVariable("TMPDIR") ?? "/var/tmp";
        return Directory.Exists(folder)
            ? Path.GetFullPath(folder)
            : throw new UsageException($"there is no scratch folder {folder}; create it, or name another one");
    }

    private static async Task RecordAsync(EtcdClient store, ChosenBackup backup, TrialReport report, CancellationToken cancellation)
    {
        BackupRecords? records = await BackupRecords.ReadAsync(store, backup.Repository.Address.Text, cancellation);
        if (records is null) ConsoleReporter.Instance.Warn("`hive status` will not show this result, because the store cannot be read");
        else
        {
            Verification now = records.Verification.After(backup.Id, backup.Manifest.Time, report.Problems());
            await new BackupFollower(store, cancellation).PutAsync(Verification.Key, now.ToJson());
        }
    }

    private static async Task RecordDamageAsync(
        EtcdClient store, BackupRepository repository, string problem, CancellationToken cancellation)
    {
        if (await repository.TryMarkDamageAsync(problem, cancellation) is { } refusal) ConsoleReporter.Instance.Warn(refusal);
        var damage = new RepositoryDamage(repository.Address.Text, problem);
        await new BackupFollower(store, cancellation).PutAsync(RepositoryDamage.Key, damage.ToJson());
    }
}
