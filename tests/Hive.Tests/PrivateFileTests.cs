using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>
/// The data of a cluster contains its Secrets, so other users of the machine must not be able to
/// read any form of it.
/// </summary>
public sealed class PrivateFileTests
{
    private const UnixFileMode Others =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    [Fact]
    public async Task Other_users_cannot_read_state_backup_and_archive()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string state = Path.Combine(cluster.Folder, "queen-1"), saved = Path.Combine(cluster.Folder, "saved.snap"),
            archive = Path.Combine(cluster.Folder, "archive");
        (await cluster.EtcdctlAsync(null, "put", "secret", "value")).Must();
        (await cluster.HiveAsync("snapshot", "save", saved)).Must();
        (await cluster.HiveAsync("archive", "--to", archive, "--once")).Must();

        Assert.Empty(OpenToOthers(state));
        Assert.Empty(OpenToOthers(archive));
        Assert.Equal(PrivateFiles.OwnerFile, File.GetUnixFileMode(saved));
    }

    [Fact]
    public async Task Permissions_of_older_state_are_corrected_at_the_start()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string state = Path.Combine(cluster.Folder, "queen-1");
        await cluster.StopAsync("queen-1");
        foreach (string path in Everything(state))
        {
            File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
        }
        Assert.NotEmpty(OpenToOthers(state));

        cluster.Start("queen-1");
        await cluster.UntilServingAsync("queen-1");

        Assert.Empty(OpenToOthers(state));
    }

    [Fact]
    public void Permissions_of_symbolic_link_targets_are_not_changed()
    {
        string folder = Directory.CreateTempSubdirectory("hive-private-").FullName,
            elsewhere = Directory.CreateTempSubdirectory("hive-public-").FullName;
        File.SetUnixFileMode(elsewhere, PrivateFiles.OwnerFolder | UnixFileMode.OtherRead);
        File.CreateSymbolicLink(Path.Combine(folder, "link"), elsewhere);

        PrivateFiles.Restrict(folder);

        Assert.Equal(PrivateFiles.OwnerFolder | UnixFileMode.OtherRead, File.GetUnixFileMode(elsewhere));
        Directory.Delete(folder, recursive: true);
        Directory.Delete(elsewhere);
    }

    private static IEnumerable<string> OpenToOthers(string folder) => Everything(folder)
        .Where(path => (File.GetUnixFileMode(path) & Others) != 0);

    private static IEnumerable<string> Everything(string folder) =>
        Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Prepend(folder);
}
