using Hive.TestKit;

namespace Hive.Tests.Backups;

/// <summary>OpenSSH, which serves only SFTP, and only to a key that is made for the test.</summary>
/// <param name="folder">The place of the repository.</param>
internal sealed class SftpServer(BackedUpCluster hive, string folder) : RepositoryServer(hive)
{
    private const string Program = "/usr/sbin/sshd";

    private static readonly string[] Keys = ["host-key", "right-key", "wrong-key"];

    protected override string Refusal => "Permission denied (publickey)";

    protected override async Task<Running> LaunchAsync()
    {
        Needs.Installed(Program, "ssh");
        foreach (string key in Keys.Select(Hive.PathOf).Where(key => !File.Exists(key)))
        {
            (await Tool.RunAsync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key])).Must();
        }
        string hostKey = await File.ReadAllTextAsync(Hive.PathOf("host-key.pub"));
        await File.WriteAllTextAsync(Hive.PathOf("known-hosts"), $"[127.0.0.1]:{Port} {hostKey}");
        await File.WriteAllTextAsync(Hive.PathOf("sshd.conf"), $"""
            ListenAddress 127.0.0.1:{Port}
            HostKey {Hive.PathOf("host-key")}
            AuthorizedKeysFile {Hive.PathOf("right-key.pub")}
            AuthenticationMethods publickey
            KexAlgorithms curve25519-sha256
            StrictModes no
            PidFile none
            DisableForwarding yes
            Subsystem sftp internal-sftp
            ForceCommand internal-sftp
            """);
        Directory.CreateDirectory("/run/sshd");
        return new Running(Tool.Start(Program, ["-D", "-e", "-f", Hive.PathOf("sshd.conf")]));
    }

    protected override Task<ToolResult> EnableAsync(bool hasRightKey) => Hive.RunAsync(
        "backup", "enable", $"sftp://root@127.0.0.1:{Port}/{folder}", "--known-hosts", Hive.PathOf("known-hosts"),
        "--ssh-key", Hive.PathOf(hasRightKey ? "right-key" : "wrong-key"));
}
