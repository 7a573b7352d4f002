using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>A database in a Deployment with one replica and a local volume.</summary>
public sealed class SingleWriterTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;
    private int _mostWriters;

    public SingleWriterTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("n1"));
        _cluster.Put(Samples.Stored(new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Name = "rows", Namespace = "default" },
            Spec = new PersistentVolumeClaimSpec
            {
                StorageClassName = LocalStorage.ClassName,
                AccessModes = ["ReadWriteOnce"],
                Resources = new() { Requests = OrdinalMap<Quantity>.Empty.With("storage", Quantity.Parse("1Mi")) },
            },
        }));
        _cluster.AtEveryRevision = view => _mostWriters = Math.Max(_mostWriters, view.All<Pod>().Count());
    }

    [Theory]
    [InlineData("""{"singleWriter":"true"}""", "25%", 1)]
    [InlineData("""{"singleWriter":"true"}""", "100%", 2)]
    [InlineData("""{"singleWriter":"false"}""", "25%", 2)]
    [InlineData("{}", "25%", 2)]
    public void Rollout_ends_the_old_pod_first_unless_the_cluster_or_the_surge_says_otherwise(string settings, string surge, int writers)
    {
        _cluster.PutRaw(HiveKeys.Settings, settings);
        Start(Database("db:1", surge));

        _cluster.ChangeSpec<Deployment>("default", "db", db => db with { Spec = Database("db:2", surge).Spec });

        Assert.Equal("db:2", Settled().Spec.Containers[0].Image);
        Assert.Equal(writers, _mostWriters);
    }

    [Fact]
    public void Deleted_pod_is_replaced_after_it_has_ended()
    {
        Pod old = Start(Database("db:1"));

        _cluster.Change<Pod>("default", old.Name, pod => pod with
        {
            Metadata = pod.Metadata with { DeletionTimestamp = _cluster.Now.Wall.ToTime().AddSeconds(30), DeletionGracePeriodSeconds = 30 },
        });

        Assert.NotEqual(old.Name, Settled().Name);
        Assert.Equal(1, _mostWriters);
    }

    [Fact]
    public void Deployment_that_is_created_again_waits_for_the_pod_of_the_deleted_one()
    {
        Start(Database("db:1"));

        _cluster.Remove<Deployment>("default", "db");
        _cluster.Put(Database("db:2"));

        Assert.Equal("db:2", Settled().Spec.Containers[0].Image);
        Assert.Equal(1, _mostWriters);
    }

    [Fact]
    public void Deployment_with_other_labels_waits_for_the_pod_of_the_deleted_one()
    {
        Start(Database("db:1"));
        Deployment next = Database("db:2");
        var labels = StringMap.FromPairs([KeyValuePair.Create("app", "pg")]);
        PodTemplateSpec template = next.Spec.Template with { Metadata = new() { Labels = labels } };

        _cluster.Remove<Deployment>("default", "db");
        _cluster.Put(next with { Spec = next.Spec with { Selector = new() { MatchLabels = labels }, Template = template } });

        Assert.Equal("db:2", Settled().Spec.Containers[0].Image);
        Assert.Equal(1, _mostWriters);
    }

    private static Deployment Database(string image, string surge = "25%")
    {
        PodTemplateSpec template = Samples.Template(image);
        PodSpec pod = template.Spec with
        {
            Volumes = [new Volume { Name = "rows", PersistentVolumeClaim = new() { ClaimName = "rows" } }],
            Containers = [template.Spec.Containers[0] with { VolumeMounts = [new VolumeMount { Name = "rows", MountPath = "/rows" }] }],
        };
        Deployment plain = Samples.Deployment("db", 1, surge);
        return plain with { Spec = plain.Spec with { Template = template with { Spec = pod } } };
    }

    private Pod Start(Deployment database)
    {
        _cluster.Put(database);
        return Settled();
    }

    /// <summary>The drone does nothing at first, as while a database shuts down.</summary>
    private Pod Settled()
    {
        _cluster.Run(5);
        _cluster.Run(10, _drones.Work);
        return Assert.Single(_cluster.All<Pod>(), PodStatuses.IsReady);
    }
}
