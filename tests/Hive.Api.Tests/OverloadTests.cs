using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>One client, or many without credentials, cannot block the others.</summary>
public sealed class OverloadTests : IAsyncLifetime
{
    private readonly ApiFixture _api = new()
    {
        Limits = new ApiLimits
        {
            Connections = 12,
            SystemShare = new LevelShare("system", Requests: 8, Streams: 8),
            UnspreadStreams = 1,
            AnonymousShare = new LevelShare("anonymous", Requests: 4, Streams: 4),
        },
    };

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Silent_connections_do_not_block_other_clients()
    {
        var silent = new List<TcpClient>();
        try
        {
            for (int i = 0; i < 60; i++)
            {
                var client = new TcpClient();
                await client.ConnectAsync(IPAddress.Loopback, _api.Address.Port);
                silent.Add(client);
            }
            await _api.GetAsync("/api/v1/namespaces/default");
            await ApiFixture.SendAsync(_api.Client(_api.Authority.Issue("late", "system:masters")), HttpMethod.Get,
                "/api/v1/namespaces/default");
        }
        finally
        {
            foreach (TcpClient client in silent) client.Dispose();
        }
    }

    [Fact]
    public async Task Silent_connection_is_closed()
    {
        await RestartAsync(_api.Limits with { FirstByteTimeout = TimeSpan.FromSeconds(2) });
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _api.Address.Port);
        using var timeout = new CancellationTokenSource(Poll.Limit);
        Assert.Equal(0, await client.GetStream().ReadAsync(new byte[1], timeout.Token));
    }

    [Fact]
    public async Task Large_body_without_credentials_is_rejected_before_it_is_read()
    {
        Assert.StartsWith("HTTP/1.1 413", await SendPartAsync($"Content-Length: {65 * 1024}\r\n\r\n"), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 413", await SendPartAsync($"Transfer-Encoding: chunked\r\n\r\n11000\r\n{new string('x', 0x11000)}"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Body_that_never_ends_gets_a_timeout()
    {
        await RestartAsync(_api.Limits with { BodyTimeout = TimeSpan.FromSeconds(1) });
        Assert.StartsWith("HTTP/1.1 408", await SendPartAsync("Content-Length: 100\r\n\r\n{"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drone_with_too_many_watches_does_not_block_other_drones()
    {
        HttpClient greedy = Drone("greedy"), modest = Drone("modest");
        var open = new List<WatchReader>();
        for (int i = 0; i < 2; i++) open.Add(await WatchReader.OpenAsync(greedy, Watch("greedy")));
        JsonNode refused = await ApiFixture.SendAsync(greedy, HttpMethod.Get, Watch("greedy"), expected: HttpStatusCode.TooManyRequests);
        Assert.Equal("TooManyRequests", (string?)refused["reason"]);
        open.Add(await WatchReader.OpenAsync(modest, Watch("modest")));
        open.Add(await WatchReader.OpenAsync(_api.Admin, "/api/v1/pods?watch=1"));
        foreach (WatchReader watch in open) await watch.DisposeAsync();
    }

    [Fact]
    public async Task Renewal_of_a_session_does_not_wait_behind_other_requests_of_drones()
    {
        // Writes without an answer take all places of the drones' level: two for each of four drones.
        _api.Queen.WithholdAnswers = true;
        using var stop = new CancellationTokenSource(Poll.Limit);
        Task[] writes = [.. Enumerable.Range(0, 8).Select(i => Drone($"writer-{i / 2}").PostAsync("/api/v1/namespaces/default/events",
            Json($$$"""{"metadata":{"name":"e-{{{i}}}"},"involvedObject":{"namespace":"default"}}"""), stop.Token))];
        const string AllTaken = """{request_kind="mutating"} 8""";
        await Poll.UntilAsync(async () => (await _api.Admin.GetStringAsync("/metrics")).Contains(AllTaken, StringComparison.Ordinal),
            "eight writes in progress");

        using HttpResponseMessage answer = await Drone("late").PostAsync(
            "/hive/v1/drones/late/renew", Json("""{"lease":"1","sequence":1}"""), stop.Token);

        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        await stop.CancelAsync();
        await Task.WhenAll(writes).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public async Task Renewal_advises_a_spread_once_the_queen_has_many_watches()
    {
        HttpClient drone = Drone("spread");
        JsonNode node = await _api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"spread"}}""");
        JsonNode session = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/spread/session",
            $$"""{"nodeUid":"{{node["metadata"]!["uid"]}}","bootId":"b"}""");
        async Task<int?> AdviceAsync() => (int?)(await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/spread/renew",
            $$"""{"lease":"{{session["lease"]}}","sequence":1}"""))["spreadMilliseconds"];

        await using WatchReader first = await WatchReader.OpenAsync(drone, Watch("spread"));
        Assert.Null(await AdviceAsync());
        await using WatchReader second = await WatchReader.OpenAsync(drone, Watch("spread"));
        Assert.Equal(3, await AdviceAsync());
    }

    private async Task RestartAsync(ApiLimits limits)
    {
        await _api.StopServerAsync();
        _api.Limits = limits;
        await _api.StartServerAsync();
    }

    private static StringContent Json(string text) => new(text, Encoding.UTF8, "application/json");

    private HttpClient Drone(string name) => _api.Client(_api.Authority.Issue($"system:node:{name}", "system:nodes"));

    private static string Watch(string node) => $"/api/v1/pods?watch=1&fieldSelector=spec.nodeName%3D{node}";

    /// <summary>
    /// Sends an incomplete task over TLS without credentials, and returns the first line of the
    /// response.
    /// </summary>
    private async Task<string> SendPartAsync(string rest)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _api.Address.Port);
        await using var tls = new SslStream(client.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync("localhost");
        await tls.WriteAsync(Encoding.ASCII.GetBytes(
            $"POST /submit_task HTTP/1.1\r\nHost: hive\r\nContent-Type: application/json\r\n{rest}"));
        using var timeout = new CancellationTokenSource(Poll.Limit);
        using var reader = new StreamReader(tls);
        return await reader.ReadLineAsync(timeout.Token) ?? "";
    }
}
