using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>What mutating policies and the scheduler add to the pods of controllers.</summary>
public sealed class PodAdmissionTests
{
    private const string Zone = "topology.kubernetes.io/zone";

    private readonly Cluster _cluster = Cluster.Leading();

    [Fact]
    public void Mutating_policy_applies_to_webhook_configurations_but_not_to_policies()
    {
        var rule = new NamedRuleWithOperations { Operations = ["CREATE"], ApiGroups = ["*"], ApiVersions = ["*"], Resources = ["*"] };
        var named = new ObjectMeta { Name = "p" };
        var policy = new MutatingAdmissionPolicy { Metadata = named, Spec = new() { MatchConstraints = new() { ResourceRules = [rule] } } };
        _cluster.Put(policy);
        _cluster.Put(new MutatingAdmissionPolicyBinding { Metadata = named, Spec = new() { PolicyName = "p" } });
        Admission.AdmissionCall Creation(HiveObject item) =>
            new(KindCatalog.BuiltIn.Of(item)!, null, item, "", new("ann", []), new ViewReader(_cluster.View, []), "", default);

        Assert.Single(Admission.MutatingPolicies.For(Creation(new MutatingWebhookConfiguration { Metadata = named })));
        Assert.Empty(Admission.MutatingPolicies.For(Creation(policy)));
    }

    [Fact]
    public void Validating_policy_judges_the_pod_that_a_mutating_policy_has_changed_once()
    {
        var rule = new NamedRuleWithOperations { Operations = ["CREATE"], ApiGroups = [""], ApiVersions = ["v1"], Resources = ["pods"] };
        var pods = new MatchResources { ResourceRules = [rule] };
        var named = new ObjectMeta { Name = "p" };
        var append = new PolicyMutation
        {
            PatchType = MutationPatchType.ApplyConfiguration,
            ApplyConfiguration = new() { Expression = "Object{spec: Object.spec{hostname: object.spec.?hostname.orValue('') + 'x'}}" },
        };
        var demand = new Validation { Expression = "has(object.spec.hostname)" };
        _cluster.Put(new MutatingAdmissionPolicy { Metadata = named, Spec = new() { MatchConstraints = pods, Mutations = [append] } });
        _cluster.Put(new MutatingAdmissionPolicyBinding { Metadata = named, Spec = new() { PolicyName = "p" } });
        _cluster.Put(new ValidatingAdmissionPolicy { Metadata = named, Spec = new() { MatchConstraints = pods, Validations = [demand] } });
        _cluster.Put(new ValidatingAdmissionPolicyBinding
        {
            Metadata = named,
            Spec = new() { PolicyName = "p", ValidationActions = [ValidationAction.Deny] },
        });

        _cluster.Put(Samples.ReplicaSet("web", 2));
        _cluster.Settle();

        Assert.Equal(["x", "x"], _cluster.View.All<Pod>().Select(pod => pod.Value.Spec.Hostname));
    }

    [Fact]
    public void Many_mutating_policies_divide_the_pods_among_several_plans()
    {
        var rule = new NamedRuleWithOperations { Operations = ["CREATE"], ApiGroups = [""], ApiVersions = ["v1"], Resources = ["pods"] };
        var pods = new MatchResources { ResourceRules = [rule] };
        _cluster.Put(new MutatingAdmissionPolicy { Metadata = new() { Name = "p" }, Spec = new() { MatchConstraints = pods } });
        for (int i = 0; i < 32; i++)
        {
            _cluster.Put(new MutatingAdmissionPolicyBinding { Metadata = new() { Name = $"b{i}" }, Spec = new() { PolicyName = "p" } });
        }
        ReplicaSet set = Samples.ReplicaSet("web", 6);
        // No later write changes the revision of a pod that names its node.
        PodTemplateSpec template = set.Spec.Template with { Spec = set.Spec.Template.Spec with { NodeName = "n1" } };

        _cluster.Put(set with { Spec = set.Spec with { Template = template } });
        _cluster.Settle();

        Assert.Equal([2, 2, 2], _cluster.View.All<Pod>().CountBy(pod => pod.ModifiedAt).Select(plan => plan.Value));
    }

    [Theory]
    [InlineData(null, "a")]
    [InlineData("own", "own")]
    public void Pod_gets_the_zone_of_its_node_unless_its_template_has_one(string? inTemplate, string expected)
    {
        Node node = Samples.Node("n1");
        new Drones(_cluster).Join(node with { Metadata = InZone(node.Metadata, "a") });
        ReplicaSet set = Samples.ReplicaSet("web", 1);
        PodTemplateSpec template = set.Spec.Template with { Metadata = InZone(set.Spec.Template.Metadata, inTemplate) };

        _cluster.Put(set with { Spec = set.Spec with { Template = template } });
        _cluster.Settle();

        Pod pod = Assert.Single(_cluster.View.All<Pod>()).Value;
        Assert.Equal(("n1", expected), (pod.Spec.NodeName, pod.Metadata.Labels.Get(Zone)));
    }

    private static ObjectMeta InZone(ObjectMeta metadata, string? zone) =>
        zone is null ? metadata : metadata with { Labels = metadata.Labels.With(Zone, zone) };
}
