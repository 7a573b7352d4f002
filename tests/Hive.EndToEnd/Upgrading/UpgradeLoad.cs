using System.Collections.Concurrent;
using System.Text;
using Hive.Client.Etcd;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Upgrading;

/// <summary>Writes new keys, and sends requests to the one address and to each machine, on new and on kept connections.</summary>
internal sealed class UpgradeLoad : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _failures = new(), _written = new();
    private readonly string _prefix = $"load/{Guid.NewGuid():N}/";
    private readonly HttpClient _fresh = UpgradeCluster.Browser(), _kept = UpgradeCluster.Browser();
    private readonly EtcdClient _store;
    private readonly Task _work;
    private volatile bool _isStopped;
    private int _requests;

    /// <param name="visitsMachines">False if a machine is meant to serve badly at its own address.</param>
    public UpgradeLoad(UpgradeCluster cluster, bool visitsMachines = true)
    {
        _store = EtcdClient.Connect(cluster.Machines.ProfileOf(3));
        _fresh.DefaultRequestHeaders.ConnectionClose = true;
        IEnumerable<Task> visitors = cluster.All.Where(_ => visitsMachines).Select(UpgradeCluster.SiteOf)
            .Append(UpgradeCluster.SharedSite)
            .SelectMany(site => new[] { _fresh, _kept }.Select(browser => RepeatAsync(() => VisitAsync(browser, site))));
        _work = Task.WhenAll([RepeatAsync(WriteAsync), .. visitors]);
    }

    public int Requests => _requests;

    /// <summary>Ends the load. Each acknowledged write must be there.</summary>
    public async Task CheckAsync(bool mayFail = false)
    {
        _isStopped = true;
        await _work;
        EtcdAnswer stored = await _store.GetAsync(Encoding.UTF8.GetBytes(_prefix), true, 0, 0, CancellationToken.None);
        Assert.NotEmpty(_written);
        Assert.Empty(_written.Except(stored.Pairs.Select(pair => Encoding.UTF8.GetString(pair.Key))));
        Assert.True(mayFail || _failures.IsEmpty, $"{_failures.Count} failures:\n{string.Join('\n', _failures.Take(20))}");
    }

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await _work;
        _fresh.Dispose();
        _kept.Dispose();
        _store.Dispose();
    }

    private Task RepeatAsync(Func<Task<string?>> request) => Poll.UntilAsync(async () =>
    {
        if (await request() is { } failure) _failures.Enqueue($"{DateTime.UtcNow:O} {failure}");
        Interlocked.Increment(ref _requests);
        return _isStopped;
    }, "the load is stopped", TimeSpan.FromHours(1));

    private async Task<string?> WriteAsync()
    {
        string key = $"{_prefix}{Guid.NewGuid():N}";
        EtcdAnswer answer = await _store.PutAsync(Encoding.UTF8.GetBytes(key), [1], CancellationToken.None);
        if (answer.Error is null) _written.Enqueue(key);
        return answer.Error;
    }

    /// <summary>Returns why the request has failed, or null. It has a body, because the framework repeats others by itself.</summary>
    public static async Task<string?> VisitAsync(HttpClient browser, Uri site)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, site) { Content = new StringContent("once") };
            using HttpResponseMessage answer = await browser.SendAsync(request);
            return answer.IsSuccessStatusCode ? null : $"{site}: {answer.StatusCode}";
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
        {
            return $"{site}: {failure.GetBaseException().Message}";
        }
    }
}
