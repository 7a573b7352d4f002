using Hive.Network.Ingresses;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

/// <summary>The behaviour that Gateway API's core demands of a proxy, and that of the further features which Hive has.</summary>
public sealed class GatewayTests : IAsyncLifetime, IAsyncDisposable
{
    private const string One = "backendRefs: [{name: one, port: 80}]", Two = "backendRefs: [{name: two, port: 80}]";
    private const string Http = "protocol: HTTP, port: 80", Https = "protocol: HTTPS, port: 443";
    private const string Admin = "matches: [{path: {value: /admin}}]";
    private readonly ProxySite _site = new();

    public Task InitializeAsync()
    {
        Gateway("main", $"name: http, {Http}");
        return _site.StartPodsAsync("one", "two", "team/one");
    }

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public Task Gateway_without_routes_answers_404() => _site.ExpectAsync("/ => 404");

    [Fact]
    public async Task Match_is_chosen_by_path_method_headers_query_and_age()
    {
        Rules(One,
            "matches: [{path: {value: /same}}, {path: {value: /b/c}}, {headers: [{name: A, value: x}, {name: B, value: z}]}], " + One);
        Rules("matches: [{path: {value: /same}}, {path: {value: /b/}}, {path: {type: Exact, value: /b/c}}], " + Two,
            "matches: [{headers: [{name: a, value: x}]}, {queryParams: [{name: q, value: 'a b'}]}, {method: PUT}], " + Two);
        await _site.ExpectAsync("""
            /             => one
            /same         => one
            /b            => two
            /bc           => one
            /B            => one
            /b/c          => two
            /b/c/d        => one
            / A:x         => two
            / A:X         => one
            /same A:x     => one
            / A:x B:z     => one
            PUT / A:x B:z => two
            /?q=a%20b&q=c => two
            /?Q=a%20b     => one
            """);
    }

    [Fact]
    public async Task Hosts_of_route_and_listener_intersect_and_the_most_specific_listener_wins()
    {
        Gateway("named", $"name: wide, hostname: '*.a.test', {Http}", $"name: narrow, hostname: b.a.test, {Http}");
        Route("{name: named, sectionName: wide}", "", One);
        Route("{name: named}", "hostnames: [b.a.test, c.a.test, other.test],", $"{Admin}, {Two}");
        await _site.ExpectAsync("""
            x.a.test/        => one
            y.x.a.test:81/   => one
            a.test/          => 404
            b.a.test/admin   => two
            b.a.test/        => 404
            c.a.test/admin   => two
            c.a.test/        => one
            other.test/admin => 404
            """);
    }

    [Fact]
    public async Task Route_of_a_TLS_listener_is_not_served_in_the_clear()
    {
        Gateway("tls", $"name: tls, hostname: a.test, {Https}, tls: {{certificateRefs: [{{name: site}}]}}");
        Route("{name: tls}", "", One);
        await _site.ExpectAsync("https://a.test/ => one\na.test/ X-Forwarded-Proto:https => 404");
        Assert.Equal(new IngressSecret("a.test", "default", "site"), Assert.Single(_site.Table.Secrets));
    }

    [Fact]
    public async Task Host_of_a_refused_listener_is_not_served_by_a_wider_one()
    {
        const string Tls = Https + ", tls: {certificateRefs: [{name: site}]";
        Gateway("tls", $"name: all, {Tls}}}", $"name: mutual, hostname: a.test, {Tls}, options: {{verify: clients}}}}");
        Route("{name: tls}", "", One);
        await _site.ExpectAsync("https://b.test/ => one\nhttps://a.test/ => 404");
    }

    [Theory]
    [InlineData("{}", "404")]
    [InlineData("{namespaces: {from: All}}", "team/one")]
    [InlineData("{namespaces: {from: All}, kinds: [{kind: GRPCRoute}]}", "404")]
    [InlineData("{namespaces: {from: Selector, selector: {matchLabels: {site: shop}}}}", "team/one")]
    [InlineData("{namespaces: {from: Selector, selector: {matchLabels: {site: other}}}}", "404")]
    [InlineData("{namespaces: {from: Selector}}", "404")]
    public async Task Route_of_another_namespace_needs_the_consent_of_the_listener(string allowed, string result)
    {
        Gateway("shared", $"name: http, {Http}, allowedRoutes: {allowed}");
        _site.Add("{kind: Namespace, metadata: {name: team, labels: {site: shop}}}");
        _site.Add("{kind: HTTPRoute, metadata: {name: r, namespace: team}, "
            + $"spec: {{parentRefs: [{{name: shared, namespace: default}}], rules: [{{{One}}}]}}}}");
        await _site.ExpectAsync($"/ => {result}");
    }

    [Theory]
    [InlineData("team", "kind: HTTPRoute, namespace: default", "kind: Service", "team/one", 0)]
    [InlineData("team", "kind: HTTPRoute, namespace: default", "kind: Service, name: one", "team/one", 0)]
    [InlineData("team", "kind: HTTPRoute, namespace: default", "kind: Service, name: two", "500", 0)]
    [InlineData("team", "kind: HTTPRoute, namespace: other", "kind: Service", "500", 0)]
    [InlineData("team", "kind: HTTPRoute, namespace: default", "kind: Secret", "500", 0)]
    [InlineData("team", "kind: Gateway, namespace: default", "kind: Service", "500", 0)]
    [InlineData("team", "kind: Gateway, namespace: default", "kind: Secret", "500", 1)]
    [InlineData("default", "kind: HTTPRoute, namespace: default", "kind: Service", "500", 0)]
    public async Task Service_or_Secret_of_another_namespace_needs_a_grant(string home, string from, string to, string result, int secrets)
    {
        Gateway("tls", $"name: tls, {Https}, tls: {{certificateRefs: [{{name: site, namespace: team}}]}}");
        Rules("backendRefs: [{name: one, namespace: team, port: 80}]");
        _site.Add($"{{kind: ReferenceGrant, metadata: {{name: g, namespace: {home}}}, "
            + $"spec: {{from: [{{group: {GatewayApi.Group}, {from}}}], to: [{{group: '', {to}}}]}}}}");
        await _site.ExpectAsync($"/ => {result}");
        Assert.Equal(Enumerable.Repeat(new IngressSecret("", "team", "site"), secrets), _site.Table.Secrets);
    }

    [Theory]
    [InlineData($"{Admin}, filters: [{{type: ExtensionRef, extensionRef: {{kind: Middleware, name: login}}}}], {One}")]
    [InlineData($"{Admin}, filters: [{{type: ExternalAuth}}], {One}")]
    [InlineData($"{Admin}, backendRefs: [{{name: one, port: 80, filters: [{{type: ExtensionRef}}]}}]")]
    [InlineData($"{Admin}, laterField: {{a: b}}, {One}")]
    [InlineData($"{Admin}, filters: [{{type: RequestHeaderModifier, "
        + $"requestHeaderModifier: {{set: [{{name: a, value: \"\\n\"}}]}}}}], {One}")]
    [InlineData("matches: [{path: {type: RegularExpression, value: '^/admins?(/.*)?'}}], " + One)]
    public async Task Unsupported_rule_keeps_its_requests_from_all_other_rules(string rule)
    {
        Rules(One, rule);
        await _site.ExpectAsync("/ => one\n/admin => 500\n/%61dmin/a => 500\n/admin;x => !pod\n/a/..;/admin => !pod");
    }

    [Theory]
    [InlineData("", "500")]
    [InlineData("{name: missing, port: 80}", "500")]
    [InlineData("{name: one, port: 81}", "500")]
    [InlineData("{name: one, port: 80, kind: Bucket}", "500")]
    [InlineData("{name: one, port: 80, weight: 0}", "500")]
    [InlineData("{name: idle, port: 80}", "503")]
    public async Task Rule_without_a_usable_backend_fails(string backend, string code)
    {
        _site.Add("{kind: Service, metadata: {name: idle}, spec: {ports: [{port: 80}]}}");
        Rules(One, $"{Admin}, backendRefs: [{backend}]");
        await _site.ExpectAsync($"/admin => {code}");
    }

    [Fact]
    public async Task Weights_share_the_requests()
    {
        Rules("backendRefs: [{name: one, port: 80, weight: 7}, {name: none, port: 80, weight: 0}, {name: two, port: 80, weight: 3}]");
        await _site.ApplyAsync();
        GatewayEntry entry = _site.Table.Routes.Single().Gateway!;
        var shares = Enumerable.Range(0, 100).CountBy(draw => entry.Pick((draw + 0.5) / 100)!.Target.Service);
        Assert.Equal([new("default/one:80", 70), new("default/two:80", 30)], shares);

        HashSet<string> pods = [];
        for (int i = 0; i < 200 && pods.Count < 2; i++) pods.Add((await _site.CallAsync("/"))[0]);
        Assert.Equal(["one", "two"], pods.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Filters_edit_the_headers_of_both_directions()
    {
        Rules(One + ", filters: [{type: ResponseHeaderModifier, responseHeaderModifier: {add: [{name: X-R, value: r}], remove: [server]}},"
            + "{type: RequestHeaderModifier, requestHeaderModifier: {add: [{name: X-Add, value: b}], remove: [x-gone], "
            + "set: [{name: X-Set, value: s}, {name: X-Forwarded-Proto, value: https}, {name: Content-Type, value: a/b}]}}]");
        await _site.ExpectAsync("""
            /                                  => pod X-Add: b | pod X-Set: s | pod X-Forwarded-Proto: https | X-R: r | !Server
            POST / x-add:a x-set:old X-Gone:g  => pod X-Add: a,b | pod X-Set: s | !pod X-Gone | pod Content-Type: a/b
            / X_Gone:g                         => one | !pod X_Gone
            """);
    }

    [Theory]
    [InlineData("hostname: b.test", "a.test/admin?q => 302 | Location: http://b.test/admin?q")]
    [InlineData("scheme: https, statusCode: 301", "a.test/admin => 301 | Location: https://a.test/admin")]
    [InlineData("port: 8083", "a.test/admin => Location: http://a.test:8083/admin")]
    [InlineData("scheme: https, port: 443", "a.test:81/admin => Location: https://a.test/admin")]
    [InlineData("path: {replacePrefixMatch: /new}", "a.test:81/admin/a => Location: http://a.test:81/new/a")]
    public async Task Redirect_replaces_the_named_parts(string redirect, string expected)
    {
        Rules($"{Admin}, filters: [{{type: RequestRedirect, requestRedirect: {{{redirect}}}}}]");
        await _site.ExpectAsync(expected);
    }

    [Theory]
    [InlineData("hostname: b.test", "/admin => pod Host: b.test | pod GET /admin")]
    [InlineData("path: {replaceFullPath: /new}", "/admin/a?q => pod GET /new?q")]
    [InlineData("path: {replacePrefixMatch: /}", "/admin => pod GET /\n/admin/ => pod GET /\n/admin/a%2Fb => pod GET /a%2Fb")]
    [InlineData("path: {replacePrefixMatch: /new/}", "/admin => pod GET /new\n/%61dmin/a => pod GET /new/a\n/admin/..%2Fadmin => 400")]
    public async Task Rewrite_replaces_the_named_parts(string rewrite, string expected)
    {
        Rules($"{Admin}, {One}, filters: [{{type: URLRewrite, urlRewrite: {{{rewrite}}}}}]");
        await _site.ExpectAsync(expected);
    }

    [Theory]
    [InlineData("request: 50ms")]
    [InlineData("request: 0s, backendRequest: 0m50ms")]
    public async Task Silent_pod_meets_the_timeout(string timeouts)
    {
        _site.Pod = context => Task.Delay(Timeout.Infinite, context.RequestAborted);
        Rules($"{One}, timeouts: {{{timeouts}}}");
        await _site.ExpectAsync("/ => 504");
    }

    [Fact]
    public async Task Timeout_ends_at_the_upgrade_to_a_WebSocket()
    {
        const string Upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";
        _site.Pod = async context =>
        {
            IHttpUpgradeFeature upgrade = context.Features.GetRequiredFeature<IHttpUpgradeFeature>();
            if (!upgrade.IsUpgradableRequest) await Task.Delay(Timeout.Infinite, context.RequestAborted);
            context.Response.Headers.Upgrade = "websocket";
            await using Stream socket = await upgrade.UpgradeAsync();
            await socket.ReadExactlyAsync(new byte[1]);
            await socket.WriteAsync("still open"u8.ToArray());
        };
        Rules($"{One}, timeouts: {{request: 3s}}");
        await _site.ApplyAsync();

        string answer = await Wire.SendAsync(_site.Address, $"GET / HTTP/1.1\r\nHost: {Site.Host}\r\n{Upgrade}\r\n", async socket =>
        {
            // This later request has the same timeout, so the first one's has passed afterwards.
            await socket.ReadExactlyAsync(new byte[1]);
            Assert.Equal("504", (await Wire.GetAsync(_site.Address, "/")).Code());
            await socket.WriteAsync(new byte[1]);
        });

        Assert.EndsWith("still open", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Gateway_of_another_class_is_left_alone()
    {
        _site.Add($"{{kind: Gateway, metadata: {{name: foreign}}, spec: {{gatewayClassName: envoy, listeners: [{{name: a, {Http}}}]}}}}");
        Route("{name: foreign}", "", One);
        await _site.ExpectAsync("/ => 404");
    }

    [Fact]
    public async Task Older_Ingress_keeps_its_path_and_its_wildcard_keeps_one_label()
    {
        _site.Objects.AddRange([Site.Route("one", "/admin", "allowlist-source-range=10.0.0.0/8"), Site.Route("two", "/").On("*.a.test")]);
        Route("{name: main}", $"hostnames: [{Site.Host}],", One, "matches: [{path: {value: /admin}, method: GET}], " + One);
        await _site.ExpectAsync("/ => one\n/admin => 403\n/admin;x => 403\nx.a.test/ => two\ny.x.a.test/ => 404");
    }

    [Fact]
    public async Task Route_that_does_not_match_hides_no_wider_Ingress()
    {
        _site.Objects.Add(Site.Route("two", "/admin", "allowlist-source-range=10.0.0.0/8").On("*.a.test"));
        Route("{name: main}", "hostnames: ['*.a.test'],", One);
        Route("{name: main}", "hostnames: [x.a.test],", "matches: [{path: {value: /other}}], " + One);
        await _site.ExpectAsync("x.a.test/ => one\nx.a.test/admin => 403");
    }

    [Fact]
    public async Task Refused_expression_wins_against_a_longer_prefix()
    {
        Rules("matches: [{path: {type: RegularExpression, value: '/.*/a'}}], " + One, $"{Admin}, {One}");
        await _site.ExpectAsync("/admin/a => 500");
    }

    [Theory]
    [InlineData("a.test", "two")]
    [InlineData("plain.test", "one")]
    public async Task Request_whose_TLS_a_trusted_proxy_has_ended_prefers_the_TLS_listener(string host, string service)
    {
        Gateway("tls", $"name: tls, hostname: a.test, {Https}, tls: {{certificateRefs: [{{name: site}}]}}");
        Rules(One);
        Route("{name: tls}", "", Two);
        await _site.ApplyAsync();

        Assert.Equal(service, _site.Table.Find(host, "/", request: new DefaultHttpContext().Request, isHttps: true)?.Service);
    }

    [Fact]
    public async Task Routes_beyond_the_share_of_their_namespace_are_closed_and_take_little_room()
    {
        Rules(One);
        Route("{name: main}", $"hostnames: [{Many(16, i => $"h{i}.test")}],",
            $"matches: [{Many(128, i => $"{{path: {{value: /admin/{i}}}}}")}], backendRefs: [{Many(16, _ => "{name: two, port: 80}")}]");
        await _site.ExpectAsync("h1.test/ => one\nh1.test/admin/7 => 500");
        Assert.Equal(17, _site.Table.Routes.Count());
    }

    [Theory]
    [InlineData("", "one")]
    [InlineData("filters: [{type: ExternalAuth}],", "500")]
    public async Task Route_beyond_the_share_closes_an_older_one_only_where_it_protects(string filter, string result)
    {
        string hosts = $"hostnames: [{Many(16, i => $"h{i}.test")}],";
        Route("{name: main}", hosts, One);
        Route("{name: main}", hosts, $"{Admin}, {filter} {Two}",
            $"matches: [{Many(127, i => $"{{path: {{value: /{i}}}}}")}], backendRefs: [{Many(16, _ => "{name: two, port: 80}")}]");
        await _site.ExpectAsync($"h1.test/ => one\nh1.test/admin => {result}");
    }

    [Theory]
    [InlineData($"{Http}, laterField: a", "500")]
    [InlineData("protocol: HTTP, port: 8080", "one")]
    public async Task Refused_rule_of_a_refused_listener_stays_closed_on_the_port_of_that_listener(string listener, string result)
    {
        Gateway("refused", $"name: http, {listener}");
        Rules(One);
        Route("{name: refused}", "", $"{Admin}, filters: [{{type: ExternalAuth}}], {One}", "matches: [{path: {value: /b}}], " + Two);
        await _site.ExpectAsync($"/b => one\n/admin => {result}");
    }

    [Fact]
    public async Task Certificate_of_a_listener_for_all_hosts_is_checked_for_the_hosts_of_its_routes()
    {
        Gateway("tls", $"name: tls, {Https}, tls: {{certificateRefs: [{{name: site}}]}}", $"name: plain, {Http}");
        Route("{name: tls}", "hostnames: [a.test],", One);
        Route("{name: tls, sectionName: plain}", "hostnames: [b.test],", One);
        await _site.ApplyAsync();

        var watched = _site.Table.Ingresses.SelectMany(one => FrontDoor.CertificateWatch.HostsOf(one.Ingress));
        Assert.Equal(["", "a.test"], watched.Select(one => one.Host));
    }

    [Fact]
    public void Gateway_holds_the_hosts_of_its_routes_and_orders_only_into_its_own_Secrets()
    {
        Gateway("tls", $"name: a, hostname: a.test, {Https}, tls: {{certificateRefs: [{{name: own}}]}}",
            $"name: b, hostname: '*.b.test', {Https}, tls: {{certificateRefs: [{{name: granted, namespace: team}}]}}");
        _site.Add("{kind: ReferenceGrant, metadata: {name: g, namespace: team}, "
            + $"spec: {{from: [{{group: {GatewayApi.Group}, kind: Gateway, namespace: default}}], to: [{{kind: Secret}}]}}}}");
        Route("{name: tls}", "hostnames: [x.b.test, unrelated.test],", One);

        Ingress derived = DerivedIngress.ForCertificates(_site.Source).Single(one => one.Name == "gateway/tls");

        Assert.Equal(["a.test", "*.b.test", "x.b.test"], derived.Spec.Rules.Select(rule => rule.Host));
        Assert.Equal(("own", "a.test"), derived.Spec.Tls.Select(tls => (tls.SecretName, tls.Hosts.Single())).Single());
    }

    private static string Many(int count, Func<int, string> item) => string.Join(", ", Enumerable.Range(0, count).Select(item));

    private static string ListOf(string[] items) => $"[{string.Join(", ", items.Select(item => $"{{{item}}}"))}]";

    private void Gateway(string name, params string[] listeners) =>
        _site.Add($"{{kind: Gateway, metadata: {{name: {name}}}, spec: {{gatewayClassName: hive, listeners: {ListOf(listeners)}}}}}");

    private void Rules(params string[] rules) => Route("{name: main}", "", rules);

    private void Route(string parent, string hosts, params string[] rules) => _site.Add(
        $"{{kind: HTTPRoute, metadata: {{name: r{_site.Objects.Count}}}, "
        + $"spec: {{parentRefs: [{parent}], {hosts} rules: {ListOf(rules)}}}}}");
}
