using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Hosting;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests.Loops;

/// <summary>A drone asks for settings and upgrades only if its renewals do not tell it.</summary>
public sealed class RenewalNewsTests : HttpMessageHandler
{
    private static readonly RenewAnswer OfOlderQueen = new(1, 4);
    private static readonly RenewAnswer WithNews = OfOlderQueen with { SettingsRevision = 7, IsUpgradeWanted = true };

    private readonly FakeTimeProvider _clock = new();
    private readonly RenewalNews _news = new(new FakeTimeProvider());
    private int _requests, _steps;

    /// <summary>By default the settings of a new cluster, which a drone need not write.</summary>
    private string _answer = """{"chosen":{"controllerAccounts":"true","singleWriter":"true"},"wanted":true}""";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Settings_are_polled_only_without_news_and_are_fetched_at_once_after_a_change(bool hasNews)
    {
        using KubernetesClient client = Connect();
        _news.Hear(hasNews ? WithNews : OfOlderQueen);
        var settings = new KnownSettings("/no/such/folder", _news, _clock, NullLogger.Instance);
        await using LoopGroup running = Start(new("settings", run => settings.FollowAsync(client, () => { }, run)));

        await _clock.AdvanceUntilAsync(TimeSpan.FromSeconds(10), () => _steps > 3, "three pauses");
        int before = _requests;
        _news.Hear(WithNews with { SettingsRevision = 8 });

        Assert.Equal(hasNews, before == 1);
        await Poll.UntilAsync(() => _requests > before, "the request for the new settings");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Upgrade_is_polled_only_without_news(bool hasNews)
    {
        using KubernetesClient client = Connect();
        _news.Hear(hasNews ? WithNews : OfOlderQueen);
        bool hasRung = false;
        await using LoopGroup running = Start(UpgradeCall.Loop(_news, client, "n1", () => hasRung = true));

        await _clock.AdvanceUntilAsync(TimeSpan.FromSeconds(3), () => hasRung, "the call of the upgrade");

        Assert.Equal(hasNews, _requests == 0);
    }

    [Fact]
    public async Task Failed_write_of_the_settings_is_repeated_without_further_news()
    {
        using KubernetesClient client = Connect();
        _news.Hear(WithNews);
        _answer = """{"chosen":{"maxPods":50}}""";
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hive-settings-");
        string file = folder.CreateSubdirectory("settings.json").FullName;
        var settings = new KnownSettings(folder.FullName, _news, _clock, NullLogger.Instance);
        await using LoopGroup running = Start(new("settings", run => settings.FollowAsync(client, () => { }, run)));
        await _clock.AdvanceUntilAsync(TimeSpan.FromSeconds(10), () => _steps > 2, "the failed write");

        Directory.Delete(file);

        await _clock.AdvanceUntilAsync(TimeSpan.FromSeconds(10), () => File.Exists(file), "the repeated write");
        Assert.Contains("maxPods", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        folder.Delete(recursive: true);
    }

    [Fact]
    public void News_expires_without_renewals()
    {
        var news = new RenewalNews(_clock);
        news.Hear(WithNews);

        _clock.Advance(RenewalNews.ValidFor);

        Assert.Equal((null, null), (news.SettingsRevision, news.IsUpgradeWanted));
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _requests);
        var body = new StringContent(_answer, System.Text.Encoding.UTF8, "application/json");
        return Task.FromResult(new HttpResponseMessage { Content = body });
    }

    private KubernetesClient Connect() => new(new QueenPool([new Uri("https://queen")], this));

    private LoopGroup Start(BackgroundLoop loop)
    {
        var loops = new LoopSupervisor(_clock) { InjectFault = (_, _) => Task.FromResult(++_steps) };
        return loops.Start(loop with { Deadline = TimeSpan.FromDays(1) });
    }
}
