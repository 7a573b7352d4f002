using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Api.Verbs;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>What a drone sees of its pods, and what that costs the queen.</summary>
public sealed class PodsByNodeTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private static byte[] Key(string name) => Encoding.UTF8.GetBytes(RegistryKeys.Prefix("pods") + "default/" + name);

    private static byte[] Encoded(string name, string node, int version = 0) => HiveJson.Write(new Pod
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default", Uid = name, Generation = version },
        Spec = new PodSpec { NodeName = node },
    });

    private static Task PutAsync(LocalQueen queen, string name, string node, int version = 0) =>
        PutAsync(queen, (Key(name), Encoded(name, node, version)));

    /// <summary>Writes all pairs in one revision.</summary>
    private static async Task PutAsync(LocalQueen queen, params (byte[] Key, byte[] Value)[] pairs) => await queen.ProposeAsync(
        new MutateCommand(new TxnOperation([], [.. pairs.Select(pair => new PutOperation(pair.Key, pair.Value))], [])),
        CancellationToken.None);

    /// <summary>The names of the changed pods, in order, until the watcher has reached the store.</summary>
    private static async Task<List<string>> ReadAllAsync(IWatcher watcher, LocalQueen queen, string node)
    {
        var names = new List<string>();
        await Poll.UntilAsync(() =>
        {
            while (watcher.TryTake(1, out WatchBatch? batch))
            {
                names.AddRange(batch.Changes.SelectMany(changes => changes.Events)
                    .Where(change => PodsByNode.NodeOf(change.Kv.Value.Span) == node)
                    .Select(change => Encoding.UTF8.GetString(change.Kv.Key.Span).Split('/')[^1]));
            }
            return watcher.Progress >= queen.Store.Revision;
        }, "the watcher has reached the store");
        return names;
    }

    [Fact]
    public async Task Watcher_of_a_node_is_woken_only_by_its_own_pods()
    {
        var queen = new LocalQueen();
        var index = new PodsByNode(queen);
        using var stop = new CancellationTokenSource();
        Task running = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        int woken = 0;
        using IWatcher watcher = index.Watch("here", queen.Store.Revision.Value, () => Interlocked.Increment(ref woken));
        await ReadAllAsync(watcher, queen, "here");
        int before = Volatile.Read(ref woken);

        for (int i = 0; i < 50; i++) await PutAsync(queen, $"other-{i}", "there");
        await Poll.UntilAsync(() => watcher.Progress >= queen.Store.Revision, "the watcher has reached the store");
        Assert.Equal(before, Volatile.Read(ref woken));

        await PutAsync(queen, "mine", "here");
        await Poll.UntilAsync(() => Volatile.Read(ref woken) > before, "the watcher is woken");
        Assert.True(watcher.TryTake(1, out WatchBatch? batch));
        Assert.Equal(Key("mine"), Assert.Single(Assert.Single(batch.Changes).Events).Kv.Key.ToArray());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task Watcher_that_reads_late_gets_every_change_once_and_in_order()
    {
        var queen = new LocalQueen();
        await PutAsync(queen, "before-0", "here");
        long start = queen.Store.Revision.Value;
        await PutAsync(queen, "before-1", "here");
        var index = new PodsByNode(queen);
        using var stop = new CancellationTokenSource();
        Task running = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        using IWatcher watcher = index.Watch("here", start, () => { });
        var names = new List<string>();

        // The first batch joins the watcher to the index. The others are too many to wait there.
        names.AddRange(await ReadAllAsync(watcher, queen, "here"));
        for (int i = 0; i < 400; i++) await PutAsync(queen, $"pod-{i}", i % 2 == 0 ? "here" : "there");
        names.AddRange(await ReadAllAsync(watcher, queen, "here"));
        await PutAsync(queen, "last", "here");
        names.AddRange(await ReadAllAsync(watcher, queen, "here"));

        Assert.Equal(["before-1", .. Enumerable.Range(0, 200).Select(i => $"pod-{2 * i}"), "last"], names);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Resumed_watcher_gets_its_missed_changes_and_does_not_read_later_ones_of_other_nodes(bool isDeleted)
    {
        var queen = new LocalQueen();
        var index = new PodsByNode(queen);
        using var stop = new CancellationTokenSource();
        Task running = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        await PutAsync(queen, "mine", "here");
        long start = queen.Store.Revision.Value;
        await PutAsync(queen, "earlier", "there");
        if (isDeleted) await queen.ProposeAsync(new MutateCommand(new DeleteOperation(Key("mine"))), CancellationToken.None);
        else await PutAsync(queen, "mine", "here", version: 1);
        for (int i = 0; i < 100; i++) await PutAsync(queen, $"later-{i}", "there");
        Assert.NotNull(index.PodsOf("here", queen.Store.Revision));

        using IWatcher watcher = index.Watch("here", start, () => { });
        var batches = new List<WatchBatch>();
        await Poll.UntilAsync(() =>
        {
            while (watcher.TryTake(1, out WatchBatch? batch)) batches.Add(batch);
            return watcher.Progress >= queen.Store.Revision;
        }, "the expected state of the watcher");

        Assert.InRange(batches.Count, 1, 2);
        Assert.Equal(start + 2, Assert.Single(batches.SelectMany(batch => batch.Changes)).Revision.Value);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    /// <summary>Never continues anything, like a thread pool with too much work.</summary>
    private sealed class BusyPool : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }

    /// <summary>After the death of a leader, thousands of drones list their pods at the same time.</summary>
    [Fact]
    public async Task Reader_of_the_index_does_not_wait_for_the_thread_pool()
    {
        var queen = new LocalQueen();
        var index = new PodsByNode(queen);
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new BusyPool());
        _ = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, CancellationToken.None));
        SynchronizationContext.SetSynchronizationContext(before);

        await PutAsync(queen, "mine", "here");
        await PutAsync(queen, "other", "there");

        (Revision at, IReadOnlyList<byte[]> keys) = index.PodsOf("here", queen.Store.Revision)!.Value;
        Assert.Equal(queen.Store.Revision, at);
        Assert.Equal([Key("mine")], keys);
    }

    [Fact]
    public async Task Watcher_gets_a_change_during_which_the_index_failed()
    {
        var queen = new LocalQueen();
        var index = new PodsByNode(queen);
        Task running = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, CancellationToken.None));
        bool fails = false;
        using IWatcher first = index.Watch("a", queen.Store.Revision.Value, () =>
        {
            if (!fails) return;
            fails = false;
            throw new InvalidOperationException("a bug");
        });
        using IWatcher second = index.Watch("b", queen.Store.Revision.Value, () => { });
        await ReadAllAsync(first, queen, "a");
        await ReadAllAsync(second, queen, "b");

        fails = true;
        await PutAsync(queen, (Key("one"), Encoded("one", "a")), (Key("two"), Encoded("two", "b")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => running);

        // The API server starts the index again.
        using var stop = new CancellationTokenSource();
        running = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        Assert.Equal(["two"], await ReadAllAsync(second, queen, "b"));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    /// <summary>A stopping queen ends the index before it answers the last requests.</summary>
    [Fact]
    public async Task List_of_a_node_does_not_need_the_index()
    {
        var queen = new LocalQueen();
        await PutAsync(queen, "mine", "here");
        await PutAsync(queen, "other", "there");
        var index = new PodsByNode(queen);
        using var stop = new CancellationTokenSource();
        Task running = index.RunAsync(LoopRun.Unsupervised(TimeProvider.System, stop.Token));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);

        var limits = new ApiLimits();
        var storage = new ObjectStorage(queen, limits);
        var objects = new VersionedObjects(storage, (_, _, _, _) => throw new NotSupportedException(), Identifiers.Secure, limits);
        var lister = new ObjectLister(
            storage, objects, new StoreClient(queen, limits, TimeProvider.System), index, limits, TimeProvider.System);
        var query = new QueryParameters(new QueryCollection(new Dictionary<string, StringValues> { ["fieldSelector"] = "spec.nodeName=here" }));
        Outcome<ListPage> found = await lister.ListAsync(KindOf<Pod>.Definition, "",
            Selection.Read(KindOf<Pod>.Definition, query, "").Value, ListOptions.Read(query).Value, CancellationToken.None);

        Assert.Null(found.Error);
        Assert.Equal("mine", Assert.Single(found.Value.Items).Metadata.Name);
    }

    /// <summary>Clients of the etcd API can write any bytes.</summary>
    [Fact]
    public async Task Pods_that_are_not_valid_text_do_not_affect_others()
    {
        await PutAsync(api.Queen,
            (Key("half"), Encoding.UTF8.GetBytes("""{"spec":{"nodeName":"\ud800"}}""")),
            ([.. Key("bytes"), 0xFF], Encoded("bytes", "odd")),
            (Key("good"), Encoded("good", "odd")));

        JsonNode list = await api.GetAsync("/api/v1/pods?fieldSelector=spec.nodeName%3Dodd");

        Assert.Equal(["bytes", "good"], list["items"]!.AsArray().Select(pod => (string)pod!["metadata"]!["name"]!));
    }

    [Fact]
    public async Task List_of_a_node_shows_every_write_before_it()
    {
        const string Path = "/api/v1/pods?fieldSelector=spec.nodeName%3D";
        async Task<string> NamesAsync(string node) => string.Join(' ', (await api.GetAsync(Path + node))["items"]!.AsArray()
            .Select(pod => (string)pod!["metadata"]!["name"]!));
        for (int i = 0; i < 20; i++)
        {
            await PutAsync(api.Queen, "moves", i % 2 == 0 ? "even" : "odd");
            await PutAsync(api.Queen, $"stays-{i}", "full");
            Assert.Equal(i % 2 == 0 ? "moves" : "", await NamesAsync("even"));
            Assert.Equal(i % 2 == 0 ? "" : "moves", await NamesAsync("odd"));
            Assert.Equal(i + 1, (await NamesAsync("full")).Split(' ').Length);
        }
        await api.Queen.ProposeAsync(new MutateCommand(new DeleteOperation(Key("moves"))), CancellationToken.None);
        Assert.Equal("", await NamesAsync("odd"));
        // Kubernetes' own clients ask for pages.
        Assert.Equal(5, (await api.GetAsync(Path + "full&limit=5"))["items"]!.AsArray().Count);
    }

    [Fact]
    public async Task Watch_of_a_node_sends_the_changes_of_its_pods_only()
    {
        JsonNode list = await api.GetAsync("/api/v1/pods?fieldSelector=spec.nodeName%3Dwatched");
        string version = (string)list["metadata"]!["resourceVersion"]!;
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin,
            $"/api/v1/pods?watch=true&fieldSelector=spec.nodeName%3Dwatched&resourceVersion={version}");
        await PutAsync(api.Queen, "w-1", "watched");
        await PutAsync(api.Queen, "w-2", "elsewhere");
        await PutAsync(api.Queen, "w-1", "watched", version: 1);
        await api.Queen.ProposeAsync(new MutateCommand(new DeleteOperation(Key("w-1"))), CancellationToken.None);
        await PutAsync(api.Queen, "w-3", "watched");
        var seen = new List<string>();
        while (seen.Count < 4)
        {
            JsonNode change = (await watch.NextAsync())!;
            seen.Add($"{(string)change["type"]!} {(string)change["object"]!["metadata"]!["name"]!}");
        }
        Assert.Equal(["ADDED w-1", "MODIFIED w-1", "DELETED w-1", "ADDED w-3"], seen);
    }
}
