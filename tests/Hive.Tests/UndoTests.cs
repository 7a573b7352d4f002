using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>An undo is complete: with volumes, field owners and Helm's records. It works within the user's rights.</summary>
public sealed class UndoTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private TestCluster Cluster => small.Cluster;

    [Fact]
    public async Task Restored_fields_get_their_former_owners()
    {
        await SpaceAsync("owners");
        await ApplyOnServerAsync("blue");
        string then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("patch", "configmap", "c", "-n", "owners", "-p", """{"data":{"colour":"red"}}""")).Must();

        ToolResult undo = await Cluster.HiveAsync("rollback", "configmap/c", "-n", "owners", "--to", then, "--yes", "--prune");
        Assert.Contains("nothing is pruned", undo.Must().Error, StringComparison.Ordinal);
        await ApplyOnServerAsync("green");
        (await Cluster.KubectlAsync("delete", "configmap", "c", "-n", "owners")).Must();
        (await Cluster.HiveAsync("undelete", "configmap/c", "-n", "owners")).Must();
        await ApplyOnServerAsync("white");

        Assert.Equal("installer", await FieldAsync("owners", "configmap/c", "{.metadata.managedFields[*].manager}"));

        async Task ApplyOnServerAsync(string colour) => (await Cluster.KubectlOfAsync("kubectl",
            $"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: c}}\ndata: {{colour: {colour}}}",
            "apply", "--server-side", "--field-manager=installer", "-n", "owners", "-f", "-")).Must();
    }

    [Fact]
    public async Task Records_of_a_Helm_release_go_back_together()
    {
        await SpaceAsync("helm");
        await Cluster.ApplyAsync("helm", Record("shop", 1, "deployed"));
        string then = await Cluster.RevisionAsync();
        await Cluster.ApplyAsync("helm", Record("shop", 1, "superseded"), Record("shop", 2, "deployed"), Record("later", 1, "deployed"));

        (await Cluster.HiveAsync("rollback", "namespace/helm", "--to", then, "--yes")).Must();

        Assert.Equal("sh.helm.release.v1.later.v1 sh.helm.release.v1.shop.v1",
            await FieldAsync("helm", "secrets", "{.items[?(@.metadata.labels.status=='deployed')].metadata.name}"));

        static string Record(string name, int version, string status) => "{apiVersion: v1, kind: Secret, type: helm.sh/release.v1, "
            + $"metadata: {{name: sh.helm.release.v1.{name}.v{version}, labels: {{owner: helm, name: {name}, status: {status}}}}}}}";
    }

    [Fact]
    public async Task A_newer_claim_is_deleted_only_with_its_own_consent()
    {
        await SpaceAsync("prune");
        string then = await Cluster.RevisionAsync();
        await Cluster.ApplyAsync("prune", Claim("data", "local"));

        ToolResult pruned = await Cluster.HiveAsync("rollback", "namespace/prune", "--to", then, "--prune", "--yes");

        Assert.Contains("data: was created later and may hold data; --prune-claims", pruned.Must().Output, StringComparison.Ordinal);
        Assert.Equal("", await FieldAsync("prune", "pvc/data", "{.metadata.deletionTimestamp}"));
        Assert.Contains("- persistentvolumeclaim/data  (with its volume and the data in it)",
            (await Cluster.HiveAsync("rollback", "namespace/prune", "--to", then, "--prune-claims", "--yes")).Must().Output,
            StringComparison.Ordinal);
        await Cluster.Client.UntilAsync("/api/v1/namespaces/prune/persistentvolumeclaims", claims => !claims.Items().Any(), "it is gone");
    }

    [Fact]
    public async Task A_deleted_namespace_gets_its_retained_volume_back_although_a_controller_owned_the_claim()
    {
        await SpaceAsync("db");
        await Cluster.ApplyAsync("db", Volume("kept"), "{apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}");
        string uid = await FieldAsync("db", "configmap/owner", "{.metadata.uid}");
        string owned = $", ownerReferences: [{{apiVersion: v1, kind: ConfigMap, name: owner, controller: true, uid: {uid}}}]";
        await Cluster.ApplyAsync("db", Claim("data", "kept", owned));
        await UntilBoundAsync("db", "kept");
        (await Cluster.KubectlAsync("delete", "namespace", "db")).Must();

        (await Cluster.HiveAsync("undelete", "namespace/db")).Must();

        await UntilBoundAsync("db", "kept");
    }

    [Fact]
    public async Task A_StatefulSet_gets_the_claims_back_that_were_deleted_with_it_also_after_a_compaction()
    {
        await SpaceAsync("set");
        await Cluster.ApplyAsync("set", """
            apiVersion: apps/v1
            kind: StatefulSet
            metadata: {name: db}
            spec:
              persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
              selector: {matchLabels: {app: db}}
              template:
                metadata: {labels: {app: db}}
                spec: {containers: [{name: db, image: "hive.io/sample-web:1", volumeMounts: [{name: data, mountPath: /data}]}]}
              volumeClaimTemplates:
              - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
            """);
        (await Cluster.KubectlAsync("rollout", "status", "statefulset/db", "-n", "set", "--timeout=100s")).Must();
        string volume = await FieldAsync("set", "pvc/data-db-0", "{.spec.volumeName}"), then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("delete", "statefulset", "db", "-n", "set")).Must();
        await Cluster.Client.UntilGoneAsync($"/api/v1/persistentvolumes/{volume}");
        (await Cluster.EtcdctlAsync(null, "compact", await Cluster.RevisionAsync())).Must();

        (await Cluster.KubectlAsync("get", "--raw", $"/hive/v1/undo?path=/apis/apps/v1/namespaces/set/statefulsets/db&revision={then}"))
            .MustFail("must come back with its claims");
        (await Cluster.HiveAsync("undelete", "statefulset/db", "-n", "set")).Must();

        (await Cluster.KubectlAsync("rollout", "status", "statefulset/db", "-n", "set", "--timeout=100s")).Must();
        Assert.Equal(volume, await FieldAsync("set", "pvc/data-db-0", "{.spec.volumeName}"));
    }

    [Fact]
    public async Task Nothing_is_restored_without_consent_if_the_volume_of_a_claim_is_gone()
    {
        await SpaceAsync("gone");
        await Cluster.ApplyAsync("gone", Volume("gone"), Claim("data", "gone"));
        await UntilBoundAsync("gone", "gone");
        (await Cluster.KubectlAsync("delete", "namespace/gone", "pv/gone")).Must();

        ToolResult refused = await Cluster.HiveAsync("undelete", "namespace/gone");

        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("data: cannot get its data back: its former volume, gone, is not kept", refused.Output, StringComparison.Ordinal);
        (await Cluster.KubectlAsync("get", "namespace", "gone")).MustFail("not found");
        (await Cluster.HiveAsync("undelete", "namespace/gone", "--new-volumes")).Must();
        Assert.Equal("Pending", await FieldAsync("gone", "pvc/data", "{.status.phase}"));
    }

    [Fact]
    public async Task A_deleted_definition_comes_back_with_its_objects_and_their_Secrets()
    {
        await Cluster.ApplyAsync("default", """
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: gears.example.com}
            spec:
              group: example.com
              scope: Namespaced
              names: {plural: gears, kind: Gear}
              versions:
              - name: v1
                served: true
                storage: true
                schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
            """,
            "{apiVersion: example.com/v1, kind: Gear, metadata: {name: one}, spec: {teeth: 12}}");
        string owned = "ownerReferences: [{apiVersion: example.com/v1, kind: Gear, name: one, controller: true, uid: "
            + $"{await FieldAsync("default", "gears.example.com/one", "{.metadata.uid}")}}}]";
        await Cluster.ApplyAsync("default", $"{{apiVersion: v1, kind: Secret, metadata: {{name: made, {owned}}}, data: {{k: b2xk}}}}");
        string then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("delete", "crd", "gears.example.com")).Must();
        await Cluster.Client.UntilGoneAsync($"{ClusterApi.Core}/secrets/made");
        Assert.Contains("- gear.example.com/one", (await Cluster.HiveAsync("diff", "--from", then)).Output, StringComparison.Ordinal);

        (await Cluster.HiveAsync("undelete", "crd", "gears.example.com")).Must();

        Assert.Equal("12", await FieldAsync("default", "gears.example.com/one", "{.spec.teeth}"));
        Assert.Equal($"b2xk {await FieldAsync("default", "gears.example.com/one", "{.metadata.uid}")}",
            await FieldAsync("default", "secret/made", "{.data.k} {.metadata.ownerReferences[0].uid}"));
    }

    [Fact]
    public async Task An_object_that_has_lost_its_controller_is_not_pruned_as_a_new_one()
    {
        await SpaceAsync("freed");
        await Cluster.ApplyAsync("freed", "{apiVersion: v1, kind: ConfigMap, metadata: {name: owner}}");
        string uid = await FieldAsync("freed", "configmap/owner", "{.metadata.uid}");
        await Cluster.ApplyAsync("freed", "{apiVersion: v1, kind: ConfigMap, metadata: {name: part, "
            + $"ownerReferences: [{{apiVersion: v1, kind: ConfigMap, name: owner, controller: true, uid: {uid}}}]}}}}");
        string then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("delete", "configmap/owner", "-n", "freed", "--cascade=orphan")).Must();

        (await Cluster.HiveAsync("rollback", "namespace/freed", "--to", then, "--prune", "--yes")).Must();

        Assert.Equal("part", await FieldAsync("freed", "configmap/part", "{.metadata.name}"));
    }

    [Fact]
    public async Task A_pod_keeps_the_node_that_its_user_has_chosen()
    {
        await SpaceAsync("pinned");
        // No scheduler has this name, so only the undo can give the pod its node.
        await Cluster.ApplyAsync("pinned", "{apiVersion: v1, kind: Pod, metadata: {name: p}, "
            + "spec: {nodeName: drone-1, schedulerName: none, containers: [{name: c, image: 'hive.io/sample-web:1'}]}}");
        (await Cluster.KubectlAsync("delete", "pod/p", "-n", "pinned", "--grace-period=1")).Must();

        (await Cluster.HiveAsync("undelete", "pod/p", "-n", "pinned")).Must();

        Assert.Equal("drone-1", await FieldAsync("pinned", "pod/p", "{.spec.nodeName}"));
    }

    [Fact]
    public async Task Diff_of_all_namespaces_shows_objects_outside_namespaces()
    {
        await SpaceAsync("labelled");
        string then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("label", "namespace", "labelled", "team=a")).Must();
        (await Cluster.KubectlAsync("label", "node", "drone-1", "rack=1")).Must();
        (await Cluster.KubectlAsync("create", "clusterrolebinding", "guest", "--clusterrole=cluster-admin", "--user=guest")).Must();

        string diff = (await Cluster.HiveAsync("diff", "-A", "--from", then)).Output;

        Assert.Contains("~ namespace/labelled\n    .metadata.labels.team: (none) -> \"a\"\n", diff, StringComparison.Ordinal);
        Assert.Contains("~ node/drone-1\n    .metadata.labels.rack: (none) -> \"1\"\n", diff, StringComparison.Ordinal);
        Assert.Contains("+ clusterrolebinding.rbac.authorization.k8s.io/guest\n", diff, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_printed_undo_of_a_label_on_a_namespace_leaves_its_objects_alone()
    {
        await SpaceAsync("alone");
        (await Cluster.KubectlAsync("create", "configmap", "c", "-n", "alone", "--from-literal=a=old")).Must();
        (await Cluster.KubectlAsync("label", "namespace", "alone", "team=a")).Must();
        (await Cluster.KubectlAsync("patch", "configmap", "c", "-n", "alone", "-p", """{"data":{"a":"new"}}""")).Must();
        JsonNode timeline = JsonNode.Parse(
            (await Cluster.KubectlAsync("get", "--raw", "/hive/v1/timeline?resource=namespaces&name=alone")).Must().Output)!;

        (await Cluster.HiveAsync([.. $"{timeline["entries"]![0]!["undo"]!["command"]}".Split(' ').Skip(1), "--yes"])).Must();

        Assert.Equal("", await FieldAsync("alone", "namespace/alone", "{.metadata.labels.team}"));
        Assert.Equal("new", await FieldAsync("alone", "configmap/c", "{.data.a}"));
    }

    [Fact]
    public async Task An_editor_compares_and_restores_a_namespace_and_is_told_what_was_skipped()
    {
        await SpaceAsync("team");
        Func<string[], Task<ToolResult>> editor = await Cluster.UserAsync("team", "edit");
        (await Cluster.KubectlAsync("create", "configmap", "c", "-n", "team", "--from-literal=a=b")).Must();
        string then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("delete", "configmap", "c", "-n", "team")).Must();
        (await Cluster.KubectlAsync("create", "role", "hidden", "-n", "team", "--verb=get", "--resource=pods")).Must();

        ToolResult diff = await editor(["diff", "-n", "team", "--from", then]);

        Assert.Equal("- configmap/c  (namespace team)\n1 object changed.\n", diff.Output);
        Assert.Matches("you may not list them: .*roles.rbac", diff.Error);
        Assert.EndsWith("1 object restored.\n", (await editor(["rollback", "namespace/team", "--to", then])).Must().Output,
            StringComparison.Ordinal);
        ToolResult all = await editor(["diff", "-n", "team", "--from", "30d"]);
        Assert.Contains("the comparison begins there", all.Error, StringComparison.Ordinal);
        Assert.Contains("+ configmap/c ", all.Output, StringComparison.Ordinal);
        (await editor(["diff", "-n", "default", "--from", then])).MustFail("cannot list");
    }

    private static string Claim(string name, string storageClass, string metadata = "") =>
        $"{{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {{name: {name}{metadata}}}, "
        + $"spec: {{storageClassName: {storageClass}, accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Mi}}}}}}}}";

    private static string Volume(string name) => $"{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: {name}}}, "
        + $"spec: {{storageClassName: {name}, accessModes: [ReadWriteOnce], capacity: {{storage: 1Mi}}, hostPath: {{path: /nowhere}}}}}}";

    private async Task SpaceAsync(string name)
    {
        (await Cluster.KubectlAsync("create", "namespace", name)).Must();
        await Cluster.Client.UntilNamespaceIsFilledAsync(name);
    }

    private async Task UntilBoundAsync(string space, string volume) => await Cluster.Client.UntilAsync(
        $"/api/v1/namespaces/{space}/persistentvolumeclaims/data",
        claim => $"{claim["status"]?["phase"]} {claim["spec"]!["volumeName"]}" == $"Bound {volume}", "the claim is bound");

    private async Task<string> FieldAsync(string space, string what, string path) =>
        (await Cluster.KubectlAsync("get", what, "-n", space, "-o", $"jsonpath={path}")).Must().Output;
}
