using Hive.Backups.Restores;
using Hive.Tests.Moving;
using Hive.Transfer.Copying;
using Xunit;

namespace Hive.Tests.Backups;

public sealed class RenamedNamespaceTests
{
    private readonly RenamedNamespace _renamed = new("shop", "trial");

    [Theory]
    [InlineData("networking.k8s.io/v1 Ingress shop/a")]
    [InlineData("gateway.networking.k8s.io/v1 HTTPRoute shop/a")]
    [InlineData("v1 Secret shop/sh.helm.release.v1.a.v1 | labels: {owner: helm, name: a} | type: helm.sh/release.v1")]
    [InlineData("v1 PersistentVolumeClaim shop/a | | spec: {volumeName: nfs}")]
    [InlineData("v1 Pod shop/a | | spec: {hostNetwork: true}")]
    [InlineData("v1 Pod shop/a | | spec: {volumes: [{name: v, hostPath: {path: /srv}}], containers: [{volumeMounts: [{name: v}]}]}")]
    public void Object_that_would_reach_the_original_is_left_out_and_named(string line)
    {
        Assert.Empty(_renamed.Rename(Saved.Read(line)));
        Assert.Contains("is left out", Assert.Single(_renamed.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v1 Service", "spec: {type: LoadBalancer, clusterIP: a, externalIPs: [b], loadBalancerIP: c, ports: [{nodePort: 1}]}",
        "spec: {type: ClusterIP, ports: [{}]}")]
    [InlineData("v1 Pod", "spec: {containers: [{image: db.shop, args: [db.shop], ports: [{hostPort: 80}]}]}",
        "spec: {containers: [{image: db.shop, args: [db.trial], ports: [{}]}]}")]
    [InlineData("batch/v1 CronJob", "spec: {suspend: false}", "spec: {suspend: true}")]
    [InlineData("rbac.authorization.k8s.io/v1 RoleBinding",
        "subjects: [{namespace: shop}, {namespace: ci}, {name: 'system:serviceaccounts:shop'}]",
        "subjects: [{namespace: trial}, {namespace: ci}, {name: 'system:serviceaccounts:trial'}]")]
    [InlineData("v1 ConfigMap", "data: {a: 'pg://u@db-0.db.shop.svc.cluster.local:1/shop www.shop db.shop.example'}",
        "data: {a: 'pg://u@db-0.db.trial.svc.cluster.local:1/shop www.shop db.shop.example'}")]
    [InlineData("v1 ConfigMap", "data: {a: '${HOST:-db.shop}'}", "data: {a: '${HOST:-db.trial}'}")]
    [InlineData("v1 ConfigMap", "data: {a: db.SHOP.svc}", "data: {a: db.trial.svc}")]
    [InlineData("v1 Secret", "data: {a: ZGIuc2hvcA==, b: /w==}", "data: {a: ZGIudHJpYWw=, b: /w==}")]
    public void Copy_names_only_what_is_its_own(string type, string before, string after)
    {
        SavedObject copy = _renamed.Rename(Saved.Read($"{type} shop/a | | {before}\nv1 Service shop/db"))[0];

        Assert.Equal(Saved.Read($"{type} trial/a | | {after}")[0].Json.ToJsonString(), copy.Json.ToJsonString());
    }

    [Fact]
    public void Own_policy_cannot_open_an_isolated_copy()
    {
        SavedObject[] saved = Saved.Read("networking.k8s.io/v1 NetworkPolicy trial/open | | spec: {ingress: [{}], egress: [{}]}");

        SavedObject[] copies = CopyIsolation.Apply(saved, "trial", []);

        Assert.Equal(["open", "hive-isolation"], copies.Select(copy => copy.Name));
        Assert.Equal("""{"ingress":[{}]}""", copies[0].Spec.ToJsonString());
    }

    [Fact]
    public void Pods_come_after_the_isolation_and_wait_if_it_is_refused()
    {
        SavedObject[] copies = CopyIsolation.Apply(Saved.Read("v1 Pod trial/db"), "trial", []);
        CopyPlan plan = CopyPlanner.Plan(copies, new PresentCluster([]), new CopyChoices());
        Assert.True(plan.Steps[0].Object.IsIsolation);

        plan = plan.With([plan.Steps[0].Stopped(CopyAction.Refuse, "forbidden"), plan.Steps[1]]);

        Assert.Equal(CopyAction.Wait, plan.Steps[1].Action);
    }

    [Fact]
    public void Copy_is_on_no_shared_network()
    {
        SavedObject copy = _renamed.Rename(Saved.Read("v1 Namespace shop | labels: {shared-network.hive.io/edge: shop, team: a}"))[0];

        Assert.Equal((null, "a"), (copy.Label("shared-network.hive.io/edge"), copy.Label("team")));
    }

    [Fact]
    public void Cluster_address_of_the_original_gets_a_warning()
    {
        _renamed.Rename(Saved.Read("v1 ConfigMap shop/a | | data: {a: 10.43.0.7}\nv1 Service shop/db | | spec: {clusterIP: 10.43.0.7}"));

        Assert.Contains("has 10.43.0.7", Assert.Single(_renamed.Notes), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("mysql -hdb.shop")]
    [InlineData("$(HOST).shop")]
    [InlineData("%2Fdb.shop%3A5432")]
    public void Text_that_may_name_the_original_gets_a_warning(string text)
    {
        _renamed.Rename(Saved.Read($"v1 ConfigMap shop/a | | data: {{a: '{text}'}}\nv1 Service shop/db"));

        Assert.Contains("ends in .shop", Assert.Single(_renamed.Notes), StringComparison.Ordinal);
    }
}
