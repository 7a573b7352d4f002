using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Settings;
using Hive.Backups;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Context;
using Hive.Local;
using Hive.Objects;
using Hive.Platform;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary>
/// <c>hive backup enable</c>. Only a queen can try the new values, because this machine may not reach the
/// repository. So they are written first, and the former ones are put back unless a queen opens the repository.
/// </summary>
internal static class EnableCommand
{
    public static Command Create()
    {
        var repository = new Argument<string>("repository")
        {
            Description = $"{RepositoryAddress.Forms}. S3 takes them from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY",
        };
        Command command = RepositoryOptions.WithCredentials(
            new Command("enable", "Let the queens send backups to a repository, and wait for the first one") { repository });
        command.SetAction((parsed, cancellation) => CommandContext.RunAsync(parsed, context =>
            RunAsync(context, RepositoryOptions.Given(parsed, parsed.GetRequiredValue(repository), isForQueens: true), cancellation)));
        return command;
    }

    private static async Task<int> RunAsync(CommandContext context, RepositoryAccess access, CancellationToken cancellation)
    {
        using EtcdClient store = EtcdClient.Connect(context.Settings);
        var queens = new BackupFollower(store, cancellation);
        Former former = await ReadFormerAsync(context.Client, store, cancellation);
        if (access.Address.Kind == RepositoryKind.Folder) CreateOnQueen(context, access.Address.Text);
        long credentials = await WriteSecretAsync(context.Client, access.Credentials, cancellation), request = 0;
        bool IsWanted(BackupStatus status) =>
            status.Repository == access.Address.Text && status.Request >= request && status.Credentials >= credentials;
        bool works = false;
        try
        {
            await queens.PutAsync(KnownRepository.PermitKey, Encoding.UTF8.GetBytes(access.Address.Text));
            // Before the setting, so that the request and the schedule do not start one backup each.
            request = await queens.PutAsync(BackupStatus.RequestKey, []);
            await SetRepositoryAsync(context.Client, access.Address.Text, cancellation);
            BackupRecords tried = await queens.UntilAsync(now => IsWanted(now.Status) && (now.Step is null || now.Status.HasOpened()));
            works = tried.Status.HasOpened();
            if (works || former.Secret is null)
            {
                Console.WriteLine(
                    $"Backups go to {access}. Keep the password away from the cluster: without it, nothing can be restored.");
            }
            if (works) RepositoryWarnings.TellOfContent(former.Records?.Known, tried.Known);
            int code = await queens.ResultAsync(IsWanted);
            if (access.Address.Kind == RepositoryKind.Folder) await RepositoryWarnings.TellOfPlaceAsync(context.Settings, cancellation);
            return code;
        }
        finally
        {
            // The first values of a cluster stay after a failure, and so does their permit.
            if (works || former.Secret is not null) await store.DeleteAsync(KnownRepository.PermitKey, false, CancellationToken.None);
            if (!works) await PutBackAsync(context.Client, store, former, request);
        }
    }

    private static async Task<Former> ReadFormerAsync(KubernetesClient client, EtcdClient store, CancellationToken cancellation)
    {
        string repository = await RepositoryOptions.SettingAsync(client, cancellation);
        Secret? secret = await new VolumeObjects(client, cancellation)
            .FindAsync<Secret>(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName);
        return new Former(repository, secret, await BackupRecords.ReadAsync(store, repository, cancellation));
    }

    /// <summary>Also runs after Ctrl-C. The status goes back too, because the attempt says nothing about the former values.</summary>
    private static async Task PutBackAsync(KubernetesClient client, EtcdClient store, Former former, long request)
    {
        if (former.Secret is null) return;
        long credentials = await WriteSecretAsync(client, RepositoryAccess.EntriesOf(former.Secret), CancellationToken.None);
        await SetRepositoryAsync(client, former.Repository.Length > 0 ? former.Repository : null, CancellationToken.None);
        ConsoleReporter.Instance.Warn("no queen has opened the repository, so the former repository and credentials are kept");
        if (former.Records?.Status is not { } status) return;
        status = status with { Credentials = credentials, Request = Math.Max(request, status.Request) };
        await new BackupFollower(store, CancellationToken.None).PutAsync(BackupStatus.Key, status.ToJson());
    }

    private static async Task SetRepositoryAsync(KubernetesClient client, string? repository, CancellationToken cancellation) =>
        VolumeObjects.Demand(await client.PatchAsync(SettingsEndpoint.Path,
            new JsonObject { [SettingTable.BackupRepository.Name] = repository }, KubernetesClient.MergePatch, cancellation));

    /// <summary>Creates only the last part of the path, so that a disk which is not mounted is noticed.</summary>
    private static void CreateOnQueen(CommandContext context, string folder)
    {
        bool isQueen = context.Settings.Queens.Any(queen =>
            System.Net.IPAddress.TryParse(new Uri(queen).IdnHost, out var address) && LocalEntry.IsOfThisMachine(address));
        if (!isQueen || Path.Exists(folder) || !Directory.Exists(Path.GetDirectoryName(folder.TrimEnd('/')))) return;
        PrivateFiles.CreateFolder(folder);
    }

    /// <summary>Returns the revision of the Secret.</summary>
    private static async Task<long> WriteSecretAsync(
        KubernetesClient client, IReadOnlyDictionary<string, byte[]> entries, CancellationToken cancellation)
    {
        var secret = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = RepositoryAccess.SecretName },
            ["data"] = new JsonObject(
                entries.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)Convert.ToBase64String(entry.Value)))),
        };
        string secrets = VolumeObjects.PathOf<Secret>(RepositoryAccess.SecretNamespace);
        ApiAnswer answer = await client.CreateAsync(secrets, secret, cancellation);
        if (answer.Code == 409) answer = await client.ReplaceAsync($"{secrets}/{RepositoryAccess.SecretName}", secret, cancellation);
        VolumeObjects.Demand(answer);
        return long.Parse(answer.ResourceVersion, CultureInfo.InvariantCulture);
    }

    private sealed record Former(string Repository, Secret? Secret, BackupRecords? Records);
}
