using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Queen;
using Xunit;
using static Hive.Api.Tests.Hosting.Grants;

namespace Hive.Api.Tests;

/// <summary>The links of <c>hive ui</c>, and what the dashboard tells a user about the queens.</summary>
public sealed class BrowserSessionTests : IAsyncLifetime
{
    private const string Session = "/hive/v1/browser-session", Space = "/api/v1/namespaces/shop", Pods = $"GET {Space}/pods";

    private readonly ShiftedClock _clock = new();
    private readonly ApiFixture _api;

    public BrowserSessionTests() => _api = new ApiFixture
    {
        Time = _clock,
        Limits = new() { WriteTimeout = TimeSpan.FromSeconds(1), BrowserSessions = 3, BrowserSessionsPerUser = 2 },
    };

    public async Task InitializeAsync()
    {
        await _api.InitializeAsync();
        await _api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"shop"}}""");
    }

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Log_out_ends_the_streams_of_that_session_only()
    {
        HttpClient leaving = await OpenAsync(_api.Admin), staying = await OpenAsync(_api.Admin);
        await using WatchReader ended = await WatchReader.OpenAsync(leaving, $"{Space}/secrets?watch=true");
        await using WatchReader open = await WatchReader.OpenAsync(staying, $"{Space}/secrets?watch=true");

        await leaving.AskAsync($"DELETE {Session}", 200);

        Assert.Null(await ended.NextAsync());
        await _api.PostAsync($"{Space}/secrets", """{"metadata":{"name":"later"}}""");
        Assert.Equal("ADDED", (string?)(await open.NextAsync())!["type"]);
    }

    [Fact]
    public async Task Session_has_the_name_and_the_rights_of_its_user()
    {
        HttpClient browser = await OpenAsync(await _api.GrantAsync("alice", "shop", Rule("list", "", "pods")));

        await browser.AskAsync(Pods, 200);
        Assert.Contains("\"alice\"", $"{(await browser.AskAsync($"GET {Space}/secrets", 403))["message"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Link_opens_one_session_and_nothing_else()
    {
        HttpClient link = await NextAsync(_api.Admin);

        await link.AskAsync(Pods, 401);
        HttpClient browser = await NextAsync(link);
        await link.AskAsync($"POST {Session}", 401);
        await browser.AskAsync($"POST {Session}", 400);
    }

    [Fact]
    public async Task Link_ends_after_ten_minutes()
    {
        HttpClient link = await NextAsync(_api.Admin);
        _clock.Shift = TimeSpan.FromMinutes(11);

        await link.AskAsync($"POST {Session}", 401);
    }

    [Theory]
    [InlineData("logout")]
    [InlineData("expiry of the token")]
    [InlineData("deletion of the account")]
    public async Task Session_ends_with(string end)
    {
        await _api.PostAsync($"{Space}/serviceaccounts", """{"metadata":{"name":"robot"}}""");
        JsonNode made = await _api.PostAsync($"{Space}/serviceaccounts/robot/token", """{"spec":{"expirationSeconds":600}}""");
        HttpClient browser = await OpenAsync(_api.Client(token: $"{made["status"]!["token"]}"));
        await browser.AskAsync("GET /hive/v1/verdict", 200);

        if (end == "logout") await browser.AskAsync($"DELETE {Session}", 200);
        else if (end == "expiry of the token") _clock.Shift = TimeSpan.FromMinutes(11);
        else await _api.DeleteAsync($"{Space}/serviceaccounts/robot");

        await browser.AskAsync("GET /hive/v1/verdict", 401);
    }

    [Fact]
    public async Task Session_opens_without_a_leader()
    {
        _api.Queen.Fault = QueenCode.NoLeader;

        await (await OpenAsync(_api.Admin)).AskAsync($"{Pods}?resourceVersion=0", 200);
    }

    [Fact]
    public async Task Many_links_cost_other_users_nothing_and_lock_no_administrator_out()
    {
        HttpClient alice = User("alice"), bob = await OpenAsync(User("bob"));
        for (int i = 0; i < 5; i++) await NextAsync(alice);

        await bob.AskAsync("GET /hive/v1/verdict", 200);
        await User("carol").AskAsync($"POST {Session}", 503);
        await OpenAsync(_api.Admin);
    }

    [Fact]
    public async Task Verdict_names_the_queens_only_to_those_who_may_read_them()
    {
        JsonNode told = await User("alice").AskAsync("GET /hive/v1/verdict", 200);

        Assert.Equal(["verdict", "isCurrent", "lastChange"], told.AsObject().Select(field => field.Key));
        Assert.NotNull((await _api.GetAsync("/hive/v1/verdict"))["queens"]);
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData("""{"before":{},"after":[]}""")]
    [InlineData("""{"before":{"a":1,"a":2},"after":{}}""")]
    public Task Difference_of_what_is_no_pair_of_objects_is_refused(string body) =>
        User("alice").AskAsync("POST /hive/v1/difference", 400, body);

    private HttpClient User(string name) => _api.Client(_api.Authority.Issue(name));

    private async Task<HttpClient> OpenAsync(HttpClient user) => await NextAsync(await NextAsync(user));

    private async Task<HttpClient> NextAsync(HttpClient caller) =>
        _api.Client(token: $"{(await caller.AskAsync($"POST {Session}", 200))["token"]}");
}
