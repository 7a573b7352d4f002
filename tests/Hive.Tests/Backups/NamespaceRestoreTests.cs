using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>What a namespace gets from outside itself. The tests share a cluster, and each has its own repository.</summary>
public sealed class NamespaceRestoreTests(BackedUpCluster hive) : IClassFixture<BackedUpCluster>
{
    private VolumeObjects Api => new(hive.Cluster.Client, default);

    [Fact]
    public async Task Namespace_comes_back_with_its_deleted_definition_and_class()
    {
        await ApplyAsync("toys", """
            {apiVersion: v1, kind: Namespace, metadata: {name: toys}}
            ---
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: {name: kites.example.com}
            spec:
              group: example.com
              scope: Namespaced
              names: {kind: Kite, plural: kites}
              versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
            ---
            {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: keep}, provisioner: PROVISIONER,
              volumeBindingMode: WaitForFirstConsumer}
            ---
            {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: unused}, provisioner: PROVISIONER,
              volumeBindingMode: WaitForFirstConsumer}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data}
            spec: {storageClassName: keep, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
            ---
            {apiVersion: example.com/v1, kind: Kite, metadata: {name: red}}
            """.Replace("PROVISIONER", LocalStorage.Provisioner, StringComparison.Ordinal));
        await new ClaimData(hive.Cluster.Client, "toys", "data", default).LoadNothingAsync("drone-1");
        await File.WriteAllTextAsync(await hive.FileAsync("rows", "toys"), "saved");
        await hive.MustAsync("backup", "enable", await hive.QuickRepositoryAsync("defined"));
        await hive.MustAsync("delete", "namespace/toys", "crd/kites.example.com", "storageclass/keep", "storageclass/unused");
        await hive.Cluster.Client.UntilGoneAsync(VolumeObjects.PathOf<Namespace>("", "toys"));
        await hive.Cluster.Client.UntilGoneAsync(VolumeObjects.PathOf<CustomResourceDefinition>("", "kites.example.com"));

        await hive.MustAsync("backup", "restore", "namespace", "toys");

        Assert.Equal("saved", await File.ReadAllTextAsync(await hive.FileAsync("rows", "toys")));
        Assert.True((await hive.Cluster.Client.GetAsync("/apis/example.com/v1/namespaces/toys/kites/red", default)).Ok);
        Assert.Null(await Api.FindAsync<StorageClass>("", "unused"));
    }

    [Fact]
    public async Task Isolated_copy_reaches_its_own_pods_and_not_those_of_the_original()
    {
        await ApplyAsync("shop", """
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            metadata: {name: open}
            spec: {podSelector: {}, policyTypes: [Egress], egress: [{}]}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: other}
            spec: {terminationGracePeriodSeconds: 1, containers: [{name: main, image: "hive.io/host:1", command: [sleep, "3600"]}]}
            """);
        await hive.MustAsync("backup", "enable", await hive.QuickRepositoryAsync("isolated"));

        ToolResult open = (await hive.RunAsync("backup", "restore", "namespace", "shop", "--as", "open")).Must();
        await hive.MustAsync("backup", "restore", "namespace", "shop", "--as", "trial", "--isolate");
        await hive.MustAsync("backup", "restore", "namespace", "shop", "--as", "trial", "--overwrite");

        Assert.Contains("--isolate prevents that", open.Error, StringComparison.Ordinal);
        (await hive.RunAsync("backup", "restore", "namespace", "shop", "--as", "open", "--isolate")).MustFail("is not isolated");
        Assert.True(await ReachesAsync("open", "shop"));
        Assert.True(await ReachesAsync("trial", "trial"));
        Assert.False(await ReachesAsync("trial", "shop"));
        await hive.MustAsync("exec", "-n", "trial", "other", "--", "getent", "hosts", "kubernetes.default.svc.cluster.local");
    }

    [Fact]
    public async Task Account_names_a_written_host_path_and_a_hook_outside_the_pod_template()
    {
        await ApplyAsync("default", """
            apiVersion: v1
            kind: Pod
            metadata: {name: files}
            spec:
              nodeSelector: {absent: node}
              containers:
              - {name: main, image: none, volumeMounts: [{name: a, mountPath: /a}, {name: b, mountPath: /b, readOnly: true}]}
              volumes: [{name: a, hostPath: {path: /srv/written}}, {name: b, hostPath: {path: /srv/read}}]
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: db, annotations: {hive.io/before-backup: dump}}
            spec:
              replicas: 0
              selector: {matchLabels: {a: b}}
              template: {metadata: {labels: {a: b}}, spec: {containers: [{name: main, image: none}]}}
            """);

        string account = await hive.MustAsync("backup", "enable", await hive.QuickRepositoryAsync("omitted"));

        Assert.Contains("the hostPath /srv/written of pod default/files is left out", account, StringComparison.Ordinal);
        Assert.DoesNotContain("/srv/read", account, StringComparison.Ordinal);
        Assert.Contains("hive.io/before-backup of Deployment default/db is not run", account, StringComparison.Ordinal);
    }

    private async Task ApplyAsync(string space, string objects)
    {
        await File.WriteAllTextAsync(hive.PathOf("more.yaml"), objects);
        await hive.MustAsync("apply", "-n", space, "-f", hive.PathOf("more.yaml"));
    }

    /// <summary>Calls a closed port of the pod <c>db</c>. A pod that is reached refuses, and a policy drops the packet.</summary>
    private async Task<bool> ReachesAsync(string from, string to)
    {
        await hive.Cluster.Client.UntilAsync(VolumeObjects.PathOf<Pod>(from, "other"), pod => pod.IsReady(), "the caller is ready");
        JsonNode target = await hive.Cluster.Client.UntilAsync(VolumeObjects.PathOf<Pod>(to, "db"), pod => pod.IsReady(), "db is ready");
        string call = $"exec 3<>/dev/tcp/{target["status"]!["podIP"]}/9";
        ToolResult result = await hive.RunAsync("exec", "-n", from, "other", "--", "timeout", "3", "bash", "-c", call);
        return result.All.Contains("Connection refused", StringComparison.Ordinal);
    }
}
