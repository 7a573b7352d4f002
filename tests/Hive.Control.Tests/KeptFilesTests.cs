using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>When the files expire that a failover has left on the node n1.</summary>
public sealed class KeptFilesTests
{
    private readonly Cluster _cluster = Cluster.Leading(new DeletedVolumeController());

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void Only_the_files_of_a_failover_wait_for_their_node(bool isOfFailover, bool hasExpired)
    {
        SetNode(isReady: false);
        string name = Record(isOfFailover ? StandbyStorage.KeptFolder("pvc-1", epoch: 1767225600) : "pvc-1");

        Pass(days: 9);

        Assert.Equal(hasExpired, Find(name).IsExpired);
    }

    [Fact]
    public void Their_time_begins_when_the_node_returns()
    {
        SetNode(isReady: false);
        string name = Record(StandbyStorage.KeptFolder("pvc-1", epoch: 1767225600));
        Pass(days: 9);

        SetNode(isReady: true);
        Pass(days: 6);
        Assert.False(Find(name).IsExpired);

        Pass(days: 2);
        Assert.True(Find(name).IsExpired);
    }

    private void SetNode(bool isReady)
    {
        Node node = Samples.Node("n1");
        var ready = new NodeCondition { Type = NodeConditionType.Ready, Status = isReady ? "True" : "Unknown" };
        _cluster.Put(node with { Status = node.Status with { Conditions = [ready] } });
    }

    private string Record(string folder)
    {
        var spec = new PersistentVolumeSpec
        {
            Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = folder },
            NodeAffinity = LocalStorage.AffinityTo("n1"),
        };
        var volume = new PersistentVolume { Metadata = new() { Name = folder, Uid = "u" }, Spec = spec };
        return _cluster.Put(DeletedVolume.RecordFor(volume, default)!).Name;
    }

    private DeletedVolume Find(string name) => DeletedVolume.Of(_cluster.Get<ConfigMap>(DeletedVolume.Namespace, name))!;

    private void Pass(int days)
    {
        _cluster.Settle();
        for (int day = 0; day < days; day++)
        {
            _cluster.Advance(TimeSpan.FromDays(1));
            _cluster.Settle();
        }
    }
}
