using Hive.Configuration;
using Hive.Tests.AsEtcd;
using Xunit;

namespace Hive.Tests;

public sealed class InstalledClusterFileTests : IDisposable
{
    private readonly Scratch _scratch = new();
    private readonly InstalledClusterFile _installed;

    public InstalledClusterFileTests()
    {
        _installed = new InstalledClusterFile(_scratch["installed.json"], Directory.CreateDirectory(_scratch["state"]).FullName);
        File.WriteAllText(_installed.File, Cluster("10.0.0.2"));
        File.WriteAllText(_installed.Joined, Cluster("10.0.0.1"));
    }

    [Fact]
    public void Member_commands_use_the_file_of_the_services_beside_the_copy_of_an_earlier_release()
    {
        MemberFiles files = MemberFiles.Find(null, _scratch["state/client.json"], _ => { }, _installed)!;

        Assert.Equal((_installed.File, "10.0.0.2:2380"), (files.File, files.Queens[0].Peer));
    }

    [Fact]
    public void Joined_file_becomes_a_link_that_writers_follow()
    {
        _installed.LinkJoined();

        Assert.Equal(Cluster("10.0.0.2"), File.ReadAllText(_installed.Joined));
        Assert.Equal(_installed.File, _installed.Follow(_installed.Joined));
    }

    public void Dispose() => _scratch.Dispose();

    private string Cluster(string address) => ClusterFile.Single("hive", _installed.StateFolder, apiPort: 6443, etcdPort: 2379,
        plainPort: 0, dronePort: 10250, "auto", peerPort: 2380, address: address).ToJson();
}
