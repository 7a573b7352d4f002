using Hive.Admission;
using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Users, field owners and refusals of controllers, where a scenario on Kubernetes cannot show them.</summary>
public sealed class ControllerRequestTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    [Theory]
    [InlineData("{}", "system:kube-controller-manager")]
    [InlineData("""{"controllerAccounts":"true"}""", "system:serviceaccount:kube-system:replicaset-controller")]
    public void Policy_sees_the_user_that_the_stored_settings_choose(string settings, string user)
    {
        _cluster.PutRaw(HiveKeys.Settings, settings);
        Enforce("CREATE", "pods", $"request.userInfo.username == '{user}'");
        _cluster.Put(Samples.ReplicaSet("web", 1));
        _cluster.Settle();
        Assert.Single(_cluster.All<Pod>());
    }

    [Fact]
    public void Service_account_with_the_name_of_a_controller_lacks_its_privileges()
    {
        var local = new Endpoints
        {
            Metadata = new ObjectMeta { Name = "web", Namespace = "default" },
            Subsets = [new EndpointSubset { Addresses = [new EndpointAddress { Ip = "127.0.0.1" }] }],
        };
        Status? Admit(Writer writer) => _cluster.View.Admission.Admit(
            new AdmissionCall(KindOf<Endpoints>.Definition, null, local, "", writer, new ViewReader(_cluster.View, []), "uid", default));
        var controller = ControllerWriter.Account("endpoint-controller");
        Assert.Null(Admit(controller));
        Assert.Equal(422, Admit(new Writer(controller.Name, controller.Groups))?.Code);
    }

    [Fact]
    public void Objects_without_field_owners_are_not_rewritten_by_a_new_leader()
    {
        _cluster.Put(Samples.Deployment("web", 2));
        _cluster.Put(Samples.Service("web", new ServicePort { Port = 80 }));
        _cluster.Settle();
        Stored[] owned = [.. _cluster.Node.Model.Everything().Where(stored => stored.Metadata.ManagedFields.Count > 0)];
        Assert.Contains(owned, stored => stored is Stored<Pod>);
        foreach (Stored stored in owned)
        {
            byte[] bare = ObjectCodec.Encode(ControllerWrites.WithOwners(stored.Object!, []));
            _cluster.Apply(new Store.MutateCommand(new Store.PutOperation(stored.Key.ToStoreKey(), bare)));
        }
        _cluster.Lead();
        Assert.Equal(0, _cluster.Settle());
    }

    [Fact]
    public void Default_role_that_add_ons_apply_has_no_field_owner()
    {
        _cluster.Settle();
        Assert.Empty(_cluster.Get<ClusterRole>("", "system:aggregated-metrics-reader").Metadata.ManagedFields);
    }

    [Fact]
    public void Refused_deletion_leaves_the_other_deletions_and_the_status()
    {
        _cluster.Put(Samples.ReplicaSet("web", 3));
        _cluster.Settle();
        string kept = _cluster.All<Pod>()[1].Name;
        Refuse("DELETE", "pods", write => write.Key.Name == kept);
        _cluster.ChangeSpec<ReplicaSet>("default", "web", set => set with { Spec = set.Spec with { Replicas = 0 } });
        _cluster.Settle();
        var status = _cluster.Get<ReplicaSet>("default", "web").Status;
        Assert.Equal(kept, Assert.Single(_cluster.All<Pod>()).Name);
        Assert.Equal((1, 2L, "FailedDelete"), (status.Replicas, status.ObservedGeneration, Assert.Single(status.Conditions).Reason));
    }

    [Theory]
    [InlineData("replicasets", "ReplicaSetCreateError")]
    [InlineData("jobs", "FailedCreate")]
    [InlineData("controllerrevisions", "FailedCreate")]
    public void Refused_creation_is_told_once_a_minute_and_happens_when_it_is_allowed(string resource, string reason)
    {
        bool refuses = true;
        Refuse("CREATE", resource, _ => refuses);
        if (resource == "jobs") _cluster.Put(Samples.CronJob("web", "1 * * * *"));
        else if (resource == "replicasets") _cluster.Put(Samples.Deployment("web", 1));
        else _cluster.Put(Samples.StatefulSet("web", 1));
        _cluster.Advance(TimeSpan.FromMinutes(1));
        _cluster.Run(90);
        Assert.Equal([(reason, 2)], _cluster.All<Event>().Select(told => (told.Reason, told.Count)));
        refuses = false;
        _cluster.Run(6);
        Assert.Single(_cluster.All<Pod>());
    }

    [Fact]
    public void History_of_an_autoscaler_moves_out_of_its_annotation_and_goes_with_it()
    {
        string earlier = $"{_cluster.Now.Wall.ToTime().UnixSeconds}=7";
        var target = new CrossVersionObjectReference { ApiVersion = "apps/v1", Kind = "Deployment", Name = "web" };
        _cluster.Put(Samples.Deployment("web", 1));
        _cluster.Put(new HorizontalPodAutoscaler
        {
            Metadata = new() { Name = "web", Namespace = "default", Annotations = StringMap.Of((ScalingHistory.Annotation, earlier)) },
            Spec = new HorizontalPodAutoscalerSpec { MinReplicas = 2, MaxReplicas = 9, ScaleTargetRef = target },
        });
        _cluster.Settle();
        Assert.True(_cluster.Get<HorizontalPodAutoscaler>("default", "web").Metadata.Annotations.IsEmpty);
        _cluster.Node.Step(new ControlInput.Rebuilt(_cluster.Store.Snapshot()));
        var record = (Stored<TextRecord>)Assert.Single(_cluster.View.AllOf(Resources.ScalingHistories));
        Assert.Contains(earlier, record.Value.Text, StringComparison.Ordinal);
        _cluster.Remove<HorizontalPodAutoscaler>("default", "web");
        _cluster.Settle();
        Assert.Empty(_cluster.View.AllOf(Resources.ScalingHistories));
    }

    private void Refuse(string operation, string resource, Func<ReviewedWrite, bool> refuses)
    {
        // A policy that asks the authorizer is left to the review.
        Enforce(operation, resource, "authorizer.path('/').check('get').allowed()");
        var denied = new Status { Code = 403, Message = "no" };
        _cluster.Webhooks = review => review.Unchanged with { Refusals = [.. review.Writes.Select(one => refuses(one) ? denied : null)] };
    }

    private void Enforce(string operation, string resource, string expression)
    {
        var rule = new NamedRuleWithOperations { Operations = [operation], ApiGroups = ["*"], ApiVersions = ["*"], Resources = [resource] };
        _cluster.Put(new ValidatingAdmissionPolicy
        {
            Metadata = new ObjectMeta { Name = "p" },
            Spec = new() { MatchConstraints = new() { ResourceRules = [rule] }, Validations = [new() { Expression = expression }] },
        });
        _cluster.Put(new ValidatingAdmissionPolicyBinding
        {
            Metadata = new ObjectMeta { Name = "p" },
            Spec = new() { PolicyName = "p", ValidationActions = [ValidationAction.Deny] },
        });
    }
}
