using System.Text.Json.Nodes;
using Hive.Backups;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>A real queen, drone and restic.</summary>
public sealed class RepositoryTests
{
    private const string Shop = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: shelves.shop.test}
        spec:
          group: shop.test
          scope: Namespaced
          names: {plural: shelves, kind: Shelf}
          versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
        ---
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        apiVersion: shop.test/v1
        kind: Shelf
        metadata: {name: top, namespace: shop}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: till, namespace: shop}
        stringData: {CODE: honey}
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data, namespace: shop}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
        ---
        apiVersion: v1
        kind: Pod
        metadata:
          name: db
          namespace: shop
          annotations:
            hive.io/before-backup: 'if [ -e /data/broken ]; then echo no dump >&2; exit 3; fi; cp /data/rows /data/dump'
            hive.io/after-backup: '["/bin/sh", "-c", "echo >>/data/released"]'
        spec:
          terminationGracePeriodSeconds: 1
          containers:
          - name: db
            image: hive.io/host:1
            command: [sleep, "3600"]
            envFrom: [{secretRef: {name: till}}]
            volumeMounts: [{name: data, mountPath: /data}]
          volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
        """;

    [Fact]
    public async Task Namespace_and_claim_come_back_with_the_last_copy_whose_hook_has_succeeded()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        async Task<string> HiveAsync(params string[] words) => (await cluster.HiveAsync(words)).Must().Output;
        async Task<string> KubectlAsync(params string[] words) => (await cluster.KubectlAsync(["-n", "shop", .. words])).Must().Output;
        Task<string> InPodAsync(string line) => KubectlAsync("exec", "db", "--", "sh", "-c", line);
        string manifest = Path.Combine(cluster.Folder, "shop.yaml"), repository = Path.Combine(cluster.Folder, "repository");
        await File.WriteAllTextAsync(manifest, Shop);
        await HiveAsync("apply", "-f", manifest);
        await KubectlAsync("wait", "--for=condition=Ready", "pod/db", "--timeout=100s");
        await KubectlAsync("wait", @"--for=jsonpath={.metadata.annotations.hive\.io/used}=true", "pv", "--all", "--timeout=100s");
        await InPodAsync("echo first >/data/rows");
        await HiveAsync("config", "set", "backupsKept", "1");
        await BackedUpCluster.QuickRepositoryAtAsync(repository);

        await HiveAsync("backup", "enable", repository, "--password-file", await PasswordAsync(cluster));

        Assert.Contains("backups: the last good one is", await HiveAsync("status"), StringComparison.Ordinal);
        Assert.DoesNotContain("open sesame", await HiveAsync("config", "get"), StringComparison.Ordinal);

        // A failing hook fails the backup, and the second hook runs nevertheless.
        await InPodAsync("echo second >/data/rows; touch /data/broken");
        (await cluster.HiveAsync("backup", "now")).MustFail("no dump");
        Assert.Equal("\n\n", await InPodAsync("cat /data/released"));
        Assert.Contains("hive.io/before-backup of pod shop/db has failed", await HiveAsync("status"), StringComparison.Ordinal);

        (await cluster.HiveAsync("backup", "restore", "claim", "data", "-n", "shop")).MustFail("has data");
        (await cluster.HiveAsync("backup", "restore", "claim", "data", "-n", "shop", "--replace")).MustFail("the pod db uses");
        await KubectlAsync("delete", "namespace", "shop");
        await HiveAsync("backup", "restore", "namespace", "shop");
        await KubectlAsync("wait", "--for=condition=Ready", "pod/db", "--timeout=100s");
        Assert.Equal("honey\nfirst\n", await InPodAsync("echo $CODE; cat /data/dump"));
        await KubectlAsync("get", "shelves", "top");

        // Both earlier backups stay for the deleted claim, until they are released.
        await InPodAsync("echo third >/data/rows");
        await HiveAsync("backup", "now");
        async Task<JsonArray> ListAsync() => JsonNode.Parse(await HiveAsync("backup", "list", "-o", "json"))!["backups"]!.AsArray();
        JsonArray backups = await ListAsync();
        Assert.Equal(["last-copy", "last-copy", "no"], backups.Select(backup => $"{backup!["kept"]}"));
        await HiveAsync("backup", "release", $"{backups[1]!["id"]}", "--last-copies");
        await HiveAsync("backup", "now");
        Assert.Equal(4, (int?)Assert.Single(await ListAsync())!["number"]);
        Assert.Equal(2, Directory.GetFiles(Path.Combine(repository, "snapshots")).Length);

        await InPodAsync("echo fourth >/data/rows");
        await KubectlAsync("delete", "pod", "db");
        await HiveAsync("backup", "restore", "claim", "data", "-n", "shop", "--replace");
        // A claim whose folder is lost has no data to protect.
        string volume = (await cluster.KubectlAsync("get", "pvc", "data", "-n", "shop", "-o", "jsonpath={.spec.volumeName}")).Must().Output;
        Directory.Delete(Path.Combine(cluster.Folder, "drone-1", "claims", volume), recursive: true);
        await HiveAsync("backup", "restore", "claim", "data", "-n", "shop");
        string archive = Path.Combine(cluster.Folder, "data.tar");
        await HiveAsync("volume", "save", "data", "-n", "shop", archive);
        Assert.Equal("third\n", (await Tool.RunAsync("tar", ["-xOf", archive, "--wildcards", "*rows"])).Must().Output);
    }

    [Fact]
    public async Task Hanging_repository_is_visible_and_ends_when_the_setting_is_changed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        await using var silent = MockServer.Tcp();
        (await cluster.KubectlAsync("-n", "kube-system", "create", "secret", "generic", "hive-backup", "--from-literal=password=p",
            "--from-literal=AWS_ACCESS_KEY_ID=a", "--from-literal=AWS_SECRET_ACCESS_KEY=b")).Must();
        (await cluster.HiveAsync("config", "set", "backupRepository", BucketOf(silent))).Must();
        await silent.NextAsync();

        Assert.Contains("one is running (queen-1: opening", (await cluster.HiveAsync("status")).Must().Output, StringComparison.Ordinal);

        (await cluster.HiveAsync("config", "set", "backupRepository", Path.Combine(cluster.Folder, "not", "mounted"))).Must();
        (await cluster.HiveAsync("backup", "now")).MustFail("there is no folder");
        JsonNode doctor = JsonNode.Parse((await cluster.HiveAsync("doctor", "-o", "json")).Output)!;
        Assert.Equal("bad", (string?)doctor["findings"]!.AsArray().Single(found => (string?)found!["check"] == "backups")!["verdict"]);
    }

    [Fact]
    public async Task Setting_creates_only_the_first_repository_of_a_cluster()
    {
        Needs.Installed("restic");
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string first = Directory.CreateDirectory(Path.Combine(cluster.Folder, "first")).FullName;
        string second = Directory.CreateDirectory(Path.Combine(cluster.Folder, "second")).FullName;
        (await cluster.KubectlAsync("-n", "kube-system", "create", "secret", "generic", "hive-backup", "--from-literal=password=p")).Must();

        (await cluster.HiveAsync("config", "set", "backupRepository", first)).Must();
        (await cluster.HiveAsync("backup", "now")).Must();

        (await cluster.HiveAsync("config", "set", "backupRepository", second)).Must();
        (await cluster.HiveAsync("backup", "now")).MustFail("no repository is found");
    }

    [Fact]
    public async Task Restic_without_progress_is_ended()
    {
        Needs.Installed("restic");
        await using var silent = MockServer.Tcp();
        Assert.True(RepositoryAddress.TryRead(BucketOf(silent), out RepositoryAddress? address));
        Dictionary<string, byte[]> credentials =
            RepositoryAccess.Variables[..2].Append("password").ToDictionary(e => e, _ => "x"u8.ToArray());
        using var restic = new Restic(new RepositoryAccess(address, credentials), Directory.CreateTempSubdirectory("hive-test-").FullName);

        BackupException failure = await Assert.ThrowsAsync<BackupException>(() => restic.WriteAsync(["backup", "--stdin"],
            (to, cancellation) => to.WriteAsync(new byte[8 << 20], cancellation).AsTask(), _ => { }, TimeSpan.FromSeconds(1), default));

        Assert.Contains("made no progress", failure.Message, StringComparison.Ordinal);
    }

    private static string BucketOf(MockServer server) => $"s3:http://{server.Address}/bucket";

    private static async Task<string> PasswordAsync(TestCluster cluster)
    {
        string file = Path.Combine(cluster.Folder, "password");
        await File.WriteAllTextAsync(file, "open sesame\n");
        return file;
    }
}
