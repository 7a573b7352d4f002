using System.Text;
using Hive.Objects;
using Hive.Store;
using Xunit;

namespace Hive.Control.Tests;

/// <summary>
/// What the cluster model has decoded is there for the API server of the same member.
/// </summary>
public sealed class DecodedObjectsTests
{
    private const string Key = "/registry/configmaps/default/m";
    private readonly DecodedObjects _shared = new();

    [Fact]
    public void Present_state_of_an_object_is_found_at_its_revision_only()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared);
        cluster.Store.Changed += changes => model.Apply(changes);
        cluster.Put(Map("1"));
        var stored = Assert.Single(model.All(Resources.ConfigMaps));
        Assert.Same(stored.Object, _shared.Find(Key, stored.ModifiedAt, default));
        cluster.Put(Map("2"));
        Assert.Null(_shared.Find(Key, stored.ModifiedAt, default));
        cluster.DeleteRaw(Key);
        Assert.Null(_shared.Find(Key, cluster.Store.Revision, default));
    }

    [Fact]
    public void Object_that_the_API_server_wrote_is_taken_without_decoding()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared);
        cluster.Store.Changed += changes => model.Apply(changes);
        var written = Map("1");
        byte[] bytes = HiveJson.Write(written);
        _shared.Expect(Key, bytes, written);
        cluster.PutRaw(Key, Encoding.UTF8.GetString(bytes));
        Assert.Same(written, Assert.Single(model.All(Resources.ConfigMaps)).Object);
    }

    [Fact]
    public void Refused_writes_are_kept_only_up_to_the_limit()
    {
        var small = new DecodedObjects(expectedBytes: 250);
        byte[] bytes = new byte[100];
        string[] keys = ["a", "b", "c"];
        foreach (string key in keys) small.Expect(key, bytes, Map(key));
        Assert.Equal(["c"], keys.Where(key => small.Find(key, Revision.Zero, bytes) is not null));
    }

    [Fact]
    public void Other_bytes_than_those_expected_are_decoded()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared);
        cluster.Store.Changed += changes => model.Apply(changes);
        _shared.Expect(Key, HiveJson.Write(Map("1")), Map("1"));
        cluster.PutRaw(Key, Encoding.UTF8.GetString(HiveJson.Write(Map("2"))));
        Assert.Equal("2", ((ConfigMap)Assert.Single(model.All(Resources.ConfigMaps)).Object!).Data.Get("v"));
    }

    [Fact]
    public void Secret_and_custom_resource_are_not_shared()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared);
        cluster.Store.Changed += changes => model.Apply(changes);
        cluster.Put(new Secret { Metadata = new ObjectMeta { Name = "s", Namespace = "default" } });
        cluster.PutRaw("/registry/example.com/widgets/default/w",
            """{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"w","namespace":"default"}}""");
        Assert.All(model.Everything(), stored =>
            Assert.Null(_shared.Find(Encoding.UTF8.GetString(stored.Key.ToStoreKey()), stored.ModifiedAt, default)));
    }

    [Fact]
    public void Event_is_decoded_when_it_is_read()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared);
        cluster.Store.Changed += changes => model.Apply(changes);
        var written = Said("e") with
        {
            Metadata = new ObjectMeta { Name = "e", Namespace = "default", Uid = "u", CreationTimestamp = new Time(5) },
        };
        cluster.PutRaw("/registry/events/default/e", Encoding.UTF8.GetString(HiveJson.Write(written)));
        var stored = Assert.IsType<Stored<Event>>(Assert.Single(model.All(Resources.Events)));
        Assert.True(stored.IsUnread);
        Assert.Equal(HiveJson.Write(written.Metadata), HiveJson.Write(stored.Metadata));
        Assert.Same(stored, model.FindUid(written.Metadata.Uid));
        Assert.True(stored.IsUnread);
        Assert.Equal(HiveJson.Write(written), HiveJson.Write(stored.Value));
        cluster.DeleteRaw("/registry/events/default/e");
        Assert.Null(model.FindUid(written.Metadata.Uid));
    }

    /// <summary>Owners and labels are found without decoding all events, so these events are decoded at once.</summary>
    [Fact]
    public void Event_with_an_owner_or_a_label_is_found_by_it()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared);
        cluster.Store.Changed += changes => model.Apply(changes);
        var owned = Said("owned");
        cluster.Put(owned with { Metadata = owned.Metadata with { OwnerReferences = [new OwnerReference { Uid = "owner" }] } });
        var labelled = Said("labelled");
        cluster.Put(labelled with { Metadata = labelled.Metadata with { Labels = Samples.Web } });
        Assert.Equal("owned", Assert.Single(model.OwnedBy("owner")).Key.Name);
        var selector = Selector.Of(new LabelSelector { MatchLabels = Samples.Web });
        Assert.Equal("labelled", Assert.Single(model.Matching(Resources.Events, "default", selector)).Key.Name);
    }

    [Fact]
    public void Large_content_stays_in_the_store_and_is_read_at_the_revision_of_its_record()
    {
        var cluster = new Cluster();
        var model = new ClusterModel(null, _shared, cluster.Store.Snapshot);
        cluster.Store.Changed += changes => model.Apply(changes);
        string first = new('1', 10_000), second = new('2', 10_000);
        cluster.Put(Map(first));
        var before = (Stored<ConfigMap>)Assert.Single(model.All(Resources.ConfigMaps));
        cluster.Put(Map(second));
        var after = (Stored<ConfigMap>)Assert.Single(model.All(Resources.ConfigMaps));

        Assert.Empty(((ConfigMap)after.Outline!).Data);
        Assert.Null(_shared.Find(Key, after.ModifiedAt, default));
        Assert.Equal((first, second), (before.Value.Data.Get("v"), after.Value.Data.Get("v")));
    }

    [Fact]
    public void Large_object_keeps_its_content_when_a_controller_changes_its_metadata()
    {
        var cluster = Cluster.Leading(new Controllers.GarbageCollector());
        var owners = new[] { "stays", "goes" }
            .Select(name => cluster.Put(new ConfigMap { Metadata = new ObjectMeta { Name = name, Namespace = "default" } }))
            .Select(owner => new OwnerReference { ApiVersion = "v1", Kind = "ConfigMap", Name = owner.Name, Uid = owner.Metadata.Uid });
        var large = Map(new string('1', 10_000));
        cluster.Put(large with { Metadata = large.Metadata with { OwnerReferences = [.. owners] } });

        cluster.Remove<ConfigMap>("default", "goes");
        cluster.Settle();

        var written = HiveJson.Read<ConfigMap>(cluster.Store.Snapshot().Get(Encoding.UTF8.GetBytes(Key))!.Value).Value!;
        Assert.Equal("stays", Assert.Single(written.Metadata.OwnerReferences).Name);
        Assert.Equal(large.Data, written.Data);
    }

    private static Event Said(string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default" },
        Reason = "Scheduled",
        Message = "Successfully assigned \"default/p\" to n",
        InvolvedObject = new ObjectReference { Kind = "Pod", Name = "p", Namespace = "default" },
        LastTimestamp = new Time(5),
    };

    private static ConfigMap Map(string value) => new()
    {
        Metadata = new ObjectMeta { Name = "m", Namespace = "default" },
        Data = StringMap.Of(("v", value)),
    };
}
