using Hive.TestKit;
using Hive.Tests.Backups;
using Xunit;

namespace Hive.Peers;

/// <summary>Backups to MinIO and OpenSSH, with the machine's restic and with that of conda-forge.</summary>
public sealed class BackupTests : IAsyncLifetime
{
    private static string Programs => Environment.GetEnvironmentVariable("HIVE_BACKUP_PEERS")
        ?? throw new UnmetNeedException("needs the network and the programs of `./test peers backups`");

    private readonly BackedUpCluster _hive = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _hive.DisposeAsync();

    [Theory]
    [InlineData("s3", false)]
    [InlineData("s3", true)]
    [InlineData("sftp", false)]
    [InlineData("sftp", true)]
    public async Task New_repository_survives_a_wrong_key_and_the_loss_of_its_server(string kind, bool hasNewRestic)
    {
        Needs.Installed(Path.Combine(Programs, "restic"));
        if (hasNewRestic) _hive.Variables["PATH"] = $"{Programs}:{Environment.GetEnvironmentVariable("PATH")}";
        await _hive.InitializeAsync();
        await using RepositoryServer server = kind == "s3" ? new Minio(_hive) : new SftpServer(_hive, _hive.PathOf("fresh"));

        await server.BackUpAndRestoreAsync();
        await server.LoseServerDuringBackupAsync();
    }

    private sealed class Minio(BackedUpCluster hive) : RepositoryServer(hive)
    {
        private const string User = "hive", Key = "the-right-key";

        protected override string Refusal => "does not match the signature";

        protected override Task<Running> LaunchAsync() => Task.FromResult(new Running(Tool.Start(Path.Combine(Programs, "minio"),
            ["server", "--address", $"127.0.0.1:{Port}", "--certs-dir", Hive.PathOf("minio-certs"), Hive.PathOf("minio")],
            new Dictionary<string, string>
            {
                ["HOME"] = Hive.Cluster.Folder,
                ["MINIO_UPDATE"] = "off",
                ["MINIO_BROWSER"] = "off",
                ["MINIO_ROOT_USER"] = User,
                ["MINIO_ROOT_PASSWORD"] = Key,
            })));

        protected override Task<ToolResult> EnableAsync(bool hasRightKey)
        {
            Hive.Variables["AWS_ACCESS_KEY_ID"] = User;
            Hive.Variables["AWS_SECRET_ACCESS_KEY"] = hasRightKey ? Key : "a-wrong-key";
            return Hive.RunAsync("backup", "enable", $"s3:http://127.0.0.1:{Port}/fresh");
        }
    }
}
