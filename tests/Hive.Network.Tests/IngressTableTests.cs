using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class IngressTableTests
{
    /// <summary>The examples from the Kubernetes documentation of Ingress.</summary>
    [Theory]
    [InlineData("Prefix", "/", "/any/path", true)]
    [InlineData("Exact", "/foo", "/foo", true)]
    [InlineData("Exact", "/foo", "/bar", false)]
    [InlineData("Exact", "/foo", "/foo/", false)]
    [InlineData("Exact", "/foo/", "/foo", false)]
    [InlineData("Prefix", "/foo", "/foo", true)]
    [InlineData("Prefix", "/foo", "/foo/", true)]
    [InlineData("Prefix", "/foo/", "/foo", true)]
    [InlineData("Prefix", "/foo/", "/foo/", true)]
    [InlineData("Prefix", "/aaa/bb", "/aaa/bbb", false)]
    [InlineData("Prefix", "/aaa/bbb", "/aaa/bbb", true)]
    [InlineData("Prefix", "/aaa/bbb/", "/aaa/bbb", true)]
    [InlineData("Prefix", "/aaa/bbb", "/aaa/bbb/", true)]
    [InlineData("Prefix", "/aaa/bbb", "/aaa/bbb/ccc", true)]
    [InlineData("Prefix", "/aaa/bbb", "/aaa/bbbxyz", false)]
    [InlineData("ImplementationSpecific", "/foo", "/foo/bar", true)]
    public void Paths_match_as_documented(string type, string path, string request, bool matches) =>
        Assert.Equal(matches, Build(Ingress("i", 1, ("", type, path, "web"))).Find("any.example.com", request) is not null);

    [Theory]
    [InlineData("ImplementationSpecific", "/login", "web", "/login.php", "guarded")]
    [InlineData("ImplementationSpecific", "/login", "web", "/login-help/a", "open")]
    [InlineData("ImplementationSpecific", "/login", "other", "/login.php", "open")]
    [InlineData("ImplementationSpecific", "/login/", "web", "/login.php", "open")]
    [InlineData("Prefix", "/login", "web", "/login.php", "open")]
    public void Protection_of_a_path_covers_longer_names_of_the_same_Service(
        string type, string path, string service, string request, string expected)
    {
        Ingress guarded = Ingress("guarded", 1, ("a.com", type, path, service));
        var range = StringMap.Of(("nginx.ingress.kubernetes.io/whitelist-source-range", "10.0.0.0/24"));
        guarded = guarded with { Metadata = guarded.Metadata with { Annotations = range } };
        Ingress open = Ingress("open", 2, ("a.com", "Prefix", "/", "web"), ("a.com", "Prefix", "/login-help", "web"));

        HTTPIngressPath own = guarded.Spec.Rules[0].Http!.Paths[0];
        own = own with { Backend = new() { Service = new() { Name = service, Port = new() { Name = "http" } } } };
        guarded = guarded with { Spec = guarded.Spec with { Rules = [new() { Host = "a.com", Http = new() { Paths = [own] } }] } };

        Assert.Equal(expected, Build(guarded, open).Find("a.com", request)?.Ingress);
    }

    [Theory]
    [InlineData("bar.foo.com", "wild")]
    [InlineData("baz.bar.foo.com", "all")]
    [InlineData("foo.com", "all")]
    [InlineData("own.foo.com", "own")]
    [InlineData("OWN.foo.com", "own")]
    public void Exact_host_wins_and_a_wildcard_matches_one_label(string host, string service) =>
        Assert.Equal($"default/{service}:80", Build(Ingress("i", 1, ("*.foo.com", "Prefix", "/", "wild"), ("", "Prefix", "/", "all"),
            ("own.foo.com", "Prefix", "/", "own"))).Find(host, "/")?.Target.Service);

    [Fact]
    public void Exact_paths_come_first_then_the_longest_prefix_then_the_default_backend()
    {
        Ingress rules = Ingress("i", 1, ("a.com", "Prefix", "/x", "short"), ("a.com", "Prefix", "/x/y", "long"),
            ("a.com", "Exact", "/x/y", "exact"));
        IngressTable table = Build(rules with { Spec = rules.Spec with { DefaultBackend = Backend("rest") } });

        Assert.Equal(["default/exact:80", "default/long:80", "default/short:80", "default/rest:80", "default/rest:80"],
            new[] { ("a.com", "/x/y"), ("a.com", "/x/y/z"), ("a.com", "/x/z"), ("a.com", "/other"), ("b.com", "/") }.Select(
                r => table.Find(r.Item1, r.Item2)?.Target.Service));
    }

    [Fact]
    public void Older_ingress_wins_if_two_have_the_same_path() =>
        Assert.Equal("default/old:80", Build(Ingress("a", 9, ("a.com", "Prefix", "/", "new")),
            Ingress("b", 5, ("a.com", "Prefix", "/", "old"))).Find("a.com", "/")?.Target.Service);

    [Fact]
    public void Ingresses_of_another_class_are_ignored()
    {
        Ingress other = Ingress("i", 1, ("", "Prefix", "/", "web"));
        Assert.True(Build(other with { Spec = other.Spec with { IngressClassName = "nginx" } }).IsEmpty);
    }

    /// <summary>Older versions stored families that the cluster does not have.</summary>
    [Fact]
    public void Addresses_of_a_service_outweigh_its_families()
    {
        Service web = ServiceTableTests.Web();
        web = web with { Spec = web.Spec with { IpFamilies = ["IPv6"], ClusterIPs = [web.Spec.ClusterIP] } };
        IngressTable table = IngressTable.Build([Ingress("i", 1, ("", "Prefix", "/", "web"))], [web],
            [ServiceTableTests.Slice("http", 8080, ("10.0.0.1", true))], new EndpointReach("here", []));
        Assert.Equal("10.0.0.1 . 8080", Assert.Single(table.Find("any.example.com", "/")!.Target.Backends).ToString());
    }

    private static IngressTable Build(params Ingress[] ingresses) => IngressTable.Build(ingresses, [], [], new EndpointReach("here", []));

    private static IngressBackend Backend(string service) => new()
    {
        Service = new IngressServiceBackend { Name = service, Port = new ServiceBackendPort { Number = 80 } },
    };

    private static Ingress Ingress(string name, long created, params (string Host, string Type, string Path, string Service)[] paths) =>
        new()
        {
            Metadata = new ObjectMeta
            {
                Namespace = "default",
                Name = name,
                CreationTimestamp = Time.From(DateTimeOffset.FromUnixTimeSeconds(created)),
            },
            Spec = new IngressSpec
            {
                IngressClassName = "hive",
                Rules = [.. paths.Select(p => new IngressRule
                {
                    Host = p.Host,
                    Http = new HTTPIngressRuleValue
                    {
                        Paths = [new HTTPIngressPath { Path = p.Path, PathType = p.Type, Backend = Backend(p.Service) }],
                    },
                })],
            },
        };
}
