using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>Lost repositories, and restores of namespaces. The tests share a cluster, and each has its own repository.</summary>
public sealed class WholeRestoreTests(BackedUpCluster hive) : IClassFixture<BackedUpCluster>
{
    private VolumeObjects Api => new(hive.Cluster.Client, default);

    [Fact]
    public async Task Emptied_folder_is_a_trouble_and_only_enable_accepts_another_repository()
    {
        string folder = await hive.QuickRepositoryAsync("lost");
        ToolResult first = (await hive.RunAsync("backup", "enable", folder)).Must();
        Assert.Contains("lie on the disk that has the cluster's data", first.Error, StringComparison.Ordinal);
        Directory.Move(folder, folder + "-away");
        Directory.CreateDirectory(folder);

        (await hive.RunAsync("backup", "now")).MustFail("no repository is found");
        Assert.Empty(Directory.GetFileSystemEntries(folder));
        await hive.Cluster.Client.UntilSaysAsync("/hive/v1/why", "no queen finds the backups");
        Assert.Contains("no queen finds the backups", await hive.MustAsync("status"), StringComparison.Ordinal);

        // This one has the backups of another installation.
        Directory.Delete(folder);
        (await hive.ResticAsync(folder, "init")).Must();
        (await hive.ResticAsync(folder, "backup", "--tag=hive,state,cluster=other,backup=1", hive.PathOf("objects.yaml"))).Must();
        (await hive.RunAsync("backup", "now")).MustFail("is another repository");
        ToolResult second = (await hive.RunAsync("backup", "enable", folder)).Must();
        Assert.Matches("(?s)backups of another cluster.*another repository than before", second.Error);

        foreach (string file in Directory.GetFiles(Path.Combine(folder, "snapshots"))) File.Delete(file);
        await hive.Cluster.Client.UntilSaysAsync("/hive/v1/why", $"is no longer in {folder}");
    }

    [Fact]
    public async Task Repeated_restore_loads_the_copy_for_which_a_claim_waits()
    {
        byte[] rows = await hive.WriteRowsAsync();
        await hive.MustAsync("backup", "enable", await hive.QuickRepositoryAsync("repeated"));
        string awaited = (await hive.ListAsync("id")).Single();
        await hive.MustAsync("delete", "pod/db", "pvc/data", "-n", "shop");
        await hive.Cluster.Client.UntilGoneAsync(VolumeObjects.PathOf<PersistentVolumeClaim>("shop", "data"));
        await hive.MustAsync("backup", "now");
        await hive.MustAsync("node", "cordon", "drone-1");
        (await hive.RunAsync("backup", "restore", "namespace", "shop", "--backup", awaited)).MustFail("claims still without data");
        await hive.MustAsync("node", "uncordon", "drone-1");
        await hive.MustAsync("backup", "now");

        await hive.MustAsync("backup", "restore", "namespace", "shop");

        Assert.Equal(rows, await File.ReadAllBytesAsync(await hive.FileAsync("rows")));
        await hive.Cluster.Client.UntilAsync(VolumeObjects.PathOf<Pod>("shop", "db"), pod => pod.IsReady(), "the pod is ready");
        (await hive.RunAsync("undelete", "pvc/data", "-n", "shop")).MustFail("hive volume restore data -n shop --as NAME");
    }

    [Fact]
    public async Task Copy_of_a_namespace_has_the_dump_of_a_velero_hook_and_no_address_of_the_original()
    {
        await hive.Cluster.ApplyAsync("shop", """
            {apiVersion: v1, kind: Service, metadata: {name: db},
              spec: {type: NodePort, externalTrafficPolicy: Local, selector: {a: b}, ports: [{port: 80}]}}
            """);
        await Api.AnnotateAsync(await Api.GetAsync<Pod>("shop", "db"),
            ("pre.hook.backup.velero.io/command", """["sh", "-c", "echo $WHO >/data/dump"]"""),
            ("pre.hook.backup.velero.io/container", "second"),
            ("post.hook.backup.velero.io/command", "false"),
            ("post.hook.backup.velero.io/on-error", "Continue"));
        string account = await hive.MustAsync("backup", "enable", await hive.QuickRepositoryAsync("copied"));
        Assert.Contains("which its on-error allows", account, StringComparison.Ordinal);

        (await hive.RunAsync("backup", "restore", "namespace", "shop", "--as", "default")).MustFail("is no copy of shop");
        await hive.MustAsync("backup", "restore", "namespace", "shop", "--as", "trial");
        await hive.MustAsync("backup", "restore", "namespace", "shop", "--as", "trial");

        Assert.Equal("second\n", await File.ReadAllTextAsync(await hive.FileAsync("dump", "trial")));
        Assert.Equal("ClusterIP", (await Api.GetAsync<Service>("trial", "db")).Spec.Type);
        await hive.Cluster.Client.UntilAsync(VolumeObjects.PathOf<Pod>("trial", "db"), pod => pod.IsReady(), "the copy is ready");
    }

    [Fact]
    public async Task Volume_is_copied_although_a_velero_hook_fails()
    {
        const string Hook = "pre.hook.backup.velero.io/command";
        byte[] rows = await hive.WriteRowsAsync();
        await Api.AnnotateAsync(await Api.GetAsync<Pod>("shop", "db"), (Hook, "/no/such/program"));

        ToolResult backup = await hive.RunAsync("backup", "enable", await hive.QuickRepositoryAsync("unhooked"));
        await Api.AnnotateAsync(await Api.GetAsync<Pod>("shop", "db"), (Hook, null));

        backup.MustFail("so its volumes were copied as they are");
        await hive.MustAsync("backup", "restore", "namespace", "shop", "--as", "unhooked");
        Assert.Equal(rows, await File.ReadAllBytesAsync(await hive.FileAsync("rows", "unhooked")));
    }

    [Fact]
    public async Task Local_claim_grows_under_the_class_of_an_earlier_release()
    {
        await PatchAsync(VolumeObjects.PathOf<StorageClass>("", "local"), """{"allowVolumeExpansion": null}""");
        string claim = VolumeObjects.PathOf<PersistentVolumeClaim>("shop", "data");

        await PatchAsync(claim, """{"spec": {"resources": {"requests": {"storage": "2Gi"}}}}""");

        await hive.Cluster.Client.UntilAsync(claim, now => $"{now["status"]!["capacity"]!["storage"]}" == "2Gi", "the claim has grown");
        Assert.Matches("shop +data .* 2Gi", await hive.MustAsync("volume", "list"));
    }

    private async Task PatchAsync(string path, string json) => VolumeObjects.Demand(
        await hive.Cluster.Client.PatchAsync(path, JsonNode.Parse(json)!.AsObject(), KubernetesClient.MergePatch, default));
}
