using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>
/// <c>level-1.tar.gz</c> is a repository that <c>hive backup enable</c> has written, with the password <c>sample</c>. It has the
/// Secret <c>default/till</c>, and the claim <c>default/data</c> on the node <c>old</c> with the file <c>rows</c>.
/// </summary>
public sealed class SampleRepositoryTests
{
    [Fact]
    public async Task Cluster_of_level_1_is_restored_with_a_cluster_file_and_a_second_run_goes_on()
    {
        Needs.Root();
        await using TestCluster cluster =
            await TestCluster.CreateAsync(Tool.Hive, new JsonObject { ["serviceRange"] = "10.99.0.0/16" }, 1, 1);
        string In(string name) => Path.Combine(cluster.Folder, name);
        string sample = Path.Combine(Tool.Repository, "tests/Hive.Tests/Backups/level-1.tar.gz");
        (await Tool.RunAsync("tar", ["-xf", sample, "-C", cluster.Folder])).Must();
        Task<ToolResult> RestoreAsync(params string[] options) => Tool.RunAsync(Tool.Hive,
            ["backup", "restore", "cluster", "--repository", In("repository"), "--cluster", In("cluster.json"), "--without-backups",
                .. options],
            new Dictionary<string, string> { ["RESTIC_PASSWORD"] = "sample" });

        ToolResult verified = await Tool.RunAsync(Tool.Hive, ["backup", "verify", "--repository", In("repository"), "--scratch", In("")],
            new Dictionary<string, string> { ["RESTIC_PASSWORD"] = "sample" });
        Assert.Matches(@"keys: ok.*\nstate: ok.*decrypted: [1-9].*\ndefault/data: ok.*compared: 1\n", verified.Must().Output);

        (await RestoreAsync()).MustFail("has the keys of another cluster");
        Directory.Delete(cluster.Pki, recursive: true);
        (await RestoreAsync("--timeout", "1s")).MustFail("the time is up for the queens");
        await cluster.LookAgainAsync();
        await cluster.StartAllAsync();
        (await RestoreAsync("--node", "old=drone-1")).Must();

        Assert.Equal("aG9uZXk=", (await cluster.KubectlAsync("get", "secret", "till", "-o", "jsonpath={.data.CODE}")).Must().Output);
        string volume = Directory.GetDirectories(In("drone-1/claims")).Single();
        Assert.Equal("first\n", await File.ReadAllTextAsync(Path.Combine(volume, "rows")));
        Assert.Equal("", (await cluster.HiveAsync("config", "get", "backupRepository")).Must().Output.Trim());
        (await RestoreAsync()).MustFail("is not empty");
    }
}
