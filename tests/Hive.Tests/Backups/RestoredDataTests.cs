using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>Restores and moves that meet newer disks, full disks or other keys.</summary>
public sealed class RestoredDataTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;

    private VolumeObjects Api => new(_cluster.Client, default);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Restore_of_the_queens_keeps_newer_data_and_lets_no_folder_expire()
    {
        Needs.Installed("restic");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        string[] folders = [await CreateClaimAsync("kept"), await CreateClaimAsync("undeleted")];
        await DeleteClaimAsync("undeleted");
        await BackUpAsync();
        await HiveAsync("volume", "restore", "undeleted");
        foreach (string folder in folders) await File.WriteAllTextAsync($"{folder}/rows", "newer");
        await LoseQueenAsync();

        string told = await HiveAsync("backup", "restore", "cluster", "--keep-volumes", "--cluster", In("cluster.json"),
            "--repository", In("repository"), "--password-file", In("password"));

        await StartAgainAsync();
        Assert.Empty(await new DeletedVolumes(_cluster.Client, default).ListAsync());
        Assert.Contains("default/kept: left out: it keeps its folder on drone-1", told, StringComparison.Ordinal);
        await Poll.UntilAsync(
            async () => (await new VolumeInventory(_cluster.Client, default).ReadAsync(_ => { })).Length == 2, "the drone answers");
        await HiveAsync("volume", "restore", Path.GetFileName(folders[1]), "--as", "undeleted");
        Assert.Equal("newer", await File.ReadAllTextAsync($"{await FolderAsync("kept")}/rows"));
        Assert.Equal("newer", await File.ReadAllTextAsync($"{await FolderAsync("undeleted")}/rows"));
    }

    [Fact]
    public async Task Restore_of_an_older_backup_does_not_shorten_the_retention()
    {
        Needs.Installed("restic");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        await HiveAsync("config", "set", "backupsKept", "1");
        await BackUpAsync();
        string oldest = (await ListBackupsAsync()).Single();
        await HiveAsync("config", "set", "backupsKept", "5");
        await HiveAsync("backup", "now");
        await LoseQueenAsync();
        await HiveAsync("backup", "restore", "cluster", "--keep-volumes", "--backup", oldest, "--cluster", In("cluster.json"),
            "--repository", In("repository"), "--password-file", In("password"));
        await StartAgainAsync();

        string told = await HiveAsync("backup", "now");

        Assert.Equal(3, (await ListBackupsAsync()).Length);
        Assert.Contains("raised backupsKept to 5", told, StringComparison.Ordinal);
        await HiveAsync("config", "set", "backupsKept", "1");
        await HiveAsync("backup", "now");
        Assert.Single(await ListBackupsAsync());
    }

    [Fact]
    public async Task Restore_of_the_cluster_loads_its_claims_although_their_webhook_has_no_pod()
    {
        Needs.Installed("restic");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        string folder = await CreateClaimAsync("data");
        await _cluster.ApplyAsync("default", """
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingWebhookConfiguration
            metadata: {name: claims}
            webhooks:
            - name: claims.example.com
              admissionReviewVersions: [v1]
              sideEffects: None
              clientConfig: {service: {namespace: default, name: absent}}
              rules: [{apiGroups: [""], apiVersions: [v1], operations: ["*"], resources: [persistentvolumeclaims, persistentvolumes]}]
            """);
        await BackUpAsync();
        await LoseQueenAsync();
        Directory.Delete(folder, recursive: true);

        Task<ToolResult> restore = _cluster.HiveAsync("backup", "restore", "cluster", "--cluster", In("cluster.json"),
            "--repository", In("repository"), "--password-file", In("password"));
        await Poll.UntilAsync(() => File.Exists(In("restoring")), "the state is restored");
        await StartAgainAsync();
        await _cluster.KillAsync("drone-1");
        _cluster.Start("drone-1");
        (await restore).Must();

        Assert.Equal("first", await File.ReadAllTextAsync($"{await FolderAsync("data")}/rows"));
        Assert.Empty((await Api.GetAsync<ValidatingWebhookConfiguration>("", "claims")).Webhooks[0].MatchConditions);
    }

    [Fact]
    public async Task Snapshot_restored_without_the_old_keys_gets_valid_tokens_and_lets_no_folder_expire()
    {
        const string SecretPath = "/api/v1/namespaces/default/secrets/token";
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        await CreateClaimAsync("deleted");
        await DeleteClaimAsync("deleted");
        await _cluster.ApplyAsync("default", """
            apiVersion: v1
            kind: Secret
            metadata: {name: token, annotations: {kubernetes.io/service-account.name: default}}
            type: kubernetes.io/service-account-token
            """);
        await HiveAsync("snapshot", "save", In("state.snap"));
        await LoseQueenAsync();
        string[] restore = ["snapshot", "restore", In("state.snap"), "--cluster", In("cluster.json")];
        Assert.DoesNotContain("token", (await Tool.RunAsync(Tool.Hive, restore)).Must().Error, StringComparison.Ordinal);
        Directory.Delete(In("queen-1"), recursive: true);
        foreach (string file in Directory.GetFiles(_cluster.Pki).Except([In("pki/secrets.keys")])) File.Delete(file);

        string warnings = (await Tool.RunAsync(Tool.Hive, restore)).Must().Error;

        await _cluster.LookAgainAsync();
        _cluster.Start("queen-1");
        using KubernetesClient client = _cluster.Kubernetes();
        await Poll.UntilAsync(async () => (await client.GetAsync(SecretPath, default)).Ok, "the queen answers");
        Secret secret = await new VolumeObjects(client, default).GetAsync<Secret>("default", "token");
        ApiAnswer review = await client.CreateAsync("/apis/authentication.k8s.io/v1/tokenreviews",
            new() { ["spec"] = new JsonObject { ["token"] = $"{secret.Data["token"]}" } }, default);
        Assert.Equal("true", $"{VolumeObjects.Demand(review)["status"]?["authenticated"]}");
        Assert.Equal(await File.ReadAllTextAsync(In("pki/ca.crt")), $"{secret.Data["ca.crt"]}");
        Assert.Matches("(?s)new authority.*default/token has a new token", warnings);
        Assert.Empty(await new DeletedVolumes(client, default).ListAsync());
    }

    [Fact]
    public async Task Disk_without_room_leaves_a_claim_as_it_was_and_takes_a_sparse_file()
    {
        Needs.Root();
        Needs.Installed("restic");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
        string folder = await CreateClaimAsync("data"), small = Directory.CreateDirectory(In("drone-2/claims")).FullName;
        await File.WriteAllBytesAsync($"{folder}/rows", RandomNumberGenerator.GetBytes(12 << 20));
        await BackUpAsync();
        // A load leaves 64 MiB free.
        (await Tool.RunAsync("mount", ["-t", "tmpfs", "-o", "size=65m", "small", small])).Must();
        try
        {
            (await _cluster.HiveAsync("backup", "restore", "claim", "data", "--replace", "--node", "drone-2")).MustFail("no space left");
            await _cluster.ApplyAsync("default",
                "{apiVersion: v1, kind: LimitRange, metadata: {name: l}, "
                + "spec: {limits: [{type: PersistentVolumeClaim, max: {storage: 1}}]}}");
            (await _cluster.HiveAsync("backup", "restore", "claim", "data", "--replace")).MustFail("could not be created again");
            (await _cluster.HiveAsync("delete", "limitrange", "l")).Must();
            await _cluster.ApplyAsync("default",
                "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {persistentvolumeclaims: 0}}}");
            await _cluster.Client.UntilAsync($"{ClusterApi.Core}/resourcequotas/q", quota => quota["status"]?["used"] is not null, "usage");
            (await _cluster.HiveAsync("backup", "restore", "claim", "data", "--replace")).MustFail("could not be created again");
            (await _cluster.HiveAsync("delete", "resourcequota", "q")).Must();
            Assert.Equal(folder, await FolderAsync("data"));

            (await _cluster.HiveAsync("volume", "move", "data", "--to", "drone-2")).MustFail("has only 1 MiB free");
            // As if the disk had become full after the move's check.
            await Api.AnnotateAsync(await VolumeAsync("data"), (VolumeMove.To, "drone-2"));
            (await _cluster.HiveAsync("volume", "move", "data", "--to", "drone-2")).MustFail("too little room");
            Assert.Null(VolumeMove.TargetOf(await VolumeAsync("data")));

            await using (FileStream sparse = File.Create($"{folder}/rows")) sparse.SetLength(80 << 20);
            Assert.Contains("default/data: copied", await HiveAsync("volume", "move", "data", "--to", "drone-2"), StringComparison.Ordinal);
            Assert.Equal(80 << 20, new FileInfo($"{await FolderAsync("data")}/rows").Length);
        }
        finally
        {
            (await Tool.RunAsync("umount", ["--lazy", small])).Must();
        }
    }

    [Fact]
    public void Folder_of_a_killed_command_is_deleted_by_the_next_one()
    {
        string running = WorkFolders.Create();
        string prefix = running[..running.LastIndexOf($"-{Environment.ProcessId}-", StringComparison.Ordinal)];
        string killed = Directory.CreateDirectory($"{prefix}-{int.MaxValue}-abcdef").FullName;
        File.WriteAllText($"{killed}/state.snap", "");

        Directory.Delete(WorkFolders.Create());

        Assert.Equal((true, false), (Directory.Exists(running), Directory.Exists(killed)));
        Directory.Delete(running);
    }

    private string In(string name) => Path.Combine(_cluster.Folder, name);

    private async Task<string> HiveAsync(params string[] words) => (await _cluster.HiveAsync(words)).Must().Output;

    private async Task BackUpAsync()
    {
        await File.WriteAllTextAsync(In("password"), "open sesame");
        await BackedUpCluster.QuickRepositoryAtAsync(In("repository"));
        await HiveAsync("backup", "enable", In("repository"), "--password-file", In("password"));
    }

    private async Task<string[]> ListBackupsAsync() =>
        [.. JsonNode.Parse(await HiveAsync("backup", "list", "-o", "json"))!["backups"]!.AsArray().Select(backup => $"{backup!["id"]}")];

    private async Task LoseQueenAsync()
    {
        await _cluster.KillAsync("queen-1");
        Directory.Delete(In("queen-1"), recursive: true);
    }

    private async Task StartAgainAsync()
    {
        _cluster.Start("queen-1");
        await _cluster.UntilServingAsync("queen-1");
    }

    /// <summary>Returns its folder, which has the file <c>rows</c>.</summary>
    private async Task<string> CreateClaimAsync(string name)
    {
        await _cluster.ApplyAsync("default", $$"""
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: {{name}} }
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi} } }
            """);
        await new ClaimData(_cluster.Client, "default", name, default).LoadNothingAsync("drone-1");
        string folder = await FolderAsync(name);
        await File.WriteAllTextAsync($"{folder}/rows", "first");
        return folder;
    }

    private async Task DeleteClaimAsync(string name)
    {
        PersistentVolumeClaim claim = await Api.GetAsync<PersistentVolumeClaim>("default", name);
        await Api.DeleteAsync(claim);
        await _cluster.Client.UntilGoneAsync($"/api/v1/persistentvolumes/{claim.Spec.VolumeName}");
    }

    private async Task<PersistentVolume> VolumeAsync(string claim) =>
        (await Api.VolumeOfAsync(await Api.GetAsync<PersistentVolumeClaim>("default", claim)))!;

    private async Task<string> FolderAsync(string claim)
    {
        PersistentVolume volume = await VolumeAsync(claim);
        return In($"{LocalStorage.NodeOf(volume)}/claims/{LocalStorage.FolderOf(volume)}");
    }
}
