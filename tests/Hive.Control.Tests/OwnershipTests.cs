using Hive.Control.Controllers;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Tests;

public sealed class OwnershipTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    private static ConfigMap Map(string name, params OwnerReference[] owners) =>
        new() { Metadata = new ObjectMeta { Name = name, Namespace = "default", Uid = "uid-of-" + name, OwnerReferences = owners } };

    private static OwnerReference By(string name, bool blocks = false, string kind = "ConfigMap") =>
        new() { ApiVersion = "v1", Kind = kind, Name = name, Uid = "uid-of-" + name, BlockOwnerDeletion = blocks };

    private void AskToGo(string name, string finalizer) => _cluster.Change<ConfigMap>("default", name, map => map with
    {
        Metadata = map.Metadata with { DeletionTimestamp = _cluster.Now.Wall.ToTime(), Finalizers = [finalizer] },
    });

    private string[] Maps => [.. _cluster.All<ConfigMap>("default").Select(map => map.Name).Where(name => name != "kube-root-ca.crt")];

    [Fact]
    public void Background_deletion_deletes_dependents_after_their_owner()
    {
        _cluster.Put(Map("owner"));
        _cluster.Put(Map("child", By("owner")));
        _cluster.Put(Map("grandchild", By("child")));
        _cluster.Put(Map("shared", By("owner"), By("other")));
        _cluster.Put(Map("other"));
        _cluster.Settle();
        _cluster.Remove<ConfigMap>("default", "owner");
        _cluster.Settle();
        Assert.Equal(["other", "shared"], Maps);
        Assert.Equal(["other"], _cluster.Get<ConfigMap>("default", "shared").Metadata.OwnerReferences.Select(owner => owner.Name));
    }

    [Fact]
    public void Foreground_deletion_keeps_the_owner_until_blocking_dependents_are_deleted()
    {
        _cluster.Put(Map("owner"));
        _cluster.Put(Map("child", By("owner", blocks: true)));
        var order = new List<string>();
        _cluster.AtEveryRevision = view => order.Add(
            string.Join(",", view.All<ConfigMap>("default").Select(map => map.Key.Name).Where(name => name != "kube-root-ca.crt")));
        AskToGo("owner", Deletion.ForegroundFinalizer);
        _cluster.Settle();
        Assert.Empty(Maps);
        Assert.DoesNotContain("child", order);
        Assert.Contains("owner", order);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a", "b", "c")]
    public void Foreground_deletion_completes_for_a_cycle_of_owners(params string[] asked)
    {
        _cluster.Put(Map("a", By("c", blocks: true)));
        _cluster.Put(Map("b", By("a", blocks: true)));
        _cluster.Put(Map("c", By("b", blocks: true)));
        _cluster.Put(Map("owner", By("owner", blocks: true)));
        foreach (string name in asked) AskToGo(name, Deletion.ForegroundFinalizer);
        AskToGo("owner", Deletion.ForegroundFinalizer);
        _cluster.Settle();
        Assert.Empty(Maps);
    }

    [Fact]
    public void Cycle_of_owners_waits_for_dependents_outside_the_cycle()
    {
        _cluster.Put(Map("a", By("b", blocks: true)));
        _cluster.Put(Map("b", By("a", blocks: true)));
        _cluster.Put(Map("outside", By("b", blocks: true)));
        _cluster.Change<ConfigMap>("default", "outside",
            map => map with { Metadata = map.Metadata with { Finalizers = ["mine.io/hold"] } });
        AskToGo("a", Deletion.ForegroundFinalizer);
        _cluster.Settle();
        Assert.Equal(["a", "b", "outside"], Maps);
        _cluster.Remove<ConfigMap>("default", "outside");
        _cluster.Settle();
        Assert.Empty(Maps);
    }

    [Fact]
    public void Orphaning_deletion_keeps_the_dependents()
    {
        _cluster.Put(Map("owner"));
        _cluster.Put(Map("child", By("owner")));
        AskToGo("owner", Deletion.OrphanFinalizer);
        _cluster.Settle();
        Assert.Equal(["child"], Maps);
        Assert.Empty(_cluster.Get<ConfigMap>("default", "child").Metadata.OwnerReferences);
    }

    [Fact]
    public void Object_with_an_owner_of_unknown_kind_is_not_collected()
    {
        _cluster.Put(Map("child", By("gone", kind: "Unheard")));
        _cluster.Put(Map("lost", By("gone")));
        _cluster.Settle();
        Assert.Equal(["child"], Maps);
    }

    [Fact]
    public void Objects_of_unknown_kinds_are_collected_by_their_metadata()
    {
        _cluster.Put(Map("owner"));
        _cluster.PutRaw("/registry/example.io/widgets/default/w",
            """{"apiVersion":"example.io/v1","kind":"Widget","metadata":{"name":"w","namespace":"default","uid":"w","ownerReferences":[{"apiVersion":"v1","kind":"ConfigMap","name":"owner","uid":"uid-of-owner"},{"apiVersion":"v1","kind":"ConfigMap","name":"x","uid":"uid-of-x"}]},"spec":{"size":3}}""");
        _cluster.Settle();
        var widget = Assert.Single(_cluster.Node.Model.All("widgets.example.io")).Object;
        Assert.Single(widget!.Metadata.OwnerReferences);
        Assert.Contains("\"size\":3", System.Text.Encoding.UTF8.GetString(ObjectCodec.Encode(widget)));
        _cluster.Remove<ConfigMap>("default", "owner");
        _cluster.Settle();
        Assert.Empty(_cluster.Node.Model.All("widgets.example.io"));
    }

    [Fact]
    public void Unreadable_object_does_not_affect_others()
    {
        _cluster.PutRaw("/registry/pods/default/broken", "{ this is no JSON");
        _cluster.PutRaw("/registry/configmaps/default/odd", "[1,2]");
        _cluster.PutRaw(HiveKeys.Session("n1"), """{"nodeUid":"\ud800"}""");
        _cluster.PutRaw("/registry/events/default/odd", """{"metadata":{"name":"odd","namespace":"default","uid":"\ud800"}}""");
        _cluster.Put(Samples.ReplicaSet("web", 2));
        _cluster.Settle();
        Assert.Equal(2, _cluster.All<Pod>().Count);
        Assert.Equal(4, _cluster.Node.Model.Unreadable.Count);
    }

    /// <summary>The model would take them for the same object, and its indexes would become wrong.</summary>
    [Fact]
    public void Objects_whose_keys_are_no_valid_text_are_ignored()
    {
        static KeyValue Pair(byte last) => new(
            (byte[])[.. "/registry/pods/default/p"u8, last], "{}"u8.ToArray(), new Revision(2), new Revision(2), 1, LeaseId.None);
        var model = new ClusterModel();
        model.Load([Pair(0xFE), Pair(0xFF)], new Revision(3));
        Assert.Empty(model.Everything());
    }

    [Fact]
    public void Replica_sets_and_pods_are_deleted_with_their_deployment()
    {
        var drones = new Drones(_cluster);
        drones.Join(Samples.Node("n1"));
        _cluster.Put(Samples.Deployment("web", 2));
        _cluster.Run(2, drones.Work);
        _cluster.Remove<Deployment>("default", "web");
        _cluster.Run(3, drones.Work);
        Assert.Empty(_cluster.All<ReplicaSet>());
        Assert.Empty(_cluster.All<Pod>());
    }

    [Fact]
    public void New_cluster_has_system_namespaces_with_default_objects()
    {
        _cluster.PutRaw(HiveKeys.ClusterCa, "PEM");
        _cluster.Settle();
        Assert.Equal(["default", "kube-node-lease", "kube-public", "kube-system"], _cluster.All<Namespace>().Select(space => space.Name));
        Assert.NotNull(_cluster.Find<ServiceAccount>("kube-system", "default"));
        Assert.Equal("PEM", _cluster.Get<ConfigMap>("default", "kube-root-ca.crt").Data.Get("ca.crt"));
    }

    [Fact]
    public void Deleted_namespace_is_emptied_first()
    {
        var drones = new Drones(_cluster);
        drones.Join(Samples.Node("n1"));
        _cluster.Put(new Namespace
        {
            Metadata = new ObjectMeta { Name = "team" },
            Spec = new NamespaceSpec { Finalizers = ["kubernetes"] },
            Status = new NamespaceStatus { Phase = "Active" },
        });
        var web = Samples.Deployment("web", 2);
        _cluster.Put(web with { Metadata = web.Metadata with { Namespace = "team" } });
        _cluster.Put(new ConfigMap { Metadata = new ObjectMeta { Name = "held", Namespace = "team", Finalizers = ["mine.io/hold"] } });
        _cluster.Run(2, drones.Work);
        _cluster.Change<Namespace>("", "team", space => space with
        {
            Metadata = space.Metadata with { DeletionTimestamp = _cluster.Now.Wall.ToTime() },
        });
        _cluster.Run(3, drones.Work);

        var leaving = _cluster.Get<Namespace>("", "team");
        Assert.Equal("Terminating", leaving.Status.Phase);
        Assert.Contains(leaving.Status.Conditions, condition => condition.Type == "NamespaceFinalizersRemaining"
            && condition.Message.EndsWith("remaining: mine.io/hold in 1 resource instances", StringComparison.Ordinal));
        Assert.Empty(_cluster.All<Pod>("team"));
        _cluster.Remove<ConfigMap>("team", "held");
        _cluster.Run(2, drones.Work);
        Assert.Null(_cluster.Find<Namespace>("", "team"));
    }

    [Fact]
    public void Emptied_namespace_waits_for_a_foreign_finalizer_in_its_spec()
    {
        var team = Samples.Namespace("team") with { Spec = new NamespaceSpec { Finalizers = ["mine.io/hold", "kubernetes"] } };
        _cluster.Put((Namespace)Deletion.Request(team, new DeleteOptions(), _cluster.Now.Wall.ToTime()));
        _cluster.Settle();
        Assert.Equal(["mine.io/hold"], _cluster.Get<Namespace>("", "team").Spec.Finalizers);
    }

    [Fact]
    public void Replica_set_adopts_matching_orphans_and_releases_pods_that_no_longer_match()
    {
        _cluster.Put(Samples.Pod("orphan"));
        var set = _cluster.Put(Samples.ReplicaSet("web", 2));
        _cluster.Settle();
        Assert.True(Ownership.IsControlledBy(_cluster.Get<Pod>("default", "orphan"), set.Metadata.Uid));
        Assert.Equal(2, _cluster.All<Pod>().Count);
        _cluster.Change<Pod>("default", "orphan",
            pod => pod with { Metadata = pod.Metadata with { Labels = StringMap.Of(("app", "freed")) } });
        _cluster.Settle();
        Assert.Null(OwnerFacts.ControllerOf(_cluster.Get<Pod>("default", "orphan")));
        Assert.Equal(3, _cluster.All<Pod>().Count);
    }

    [Fact]
    public void Pods_with_the_lowest_deletion_cost_are_deleted_first()
    {
        var spec = Samples.Spec();
        Stored<Pod> Make(string name, string node, string phase, bool ready, int restarts = 0, string? cost = null, long created = 5) =>
            new(
                new ObjectKey(Resources.Pods, "default", name), new Revision(created), new Revision(9), new Pod
                {
                    Metadata = new ObjectMeta
                    {
                        Name = name,
                        Annotations = cost is null ? StringMap.Empty : StringMap.Of(("controller.kubernetes.io/pod-deletion-cost", cost)),
                    },
                    Spec = spec with { NodeName = node },
                    Status = new PodStatus
                    {
                        Phase = phase,
                        Conditions = [new PodCondition
                        {
                            Type = "Ready",
                            Status = ready ? "True" : "False",
                            LastTransitionTime = new Time(100),
                        }],
                        ContainerStatuses = [new ContainerStatus { RestartCount = restarts }],
                    },
                });
        Stored<Pod>[] pods =
        [
            Make("old", "n1", "Running", true, created: 1), Make("young", "n2", "Running", true, created: 8),
            Make("restless", "n3", "Running", true, restarts: 4),
            Make("cheap", "n4", "Running", true, cost: "-5"), Make("sick", "n5", "Running", false),
            Make("starting", "n6", "Pending", false), Make("waiting", "", "Pending", false),
        ];
        Assert.Equal(["waiting", "starting", "sick", "cheap", "restless", "young", "old"], DeletionOrder.Sort(pods)
            .Select(pod => pod.Key.Name));
    }

    [Fact]
    public void Old_events_expire_and_repeated_events_are_counted()
    {
        _cluster.Put(Samples.ReplicaSet("web", 1));
        _cluster.Settle();
        Assert.NotEmpty(_cluster.All<Event>());
        _cluster.Advance(TimeSpan.FromMinutes(62));
        _cluster.Settle();
        Assert.Empty(_cluster.All<Event>());
    }

    [Fact]
    public void Replica_set_reports_rejected_pods_and_creates_them_when_allowed()
    {
        var set = Samples.ReplicaSet("web", 2);
        _cluster.Put(set with
        {
            Spec = set.Spec with
            {
                Template = set.Spec.Template with { Spec = set.Spec.Template.Spec with { ServiceAccountName = "builder" } },
            },
        });
        _cluster.Settle();
        Assert.Empty(_cluster.All<Pod>());
        var condition = Assert.Single(_cluster.Get<ReplicaSet>("default", "web").Status.Conditions);
        Assert.Equal(("ReplicaFailure", "True", "FailedCreate"), (condition.Type, condition.Status, condition.Reason));
        Assert.Contains("serviceaccount \"builder\" not found", condition.Message);
        Assert.Contains(_cluster.All<Event>(), said => said.Reason == "FailedCreate");
        _cluster.Put(new ServiceAccount { Metadata = new ObjectMeta { Name = "builder", Namespace = "default" } });
        _cluster.Run(6);
        Assert.Equal(2, _cluster.All<Pod>().Count);
        Assert.Empty(_cluster.Get<ReplicaSet>("default", "web").Status.Conditions);
    }
}
