using System.Net;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Objects;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

public sealed class IngressLimitTests
{
    private static readonly EndpointReach Reach = new("here", []);

    [Theory]
    [InlineData(4, 32, 404, 4)]
    [InlineData(40, 32, 503, 8)]
    [InlineData(400, 32, 503, 8)]
    [InlineData(2, 5000, 404, 2)]
    public void Patterns_of_one_request_share_one_budget(int patterns, int millisecondsEach, int code, int matches)
    {
        var clock = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(millisecondsEach) };
        var request = new IngressRequest("GET", false, Host, 80, RequestTarget.TryRead("/aaa")!, IPAddress.Loopback);
        IngressTable table = Table(Many("shop", patterns, "/(a+)+x", "use-regex=true"));
        Assert.Equal(code, RouteRules.Choose(table, request, null, new PatternBudget(clock)).Answer!.Code);
        int readings = (int)((clock.GetUtcNow() - clock.Start) / clock.AutoAdvanceAmount);
        Assert.Equal(matches, readings / 2);
    }

    [Fact]
    public void Change_of_a_Service_compiles_no_pattern()
    {
        Ingress ingress = Many("shop", 3, "/a+", "use-regex=true");
        var pod = new IPEndPoint(IPAddress.Loopback, 8080);
        IngressTable before = Table(ingress);
        IngressTable after = IngressTable.Build([ingress], [ServiceOf("shop", pod)], [SliceOf("shop", pod)], Reach, null, before);
        Assert.Same(before.Find(Host, "/aa1")!.Pattern, after.Find(Host, "/aa1")!.Pattern);
        Assert.NotEqual(before.Find(Host, "/aa1")!.Target.Problem, after.Find(Host, "/aa1")!.Target.Problem);
    }

    [Fact]
    public void Namespace_beyond_its_share_loses_only_its_own_newest_Ingress()
    {
        Ingress late = Route("late", "/admin/.*", "use-regex=true"), other = Route("other", "/");
        other = other with { Metadata = other.Metadata with { Namespace = "other" } };
        IngressTable table = Table(Many("early", IngressLimits.NamespacePaths, "/p"), late, other);
        Assert.Contains("more than 20000 paths", table.Find(Host, "/Admin/x")!.Options.RefusalText, StringComparison.Ordinal);
        Assert.Empty(table.Find(Host, "/p7")!.Options.Refusals);
        Assert.Empty(table.Find(Host, "/x")!.Options.Refusals);
        Assert.Empty(IngressTable.Build([late], [], [], Reach, null, table).Find(Host, "/admin/x")!.Options.Refusals);
    }

    [Fact]
    public void Plain_path_beyond_the_share_closes_only_itself()
    {
        IngressTable table = Table(Many("early", IngressLimits.NamespacePaths, "/p"), Route("late", "/.well-known"));
        Assert.NotEmpty(table.Find(Host, "/.well-known/x")!.Options.Refusals);
        Assert.Empty(table.Find(Host, "/p7")!.Options.Refusals);
    }

    [Fact]
    public void Broken_Service_spoils_only_the_routes_to_it()
    {
        Service broken = ServiceOf("bad", new IPEndPoint(IPAddress.Loopback, 8080)) with { Spec = null! };
        IngressTable table = IngressTable.Build([Route("bad", "/bad"), Route("good", "/")], [broken], [], Reach);
        Assert.StartsWith("Hive cannot read", table.Find(Host, "/bad")!.Target.Problem, StringComparison.Ordinal);
        Assert.Equal("default/good:80", table.Find(Host, "/")!.Target.Service);
    }

    [Fact]
    public void Too_many_paths_are_refused_unless_they_are_stored_already()
    {
        KindDefinition kind = KindOf<Ingress>.Definition;
        static bool IsOfPaths(StatusCause cause) => cause.Field.Contains("paths", StringComparison.Ordinal);
        Ingress large = Many("shop", IngressLimits.NamespacePaths + 1, "/p");
        Assert.Empty(kind.ValidateCreate(Many("shop", IngressLimits.NamespacePaths, "/p")));
        Assert.Empty(kind.ValidateCreate(large with { Spec = large.Spec with { IngressClassName = "another" } }));
        Assert.Contains("has 2001 paths", Assert.Single(kind.WarningsOf(Many("shop", 2001, "/p"))), StringComparison.Ordinal);
        Assert.Contains(kind.ValidateCreate(large), IsOfPaths);
        Assert.Contains(kind.ValidateCreate(Route("shop", "/" + new string('a', IngressLimits.PathLength))), IsOfPaths);
        Assert.DoesNotContain(kind.ValidateUpdate(Many("shop", IngressLimits.NamespacePaths + 1, "/q"), large), IsOfPaths);
        Assert.Contains(kind.ValidateUpdate(Many("shop", IngressLimits.NamespacePaths + 2, "/p"), large), IsOfPaths);
    }

    private static Ingress Many(string name, int count, string start, params string[] annotations)
    {
        Ingress one = Route(name, start, annotations);
        IngressRule rule = one.Spec.Rules[0];
        var paths = Enumerable.Range(0, count).Select(at => rule.Http!.Paths[0] with { Path = $"{start}{at}" });
        return one with { Spec = one.Spec with { Rules = [rule with { Http = new() { Paths = [.. paths] } }] } };
    }
}
