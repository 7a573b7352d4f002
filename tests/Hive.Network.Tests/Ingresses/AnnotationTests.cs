using System.Net;
using FsCheck;
using FsCheck.Fluent;
using Hive.Network.Ingresses;
using Hive.Objects;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

/// <summary>Tests the decisions that need no server.</summary>
public sealed class AnnotationTests
{
    private const string Private = "whitelist-source-range=10.0.0.0/8";

    [Theory]
    [InlineData("configuration-snippet=deny all;")]
    [InlineData("server-snippet=deny all;")]
    [InlineData("auth-tls-secret=default/ca")]
    [InlineData("auth-snippet=return 401;", "auth-url=http://a.example.com/")]
    [InlineData("auth-proxy-set-headers=extra", "auth-url=http://a.example.com/")]
    [InlineData("enable-modsecurity=true")]
    [InlineData("limit-rps=many")]
    [InlineData("limit-rate=5")]
    [InlineData("proxy-ssl-verify=on")]
    [InlineData("ssl-passthrough=true")]
    [InlineData("whitelist-source-ranges=10.0.0.0/8")]
    [InlineData("whitelist-source-range=")]
    [InlineData("whitelist-source-range=10.0.0.0/8,office")]
    [InlineData("denylist-source-range=10/8")]
    [InlineData("auth-secret=users")]
    [InlineData("auth-type=basic")]
    [InlineData("auth-type=digest", "auth-secret=users")]
    [InlineData("auth-type=basic", "auth-secret=kube-system/users")]
    [InlineData("auth-signin=https://a.example.com/")]
    [InlineData("auth-url=")]
    [InlineData("auth-url=a.example.com/check")]
    [InlineData("auth-url=http://$http_host/check")]
    [InlineData("auth-url=http://a.example.com/$cookie_user")]
    [InlineData("backend-protocol=FCGI")]
    [InlineData("traefik.ingress.kubernetes.io/router.middlewares=default-auth@kubernetescrd")]
    [InlineData("traefik.ingress.kubernetes.io/router.tls.options=default-mtls@kubernetescrd")]
    [InlineData("traefik.ingress.kubernetes.io/router.entrypoints=internal")]
    [InlineData("ingress.kubernetes.io/auth-type=basic")]
    [InlineData("haproxy.org/allow-list=10.0.0.0/8")]
    [InlineData("konghq.com/plugins=key-auth")]
    [InlineData("nginx.org/basic-auth-secret=users")]
    [InlineData("alb.ingress.kubernetes.io/inbound-cidrs=10.0.0.0/8")]
    [InlineData("ingress.pomerium.io/set_request_headers=a: b")]
    public void Route_with_unknown_or_broken_protection_is_served_by_no_other_route(params string[] annotations)
    {
        Ingress rest = Route("rest", "/"), guarded = Route("admin", "/admin", annotations);
        IngressTable table = Table(guarded, rest with { Spec = rest.Spec with { DefaultBackend = Backend("rest") } });

        Assert.Equal(["503", "503", "rest /shop"], Choices(table, "/admin", "/admin/users", "/shop"));
        Assert.Contains(annotations[0].Split('=')[0].Replace("auth-type", "auth-", StringComparison.Ordinal),
            IngressAnnotations.Read(guarded).RefusalText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cert-manager.io/cluster-issuer=letsencrypt", false)]
    [InlineData("kubernetes.io/tls-acme=true", false)]
    [InlineData("enable-modsecurity=false", false)]
    [InlineData("configuration-snippet=", false)]
    [InlineData("traefik.ingress.kubernetes.io/router.entrypoints=web, websecure", false)]
    [InlineData("proxy-buffer-size=16k", true)]
    [InlineData("cors-allow-origin=*", true)]
    [InlineData("proxy-read-timeout=60s", true)]
    [InlineData("proxy-body-size=10mb", true)]
    [InlineData("ingress.kubernetes.io/ssl-redirect=false", true)]
    [InlineData("traefik.ingress.kubernetes.io/router.tls.certresolver=le", true)]
    public void Route_with_a_harmless_annotation_is_served_and_one_without_effect_is_named(string annotation, bool isNamed)
    {
        Ingress ingress = Route("shop", "/", annotation);
        Assert.Equal(["shop /"], Choices(Table(ingress), "/"));
        Assert.Equal(isNamed, IngressAnnotations.Read(ingress).IgnoredText is not null);
    }

    [Fact]
    public void Caller_cannot_choose_the_server_that_judges_it() =>
        Assert.Equal(["503"], Choices(Table(Route("shop", "/", "auth-url=https://$host/oauth2/auth").On("")), "/"));

    [Fact]
    public void Canary_leaves_all_requests_to_the_main_ingress() =>
        Assert.Equal(["main /"], Choices(Table(Route("canary", "/", "canary=true", "canary-weight=10"), Route("main", "/")), "/"));

    [Theory]
    [InlineData("/shop/%2F/a%3Bb%40c%2B;d//e?f=%2f..%2F+", "rest /shop/%2F/a%3Bb%40c%2B;d//e?f=%2f..%2F+")]
    [InlineData("/shop/%FF%zz", "rest /shop/%FF%zz")]
    [InlineData("/shop/a/..%2Fb", "rest /shop/a/..%2Fb")]
    [InlineData("http://shop.example.com/admin?a", "admin /admin?a")]
    [InlineData("/shop/../admin", "admin /admin")]
    [InlineData("/shop/%2e%2E/admin/.", "admin /admin/")]
    [InlineData("/../../admin", "admin /admin")]
    [InlineData("/admin/../shop", "rest /shop")]
    [InlineData("/%61dmin", "admin /%61dmin")]
    [InlineData("//admin", "admin //admin")]
    [InlineData("/admin%2Fusers", "admin /admin%2Fusers")]
    [InlineData("/shop/..%2Fadmin", "400")]
    [InlineData("/admin/..%2Fshop", "400")]
    [InlineData("/admin;a=b/users", "400")]
    [InlineData("/shop/..;/admin", "400")]
    [InlineData("/shop\\..\\admin", "400")]
    [InlineData("/admin%5Cusers", "400")]
    [InlineData("/admin#", "400")]
    public void Pod_gets_the_raw_path_and_no_spelling_avoids_a_protected_route(string target, string choice) =>
        Assert.Equal([choice], Choices(Table(Route("admin", "/admin", Private), Route("rest", "/")), target));

    [Theory]
    [InlineData("/public/..%2Fadmin", "404")]
    [InlineData("/admin/..%2Fpublic", "400")]
    [InlineData("/public/..;/admin", "400")]
    public void Hidden_dots_do_not_lead_to_paths_without_a_route(string target, string choice) =>
        Assert.Equal([choice], Choices(Table(Route("shop", "/public")), target));

    /// <summary>A pod that resolves the path as <see cref="Uri"/> does must not find itself in the protected part.</summary>
    [Fact]
    public void No_path_of_an_open_route_resolves_to_a_protected_one()
    {
        IngressTable table = Table(Route("admin", "/admin", Private), Route("rest", "/"));
        Gen<string> paths = Gen.Elements("/", "/", "admin", "x", "..", ".", "%2e", "%2F", "%2f", "\\", "%5C", "%61dmin", ";").ListOf()
            .Select(parts => "/" + string.Concat(parts.Take(8)));
        Prop.ForAll(paths.ToArbitrary(), path => Choices(table, path)[0].Split(' ') is not ["rest", var sent]
            || new[] { sent, Uri.UnescapeDataString(sent) }.All(read => new Uri("http://pod" + read).AbsolutePath.Split('/')[1] != "admin"))
            .Check(Config.QuickThrowOnFailure.WithReplay(1, 1).WithMaxTest(5000));
    }

    [Theory]
    [InlineData("/something(/|$)(.*)", "/$2", "/something", "app /")]
    [InlineData("/something(/|$)(.*)", "/$2", "/SOMETHING/new/a%20b%3F%FF?c=d", "app /new/a%20b%3F%FF?c=d")]
    [InlineData("/something(/|$)(.*)", "/$2", "/somethingelse", "404")]
    [InlineData("/old", "/", "/old/page?a", "app /?a")]
    [InlineData("/", "/", "/page%2Fa", "app /page%2Fa")]
    [InlineData("/(?!api)(.*)", "/static/$1", "/a.css", "app /static/a.css")]
    [InlineData("/p/(.*)", "/index.php?page=$1", "/p/a&b?c=d", "app /index.php?page=a%26b&c=d")]
    [InlineData("/p/(.*)", "/$1?", "/p/a?c=d", "app /a")]
    [InlineData("/p/(.*)", "https://new.example.com/$1", "/p/a%0D%0A?b", "302 https://new.example.com/a%0D%0A?b")]
    [InlineData("/static(.*)", "/assets/$1", "/static../secret", "400")]
    [InlineData("/broken(", "/", "/broken/a", "503")]
    [InlineData("/(a+)+$", "/", "/aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab", "503")]
    public void Path_is_rewritten_as_by_nginx(string path, string rewrite, string target, string choice) =>
        Assert.Equal([choice], Choices(Table(Route("app", path, $"rewrite-target={rewrite}")), target));

    [Fact]
    public void Longest_pattern_wins_also_among_ingresses_without_the_annotation() =>
        Assert.Equal(["three /foo/bar/1", "two /foo/bar/", "one /foo/bar"], Choices(
            Table(Route("one", "/foo/bar", "use-regex=true"), Route("two", "/foo/bar/"), Route("three", "/foo/bar/.+")),
            "/foo/bar/1", "/foo/bar/", "/foo/bar"));

    [Theory]
    [InlineData("/", "302 http://shop.example.com/app", "app-root=/app")]
    [InlineData("/app", "shop /app", "app-root=/app")]
    [InlineData("/a?b", "301 https://new.example.com/a?b", "permanent-redirect=https://new.example.com$request_uri")]
    [InlineData("/a", "307 http://new.example.com", "temporal-redirect=$scheme://new.example.com", "temporal-redirect-code=307")]
    [InlineData("/a%2Fb/", "308 https://shop.example.com/a%2Fb/", "force-ssl-redirect=true")]
    [InlineData("/", "308 https://shop.example.com/", "traefik.ingress.kubernetes.io/router.entrypoints=websecure")]
    public void Annotation_redirects(string target, string choice, params string[] annotations) =>
        Assert.Equal([choice], Choices(Table(Route("shop", "/", annotations)), target));

    [Theory]
    [InlineData("192.0.2.1", true)]
    [InlineData("fd00::1", true)]
    [InlineData("127.0.0.2", false)]
    [InlineData("::ffff:127.0.0.1", false)]
    [InlineData("0.0.0.0", false)]
    [InlineData("169.254.0.1", false)]
    [InlineData("fe80::1", false)]
    public void Address_that_only_the_machine_reaches_is_no_authentication_server(string address, bool isAllowed) =>
        Assert.Equal(isAllowed, ExternalAuthClient.MayCall(IPAddress.Parse(address), isLocal: false));

    private static string[] Choices(IngressTable table, params string[] targets) => [.. targets.Select(text =>
    {
        if (RequestTarget.TryRead(text) is not { } target) return "400";
        RouteChoice choice = RouteRules.Choose(table, new IngressRequest("GET", false, Host, 80, target, IPAddress.Loopback), null,
            new PatternBudget(TimeProvider.System));
        return choice.Route is { } route
            ? $"{route.Target.Service["default/".Length..^":80".Length]} {choice.Target}"
            : $"{choice.Answer!.Code} {choice.Answer.Location}".Trim();
    })];
}
