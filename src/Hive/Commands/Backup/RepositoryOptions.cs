using System.CommandLine;
using System.Text;
using Hive.Api.Settings;
using Hive.Backups;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Terminal;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Backup;

/// <summary>The options for a repository. No credential is an argument, because all users can see those.</summary>
internal static class RepositoryOptions
{
    public static readonly Option<string?> Backup = new("--backup") { Description = "Id of the backup (default: the newest one)" };

    public static readonly Option<string?> Repository = new("--repository")
    {
        Description = "The restic repository (default: that of the running cluster, with its credentials). `restore cluster` needs it",
    };

    private static readonly (string Entry, Option<string?> File)[] Files =
    [
        FileOf(RepositoryAccess.Password,
            "File with the repository's password (default: the variable RESTIC_PASSWORD or RESTIC_PASSWORD_FILE)"),
        FileOf(RepositoryAccess.SshKey, "For SFTP: file with a private key that has no passphrase"),
        FileOf(RepositoryAccess.KnownHosts, "For SFTP: file with the server's key, from ssh-keyscan"),
        FileOf(RepositoryAccess.Authority, "For S3: file with the CA of the server's certificate"),
    ];

    public static Command WithCredentials(Command command)
    {
        foreach ((_, Option<string?> file) in Files) command.Add(file);
        return command;
    }

    public static Command WithRepository(Command command)
    {
        command.Add(Repository);
        return WithCredentials(command);
    }

    /// <summary>The repository with the credentials from the options and the environment.</summary>
    /// <param name="isForQueens">True if the queens will use it, and not this process.</param>
    /// <exception cref="UsageException">The address is wrong, or a credential is missing.</exception>
    public static RepositoryAccess Given(ParseResult parsed, string text, bool isForQueens)
    {
        // restic runs in another folder.
        if (text.Length > 0 && !text.Contains(':', StringComparison.Ordinal)) text = Path.GetFullPath(text);
        if (!RepositoryAddress.TryRead(text, out RepositoryAddress? address) || address.Kind == RepositoryKind.None)
        {
            throw new UsageException($"a repository is written as {RepositoryAddress.Forms}");
        }
        Dictionary<string, byte[]> entries = [];
        foreach (string name in address.Kind == RepositoryKind.S3 ? RepositoryAccess.Variables : [])
        {
            if (Variable(name) is { } value) entries[name] = Encoding.UTF8.GetBytes(value);
        }
        if (Variable("RESTIC_PASSWORD") is { } password) entries[RepositoryAccess.Password] = Encoding.UTF8.GetBytes(password);
        foreach ((string entry, Option<string?> option) in Files)
        {
            string? file = parsed.GetValue(option) ?? (entry == RepositoryAccess.Password ? Variable("RESTIC_PASSWORD_FILE") : null);
            if (file is not null) entries[entry] = UserFile.ReadBytes(file);
        }
        var access = new RepositoryAccess(address, entries);
        return access.Problem(hasOwnSsh: !isForQueens) is { } problem ? throw new UsageException(problem) : access;
    }

    /// <summary>Opens the repository of the options, or else that of the cluster.</summary>
    public static async Task<Restic> OpenAsync(ParseResult parsed, KubernetesClient client, CancellationToken cancellation) =>
        Open(await AccessAsync(parsed, client, cancellation));

    public static async Task<RepositoryAccess> AccessAsync(ParseResult parsed, KubernetesClient client, CancellationToken cancellation)
    {
        if (parsed.GetValue(Repository) is { } given) return Given(parsed, given, isForQueens: false);
        if (Files.Select(one => one.File).FirstOrDefault(file => parsed.GetValue(file) is not null) is { } alone)
        {
            throw new UsageException($"{alone.Name} needs --repository");
        }
        RepositoryAddress address = await OfClusterAsync(client, cancellation);
        Secret secret = await new VolumeObjects(client, cancellation)
            .GetAsync<Secret>(RepositoryAccess.SecretNamespace, RepositoryAccess.SecretName);
        var access = new RepositoryAccess(address, RepositoryAccess.EntriesOf(secret));
        return access.Problem(hasOwnSsh: true) is { } problem ? throw new UsageException(problem) : access;
    }

    public static Restic Open(RepositoryAccess access) =>
        access.Address.Kind == RepositoryKind.Folder && !Path.Exists(access.Address.Text)
            ? throw new UsageException($"there is no folder {access} on this machine; run this where the repository is, or mount it")
            : new Restic(access, WorkFolders.Create()) { Retrying = ConsoleReporter.Instance.Warn };

    /// <exception cref="UsageException">The cluster has no repository.</exception>
    public static async Task<RepositoryAddress> OfClusterAsync(KubernetesClient client, CancellationToken cancellation)
    {
        string text = await SettingAsync(client, cancellation);
        return RepositoryAddress.TryRead(text, out RepositoryAddress? address) && address.Kind != RepositoryKind.None
            ? address
            : throw new UsageException(
                "this cluster has no repository; `hive backup enable` gives it one, and `hive snapshot save` writes the state to a file");
    }

    /// <summary>Empty if the cluster has no repository.</summary>
    public static async Task<string> SettingAsync(KubernetesClient client, CancellationToken cancellation)
    {
        ApiAnswer settings = await client.GetAsync(SettingsEndpoint.Path, cancellation);
        return SettingsAnswer.Read(VolumeObjects.Demand(settings)).Chosen.GetValueOrDefault(SettingTable.BackupRepository.Name, "");
    }

    private static (string, Option<string?>) FileOf(string entry, string description) =>
        (entry, new(RepositoryAccess.FileOptions[entry]) { Description = description });

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
