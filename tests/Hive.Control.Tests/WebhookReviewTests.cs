using Hive.Admission;
using Hive.Objects;
using Xunit;

namespace Hive.Control.Tests;

/// <summary>Webhooks and policies see what controllers write, before it is stored.</summary>
public sealed class WebhookReviewTests
{
    private const string Hook = "hook.example.com";

    [Fact]
    public void Pod_of_a_controller_is_stored_with_the_changes_of_webhooks()
    {
        var cluster = ClusterWithWebhook();
        cluster.Webhooks = review => review.Unchanged with
        {
            Objects = [.. review.Writes.Select(write => write.New!)
                .Select(item => item with { Metadata = item.Metadata with { Annotations = StringMap.Of(("seen", "yes")) } })],
        };
        cluster.Put(Samples.ReplicaSet("web", 2));
        cluster.Settle();
        Assert.Equal(["yes", "yes"], cluster.View.All<Pod>().Select(pod => pod.Metadata.Annotations.Get("seen")));
    }

    [Fact]
    public void Policy_that_asks_the_authorizer_is_left_to_the_review_of_the_API_server()
    {
        var cluster = Cluster.Leading();
        var rule = new NamedRuleWithOperations { Operations = ["CREATE"], ApiGroups = [""], ApiVersions = ["v1"], Resources = ["pods"] };
        cluster.Put(new ValidatingAdmissionPolicy
        {
            Metadata = new ObjectMeta { Name = "p" },
            Spec = new ValidatingAdmissionPolicySpec
            {
                MatchConstraints = new MatchResources { ResourceRules = [rule] },
                Validations = [new Validation { Expression = "authorizer.requestResource.check('create').allowed()" }],
            },
        });
        cluster.Put(new ValidatingAdmissionPolicyBinding
        {
            Metadata = new ObjectMeta { Name = "p" },
            Spec = new ValidatingAdmissionPolicyBindingSpec { PolicyName = "p", ValidationActions = [ValidationAction.Deny] },
        });
        var shown = new List<ReviewedWrite>();
        cluster.Webhooks = review =>
        {
            shown.AddRange(review.Writes);
            return review.Unchanged;
        };
        cluster.Put(Samples.ReplicaSet("web", 1));
        cluster.Settle();
        Assert.Single(cluster.All<Pod>());
        Assert.Contains(shown, write => write is { Old: null, New: Pod });
    }

    [Fact]
    public void Pod_that_a_webhook_rejects_gets_an_event_and_is_tried_again()
    {
        var cluster = ClusterWithWebhook();
        bool refuses = true;
        cluster.Webhooks = review => refuses
            ? review.Refuse(new Status { Code = 403, Message = $"admission webhook \"{Hook}\" denied the request: no" })
            : review.Unchanged;
        cluster.Put(Samples.ReplicaSet("web", 2));
        cluster.Settle();
        Assert.Empty(cluster.View.All<Pod>());
        Assert.Contains(cluster.View.All<Event>(),
            told => told.Value.Reason == "FailedCreate" && told.Value.Message.EndsWith("denied the request: no", StringComparison.Ordinal));
        refuses = false;
        cluster.Advance(TimeSpan.FromSeconds(30));
        cluster.Settle();
        Assert.Equal(2, cluster.View.All<Pod>().Count());
    }

    [Fact]
    public void Deletion_by_a_controller_happens_only_when_nobody_refuses_it()
    {
        var cluster = ClusterWithWebhook("DELETE", "pods");
        cluster.Put(Samples.ReplicaSet("web", 2));
        cluster.Settle();
        var shown = new List<ReviewedWrite>();
        bool refuses = true;
        cluster.Webhooks = review =>
        {
            shown.AddRange(review.Writes);
            return refuses ? review.Refuse(new Status { Code = 403, Message = "not now" }) : review.Unchanged;
        };
        cluster.ChangeSpec<ReplicaSet>("default", "web", set => set with { Spec = set.Spec with { Replicas = 1 } });
        cluster.Settle();
        Assert.Equal(2, cluster.All<Pod>().Count);
        Assert.All(shown, write => Assert.True(write is { IsDeletion: true, Old: Pod }));
        Assert.Contains(cluster.All<Event>(), told => told is { Reason: "FailedDelete", Message: "Error deleting: not now" });
        refuses = false;
        cluster.Advance(TimeSpan.FromSeconds(30));
        cluster.Settle();
        Assert.Single(cluster.All<Pod>());
    }

    [Fact]
    public void Namespace_is_emptied_although_a_webhook_protects_one_pod_and_its_condition_names_that_pod()
    {
        var cluster = ClusterWithWebhook("DELETE", "pods");
        var denied = new Status { Code = 403, Message = $"admission webhook \"{Hook}\" denied the request: it is protected" };
        bool refuses = true;
        cluster.Webhooks = review => !refuses ? review.Unchanged
            : review.Unchanged with { Refusals = [.. review.Writes.Select(write => write.Key.Name == "kept" ? denied : null)] };
        cluster.Put(new Namespace
        {
            Metadata = new ObjectMeta { Name = "shop" },
            Spec = new NamespaceSpec { Finalizers = [FinalizerName.Kubernetes] },
        });
        foreach (string name in (string[])["a", "kept", "z"])
        {
            cluster.Put(Samples.Pod(name) with { Metadata = new ObjectMeta { Name = name, Namespace = "shop" } });
        }
        cluster.Settle();
        cluster.Change<Namespace>("", "shop", space => (Namespace)Deletion.Request(space, new DeleteOptions(), cluster.Now.Wall.ToTime()));
        cluster.Settle();
        Assert.Equal(["kept"], cluster.All<Pod>("shop").Select(pod => pod.Metadata.Name));
        NamespaceCondition held = Assert.Single(cluster.Get<Namespace>("", "shop").Status.Conditions,
            condition => condition.Type == NamespaceConditionType.NamespaceDeletionContentFailure);
        Assert.Equal((ConditionStatus.True, "ContentDeletionFailed"), (held.Status, held.Reason));
        Assert.Equal($"Failed to delete all resource types, 1 remaining: pods \"kept\": {denied.Message}", held.Message);
        Revision rest = cluster.Store.Revision;
        cluster.Advance(TimeSpan.FromSeconds(10));
        cluster.Settle();
        Assert.Equal(rest, cluster.Store.Revision);
        refuses = false;
        cluster.Advance(TimeSpan.FromSeconds(10));
        cluster.Settle();
        Assert.Null(cluster.Find<Namespace>("", "shop"));
    }

    /// <summary>
    /// A user may delete it and controllers may not: when its deletion has begun, they only take out the last
    /// finalizer, which is an update.
    /// </summary>
    [Theory]
    [InlineData("namespaces")]
    [InlineData("persistentvolumeclaims")]
    public void End_of_a_deletion_that_a_user_began_is_no_deletion_by_a_controller(string resource)
    {
        var cluster = ClusterWithWebhook("DELETE", resource);
        cluster.Webhooks = review => review.Refuse(new Status { Code = 403, Message = "only administrators may delete this" });
        cluster.Put(new Namespace
        {
            Metadata = new ObjectMeta { Name = "shop" },
            Spec = new NamespaceSpec { Finalizers = [FinalizerName.Kubernetes] },
        });
        cluster.Put(new PersistentVolumeClaim { Metadata = new ObjectMeta { Name = "data", Namespace = "default" } });
        cluster.Settle();
        cluster.Change<Namespace>("", "shop", space => (Namespace)Deletion.Request(space, new DeleteOptions(), cluster.Now.Wall.ToTime()));
        cluster.Change<PersistentVolumeClaim>("default", "data",
            claim => (PersistentVolumeClaim)Deletion.Request(claim, new DeleteOptions(), cluster.Now.Wall.ToTime()));
        cluster.Settle();
        Assert.Null(cluster.Find<Namespace>("", "shop"));
        Assert.Null(cluster.Find<PersistentVolumeClaim>("default", "data"));
    }

    [Fact]
    public void Binding_by_the_scheduler_happens_only_when_nobody_refuses_it()
    {
        var cluster = ClusterWithWebhook("CREATE", "pods/binding");
        new Drones(cluster).Join(Samples.Node("n1"));
        bool refuses = true;
        cluster.Webhooks = review => refuses ? review.Refuse(new Status { Code = 403, Message = "not there" }) : review.Unchanged;
        cluster.Put(Samples.Pod("a"));
        cluster.Settle();
        Assert.Equal("", cluster.Get<Pod>("default", "a").Spec.NodeName);
        Assert.Contains(cluster.All<Event>(), told => told is { Reason: "FailedScheduling", Message: "not there" });
        refuses = false;
        for (int i = 0; i < 10; i++)
        {
            cluster.Advance(TimeSpan.FromSeconds(1));
            cluster.Settle();
        }
        Assert.Equal("n1", cluster.Get<Pod>("default", "a").Spec.NodeName);
    }

    [Fact]
    public void Writes_that_no_rule_names_are_shown_to_nobody()
    {
        var cluster = ClusterWithWebhook("UPDATE", "configmaps");
        cluster.Webhooks = review => throw new InvalidOperationException($"{review.Writes[0].Key} was shown");
        new Drones(cluster).Join(Samples.Node("n1"));
        cluster.Put(Samples.Deployment("web", 2));
        cluster.Settle();
        Assert.Equal(2, cluster.All<Pod>().Count(pod => pod.Spec.NodeName == "n1"));
    }

    /// <summary>To make the catalogue of a cluster costs more than most decisions of controllers.</summary>
    [Fact]
    public void Write_of_a_built_in_kind_is_matched_without_the_definitions_of_custom_resources()
    {
        var rule = new RuleWithOperations { Operations = ["*"], ApiGroups = ["example.com"], ApiVersions = ["*"], Resources = ["*/*"] };
        var hook = new ValidatingWebhook
        {
            Name = Hook,
            Rules = [rule],
            SideEffects = SideEffectClass.None,
            AdmissionReviewVersions = ["v1"],
        };
        var cluster = new ClusterWithoutDefinitions(new ValidatingWebhookConfiguration
        {
            Metadata = new ObjectMeta { Name = "hook" },
            Webhooks = [hook],
        });
        var write = new ControllerWrite(Samples.Pod("a"), null, ControllerWriter.Shared);
        Assert.False(ControllerWrites.IsJudged(write, cluster));
    }

    private sealed class ClusterWithoutDefinitions(params HiveObject[] objects) : IClusterReader
    {
        public ClusterSettings Settings => ClusterSettings.Defaults;

        public T? Find<T>(string ns, string name) where T : HiveObject => null;

        public IEnumerable<T> All<T>(string ns = "") where T : HiveObject =>
            typeof(T) != typeof(CustomResourceDefinition)
                ? objects.OfType<T>()
                : throw new InvalidOperationException("definitions were read");

        public IEnumerable<HiveObject> All(KindDefinition kind, string ns) => [];
    }

    private static Cluster ClusterWithWebhook(string operation = "CREATE", string resource = "pods")
    {
        var cluster = Cluster.Leading();
        var rule = new RuleWithOperations { Operations = [operation], ApiGroups = [""], ApiVersions = ["v1"], Resources = [resource] };
        cluster.Put(new MutatingWebhookConfiguration
        {
            Metadata = new ObjectMeta { Name = "hook" },
            Webhooks = [new MutatingWebhook
            {
                Name = Hook,
                Rules = [rule],
                SideEffects = SideEffectClass.None,
                AdmissionReviewVersions = ["v1"],
            }],
        });
        return cluster;
    }
}
