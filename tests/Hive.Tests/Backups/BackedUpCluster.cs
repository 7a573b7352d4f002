using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>A queen and a drone, with the claim <c>shop/data</c> and its pod <c>db</c>.</summary>
public sealed class BackedUpCluster : IAsyncLifetime
{
    public const string Password = "open sesame";

    public TestCluster Cluster { get; private set; } = null!;

    /// <summary>Of the queen and of all commands.</summary>
    public Dictionary<string, string> Variables { get; } = new() { ["RESTIC_PASSWORD"] = Password };

    public async Task InitializeAsync()
    {
        Needs.Installed("restic");
        Cluster = await TestCluster.StartAsync(queens: 1, drones: 1, environment: Variables);
        await AddNamespaceAsync("shop");
    }

    public async Task DisposeAsync()
    {
        if (Cluster is not null) await Cluster.DisposeAsync();
    }

    public string PathOf(string name) => Path.Combine(Cluster.Folder, name);

    public Task<ToolResult> RunAsync(params string[] words) =>
        Tool.RunAsync(Cluster.Program, ["--profile", PathOf("client.json"), .. words], Variables);

    public async Task<string> MustAsync(params string[] words) => (await RunAsync(words)).Must().Output;

    public Task<ToolResult> ResticAsync(string repository, params string[] words) =>
        Tool.RunAsync("restic", ["--no-cache", "--repo", repository, .. words], Variables);

    /// <summary>Creates the claim <c>data</c> and its pod <c>db</c>, whose containers have their names in <c>WHO</c>.</summary>
    public async Task AddNamespaceAsync(string space)
    {
        await File.WriteAllTextAsync(PathOf("objects.yaml"), $$$$"""
            {apiVersion: v1, kind: Namespace, metadata: {name: "{{{{space}}}}"}}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: data}
            spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
            ---
            apiVersion: v1
            kind: Pod
            metadata: {name: db}
            spec:
              terminationGracePeriodSeconds: 1
              containers:
              - {name: first, image: "hive.io/host:1", command: [sleep, "3600"], env: [{name: WHO, value: first}],
                 volumeMounts: [{name: data, mountPath: /data}]}
              - {name: second, image: "hive.io/host:1", command: [sleep, "3600"], env: [{name: WHO, value: second}],
                 volumeMounts: [{name: data, mountPath: /data}]}
              volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
            """);
        await MustAsync("apply", "-n", space, "-f", PathOf("objects.yaml"));
        await Cluster.Client.UntilAsync($"/api/v1/namespaces/{space}/pods/db", pod => pod.IsReady(), "the pod is ready");
    }

    /// <summary>The path of a file in a volume.</summary>
    public async Task<string> FileAsync(string name, string space = "shop", string claim = "data")
    {
        JsonNode bound = await Cluster.Client.UntilAsync($"/api/v1/namespaces/{space}/persistentvolumeclaims/{claim}",
            now => now["spec"]?["volumeName"] is not null, "the claim has a volume");
        return PathOf($"drone-1/claims/{bound["spec"]!["volumeName"]}/{name}");
    }

    /// <summary>Fills the file <c>rows</c> with bytes that cannot be compressed, and returns them.</summary>
    public async Task<byte[]> WriteRowsAsync(int bytes = 200_000)
    {
        byte[] rows = System.Security.Cryptography.RandomNumberGenerator.GetBytes(bytes);
        await File.WriteAllBytesAsync(await FileAsync("rows"), rows);
        return rows;
    }

    /// <summary>Restores <c>shop/data</c> as another claim, and returns its file <c>rows</c>.</summary>
    public async Task<byte[]> RestoreRowsAsync(params string[] options)
    {
        const string Path = "/api/v1/namespaces/shop/persistentvolumeclaims/restored";
        await MustAsync(["backup", "restore", "claim", "data", "-n", "shop", "--as", "restored", .. options]);
        byte[] rows = await File.ReadAllBytesAsync(await FileAsync("rows", claim: "restored"));
        await MustAsync("delete", "pvc", "restored", "-n", "shop");
        await Cluster.Client.UntilGoneAsync(Path);
        return rows;
    }

    /// <summary>
    /// Unpacks an empty repository whose key file asks for almost no work of scrypt (N = 16). With a key of <c>restic init</c>,
    /// each command takes half a second of a processor.
    /// </summary>
    public static async Task<string> QuickRepositoryAtAsync(string folder)
    {
        string archive = Path.Combine(Tool.Repository, "tests/Hive.Tests/Backups/empty-repository.tar.gz");
        (await Tool.RunAsync("tar", ["-xf", archive, "-C", Directory.CreateDirectory(folder).FullName])).Must();
        return folder;
    }

    public Task<string> QuickRepositoryAsync(string name) => QuickRepositoryAtAsync(PathOf(name));

    /// <summary>One column of <c>hive backup list</c>.</summary>
    public async Task<string[]> ListAsync(string column, params string[] options) =>
        [.. JsonNode.Parse(await MustAsync(["backup", "list", "-o", "json", .. options]))!["backups"]!.AsArray()
            .Select(backup => $"{backup![column]}")];

    public Task UntilStepAsync(string words) => Poll.UntilAsync(() => IsAtStepAsync(words), $"the backup is at \"{words}\"");

    public async Task<bool> IsAtStepAsync(string words)
    {
        EtcdAnswer running = await Cluster.Store.GetAsync("/hive/backup/running"u8.ToArray(), false, 0, 0, default);
        return running.Pairs.Any(pair => Encoding.UTF8.GetString(pair.Value).Contains(words, StringComparison.Ordinal));
    }
}
