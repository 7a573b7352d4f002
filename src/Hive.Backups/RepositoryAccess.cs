using Hive.Objects;

namespace Hive.Backups;

/// <summary>A repository with its password and credentials.</summary>
/// <param name="Credentials">The entries of the Secret <see cref="SecretName"/>.</param>
internal sealed record RepositoryAccess(RepositoryAddress Address, IReadOnlyDictionary<string, byte[]> Credentials)
{
    public const string SecretNamespace = "kube-system", SecretName = "hive-backup";
    public const string Password = "password", SshKey = "ssh-key", KnownHosts = "known-hosts", Authority = "ca.crt";
    private const string KeyId = "AWS_ACCESS_KEY_ID", SecretKey = "AWS_SECRET_ACCESS_KEY";

    /// <summary>The entries that restic gets as variables. Other variables of restic could make it run commands.</summary>
    public static readonly string[] Variables = [KeyId, SecretKey, "AWS_SESSION_TOKEN", "AWS_DEFAULT_REGION"];

    /// <summary>The entries that come from files, each with its option of <c>hive backup</c>.</summary>
    public static readonly IReadOnlyDictionary<string, string> FileOptions = new Dictionary<string, string>
    {
        [Password] = "--password-file",
        [SshKey] = "--ssh-key",
        [KnownHosts] = "--known-hosts",
        [Authority] = "--cacert",
    };

    private static readonly string[] Entries = [Password, SshKey, KnownHosts, Authority, .. Variables];

    public static Dictionary<string, byte[]> EntriesOf(Secret secret) =>
        secret.Data.ToDictionary(entry => entry.Key, entry => entry.Value.Span.ToArray());

    /// <summary>What is missing or wrong. Null if restic can be started.</summary>
    /// <param name="hasOwnSsh">True if ssh may use the configuration of the user, which a queen does not have.</param>
    public string? Problem(bool hasOwnSsh)
    {
        if (Credentials.Keys.Except(Entries).FirstOrDefault() is { } unknown)
        {
            return $"the Secret {SecretNamespace}/{SecretName} has the entry \"{unknown}\"; it can have {string.Join(", ", Entries)}";
        }
        if (!Has(Password)) return "the repository needs a password: give --password-file";
        if (Address.Kind == RepositoryKind.S3 && !(Has(KeyId) && Has(SecretKey))) return $"S3 needs the variables {KeyId} and {SecretKey}";
        bool lacksSsh = hasOwnSsh ? Has(SshKey) != Has(KnownHosts) : !Has(SshKey) || !Has(KnownHosts);
        return Address.Kind == RepositoryKind.Sftp && lacksSsh
            ? "SFTP needs both --ssh-key and --known-hosts; `ssh-keyscan HOST` prints the content of the second file"
            : null;
    }

    public bool Has(string entry) => TextOf(entry).Length > 0;

    public string TextOf(string entry) => RepositoryPassword.TextOf(Credentials.GetValueOrDefault(entry, []));

    /// <summary>Leaves the credentials out.</summary>
    public override string ToString() => Address.Text;
}
