using System.CommandLine;
using Hive.Backups;
using Hive.Client.Etcd;
using Hive.Configuration;
using Hive.Context;

namespace Hive.Commands.Backup;

/// <summary><c>hive backup keep</c> and <c>release</c>. The mark lies in the repository, so that no restore can lose it.</summary>
internal static class KeepCommands
{
    private static readonly Argument<string> Id = new("backup") { Description = "Id of the backup" };
    private static readonly Option<bool> LastCopies = new("--last-copies")
    {
        Description = "Also give up the data of the deleted or replaced claims for which it stays",
    };

    public static Command Keep()
    {
        var command = new Command("keep", "Keep a backup until it is released, whatever the settings say") { Id };
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context => KeepAsync(parsed, context, cancellation)));
        return RepositoryOptions.WithRepository(command);
    }

    public static Command Release()
    {
        var command = new Command("release", "Let a kept backup expire like the others") { Id, LastCopies };
        command.SetAction((parsed, cancellation) =>
            CommandContext.RunAsync(parsed, context => ReleaseAsync(parsed, context, cancellation)));
        return RepositoryOptions.WithRepository(command);
    }

    private static async Task<int> KeepAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        var repository = new BackupRepository(restic);
        BackupCatalog catalog = await repository.ListAsync(cancellation);
        BackupPart backup = Find(catalog, parsed.GetRequiredValue(Id));
        if (!catalog.IsKept(backup)) await repository.KeepAsync(backup, cancellation);

        catalog = await repository.ListAsync(cancellation);
        if (!catalog.Contains(backup.Id)) throw new BackupException($"the backup {backup.Id} has expired before it could be kept");
        Console.WriteLine($"The backup {backup.Id} stays until you run {ShellCommand.Cite($"hive backup release {backup.Id}")}.");
        return 0;
    }

    private static async Task<int> ReleaseAsync(ParseResult parsed, CommandContext context, CancellationToken cancellation)
    {
        using Restic restic = await RepositoryOptions.OpenAsync(parsed, context.Client, cancellation);
        var repository = new BackupRepository(restic);
        BackupCatalog catalog = await repository.ListAsync(cancellation);
        BackupPart backup = Find(catalog, parsed.GetRequiredValue(Id));
        using EtcdClient store = EtcdClient.Connect(context.Settings);
        BackupRecords records = await BackupRecords.ReadAsync(store, repository.Address.Text, cancellation)
            ?? throw new BackupException("the store cannot be read; use an administrator's --profile, and check `hive status`");

        await repository.ForgetMarksAsync(catalog.KeepMarksOf(backup), cancellation);
        GoneClaim[] held = records.Gone.HeldIn(backup.Id);
        string claims = string.Join(", ", held.Select(claim => $"{claim}"));
        if (held.Length > 0 && !parsed.GetValue(LastCopies))
        {
            Console.WriteLine($"The backup {backup.Id} still stays for the last data of {claims}. --last-copies gives that up.");
            return 0;
        }
        if (held.Length > 0)
        {
            await new BackupFollower(store, cancellation).PutAsync(GoneClaims.Key, records.Gone.Release(backup.Id).ToJson());
            Console.WriteLine($"No backup stays for the former data of {claims} any more.");
        }
        Console.WriteLine($"The backup {backup.Id} expires like the others. The next backup may delete it.");
        return 0;
    }

    private static BackupPart Find(BackupCatalog catalog, string id) =>
        catalog.Backups.FirstOrDefault(backup => backup.Ids.Contains(id))
        ?? throw new UsageException($"there is no backup {id}; `hive backup list` shows all");
}
