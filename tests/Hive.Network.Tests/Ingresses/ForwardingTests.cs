using System.Collections.Concurrent;
using System.Net;
using Hive.Network.Ingresses;
using Hive.Network.Ingresses.Guards;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Microsoft.AspNetCore.Http;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

/// <summary>Compares the bytes that a caller sends with those that a pod gets.</summary>
public sealed class ForwardingTests : IAsyncLifetime
{
    private const string AuthUrl = "auth-url=http://auth.default.svc.cluster.local/check";
    private static readonly string[] Basic = ["auth-type=basic", "auth-secret=users", "auth-realm=Staff \"only\""];
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(3);
    private readonly List<IAsyncDisposable> _started = [];
    private readonly ConcurrentQueue<string> _questions = [];
    private IPAddress _address = IPAddress.Loopback;
    private RequestDelegate _pod = Wire.EchoAsync;
    private PasswordSecret? _users = new(Users("ann:{PLAIN}secret"));
    private ClusterSettings _settings = ClusterSettings.Defaults;

    private IPEndPoint Proxy => new(_address, _ports[0]);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (IAsyncDisposable server in _started) await server.DisposeAsync();
    }

    [Fact]
    public async Task Path_and_headers_pass_unchanged_in_both_directions()
    {
        const string Target = "/api/queues/%2F/a%3Bb%40c%2B|{d}?e=%2F+%7e", Name = "J\u00c3\u00bcrgen\u00ff";
        string[] asked =
            [$"Cookie: n={Name}; b=c", "Upgrade-Insecure-Requests: 1", "Host: xn--bcher-kva.example:8080", "Accept: a,b;q=0.5"];
        string[] answered =
            [$"Content-Disposition: attachment; filename=\"{Name}\"", "Strict-Transport-Security: max-age=9", $"Location: /{Name}"];
        _pod = context =>
        {
            foreach (string[] header in answered.Select(line => line.Split(": ", 2))) context.Response.Headers[header[0]] = header[1];
            return Wire.EchoAsync(context);
        };
        await StartAsync(Route("shop", "/").On("xn--bcher-kva.example"));

        string answer = await GetAsync(Target, asked);

        Has(answer, [$"pod GET {Target}\n", .. asked.Select(line => $"pod {line}\n"), .. answered.Select(line => $"\r\n{line}\r\n")]);
    }

    [Fact]
    public async Task IPv6_caller_reaches_an_IPv6_pod_and_is_named()
    {
        _address = IPAddress.IPv6Loopback;
        await StartAsync(Route("shop", "/", "whitelist-source-range=::1"), Route("admin", "/admin", "whitelist-source-range=0.0.0.0/0"));

        Has(await GetAsync("/"), "pod X-Forwarded-For: ::1\n");
        Assert.Equal("403", (await GetAsync("/admin")).Code());
    }

    [Theory]
    [InlineData("whitelist-source-range=10.0.0.0/8, 127.0.0.1", "200")]
    [InlineData("allowlist-source-range=10.0.0.0/8,::/0", "403")]
    [InlineData("denylist-source-range=127.0.0.0/8", "403")]
    [InlineData("denylist-source-range=10.0.0.0/8", "200")]
    public async Task Source_range_holds_whatever_the_caller_claims(string annotation, string code)
    {
        await StartAsync(Route("shop", "/", annotation), Route("rest", "/").On(""));
        Assert.Equal(code, (await GetAsync("/", "X-Forwarded-For: 10.0.0.1", $"Host: {Host.ToUpperInvariant()}.")).Code());
    }

    [Fact]
    public async Task Trusted_proxy_names_the_caller_and_the_protocol()
    {
        _settings = _settings.With(SettingTable.TrustedProxies, "127.0.0.1,192.168.0.0/24");
        await StartAsync(Route("shop", "/", "whitelist-source-range=10.0.0.0/8", "force-ssl-redirect=true"));

        Has(await GetAsync("/", "X-Forwarded-For: 6.6.6.6, 10.0.0.1, 192.168.0.1", "X-Forwarded-Proto: https"),
            "pod X-Forwarded-For: 10.0.0.1\n", "pod X-Forwarded-Proto: https\n", "pod X-Forwarded-Port: 443\n");
        Assert.Equal("403", (await GetAsync("/", "X-Forwarded-For: 10.0.0.1, 6.6.6.6", "X-Forwarded-Proto: https")).Code());
        Assert.Equal("308", (await GetAsync("/", "X-Forwarded-For: 10.0.0.1")).Code());
    }

    [Fact]
    public async Task Password_is_demanded_and_kept_from_the_pod()
    {
        await StartAsync(Route("shop", "/", Basic), Route("admin", "/map", [.. Basic, "auth-secret-type=auth-map"]));

        Has(await GetAsync("/"), " 401 ", "WWW-Authenticate: Basic realm=\"Staff \\\"only\\\"\"\r\n");
        Assert.Equal("401", (await GetAsync("/", Wire.Login("ann:wrong"))).Code());
        Assert.Equal("401", (await GetAsync("/", "Authorization: Basic ?")).Code());
        Assert.Equal("200", (await GetAsync("/map", Wire.Login("bob:map"))).Code());
        string admitted = await GetAsync("/", Wire.Login("ann:secret"));
        Assert.Equal("200", admitted.Code());
        Assert.DoesNotContain("Authorization", admitted, StringComparison.Ordinal);

        _users = new PasswordSecret(Users("ann:{PLAIN}new"));
        Assert.Equal("401", (await GetAsync("/", Wire.Login("ann:secret"))).Code());
        _users = null;
        Assert.Equal("503", (await GetAsync("/", Wire.Login("ann:new"))).Code());
    }

    [Theory]
    [InlineData("all", "whitelist-source-range=127.0.0.1", "401", "200")]
    [InlineData("all", "whitelist-source-range=10.0.0.1", "403", "403")]
    [InlineData("any", "whitelist-source-range=127.0.0.1", "200", "200")]
    [InlineData("any", "whitelist-source-range=10.0.0.1", "401", "200")]
    [InlineData("any", "denylist-source-range=10.0.0.1", "401", "200")]
    [InlineData("any", AuthUrl, "401", "200")]
    [InlineData("all", AuthUrl, "401", "401")]
    public async Task Satisfy_combines_the_checks(string satisfy, string other, string without, string with)
    {
        await StartAsync(Route("shop", "/", [.. Basic, other, $"satisfy={satisfy}"]));
        Assert.Equal((without, with), ((await GetAsync("/")).Code(), (await GetAsync("/", Wire.Login("ann:secret"))).Code()));
    }

    [Fact]
    public async Task External_server_is_told_the_request_and_names_the_user()
    {
        await StartAsync(Route("shop", "/", AuthUrl + "?to=$escaped_request_uri", "auth-response-headers=X-User, X-Groups"));

        string answer = await Wire.SendAsync(Proxy, $"POST /a?b=c HTTP/1.0\r\nHost: {Host}\r\nCookie: 204\r\nX-User: root\r\n"
            + "X-Groups: admins\r\nX_Groups: admins\r\nX-Original-URL: http://open\r\nContent-Length: 2\r\n\r\nhi");

        Has(answer, "pod X-User: ann\n", "pod body hi\n", "Set-Cookie: session=new\r\n");
        Assert.DoesNotContain("admins", answer, StringComparison.Ordinal);
        Has(Assert.Single(_questions), "pod GET /check?to=%2Fa%3Fb%3Dc\n", $"pod X-Original-URL: http://{Host}/a?b=c\n",
            "pod X-Original-Method: POST\n", "pod X-Auth-Request-Redirect: /a?b=c\n", "pod Host: auth.default.svc.cluster.local\n");
    }

    [Theory]
    [InlineData("401", "WWW-Authenticate: Bearer\r\n", AuthUrl)]
    [InlineData("401", "Location: https://shop.example.com/start?rd=http://shop.example.com%2Fa%3Fb\r\n",
        AuthUrl, "auth-signin=https://$host/start")]
    [InlineData("401", "Location: https://id.example.com/?rd=%2Fa%3Fb\r\n", AuthUrl,
        "auth-signin=https://id.example.com/?rd=$escaped_request_uri")]
    [InlineData("403", " 403 ", AuthUrl, "auth-signin=https://$host/start")]
    [InlineData("302", " 500 ", AuthUrl)]
    [InlineData("404", " 500 ", AuthUrl)]
    [InlineData("200", "the Service default/missing does not exist", "auth-url=http://missing.default.svc/check")]
    public async Task Pod_is_not_asked_unless_the_external_server_agrees(string status, string part, params string[] annotations)
    {
        await StartAsync(Route("shop", "/", annotations));
        string answer = await GetAsync("/a?b", $"Cookie: {status}");
        Has(answer, part);
        Assert.DoesNotContain("pod GET", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task External_server_is_found_by_its_address_or_on_the_own_host()
    {
        await StartAsync(Route("shop", "/", "auth-url=https://$host/oauth2/auth"), Route("auth", "/oauth2"),
            Route("admin", "/admin", $"auth-url=http://127.0.0.1:{_ports[2]}/check"));

        foreach (string path in (string[])["/", "/admin"])
        {
            Assert.Equal(("401", "200"), ((await GetAsync(path)).Code(), (await GetAsync(path, "Cookie: 200")).Code()));
        }
    }

    [Fact]
    public async Task External_server_behind_the_protected_route_itself_ends_in_an_error()
    {
        await StartAsync(Route("shop", "/", $"auth-url=http://127.0.0.1:{_ports[0]}/check").On(""));
        Assert.Equal("500", (await GetAsync("/")).Code());
    }

    [Fact]
    public async Task Rewritten_request_has_the_prefix_and_the_host_that_are_asked_for()
    {
        await StartAsync(Route("shop", "/(app)/(.*)", "rewrite-target=/$2", "x-forwarded-prefix=/$1", "upstream-vhost=inner.example.com"));
        Has(await GetAsync("/app/a?b"), "pod GET /a?b\n", "pod X-Forwarded-Prefix: /app\n", "pod Host: inner.example.com\n");
    }

    [Theory]
    [InlineData("a.slow.test", true)]
    [InlineData(Host, false)]
    public void Only_hosts_with_patterns_count_as_slow(string host, bool hasPatterns) => Assert.Equal(
        hasPatterns, Table(Route("shop", "/"), Route("admin", "/a+", "use-regex=true").On("*.slow.test")).HasPatterns(host));

    [Theory]
    [InlineData(1024, false, "200")]
    [InlineData(1025, false, "413")]
    [InlineData(1000, true, "200")]
    [InlineData(1025, true, "413")]
    public async Task Body_above_the_limit_is_refused(int bytes, bool isChunked, string code)
    {
        await StartAsync(Route("shop", "/", "proxy-body-size=1k"));
        string body = new('a', bytes);
        string rest =
            isChunked ? $"Transfer-Encoding: chunked\r\n\r\n{bytes:x}\r\n{body}\r\n0\r\n\r\n" : $"Content-Length: {bytes}\r\n\r\n{body}";
        Assert.Equal(code, (await Wire.SendAsync(Proxy, $"POST / HTTP/1.1\r\nHost: {Host}\r\nConnection: close\r\n{rest}")).Code());
    }

    /// <summary>The second request measures the pause. It is longer than the 5 s after which Kestrel's minimum rate would apply.</summary>
    [Fact]
    public async Task Upload_may_pause_while_a_silent_pod_meets_its_time_limit()
    {
        _pod = context => context.Request.Path == "/admin" ? Task.Delay(Timeout.Infinite, context.RequestAborted) : Wire.EchoAsync(context);
        await StartAsync(Route("shop", "/"), Route("admin", "/admin", "proxy-read-timeout=8"));

        string answer = await Wire.SendAsync(Proxy, $"POST / HTTP/1.0\r\nHost: {Host}\r\nContent-Length: 2\r\n\r\na", async upload =>
        {
            Assert.Equal("504", (await GetAsync("/admin")).Code());
            await upload.WriteAsync("b"u8.ToArray());
        });

        Has(answer, "pod body ab\n");
    }

    private static void Has(string text, params string[] parts)
    {
        foreach (string part in parts) Assert.True(text.Contains(part, StringComparison.Ordinal), $"\"{part}\" is not in:\n{text}");
    }

    private Task<string> GetAsync(string target, params string[] headers) => Wire.GetAsync(Proxy, target, headers);

    /// <summary>Answers with the status that the cookie names.</summary>
    private Task JudgeAsync(HttpContext context)
    {
        _questions.Enqueue(Wire.Describe(context));
        context.Response.StatusCode = int.TryParse(context.Request.Headers.Cookie, out int status) ? status : 401;
        context.Response.Headers["X-User"] = "ann";
        context.Response.Headers.SetCookie = "session=new";
        context.Response.Headers.WWWAuthenticate = "Bearer";
        return Task.CompletedTask;
    }

    private async Task StartAsync(params Ingress[] ingresses)
    {
        IPEndPoint pod = new(_address, _ports[1]), judge = new(_address, _ports[2]);
        (string Name, IPEndPoint At)[] services = [("shop", pod), ("admin", pod), ("rest", pod), ("auth", judge)];
        var proxy = new IngressProxy(_address, new IngressPorts(Proxy.Port, 0), _ => throw new InvalidOperationException(), _ => _users);
        _started.AddRange([proxy, await Wire.ServeAsync(pod, _pod), await Wire.ServeAsync(judge, JudgeAsync)]);
        Assert.Null(await proxy.ApplyAsync(IngressTable.Build(ingresses, services.Select(one => ServiceOf(one.Name, one.At)),
            services.Select(one => SliceOf(one.Name, one.At)), new EndpointReach("here", []), _settings), CancellationToken.None));
    }
}
