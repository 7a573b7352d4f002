using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Workloads that an earlier release stored, with other defaults and fewer rules.</summary>
public sealed class StoredTemplateTests
{
    private const string Digest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    private const string Manifest = $$"""
        {"hostNetwork": true, "serviceAccountName": "default", "serviceAccount": "old", "resources": {},
         "containers": [{"name": "c", "image": "web:latest@{{Digest}}", "ports": [{"containerPort": 80}],
                         "resources": {"limits": {"cpu": "100u"} } }]}
        """;

    /// <summary>The manifest with the defaults of the earlier release.</summary>
    private const string Earlier = $$"""
        {"hostNetwork": true, "serviceAccountName": "default", "serviceAccount": "old", "resources": {}, "securityContext": {},
         "containers": [{"name": "c", "image": "web:latest@{{Digest}}", "ports": [{"containerPort": 80, "hostPort": 80}],
                         "resources": {"limits": {"cpu": "100u"}, "requests": {"cpu": "100u"} }, "imagePullPolicy": "IfNotPresent"}]}
        """;

    private const string Invalid = """
        {"containers": [{"name": "c", "image": "web:1", "securityContext": {"privileged": true, "allowPrivilegeEscalation": false}}]}
        """;

    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public StoredTemplateTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Samples.Node("a"), Samples.Node("b"));
    }

    public static TheoryData<string> Kinds => ["Deployment", "StatefulSet", "DaemonSet"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Same_manifest_starts_no_rollout_and_another_one_does(string kind)
    {
        Store(Workload(kind, Earlier));
        string[] pods = Pods();
        Assert.NotEmpty(pods);
        Assert.Equal(1, Revisions());

        Replace(Workload(kind, Manifest));
        Assert.Equal(pods, Pods());
        Assert.Equal(1, Revisions());

        Replace(Workload(kind, Manifest.Replace("100u", "2m", StringComparison.Ordinal)));
        Assert.NotEqual(pods, Pods());
    }

    [Fact]
    public void Stored_replica_set_with_earlier_defaults_stays_the_current_one()
    {
        Store(Workload("Deployment", Earlier));
        var set = Assert.Single(_cluster.All<ReplicaSet>());
        var earlier = ((Deployment)Workload("Deployment", Earlier)).Spec.Template.Spec;
        Store(set with { Spec = set.Spec with { Template = set.Spec.Template with { Spec = earlier } } });
        Assert.Equal(set.Name, Assert.Single(_cluster.All<ReplicaSet>()).Name);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Template_that_breaks_a_newer_rule_still_gets_pods(string kind)
    {
        Store(Workload(kind, Invalid));
        Assert.NotEmpty(Pods());
    }

    [Theory]
    [InlineData("StatefulSet")]
    [InlineData("DaemonSet")]
    public void Revision_with_the_bytes_of_version_1_33_stays_the_current_one(string kind)
    {
        Store(Workload(kind, Earlier));
        string[] pods = Pods();
        var revision = Assert.Single(_cluster.All<ControllerRevision>());
        JsonNode data = JsonNode.Parse(revision.Data.ToString()!)!;
        data["spec"]!["template"]!["metadata"]!.AsObject().Insert(0, "creationTimestamp", null);

        Store(revision with { Data = new RawJson(Encoding.UTF8.GetBytes(data.ToJsonString())) });

        Assert.Equal(pods, Pods());
        Assert.Contains("creationTimestamp", Assert.Single(_cluster.All<ControllerRevision>()).Data.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Valid_template_gets_no_pod_that_breaks_a_rule_of_pods()
    {
        Store(Workload("Deployment", """{"containers": [{"name": "c", "image": "web:1 "}]}"""));
        Assert.Empty(Pods());
    }

    /// <summary>An object with only the fixed defaults.</summary>
    private static HiveObject Workload(string kind, string pod)
    {
        Assert.True(KindCatalog.BuiltIn.TryFindKind("apps/v1", kind, out KindDefinition? definition));
        var document = JsonNode.Parse($$"""
            {"metadata": {"name": "web", "namespace": "default", "uid": "web-uid", "generation": 1},
             "spec": {"selector": {"matchLabels": {"app": "web"} },
                 "template": {"metadata": {"labels": {"app": "web"} }, "spec": {{pod}} } } }
            """)!;
        if (kind == "StatefulSet") document["spec"]!["updateStrategy"] = new JsonObject { ["type"] = "RollingUpdate" };
        HiveObject item = definition.Read(HiveJson.WriteNode(document), BodyFormat.Json, strict: true).Value!;
        return (HiveObject)definition.Schema.WithDefaults(item);
    }

    private void Store(HiveObject item)
    {
        KindDefinition kind = KindCatalog.BuiltIn.Of(item)!;
        _cluster.PutRaw(kind.StorageKey(item.Namespace, item.Name), System.Text.Encoding.UTF8.GetString(kind.WriteStored(item)));
        _cluster.Run(5, _drones.Work);
    }

    private void Replace(HiveObject manifest)
    {
        KindDefinition kind = KindCatalog.BuiltIn.Of(manifest)!;
        HiveObject current = _cluster.View.FindUid(manifest.Metadata.Uid)!.Object!;
        HiveObject written = ObjectLifecycle.Update(kind, manifest, current, "");
        Assert.Empty(ObjectLifecycle.Validate(kind, written, current, ""));
        Store(written);
    }

    private string[] Pods() => [.. _cluster.LivingPods.Select(pod => pod.Metadata.Uid).Order(StringComparer.Ordinal)];

    private int Revisions() => _cluster.All<ReplicaSet>().Count + _cluster.All<ControllerRevision>().Count;
}
