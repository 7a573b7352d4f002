using System.Diagnostics;
using System.Text;
using Hive.Client.Etcd;

namespace Hive.TestKit;

/// <summary>
/// A client that writes one new key after another. It remembers the acknowledged keys, and the time
/// between acknowledgements. A write without an answer is not repeated.
/// </summary>
public sealed class SteadyWriter : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<string> _acknowledged = [];
    private readonly List<double> _gaps = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    private int _unanswered;

    private SteadyWriter(TestCluster cluster, string prefix, string? queen, TimeSpan pause)
    {
        Prefix = prefix;
        _running = Task.Run(() => WriteAsync(queen is null ? cluster.Etcd() : cluster.EtcdFrom(queen), pause));
    }

    public string Prefix { get; }

    /// <summary>The number of acknowledged writes.</summary>
    public int Count
    {
        get
        {
            lock (_gate) return _acknowledged.Count;
        }
    }

    /// <summary>The number of writes with an unknown outcome.</summary>
    public int Unanswered => Volatile.Read(ref _unanswered);

    /// <summary>Starts to write keys with a unique prefix, with fail-over between the queens.</summary>
    /// <param name="queen">The first queen to use; null for any.</param>
    /// <param name="pause">The pause before each write, so that a long test does not fill the store.</param>
    public static SteadyWriter Start(TestCluster cluster, string prefix, string? queen = null, TimeSpan pause = default) =>
        new(cluster, prefix, queen, pause);

    /// <summary>
    /// The longest time in milliseconds between two acknowledgements, without the first
    /// <paramref name="from"/>.
    /// </summary>
    public double WorstGapSince(int from)
    {
        lock (_gate) return _gaps.Skip(from).DefaultIfEmpty(0).Max();
    }

    /// <summary>
    /// Waits for this many more acknowledged writes, and returns how many there were before.
    /// </summary>
    public async Task<int> MoreAsync(int writes, string when)
    {
        int before = Count;
        await Poll.UntilAsync(() => Count >= before + writes, $"{writes} more writes are acknowledged {when}");
        return before;
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    /// <summary>
    /// Checks that every queen has all acknowledged keys, and that all have the same newest
    /// revision.
    /// </summary>
    public async Task MustAllBeThereAsync(TestCluster cluster)
    {
        await StopAsync();
        var newest = new SortedSet<long>();
        foreach (string queen in cluster.Queens)
        {
            using EtcdClient client = cluster.Etcd(queen);
            EtcdAnswer all = new(0, [], 0, "not asked");
            await Poll.UntilAsync(
                async () => (all = await client.GetAsync(Encoding.UTF8.GetBytes(Prefix), true, 0, 0,
                    CancellationToken.None)).Error is null, $"{queen} answers a read");
            var present = new SortedSet<string>(all.Pairs.Select(p => Encoding.UTF8.GetString(p.Key)), StringComparer.Ordinal);
            string[] lost = [.. _acknowledged.Where(k => !present.Contains(k))];
            if (lost.Length > 0)
            {
                throw new InvalidOperationException(
                    $"{queen} lost {lost.Length} of {_acknowledged.Count} acknowledged writes, first {lost[0]}");
            }
            newest.Add(all.Pairs.Max(p => p.ModRevision));
        }
        if (newest.Count > 1) throw new InvalidOperationException($"the queens differ in the newest revision: {string.Join(", ", newest)}");
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync(EtcdClient connected, TimeSpan pause)
    {
        using EtcdClient client = connected;
        long last = Stopwatch.GetTimestamp();
        for (int i = 0; !_stop.IsCancellationRequested; i++)
        {
            await Task.Delay(pause);
            string key = $"{Prefix}{i}";
            // The write is not cancelled at the stop, because it could take effect while the queens are compared.
            EtcdAnswer answer = await client.PutAsync(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($"v{i}"), CancellationToken.None);
            if (answer.Error is not null)
            {
                if (!answer.NotDone) Interlocked.Increment(ref _unanswered);
                continue;
            }
            double gap = Stopwatch.GetElapsedTime(last).TotalMilliseconds;
            last = Stopwatch.GetTimestamp();
            lock (_gate)
            {
                _gaps.Add(gap);
                _acknowledged.Add(key);
            }
        }
    }
}
