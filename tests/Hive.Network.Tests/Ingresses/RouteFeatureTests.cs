using System.Net;
using Hive.Network.Ingresses;
using Hive.Objects;
using Hive.TestKit;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

/// <summary>Affinity, CORS, limits, quiet streams and ExternalName Services.</summary>
public sealed class RouteFeatureTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly ProxySite _site = new();

    public Task InitializeAsync() => _site.StartPodsAsync("shop");

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task Cookie_keeps_its_pod_on_each_node_until_the_pod_is_gone()
    {
        await _site.StartPodsAsync("shop-2");
        await _site.ApplyAsync(Route("shop", "/a", "affinity=cookie", "session-cookie-name=pod", "session-cookie-max-age=60"));
        string[] first = await _site.CallAsync($"https://{Host}/a Cookie:pod=unknown");
        Assert.Matches("^pod=[0-9a-f]{24}; max-age=60; path=/a; secure; httponly$", CookieOf(first));
        string call = $"POST /a Cookie:pod=other;{CookieOf(first).Split(';')[0]}";
        await using var otherNode = new ProxySite();
        otherNode.Objects.AddRange(_site.Objects);
        for (int i = 0; i < 3; i++) await otherNode.ExpectAsync($"{call} => {first[0]} | !Set-Cookie");

        await _site.StopPodAsync(first[0]);
        await using var thirdNode = new ProxySite();
        thirdNode.Objects.AddRange(_site.Objects);
        await thirdNode.ApplyAsync();
        string[] moved = await thirdNode.CallAsync(call);
        Assert.Contains("pod body hi", moved);
        Assert.NotEqual(CookieOf(first).Split(';')[0], CookieOf(moved).Split(';')[0]);
    }

    [Fact]
    public async Task Service_asks_for_a_cookie_as_with_Traefik()
    {
        _site.Add("{kind: Service, metadata: {name: chat, annotations: {traefik.ingress.kubernetes.io/service.sticky.cookie: 'true'}}, "
            + "spec: {ports: [{name: http, port: 80}]}}");
        await _site.StartPodsAsync("chat");
        await _site.ApplyAsync(Route("chat", "/a"));
        Assert.Matches("^hive-chat=.*; path=/; httponly$", CookieOf(await _site.CallAsync("/a")));
    }

    [Fact]
    public async Task Ten_clients_of_Socket_IO_talk_to_two_pods()
    {
        string modules = Path.Combine(Tool.Installed, "node_modules");
        Needs.Installed("node", Path.Combine(modules, "socket.io-client"));
        IReadOnlyList<int> pods = FreePorts.Take(2);
        foreach (int port in pods) _site.AddEndpoint("chat", port);
        await _site.ApplyAsync(Route("chat", "/", "affinity=cookie").On(""));
        string script = Path.Combine(Tool.Repository, "tests/Hive.Network.Tests/Ingresses/socket-io.js");

        ToolResult run = await Tool.RunAsync(
            "env", [$"NODE_PATH={modules}", "node", script, $"{pods[0]}", $"{pods[1]}", $"{_site.Address.Port}"]);

        Assert.Equal("10 clients talk to 2 pods", run.Must().Output.Trim());
    }

    [Fact]
    public async Task CORS_admits_the_listed_origins_and_opens_no_protected_route()
    {
        const string Allow = "Access-Control-Allow";
        await _site.ApplyAsync(
            Route("shop", "/", "enable-cors=true", "cors-allow-origin=https://a.test, https://*.b.test", "cors-expose-headers=X-Pod"),
            Route("typo", "/typo", "enable-cors=true", "cors-allow-origin=a.test"),
            Route("closed", "/closed", "enable-cors=true", "cors-allow-methods=PUT", "allowlist-source-range=10.0.0.0/8"));
        await _site.ExpectAsync($"""
            / Origin:https://a.test        => shop | {Allow}-Origin: https://a.test | {Allow}-Credentials: true | Vary: Origin
            / Origin:https://x.b.test      => {Allow}-Origin: https://x.b.test | Access-Control-Expose-Headers: X-Pod
            / Origin:https://x.b.test.c    => shop | !{Allow} | Vary: Origin
            / Origin:http://a.test         => !{Allow}
            /typo Origin:https://c.test    => !{Allow}
            OPTIONS /                      => shop
            /closed Origin:https://c.test  => 403 | {Allow}-Origin: *
            OPTIONS /closed Origin:https://c.test Access-Control-Request-Method:PUT => 204 | {Allow}-Methods: PUT
            """);
    }

    [Fact]
    public void Rate_limit_admits_a_burst_and_then_the_rate_for_each_caller()
    {
        var clock = new FakeTimeProvider();
        var limiter = new CallerLimiter(clock);
        IngressRoute route = Table(Route("shop", "/", "limit-rps=2", "limit-whitelist=10.0.0.0/8")).Routes.Single();
        bool Admits(IPAddress caller) => limiter.TryAdmit(route, route.Options.Limits!, caller) is not null;
        int OfTwenty(string caller) => Enumerable.Range(0, 20).Count(_ => Admits(IPAddress.Parse(caller)));

        Assert.Equal([10, 0, 10, 20, 10, 0], "192.0.2.1 192.0.2.1 192.0.2.2 10.0.0.1 fd00::1 fd00::2".Split(' ').Select(OfTwenty));
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, OfTwenty("192.0.2.1"));
        for (int other = 0; other < 2 * CallerLimiter.MostCallers; other++)
        {
            Assert.True(Admits(new IPAddress((other << 8) + 100)));
            if (other % 1000 == 0) Assert.Equal(0, OfTwenty("192.0.2.1"));
        }
        Assert.Equal(10, OfTwenty("192.0.2.2"));
    }

    [Fact]
    public async Task Caller_above_its_open_requests_gets_429_until_one_ends()
    {
        TaskCompletionSource end = StreamEvents();
        await _site.ApplyAsync(Route("shop", "/", "limit-connections=1"));
        using HttpResponseMessage open = await _site.SendAsync("/");
        await _site.ExpectAsync("/ => 429");
        end.SetResult();
        await Poll.UntilAsync(async () => (await _site.CallAsync("/"))[0] == "shop", "the next request is admitted");
    }

    /// <summary>The last request measures the pause, because it meets the timeout that the others outlast.</summary>
    [Fact]
    public async Task Quiet_streams_outlast_the_usual_timeout()
    {
        TaskCompletionSource end = StreamEvents();
        await _site.ApplyAsync(Route("shop", "/"));
        // No annotation shortens the usual timeout alone.
        typeof(IngressOptions).GetProperty(nameof(IngressOptions.IdleTimeout))!
            .SetValue(_site.Table.Routes.Single().Options, TimeSpan.FromSeconds(1));
        HttpResponseMessage events = null!;
        await Poll.UntilAsync(async () => (events = await _site.SendAsync("/")).IsSuccessStatusCode, "the head comes in time");
        Task<string> watch = Wire.GetAsync(_site.Address, "/late", "Content-Type: application/grpc");

        for (int i = 0; i < 2; i++) Assert.Equal("504", (await _site.CallAsync("/late"))[0]);
        end.SetResult();

        Assert.Equal("data: last", await events.Content.ReadAsStringAsync());
        Assert.EndsWith("data: last", await watch, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_that_its_pod_cuts_does_not_look_whole()
    {
        TaskCompletionSource end = StreamEvents();
        await _site.ApplyAsync(Route("shop", "/"));
        using HttpResponseMessage events = await _site.SendAsync("/");
        end.SetException(new IOException());
        await Assert.ThrowsAsync<HttpRequestException>(events.Content.ReadAsStringAsync);
    }

    [Fact]
    public async Task ExternalName_leads_to_its_server_and_to_the_Services_that_agree()
    {
        int server = _site.Objects.OfType<EndpointSlice>().Single().Ports[0].Port!.Value;
        _site.Add("{kind: Service, metadata: {name: open, namespace: team, annotations: {hive.io/ingress-namespaces: 'a, default'}}, "
            + "spec: {ports: [{name: http, port: 80}]}}");
        await _site.StartPodsAsync("team/open", "team/own");
        (string, string, int)[] aliases =
        [
            ("outside", "localhost", server), ("near", "shop.default.svc", 80), ("open", "open.team.svc.cluster.local.", 80),
            ("own", "own.team.svc.cluster.local", 80), ("circle", "circle.default.svc", 80), ("back", "localhost", _site.Address.Port),
        ];
        foreach ((string name, string host, int port) in aliases)
        {
            _site.Add($"{{kind: Service, metadata: {{name: {name}}}, "
                + $"spec: {{type: ExternalName, externalName: {host}, ports: [{{port: 80, targetPort: {port}}}]}}}}");
            _site.Objects.Add(Route(name, $"/{name}"));
        }
        await _site.ExpectAsync("/outside => shop\n/near => shop\n/open => team/open\n/own => 503\n/circle => 503\n/back => 508");
    }

    [Theory]
    [InlineData("192.0.2.77", true)]
    [InlineData("10.42.1.7", false)]
    [InlineData("::ffff:10.42.1.7", false)]
    [InlineData("127.0.0.1", false)]
    [InlineData("fe80::1", false)]
    public void ExternalName_must_not_resolve_into_the_cluster(string address, bool isAllowed)
    {
        var servers = new ExternalServers(isLocal: false) { ClusterRanges = [IPNetwork.Parse("10.42.0.0/16")] };
        Assert.Equal(isAllowed, servers.MayCall(IPAddress.Parse(address)));
    }

    [Theory]
    [InlineData("POST /")]
    [InlineData($"POST https://{Host}/")]
    public async Task Shed_connection_answers_its_next_request_and_then_ends(string call)
    {
        await _site.ApplyAsync(Route("shop", "/"));
        await _site.ExpectAsync($"{call} => shop\n{call} => shop");
        Assert.Equal(1, _site.Connections);

        _site.Proxy.ShedConnections();

        await Poll.UntilAsync(async () =>
        {
            await _site.ExpectAsync($"{call} => shop | pod body hi");
            return _site.Connections > 1;
        }, "the client connects again");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public async Task Each_request_line_of_a_connection_is_repaired_and_no_body(int bytesAtOnce)
    {
        const string Line = "GET /\u00c3\u00bc HTTP/1.1\r\n", Head = $"Host: {Host}\r\n", Get = $"{Line}{Head}\r\n";
        string upload = $"HTTP/1.1\r\n{Head}Content-Length: {Line.Length}\r\n\r\n{Line}";
        string chunks = $"HTTP/1.1\r\n{Head}Transfer-Encoding: chunked\r\n\r\n{Line.Length:x}\r\n{Line}\r\n0\r\n\r\n";
        string requests = $"{Get}{Get}PUT / {upload}{Get}PUT / {chunks}{Get}"
            + $"PUT /unread {upload}PUT / {upload}POST / HTTP/1.0\r\n{Head}\r\n";
        await _site.ApplyAsync(Route("shop", "/"), Route("missing", "/unread"));

        string answers = await Wire.SendAsync(_site.Address, "", async stream =>
        {
            foreach (byte[] part in System.Text.Encoding.Latin1.GetBytes(requests).Chunk(bytesAtOnce)) await stream.WriteAsync(part);
        });

        string[] parts = ["pod GET /%C3%BC\n", "pod body GET /\u00fc HTTP/1.1\r\n\n", "HTTP/1.1 503", "pod POST /\n"];
        Assert.Equal([4, 3, 1, 1], parts.Select(part => answers.AsSpan().Count(part)));
    }

    private static string CookieOf(string[] answer) =>
        answer.Single(line => line.StartsWith("Set-Cookie: ", StringComparison.Ordinal))["Set-Cookie: ".Length..];

    /// <summary>The pod sends its only event when the result completes. For <c>/late</c>, the head waits too.</summary>
    private TaskCompletionSource StreamEvents()
    {
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _site.Pod = async context =>
        {
            context.Response.ContentType = "text/event-stream";
            if (context.Request.Path != "/late") await context.Response.Body.FlushAsync();
            await end.Task.WaitAsync(context.RequestAborted);
            await context.Response.WriteAsync("data: last");
        };
        return end;
    }
}
