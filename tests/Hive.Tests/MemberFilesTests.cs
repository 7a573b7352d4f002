using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Tests.AsEtcd;
using Xunit;

namespace Hive.Tests;

public sealed class MemberFilesTests : IDisposable
{
    private readonly Scratch _scratch = new();

    [Fact]
    public void File_of_another_cluster_does_not_take_the_id_of_the_running_one()
    {
        (_, ClusterFile running, ClientProfile profile) = Found("running");
        (MemberFiles other, _, _) = Found("other");

        UsageException refusal = Assert.Throws<UsageException>(() => other.Adopt(running.Id, profile));

        Assert.Contains("belongs to another cluster", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void File_from_before_a_restore_takes_the_new_id()
    {
        (MemberFiles files, ClusterFile cluster, ClientProfile profile) = Found("running");
        ClusterFile restored = cluster with { RestoredAs = "0123" };

        Assert.True(files.Adopt(restored.Id, profile));
    }

    public void Dispose() => _scratch.Dispose();

    private (MemberFiles Files, ClusterFile Cluster, ClientProfile Profile) Found(string name)
    {
        string folder = Directory.CreateDirectory(_scratch[name]).FullName;
        ClusterFile cluster = ClusterFile.Single(name, folder, apiPort: 6443, etcdPort: 2379,
            plainPort: 0, dronePort: 10250, "auto", peerPort: 2380, address: "10.0.0.1");
        string file = Path.Combine(folder, "cluster.json");
        File.WriteAllText(file, cluster.ToJson());
        string authority = ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow()).AuthorityFile;
        var profile = new ClientProfile { AuthorityFile = authority };
        return (MemberFiles.Find(file, "", _ => { })!, cluster, profile);
    }
}
