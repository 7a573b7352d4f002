using System.Net;
using Hive.Api.Tests.Hosting;
using Hive.Queen;
using Xunit;

namespace Hive.Api.Tests;

public sealed class OutdatedQueenTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Maps = "/api/v1/namespaces/default/configmaps", Watch = Maps + "?watch=true&resourceVersion=0&labelSelector=none";

    [Theory]
    [InlineData(StallCause.Disk)]
    [InlineData(StallCause.NoLeader)]
    public async Task Outdated_queen_ends_watches_and_serves_only_stale_reads(StallCause cause)
    {
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, Watch);
        var stall = new QueenStall(cause, IsOutdated: true);
        api.Queen.Alarm.Report(stall);

        Assert.Null(await watch.NextAsync());
        foreach (string path in (string[])[Watch, Maps])
        {
            // The queen closes the connection after each refusal.
            using HttpClient client = api.Client(api.Authority.Issue("admin", "system:masters"));
            Assert.Equal($"this queen {stall.Text}", (string?)(await client.AskAsync($"GET {path}", 503))["message"]);
        }
        // It may lack a session that the other queens know, so it must not say that the session has ended.
        using HttpClient drone = api.Drone("n1");
        await drone.AskAsync("POST /hive/v1/drones/n1/renew", 503, """{"lease":"00000000000000ab","sequence":1}""");
        await api.GetAsync(Maps + "?resourceVersion=0");
        Assert.False((bool)(await api.GetAsync("/hive/v1/verdict"))["isCurrent"]!);

        api.Queen.Alarm.Report(default);
        await api.GetAsync(Maps, HttpStatusCode.OK);
    }

    [Fact]
    public async Task Queen_that_is_behind_its_last_run_serves_its_verdict_but_no_objects()
    {
        string[] paths = [Watch, Maps + "?resourceVersion=0", Maps + "?resourceVersion=1", "/api/v1/namespaces/default?resourceVersion=0"];
        api.Queen.IsBehindLastRun = true;
        try
        {
            var refusals = await Task.WhenAll(paths.Select(path => api.Admin.AskAsync($"GET {path}", 503)));

            Assert.All(refusals, refusal => Assert.Equal(RestartWait.Refusal, (string?)refusal["message"]));
            await api.GetAsync("/hive/v1/verdict");
        }
        finally
        {
            api.Queen.IsBehindLastRun = false;
        }
    }
}
