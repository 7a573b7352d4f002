using Hive.Backups;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Commands.Backup;
using Hive.Context;
using Hive.Features.Queens;
using Hive.Objects;
using Hive.Store;
using Hive.Terminal;

namespace Hive.Commands.Upgrading;

/// <summary>The checked backup before an upgrade. Each attempt has its own, so none replaces an earlier one.</summary>
internal static class UpgradeBackup
{
    /// <summary>Returns the backup's id or file.</summary>
    /// <param name="folder">Null prefers the cluster's repository.</param>
    public static async Task<string> MakeAsync(CommandContext context, string? folder, string attempt, CancellationToken cancellation)
    {
        using EtcdClient store = EtcdClient.Connect(await WithEtcdAsync(context, cancellation));
        string setting = await RepositoryOptions.SettingAsync(context.Client, cancellation);
        bool hasRepository = RepositoryAddress.TryRead(setting, out RepositoryAddress? address) && address.Kind != RepositoryKind.None;
        if (folder is not null || !hasRepository)
        {
            string file = Path.Combine(folder ?? ".", $"before-upgrade-{attempt}.snapshot");
            return await SaveAsync(store, Path.GetFullPath(file), cancellation);
        }
        var queens = new BackupFollower(store, cancellation);
        long request = await queens.PutAsync(BackupStatus.RequestKey, []);
        await queens.ResultAsync(status => status.Request >= request);
        return $"{(await queens.UntilAsync(_ => true)).Status.Id}";
    }

    private static async Task<string> SaveAsync(EtcdClient store, string file, CancellationToken cancellation)
    {
        try
        {
            KeyValueStore state = await SnapshotFile.SaveAsync(store, file, ConsoleReporter.Instance, cancellation);
            Console.WriteLine($"saved and checked {file}: {SnapshotFile.Describe(state)}. It has neither volumes nor the queens' keys");
            return file;
        }
        catch (Exception failure) when (failure is EtcdStreamException or IOException or UnauthorizedAccessException)
        {
            throw new UpgradeException($"no snapshot was saved, so nothing was changed (see --snapshot-folder): {failure.Message}");
        }
    }

    /// <summary>A kubeconfig does not name the etcd ports.</summary>
    private static async Task<ClientProfile> WithEtcdAsync(CommandContext context, CancellationToken cancellation)
    {
        if (context.Settings.Etcd.Count > 0) return context.Settings;
        ApiAnswer answer = await context.Client.GetAsync("/hive/v1/queens", cancellation);
        if (QueensAnswer.Read(answer.Body).Queens is not { } queens) throw new UpgradeException(answer.Message);
        return context.Settings with { Etcd = [.. queens.Select(queen => queen.Address).Where(address => address.Length > 0)] };
    }
}
