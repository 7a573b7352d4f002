using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class PushedImageTests
{
    private readonly Cluster _cluster = Cluster.Leading(new PushedImageController());

    public PushedImageTests()
    {
        for (int tag = 0; tag <= 2; tag++)
        {
            _cluster.Put(new PushedImage
            {
                Metadata = new ObjectMeta { Name = PushedImages.RecordName($"web:{tag}")! },
                Spec = new PushedImageSpec { Image = $"web:{tag}", PushedAt = new Time(100 + tag) },
            });
        }
    }

    [Fact]
    public void Only_an_old_tag_that_no_workload_names_goes_after_two_weeks()
    {
        _cluster.Put(Samples.ReplicaSet("earlier-revision", replicas: 0));

        Assert.Equal(["web:0", "web:1", "web:2"], ImagesAfter(days: 13));
        Assert.Equal(["web:1", "web:2"], ImagesAfter(days: 2));
    }

    [Fact]
    public void Short_lived_pod_starts_the_time_again()
    {
        ImagesAfter(days: 13);
        _cluster.Put(Samples.Pod("once", Samples.Spec("docker.io/library/web:0")));
        _cluster.Settle();
        _cluster.Remove<Pod>("default", "once");

        Assert.Equal(["web:0", "web:2"], ImagesAfter(days: 13));
    }

    [Fact]
    public void Workload_without_pods_makes_an_unused_tag_used_at_once()
    {
        Time? UnusedSince() => _cluster.Get<PushedImage>("", PushedImages.RecordName("web:1")!).Status.UnusedSince;
        _cluster.Settle();
        Assert.NotNull(UnusedSince());

        _cluster.Put(Samples.ReplicaSet("scaled-down", replicas: 0));
        _cluster.Settle();

        Assert.Null(UnusedSince());
    }

    [Fact]
    public void Image_that_only_a_volume_names_stays()
    {
        Volume site = new() { Name = "site", Image = new() { Reference = "web:0" } };
        _cluster.Put(Samples.Pod("p", Samples.Spec("other:1") with { Volumes = [site] }));

        Assert.Equal(["web:0", "web:2"], ImagesAfter(days: 15));
    }

    private string[] ImagesAfter(int days)
    {
        _cluster.Settle();
        for (int day = 0; day < days; day++)
        {
            _cluster.Advance(TimeSpan.FromDays(1));
            _cluster.Settle();
        }
        return [.. _cluster.All<PushedImage>().Select(record => record.Spec.Image)];
    }
}
