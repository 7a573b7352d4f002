using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.TestKit;
using Hive.Transfer.Copying;
using Hive.Transfer.Volumes;

namespace Hive.DataModel;

/// <summary>A real queen, two drones, the command line and restic. A row is a file whose content is its name.</summary>
internal sealed class ProcessWorld(TestCluster cluster) : IWorld
{
    private const string Queen = "queen-1";

    private readonly string _scratch = Directory.CreateTempSubdirectory("hive-data-").FullName;
    private TestCluster _cluster = cluster;
    private TestCluster? _old;

    public string HostFolder => Path.Combine(_scratch, "host");

    public int? Interruption { get; set; }

    private string Repository => Path.Combine(_cluster.Folder, "repository");

    private string Password => Path.Combine(_scratch, "password");

    /// <param name="first">An earlier release that runs until the first command or upgrade.</param>
    public static async Task<ProcessWorld> StartAsync(string? first = null)
    {
        Needs.Root();
        Needs.Installed("restic");
        TestCluster cluster = await TestCluster.CreateAsync(first ?? Tool.Hive, [], queens: 1, drones: 2);
        await cluster.StartAllAsync();
        return new ProcessWorld(cluster);
    }

    public async Task CreateAsync(HiveObject value) =>
        VolumeObjects.Demand(await _cluster.Client.CreateAsync(ClusterObjects.CollectionOf(value), HiveJson.ToNode(value), default));

    public Task ChangeAsync<T>(T value, Func<T, T> change) where T : HiveObject =>
        ClusterObjects.ChangeAsync(_cluster.Client, value, change);

    public async Task DeleteAsync(HiveObject value) =>
        VolumeObjects.Demand(await _cluster.Client.DeleteAsync(ClusterObjects.PathOf(value), [], default));

    public async Task<Scene> SettleAsync()
    {
        (Scene scene, HiveObject? busy, string seen) = (null!, null, "");
        string missing = "";
        await Poll.UntilAsync(async () =>
        {
            string revision = await MarkAsync();
            if (revision == seen) return false;
            try
            {
                scene = new Scene(await ClusterObjects.ReadAsync(_cluster.Client), ReadFolders());
            }
            catch (IOException moved) when (moved is DirectoryNotFoundException or FileNotFoundException)
            {
                // A drone has taken a volume away between the listing and the reading.
                missing = moved.Message;
                return false;
            }
            seen = revision;
            return (busy = scene.Objects.FirstOrDefault(value => ClusterObjects.IsBusy(value, scene))) is null;
        }, () => busy is null ? missing : $"the cluster is done with {HiveJson.ToNode(busy).ToJsonString()}");
        return scene;
    }

    public void Write(Place place, string row) => File.WriteAllText(Path.Combine(FolderOf(place), row), row);

    public void Remove(Place place) => Directory.Delete(FolderOf(place), recursive: true);

    public async Task<string> MarkAsync() =>
        $"{VolumeObjects.Demand(await _cluster.Client.GetAsync("/api/v1/namespaces", default))["metadata"]!["resourceVersion"]}";

    public async Task KillAsync(int which)
    {
        string name = which % 3 == 0 ? Queen : IWorld.Nodes[(which % 3) - 1];
        await _cluster.KillAsync(name);
        _cluster.Start(name);
        await UntilServingAsync();
    }

    public async Task UpgradeAsync()
    {
        if (_cluster.Program == Tool.Hive) return;
        _cluster.Program = Tool.Hive;
        for (int member = 0; member < 3; member++) await KillAsync(member);
    }

    public async Task ExpireDeletedVolumesAsync()
    {
        (await _cluster.HiveAsync("config", "set", "keepDeletedVolumes", "0s")).Must();
        await Poll.UntilAsync(async () => (await new DeletedVolumes(_cluster.Client, default).ListAsync()).Length == 0, "all have expired");
        (await _cluster.HiveAsync("config", "set", "keepDeletedVolumes", "7d")).Must();
    }

    public async Task<(Answer Answer, string[] Ids)> BackupAsync()
    {
        bool isFirst = !Directory.Exists(Repository);
        await File.WriteAllTextAsync(Password, "open sesame");
        if (isFirst)
        {
            // Its key takes restic almost no time.
            string empty = Path.Combine(Tool.Repository, "tests/Hive.Tests/Backups/empty-repository.tar.gz");
            (await Tool.RunAsync("tar", ["-xf", empty, "-C", Directory.CreateDirectory(Repository).FullName])).Must();
            (await _cluster.HiveAsync("config", "set", "backupsKept", "2")).Must();
        }
        Answer answer = await HiveAsync(isFirst ? ["backup", "enable", Repository, "--password-file", Password] : ["backup", "now"]);
        JsonNode list = JsonNode.Parse((await _cluster.HiveAsync("backup", "list", "-o", "json")).Must().Output)!;
        return (answer, [.. list["backups"]!.AsArray().Select(backup => $"{backup!["id"]}")]);
    }

    public Task<Answer> RestoreNamespaceAsync(string id, string space, bool overwrites) =>
        InterruptedAsync(["backup", "restore", "namespace", space, "--backup", id, .. Flag("--overwrite", overwrites)]);

    public async Task<Answer> RestoreClusterAsync(string id, bool keepsVolumes)
    {
        await Task.WhenAll(IWorld.Nodes.Select(_cluster.StopAsync));
        await _cluster.KillAsync(Queen);
        string[] lost = keepsVolumes ? [Queen] : [Queen, HostFolder, .. IWorld.Nodes];
        foreach (string folder in lost) Platform.FileTree.Delete(Path.Combine(_cluster.Folder, folder));
        await using var restore = new Running(Tool.Start(Tool.Hive,
        [
            "backup", "restore", "cluster", "--cluster", Path.Combine(_cluster.Folder, "cluster.json"), "--repository", Repository,
            "--password-file", Password, "--backup", id, .. Flag("--keep-volumes", keepsVolumes),
        ]));
        await restore.UntilAsync(lines => lines.Any(line => line.StartsWith("Start it with", StringComparison.Ordinal)));
        await _cluster.LookAgainAsync();
        await _cluster.StartAllAsync();
        await UntilServingAsync();
        return new Answer(await restore.EndAsync() == 0, await restore.AllTextAsync());
    }

    public Task<Answer> UndeleteAsync(HiveObject deleted, string mark) =>
        HiveAsync("undelete", deleted.Kind, deleted.Name, "-n", deleted is Namespace ? "default" : deleted.Namespace);

    public Task<Answer> RollbackAsync(string space, string mark, Pruning pruning) => InterruptedAsync(
    [
        "rollback", $"namespace/{space}", "--to", mark, "--yes",
        .. Flag("--prune", pruning.HasFlag(Pruning.Objects)), .. Flag("--prune-claims", pruning.HasFlag(Pruning.Claims)),
    ]);

    public Task<Answer> MoveAsync(PersistentVolumeClaim claim, string node) =>
        InterruptedAsync(["volume", "move", claim.Name, "-n", claim.Namespace, "--to", node]);

    public async Task<Answer> ImportAsync()
    {
        Scene old = await SettleAsync();
        PersistentVolumeClaim[] filled = [.. old.Claims.Concat(old.HeldClaims).Where(claim => old.RowsOf(claim) is not null)];
        string ArchiveOf(PersistentVolumeClaim claim) =>
            old.PlaceOf(claim)!.Node.Length > 0 ? Path.Combine(_scratch, claim.Metadata.Uid) : "--empty";
        foreach (PersistentVolumeClaim claim in filled.Where(claim => Path.IsPathRooted(ArchiveOf(claim))))
        {
            (await _cluster.HiveAsync("volume", "save", claim.Name, "-n", claim.Namespace, ArchiveOf(claim))).Must();
        }
        await Task.WhenAll(IWorld.Nodes.Select(_cluster.StopAsync));
        if (_old is not null) await _old.DisposeAsync();
        (_old, _cluster) = (_cluster, await TestCluster.StartAsync(queens: 1, drones: 2));
        Answer answer = await InterruptedAsync(["import", "--from-kubeconfig", _old.Kubeconfig]);
        foreach (PersistentVolumeClaim claim in filled)
        {
            (await _cluster.HiveAsync("volume", "load", claim.Name, "-n", claim.Namespace, ArchiveOf(claim))).Must();
        }
        foreach (StatefulSet set in old.Objects.OfType<StatefulSet>())
        {
            await ClusterObjects.ChangeAsync(_old.Client, set, now => now with { Spec = now.Spec with { Replicas = 0 } });
        }
        return answer;
    }

    public Task<Answer> ImportAgainAsync() => InterruptedAsync(["import", "--from-kubeconfig", _old!.Kubeconfig, "--overwrite", "--yes"]);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        if (_old is not null) await _old.DisposeAsync();
        Directory.Delete(_scratch, recursive: true);
    }

    private static string[] Flag(string name, bool isSet) => isSet ? [name] : [];

    private string FolderOf(Place place) =>
        Path.Combine(place.Node.Length == 0 ? HostFolder : Path.Combine(_cluster.Folder, place.Node, "claims"), place.Name);

    private ImmutableDictionary<Place, ImmutableHashSet<string>> ReadFolders() => IWorld.Nodes.Append("")
        .Where(node => Directory.Exists(FolderOf(new(node, ""))))
        .SelectMany(node => Directory.GetDirectories(FolderOf(new(node, ""))).Select(folder => new Place(node, Path.GetFileName(folder))))
        .Where(place => LocalStorage.IsFolderName(place.Name))
        .ToImmutableDictionary(place => place, place => Directory.GetFiles(FolderOf(place)).Select(File.ReadAllText).ToImmutableHashSet());

    /// <summary>A node is still Ready from before, so this asks its drone.</summary>
    private async Task UntilServingAsync()
    {
        await _cluster.UntilServingAsync(Queen);
        foreach (string node in IWorld.Nodes)
        {
            await _cluster.Client.UntilExistsAsync($"/hive/v1/nodes/{node}/volumes");
            await _cluster.UntilReadyAsync(node);
        }
    }

    private async Task<Answer> HiveAsync(params string[] words)
    {
        ToolResult result = await _cluster.HiveAsync(words);
        Ledger.Demand(result.ExitCode <= 2 && !result.Error.Contains("Exception", StringComparison.Ordinal), result.All);
        return new Answer(result.ExitCode == 0, result.Output + result.Error);
    }

    /// <summary>Kills the command when the cluster has had some writes, and runs it again.</summary>
    private async Task<Answer> InterruptedAsync(string[] words)
    {
        if (Interruption is not { } writes) return await HiveAsync(words);
        long last = long.Parse(await MarkAsync(), null) + writes;
        await using var first = new Running(Tool.Start(Tool.Hive, ["--profile", Path.Combine(_cluster.Folder, "client.json"), .. words]));
        using var limit = new CancellationTokenSource(Tool.Timeout);
        // Each look is a request. A pause between them would miss the writes.
        while (!first.Process.HasExited && long.Parse(await MarkAsync(), null) <= last) limit.Token.ThrowIfCancellationRequested();
        first.Process.Kill(entireProcessTree: true);
        await first.EndAsync();
        Answer second = await HiveAsync(words);
        return second with { Text = $"{await first.AllTextAsync()}\n(killed)\n{second.Text}" };
    }
}
