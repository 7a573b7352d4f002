using System.Text;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>One of two nodes dies with all volumes and the only copies of two pushed images, and returns later.</summary>
public sealed class LostNodeTests : IAsyncLifetime
{
    private const string Lost = "drone-2", Other = "drone-1", Why = "/hive/v1/why";
    private const string Recorded = "localhost:1/app:1", Unrecorded = "localhost:1/old:1";
    private const string Size = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } }";

    private static readonly string[] Saved = ["data", "conf", "solo", "rows-db-0"];
    private static readonly string[] Restore = ["backup", "restore", "node", Lost];

    private TestCluster _cluster = null!;

    private VolumeObjects Api => new(_cluster.Client, default);

    public async Task InitializeAsync()
    {
        Needs.Installed("restic", "runc", "/bin/busybox");
        _cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
    }

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task One_command_brings_back_volumes_images_and_pods_and_keeps_the_newer_files()
    {
        await DeployAndBackUpAsync();
        string newer = await FileAsync("data");
        await File.WriteAllTextAsync(newer, "newer");
        Assert.Contains("still has the volumes of", await HiveAsync([.. Restore, "--yes"]), StringComparison.Ordinal);

        await KillAsync();
        await _cluster.Client.UntilSaysAsync("/hive/v1/why?namespace=default", $"hive backup restore node {Lost}");
        (await _cluster.HiveAsync(Restore)).MustFail("nothing was restored");
        await InterruptAfterWrongCopyAsync("conf");

        // The cache has no copy, and the pod without a controller would be refused.
        await EnforceAsync("baseline");
        await Api.AnnotateAsync(await Api.GetAsync<Pod>("default", "solo"), ("note", "newer than the backup"));
        ToolResult first = await _cluster.HiveAsync([.. Restore, "--yes"]);
        first.MustFail("claims that were not restored: 2");

        // A command that is interrupted a moment later has deleted that pod.
        await Api.DeleteAsync(await Api.GetAsync<Pod>("default", "solo"), atOnce: true);
        await EnforceAsync("privileged");
        Assert.Matches($@"default +data +\S+ +\d\w+ +{Other}", first.Output);
        await HiveAsync([.. Restore, "--yes", "--empty"]);
        Assert.Contains("Nothing was loaded", await HiveAsync([.. Restore, "--yes"]), StringComparison.Ordinal);

        await AssertRunsWithSavedDataAsync();
        Assert.Equal("newer than the backup", (await Api.GetAsync<Pod>("default", "solo")).Metadata.Annotations.Get("note"));
        await ReturnAsync(newer);
        await RemoveLeftFilesAsync();
        await LoseFolderAsync();
    }

    private static string PodSpec(string image, params string[] claims)
    {
        IEnumerable<string> volumes = claims.Select(name => $$"""{name: {{name}}, persistentVolumeClaim: {claimName: {{name}} } }""");
        // The returned node then still stops the former pod of this claim when its files are to be removed.
        int graceSeconds = claims.Contains("conf") ? 15 : 1;
        return $$"""
            spec: {terminationGracePeriodSeconds: {{graceSeconds}}, hostNetwork: true, volumes: [{{string.Join(", ", volumes)}}],
              containers: [{name: c, image: "{{image}}", command: [/busybox, sleep, "3600"],
                volumeMounts: [{name: {{claims.FirstOrDefault("rows")}}, mountPath: /data}]}]}
            """;
    }

    private async Task DeployAndBackUpAsync()
    {
        await PushAsync();
        foreach (string claim in Saved.Append("cache"))
        {
            string metadata = $$"""{name: {{claim}}, annotations: {hive.io/backup: "{{(claim == "cache" ? "false" : "true")}}"} }""";
            await _cluster.ApplyAsync("default", $"{{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {metadata}, {Size} }}");
            await new ClaimData(_cluster.Client, "default", claim, default).LoadNothingAsync(Lost);
            await File.WriteAllTextAsync(await FileAsync(claim), claim);
        }
        await _cluster.ApplyAsync("default", $$"""
            {apiVersion: apps/v1, kind: Deployment, metadata: {name: app}, spec: {selector: {matchLabels: {app: app} },
              template: {metadata: {labels: {app: app} }, {{PodSpec(Recorded, "data", "conf", "cache")}} } } }
            ---
            {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db} },
              volumeClaimTemplates: [{metadata: {name: rows}, {{Size}} }],
              template: {metadata: {labels: {app: db} }, {{PodSpec(Recorded)}} } } }
            ---
            {apiVersion: v1, kind: Pod, metadata: {name: solo}, {{PodSpec(Unrecorded, "solo")}} }
            """);
        await _cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", pods => pods.Items().Count(pod => pod.IsReady()) == 3, "the pods run");

        await File.WriteAllTextAsync(In("password"), BackedUpCluster.Password);
        await HiveAsync("config", "set", "backupsKept", "1");
        await HiveAsync("backup", "enable", await BackedUpCluster.QuickRepositoryAtAsync(In("backups")), "--password-file", In("password"));
        // The second backup takes the images over from the first, which expires.
        Assert.Contains("Pushed images: 2 copied", await HiveAsync("backup", "now"), StringComparison.Ordinal);
    }

    private async Task PushAsync()
    {
        byte[] layer = TestLayers.Of([TestLayers.File("busybox", await File.ReadAllBytesAsync("/bin/busybox"), 0b111_101_101)]);
        await using (FileStream file = File.Create(In("app.tar"))) await TestLayers.Archive(Recorded, [], layer).CopyToAsync(file);
        await HiveAsync("image", "push", In("app.tar"), "--node", Lost);

        // This is how earlier releases push.
        HttpContent Archive() => new StreamContent(TestLayers.Archive(Unrecorded, [], layer, TestLayers.Of([TestLayers.File("old", "")])));
        VolumeObjects.Demand(await _cluster.Client.UploadAsync($"/hive/v1/nodes/{Lost}/image?name={Unrecorded}", Archive, default));
        await _cluster.Client.UntilSaysAsync($"/api/v1/nodes/{Lost}", Unrecorded);
    }

    /// <summary>Ends the drone's session too, so that the test need not wait for its timeout.</summary>
    private async Task KillAsync()
    {
        await _cluster.KillAsync(Lost);
        Assert.Null((await _cluster.Store.DeleteAsync(Encoding.UTF8.GetBytes(HiveKeys.Sessions + Lost), false, default)).Error);
        await _cluster.Client.UntilNodeIsNotReadyAsync(Lost);
    }

    /// <summary>Leaves what a command leaves that was stopped after it had loaded the copy of another backup.</summary>
    private async Task InterruptAfterWrongCopyAsync(string claim)
    {
        PersistentVolume volume = await VolumeAsync(claim);
        await Api.AnnotateAsync(volume, (VolumeRecovery.Annotation, $"{new VolumeRecovery(Lost, Other, "00000000")}"));
        string folder = Directory.CreateDirectory(In($"{Other}/claims/{volume.Name}")).FullName;
        await File.WriteAllTextAsync($"{folder}/rows", "wrong");
    }

    private async Task AssertRunsWithSavedDataAsync()
    {
        JsonNode[] pods = [.. (await _cluster.Client.GetAsync($"{ClusterApi.Core}/pods", default)).Body!.Items()];
        Assert.Equal([Other, Other, Other], pods.Where(pod => pod.IsReady()).Select(pod => $"{pod["spec"]!["nodeName"]}"));
        foreach (string claim in Saved) Assert.Equal(claim, await File.ReadAllTextAsync(await FileAsync(claim)));
    }

    private async Task ReturnAsync(string newer)
    {
        _cluster.Start(Lost);
        await _cluster.Client.UntilNodesAreReadyAsync(2);
        await HiveAsync("volume", "move", "data", "--to", Other);

        ToolResult list = await _cluster.HiveAsync("volume", "list");
        Assert.Contains($"{Lost} has the files that default/data had before its restore", list.Error, StringComparison.Ordinal);
        string restore = await UntilAdvisedAsync("data", "hive volume restore");
        await HiveAsync(restore.Replace("NAME", "found", StringComparison.Ordinal).Split(' ')[1..]);
        Assert.Equal((newer, "newer"), (await FileAsync("found"), await File.ReadAllTextAsync(newer)));
    }

    private async Task RemoveLeftFilesAsync()
    {
        string left = In($"{Lost}/claims/{(await VolumeAsync("conf")).Name}");
        string remove = await UntilAdvisedAsync("conf", "hive volume remove");
        Assert.True(Directory.Exists(left));

        await HiveAsync([.. remove.Split(' ')[1..], "--yes"]);

        await _cluster.Client.UntilAsync(Why, why => FindLeftFiles(why, "conf") is null, "the warning has ended");
        Assert.False(Directory.Exists(left));
        Assert.Equal("conf", await File.ReadAllTextAsync(await FileAsync("conf")));
    }

    /// <summary>Returns one of the commands that the warning about a claim's former files names.</summary>
    private async Task<string> UntilAdvisedAsync(string claim, string command)
    {
        JsonNode report = await _cluster.Client.UntilAsync(Why, why => FindLeftFiles(why, claim) is not null, $"{claim} has left files");
        string remedy = $"{FindLeftFiles(report, claim)!["remedy"]}";
        return remedy.Split('`').Single(part => part.StartsWith(command, StringComparison.Ordinal));
    }

    private static JsonNode? FindLeftFiles(JsonNode why, string claim)
    {
        string cause = $"claim {claim} was restored from a backup, and node {Lost} is back with files that may be newer";
        return why["diagnoses"]!.AsArray().FirstOrDefault(one => $"{one!["cause"]}" == cause);
    }

    private async Task LoseFolderAsync()
    {
        Directory.Delete(Path.GetDirectoryName(await FileAsync("rows-db-0"))!, recursive: true);

        (await _cluster.HiveAsync("backup", "restore", "namespace", "default")).MustFail("claims still without data: 1");
        await HiveAsync("backup", "restore", "node", Other, "--yes");

        await AssertRunsWithSavedDataAsync();
        Assert.Matches(
            $"`hive backup restore node {Other}` brings its volumes back as they were", await HiveAsync("node", "remove", Other));
    }

    private async Task EnforceAsync(string level)
    {
        Namespace space = await Api.GetAsync<Namespace>("", "default");
        StringMap labels = space.Metadata.Labels.With("pod-security.kubernetes.io/enforce", level);
        await Api.ReplaceAsync(space with { Metadata = space.Metadata with { Labels = labels } });
    }

    private string In(string name) => Path.Combine(_cluster.Folder, name);

    private async Task<string> HiveAsync(params string[] words) => (await _cluster.HiveAsync(words)).Must().Output;

    private async Task<PersistentVolume> VolumeAsync(string claim) =>
        (await Api.VolumeOfAsync(await Api.GetAsync<PersistentVolumeClaim>("default", claim)))!;

    private async Task<string> FileAsync(string claim)
    {
        PersistentVolume volume = await VolumeAsync(claim);
        return In($"{LocalStorage.NodeOf(volume)}/claims/{LocalStorage.FolderOf(volume)}/rows");
    }
}
