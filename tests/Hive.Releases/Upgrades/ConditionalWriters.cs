using System.Collections.Concurrent;
using System.Text;
using Hive.Client.Etcd;
using Hive.TestKit;
using Xunit;

namespace Hive.Releases.Upgrades;

/// <summary>
/// One client on each queen raises a shared counter, on the condition that its revision is
/// unchanged. Queens that disagree about revisions acknowledge a value twice, or lose one.
/// </summary>
internal sealed class ConditionalWriters : IAsyncDisposable
{
    private static readonly byte[] Key = "counter"u8.ToArray();
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly TestCluster _cluster;
    private readonly ConcurrentQueue<(string Queen, long Value)> _acknowledged = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public ConditionalWriters(TestCluster cluster)
    {
        _cluster = cluster;
        _running = Task.WhenAll(cluster.Queens.Select(queen => Task.Run(() => WriteAsync(queen))));
    }

    /// <summary>Waits until each queen has acknowledged another conditional write.</summary>
    public Task MoreAsync()
    {
        int before = _acknowledged.Count;
        return Poll.UntilAsync(
            () => !_cluster.Queens.Except(_acknowledged.Skip(before).Select(write => write.Queen)).Any(),
            "each queen acknowledges a conditional write");
    }

    /// <summary>Ends the clients. Each acknowledged value must have been written once, by the queen that acknowledged it.</summary>
    /// <returns>The number of acknowledged writes.</returns>
    public async Task<int> MustAllBeThereAsync()
    {
        await StopAsync();
        Assert.Distinct(_acknowledged.Select(write => write.Value));
        foreach (string queen in _cluster.Queens)
        {
            using EtcdClient client = _cluster.Etcd(queen);
            EtcdAnswer all = await client.GetAsync("counter/"u8.ToArray(), true, 0, 0, CancellationToken.None);
            Assert.Null(all.Error);
            Assert.Empty(_acknowledged.Select(write => ($"counter/{write.Value}", write.Queen))
                .Except(all.Pairs.Select(pair => (Encoding.UTF8.GetString(pair.Key), Encoding.UTF8.GetString(pair.Value)))));
        }
        return _acknowledged.Count;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    private async Task WriteAsync(string queen)
    {
        using EtcdClient client = _cluster.Etcd(queen);
        while (!_stop.IsCancellationRequested)
        {
            await Task.Delay(Pause * (1 + Random.Shared.Next(4)));
            EtcdAnswer read = (await client.TransactAsync([], [], [Key], CancellationToken.None)).Answer;
            if (read.Error is not null) continue;
            (long revision, long value) = read.Pairs is [var pair] ? (pair.ModRevision, pair.Version + 1) : (0, 1);
            EtcdTransactionAnswer written = await client.TransactAsync([new EtcdCondition(Key, revision)],
                [(Key, Encoding.UTF8.GetBytes($"{value}")), (Encoding.UTF8.GetBytes($"counter/{value}"), Encoding.UTF8.GetBytes(queen))],
                [], CancellationToken.None);
            if (written.Held) _acknowledged.Enqueue((queen, value));
        }
    }
}
