using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Context;
using Xunit;

namespace Hive.Tests.UsersText;

public sealed class RestoredKubeconfigTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-kubeconfig-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Trial_cluster_does_not_fall_back_to_the_queens_of_its_original()
    {
        string[] files = [Write("original", "127.0.0.1"), Write("trial", "127.0.0.2")];

        Assert.Equal(["https://127.0.0.2:1", "https://127.0.0.2:2"], new KubeconfigReader(files).Open("trial").Profile.Queens);
    }

    private string Write(string name, string host)
    {
        string file = Path.Combine(_folder, name);
        var profile = new ClientProfile { AuthorityPem = "the same", Token = "t" };
        File.WriteAllText(file, Kubeconfig.Write([(name, $"https://{host}:1"), (name + "-2", $"https://{host}:2")], name, profile));
        return file;
    }
}
