using Hive.Objects;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

/// <summary>The behaviour that Kubernetes' conformance tests demand of an ingress controller.</summary>
public sealed class IngressConformanceTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly ProxySite _site = new();

    public Task InitializeAsync() => _site.StartPodsAsync("one", "two", "three");

    public ValueTask DisposeAsync() => _site.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task Default_backend_gets_each_host_path_and_method()
    {
        Add(Route("one", "/"), spec => spec with { Rules = [], DefaultBackend = Backend("one") });
        await _site.ExpectAsync("""
            any.test/ User-Agent:visitor => one | pod GET / | pod Host: any.test | pod User-Agent: visitor | Server: Kestrel
            POST other.test/a/b          => one | pod POST /a/b | pod body hi
            PUT /a                       => pod PUT /a
            PATCH /a                     => pod PATCH /a
            DELETE /a                    => pod DELETE /a
            """);
    }

    [Fact]
    public async Task Host_matches_by_its_name_or_by_one_label_of_a_wildcard()
    {
        Add(Route("one", "/").On("a.test"), spec => spec with { Tls = [new() { Hosts = ["a.test"], SecretName = "tls" }] });
        _site.Objects.Add(Route("two", "/").On("*.b.test"));
        await _site.ExpectAsync("""
            https://a.test/ => one | pod Host: a.test
            a.test/         => 308
            x.a.test/       => 404 | Server: Hive
            x.b.test/       => two | pod Host: x.b.test
            y.x.b.test/     => 404
            b.test/         => 404
            """);
    }

    [Fact]
    public async Task Path_matches_exactly_or_by_whole_segments_and_the_longest_wins()
    {
        static HTTPIngressPath Path(string type, string path, string to) => new() { PathType = type, Path = path, Backend = Backend(to) };
        HTTPIngressPath[] paths =
        [
            Path("Exact", "/only", "one"), Path("Exact", "/slash/", "one"), Path("Prefix", "/a", "one"), Path("Prefix", "/a/b/", "two"),
            Path("Prefix", "/both", "two"), Path("Exact", "/both", "three"),
        ];
        Add(Route("one", "/"), spec => spec with { Rules = [new() { Host = Host, Http = new() { Paths = paths } }] });
        await _site.ExpectAsync("""
            /only   => one
            /only/  => 404
            /ONLY   => 404
            /slash  => 404
            /slash/ => one
            /a/     => one
            /A      => 404
            /ab     => 404
            /a/bc   => one
            /a/b    => two
            /a/b/c  => two
            /both   => three
            /both/  => two
            """);
    }

    [Fact]
    public async Task Only_the_classes_of_the_own_controller_are_served()
    {
        Add(Route("one", "/own"), spec => spec with { IngressClassName = "traefik" });
        Add(Route("two", "/foreign"), spec => spec with { IngressClassName = "nginx" });
        await _site.ExpectAsync("/own => one\n/foreign => 404");
    }

    [Fact]
    public async Task Services_that_are_called_by_turns_use_their_pods_evenly_while_the_table_changes()
    {
        await _site.StartPodsAsync("one-2", "two-2");
        _site.Objects.AddRange([Route("one", "/one"), Route("two", "/two")]);
        var pods = new List<string>();
        for (int i = 0; i < 20; i++)
        {
            await _site.ApplyAsync();
            pods.AddRange([(await _site.CallAsync("/one"))[0], (await _site.CallAsync("/two"))[0]]);
        }
        Assert.Equal([10, 10, 10, 10], pods.CountBy(pod => pod).Select(count => count.Value));
    }

    private void Add(Ingress ingress, Func<IngressSpec, IngressSpec> change) =>
        _site.Objects.Add(ingress with { Spec = change(ingress.Spec) });
}
