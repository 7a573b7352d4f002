using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Three queens with 256 MiB of heap each, and clients that never stop writing.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class MemoryQuotaTests : IAsyncLifetime
{
    private const string Refusal = "database space exceeded";
    private const int Writers = 12;

    private TestCluster _cluster = null!;

    /// <summary>Writes something new under this name. Returns the error, or null.</summary>
    private delegate Task<string?> Write(string queen, string name);

    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(
        drones: 1, environment: new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "10000000" },
        nodeTimeout: ClusterApi.ShortNodeTimeout);

    public async Task DisposeAsync()
    {
        if (_cluster is not null) await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task No_queen_ends_and_deleting_makes_room()
    {
        await LargeKeysAsync();
        await SmallKeysAsync();
        await ConfigMapsAsync();
        await MistypedReplicasAsync();
        Assert.DoesNotContain("OutOfMemory", string.Concat(_cluster.Queens.Select(q => _cluster.Printed(q, "log"))),
            StringComparison.Ordinal);
    }

    private async Task LargeKeysAsync()
    {
        byte[] value = new byte[1_000_000];
        using var clients = new PerQueen<EtcdClient>(_cluster, _cluster.Etcd);
        await FillAndFreeAsync(
            async (queen, name) => (await clients[queen].PutAsync(Bytes("large/" + name), value, default)).Error,
            async () =>
            {
                ToolResult status = await _cluster.HiveAsync("status");
                Assert.True(status.ExitCode != 0 && status.Output.Contains("of 40 MiB and is full", StringComparison.Ordinal), status.All);
                Assert.Matches("BAD +store", (await _cluster.HiveAsync("doctor")).Output);
                Assert.Contains("NOSPACE", (await _cluster.EtcdctlAsync(null, "alarm", "list")).Output, StringComparison.Ordinal);
                Assert.Single((await clients["queen-1"].GetAsync(Bytes("large/"), prefix: true, 0, limit: 1, default)).Pairs);
                await NewSessionAsync();
            },
            () => DeleteAsync("large/"));
        await DeleteAsync("large/");
    }

    private async Task SmallKeysAsync()
    {
        byte[] value = new byte[300];
        using var clients = new PerQueen<EtcdClient>(_cluster, _cluster.Etcd);
        await FillAndFreeAsync(
            async (queen, name) => (await clients[queen].TransactAsync(
                [], Enumerable.Range(0, 128).Select(i => (Bytes($"small/{name}/{i}"), value)), [], default)).Answer.Error,
            async () => Assert.InRange((await clients["queen-1"].MetricsAsync(default))["etcd_debugging_mvcc_keys_total"], 1e5, 1.3e5),
            () => DeleteAsync("small/"));
        await DeleteAsync("small/");
    }

    private async Task ConfigMapsAsync()
    {
        string value = new('x', 1_000_000);
        using var clients = new PerQueen<KubernetesClient>(_cluster, _cluster.Kubernetes);
        (await _cluster.KubectlAsync("create", "namespace", "maps")).Must();
        string space = "maps";
        await FillAndFreeAsync(
            async (queen, name) =>
            {
                var map = new JsonObject { ["metadata"] = new JsonObject { ["name"] = name }, ["data"] = new JsonObject { ["k"] = value } };
                string maps = $"/api/v1/namespaces/{Volatile.Read(ref space)}/configmaps";
                ApiAnswer answer = await clients[queen].CreateAsync(maps, map, default);
                return answer.Ok ? null : answer.Message;
            },
            // Each needs three times its size.
            async () => Assert.InRange((await _cluster.KubectlAsync("get", "configmaps", "-n", "maps")).Must().Output.Count('\n'), 13, 20),
            async () =>
            {
                (await _cluster.KubectlAsync("delete", "namespace", "maps")).Must();
                Volatile.Write(ref space, "default");
            });
        // One request, whose answer holds the whole store.
        (await _cluster.KubectlAsync("delete", "--raw", "/api/v1/namespaces/default/configmaps")).Must();
    }

    private async Task MistypedReplicasAsync()
    {
        string file = Path.Combine(_cluster.Folder, "typo.yaml");
        await File.WriteAllTextAsync(file, """
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: typo}
            spec:
              replicas: 1000000
              selector: {matchLabels: {app: typo}}
              template:
                metadata: {labels: {app: typo}}
                spec: {nodeSelector: {disk: none}, containers: [{name: c, image: busybox}]}
            """);
        Assert.Contains("0 would start, 0 would end, 1000000 would stay pending", (await _cluster.HiveAsync("plan", "-f", file)).Output,
            StringComparison.Ordinal);
        Assert.Contains("Warning: 1,000,000 pods are requested", (await _cluster.HiveAsync("apply", "-f", file)).Must().Error,
            StringComparison.Ordinal);
        await _cluster.Client.UntilSaysAsync($"{ClusterApi.Core}/events?fieldSelector=reason%3DFailedCreate", "1,000 wait for a node");
        // The test has killed the drone, and its loss is still a warning.
        Assert.DoesNotMatch("Warning(?!: node: node drone-1)", (await _cluster.HiveAsync("status")).Must().Output);
    }

    /// <summary>The writers go on all the time: while the store is full, and until it is full again after the deletion.</summary>
    private async Task FillAndFreeAsync(Write write, Func<Task> whileFull, Func<Task> delete)
    {
        using var stop = new CancellationTokenSource();
        int written = 0, refusedInRow = 0;
        Task writers = Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(async () =>
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                string? error = await write(_cluster.Queens[writer % 3], $"{writer}-{i}");
                if (error is null)
                {
                    Interlocked.Increment(ref written);
                    Volatile.Write(ref refusedInRow, 0);
                    continue;
                }
                if (error.Contains(Refusal, StringComparison.Ordinal)) Interlocked.Increment(ref refusedInRow);
                // Leaves processor time for the commands of the test.
                await Task.Delay(200);
            }
        })));
        try
        {
            await UntilAsync(() => Volatile.Read(ref refusedInRow) > 2 * Writers, "the store is full");
            await whileFull();
            int first = Volatile.Read(ref written);
            await delete();
            await UntilAsync(() => Volatile.Read(ref written) > first * 3 / 2 && Volatile.Read(ref refusedInRow) > 0, "it is full again");
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
        }
    }

    /// <summary>A drone that starts again needs a new lease and a new key.</summary>
    private async Task NewSessionAsync()
    {
        await _cluster.KillAsync("drone-1");
        await _cluster.Client.UntilNodeIsNotReadyAsync("drone-1");
        Assert.Contains("NotReady", (await _cluster.KubectlAsync("get", "nodes")).Output, StringComparison.Ordinal);
        _cluster.Start("drone-1");
        await _cluster.UntilReadyAsync("drone-1");
    }

    private async Task DeleteAsync(string prefix)
    {
        using EtcdClient client = _cluster.Etcd();
        await Poll.UntilAsync(
            async () => (await client.DeleteAsync(Bytes(prefix), prefix: true, default)).Error is null, $"{prefix} is deleted");
    }

    private Task UntilAsync(Func<bool> condition, string what) => Poll.UntilAsync(() =>
    {
        Assert.All(_cluster.Queens, queen => Assert.True(_cluster.IsRunning(queen), _cluster.Printed(queen, "log")));
        return condition();
    }, what);

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private sealed class PerQueen<T>(TestCluster cluster, Func<string, T> connect) : IDisposable where T : IDisposable
    {
        private readonly Dictionary<string, T> _clients = cluster.Queens.ToDictionary(queen => queen, connect);

        public T this[string queen] => _clients[queen];

        public void Dispose()
        {
            foreach (T client in _clients.Values) client.Dispose();
        }
    }
}
