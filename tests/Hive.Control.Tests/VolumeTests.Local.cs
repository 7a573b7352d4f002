using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Volumes of the class <c>local</c> that move or are deleted.</summary>
public sealed partial class VolumeTests
{
    private DeletedVolume[] Deleted => [.. _cluster.All<ConfigMap>().Select(DeletedVolume.Of).OfType<DeletedVolume>()];

    [Fact]
    public void Pod_waits_while_its_volume_moves_and_then_runs_on_the_new_node()
    {
        string volume = ProvisionOn("n1").Name;
        Note(volume, VolumeMove.To, "n2");
        _cluster.Put(Using("next", "data"));
        _cluster.Settle();
        Assert.Contains("is being moved", Why("next"), StringComparison.Ordinal);

        Note(volume, VolumeMove.Verified, "n2");

        Assert.Equal(("n2", "n1"), (PodOf("next").Spec.NodeName, VolumeOf("data").Metadata.Annotations.Get(VolumeMove.From)));
    }

    [Fact]
    public void Deleted_volume_expires_after_seven_days_whatever_the_wall_clock_shows()
    {
        ProvisionOn("n1");
        DeleteClaim();
        _cluster.MoveWallClock(TimeSpan.FromDays(400));
        Pass(TimeSpan.FromDays(7) - TimeSpan.FromSeconds(1));
        Assert.False(Assert.Single(Deleted).IsExpired);

        Pass(TimeSpan.FromSeconds(1));

        Assert.True(Assert.Single(Deleted).IsExpired);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Ephemeral_volume_expires_with_its_pod_unless_a_user_has_taken_its_claim(bool isTaken)
    {
        Pod pod = Samples.Pod("p");
        var source = new EphemeralVolumeSource { VolumeClaimTemplate = new() { Spec = Claim("x").Spec } };
        _cluster.Put(pod with { Spec = pod.Spec with { Volumes = [new Volume { Name = "scratch", Ephemeral = source }] } });
        _cluster.Run(2);
        if (isTaken)
        {
            _cluster.Change<PersistentVolumeClaim>("default", "p-scratch",
                claim => claim with { Metadata = claim.Metadata with { OwnerReferences = [] } });
        }

        _cluster.Remove<Pod>("default", "p");
        _cluster.Run(3);
        if (isTaken) _cluster.Remove<PersistentVolumeClaim>("default", "p-scratch");
        _cluster.Run(3);

        Assert.Equal(!isTaken, Assert.Single(Deleted).IsExpired);
    }

    [Fact]
    public void Time_of_a_deleted_volume_is_counted_across_restarts_of_the_queens()
    {
        ProvisionOn("n1");
        DeleteClaim();
        for (int day = 0; day < 7; day++)
        {
            Assert.False(Assert.Single(Deleted).IsExpired);
            Pass(TimeSpan.FromDays(1));
            _cluster.Node.Step(new ControlInput.Rebuilt(_cluster.Store.Snapshot()));
            _cluster.Lead();
        }
        Assert.True(Assert.Single(Deleted).IsExpired);
    }

    [Fact]
    public void Volume_that_is_brought_back_loses_its_record()
    {
        ProvisionOn("n1");
        DeleteClaim();
        PersistentVolume kept = Assert.Single(Deleted).ReadVolume()!;

        _cluster.Put(kept with { Spec = kept.Spec with { ClaimRef = kept.Spec.ClaimRef! with { Uid = "" } } });
        _cluster.Settle();

        Assert.Empty(Deleted);
    }

    [Theory]
    [InlineData("Delete", 1)]
    [InlineData("Retain", 0)]
    public void Volume_that_was_deleted_before_its_claim_expires_only_if_its_policy_says_so(string policy, int records)
    {
        _cluster.Change<PersistentVolume>("", ProvisionOn("n1").Name, volume => (PersistentVolume)Deletion.Request(
            volume with { Spec = volume.Spec with { PersistentVolumeReclaimPolicy = policy } }, new(), new Time(1_800_000_000)));
        DeleteClaim();
        Assert.Equal((0, records), (_cluster.All<PersistentVolume>().Count, Deleted.Length));
    }

    private PersistentVolume ProvisionOn(string node)
    {
        _cluster.Put(Claim("data"));
        Annotate("data", notes => notes.With(VolumeAnnotations.SelectedNode, node));
        _cluster.Settle();
        return VolumeOf("data");
    }

    private void Note(string name, string key, string value)
    {
        _cluster.Change<PersistentVolume>("", name,
            volume => volume with { Metadata = volume.Metadata with { Annotations = volume.Metadata.Annotations.With(key, value) } });
        _cluster.Settle();
    }

    private void DeleteClaim()
    {
        _cluster.Remove<PersistentVolumeClaim>("default", "data");
        _cluster.Settle();
    }

    private void Pass(TimeSpan time)
    {
        _cluster.Advance(time);
        _cluster.Settle();
    }
}
