using System.Net;
using Hive.Api.Authorization;
using Hive.Api.Http;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Every default role, bound in the cluster and in one namespace, on every row of the table of routes.</summary>
public sealed class RouteAccessTests : IAsyncLifetime
{
    private const string Home = "default", Other = "kube-node-lease";

    private static readonly RouteSubject[] Subjects =
    [
        new("", "pods", Home, "near-pod"), new("", "secrets", Home, "near-secret"),
        new("", "pods", Other, "far-pod"), new("", "secrets", Other, "far-secret"),
        new("", "nodes", "", "far-node"), new("", "namespaces", "", "far-space"),
    ];

    private TimelineFixture _queen = null!;
    private long _revision;

    private ApiFixture Api => _queen.Api;

    public async Task InitializeAsync()
    {
        _queen = await TimelineFixture.StartAsync(rehearsals: new GatedRehearsals());
        foreach (RouteSubject one in Subjects)
        {
            await Api.PostAsync(CollectionOf(one),
                $$$"""{"metadata":{"name":"{{{one.Name}}}"},"spec":{"containers":[{"name":"c","image":"i"}]}}""");
        }
        _revision = _queen.Revision;
    }

    public async Task DisposeAsync() => await _queen.DisposeAsync();

    [Theory]
    [InlineData("")]
    [InlineData(Home)]
    public async Task Each_default_role_gets_what_the_rows_say(string space)
    {
        HttpClient client = Api.Client(Api.Authority.Issue("holder"));
        string bindings = space.Length == 0 ? $"{Grants.Rbac}/clusterrolebindings" : $"{Grants.Rbac}/namespaces/{space}/rolebindings";
        foreach (string role in RoleHolder.Roles)
        {
            await Api.PostAsync(bindings, $$"""
                {"metadata":{"name":"b"},"roleRef":{"kind":"ClusterRole","name":"{{role}}"},"subjects":[{"kind":"User","name":"holder"}]}
                """);
            var holder = new RoleHolder(role, space);
            await CheckPathsAsync(client, role, holder);
            foreach (RouteSubject subject in Subjects) await CheckSubjectAsync(client, role, holder, subject);
            if (space.Length > 0) await CheckNothingOutsideAsync(client);
            await Api.DeleteAsync($"{bindings}/b");
        }
    }

    [Fact]
    public async Task Role_for_the_path_of_placements_does_not_replace_the_right_to_the_pod()
    {
        HttpClient client = await Api.GrantAsync("asker", "",
            """{"verbs":["get"],"nonResourceURLs":["/why/*"]}""", Grants.Rule("get", "", "pods", "near-pod"));

        await client.AskAsync($"GET /why/{Home}/near-pod", 200);
        await client.AskAsync($"GET /why/{Other}/far-pod", 403);
    }

    [Fact]
    public async Task Method_that_a_row_lacks_is_refused()
    {
        foreach (Route route in Routes.All.Where(row => !row.TakesAnyMethod))
        {
            await Api.Admin.AskAsync($"OPTIONS {RoleHolder.PathOf(route)}", 405);
        }
    }

    [Fact]
    public void Row_that_names_an_object_is_audited_as_its_read() =>
        Assert.All(Routes.All, route => Assert.Equal(route.Subject is not null, route.Audit == RouteAudit.AsRead));

    private static async Task CheckPathsAsync(HttpClient client, string role, RoleHolder holder)
    {
        foreach (Route route in Routes.All)
        {
            foreach (string method in route.Methods.Split(' '))
            {
                HttpStatusCode code = await StatusAsync(client, RoleHolder.PathOf(route), method);
                Assert.True(holder.MayUse(route, method) == (code != HttpStatusCode.Forbidden), $"{role}: {method} {route.Path}: {code}");
                Assert.True(code is not (HttpStatusCode.InternalServerError or HttpStatusCode.MethodNotAllowed), $"{route.Path}: {code}");
            }
        }
    }

    /// <summary>A route answers about an object exactly if a plain GET does. Naming the own namespace beside it adds nothing.</summary>
    private async Task CheckSubjectAsync(HttpClient client, string role, RoleHolder holder, RouteSubject subject)
    {
        bool mayRead = await StatusAsync(client, $"{CollectionOf(subject)}/{subject.Name}") == HttpStatusCode.OK;
        foreach (Route route in Routes.All.Where(row => row.Subject is not null))
        {
            if (Question(route, subject) is not { } question) continue;
            HttpStatusCode expected = mayRead && holder.MayUse(route, "GET") ? HttpStatusCode.OK : HttpStatusCode.Forbidden;
            Assert.Equal((role, question, expected), (role, question, await StatusAsync(client, question)));
            if (mayRead || subject.Namespace.Length > 0) continue;
            string disguised = Question(route, subject with { Namespace = Home })!;
            Assert.True(await StatusAsync(client, disguised) is HttpStatusCode.Forbidden or HttpStatusCode.NotFound, $"{role} {disguised}");
        }
    }

    private static async Task CheckNothingOutsideAsync(HttpClient client)
    {
        foreach (Route route in Routes.All.Where(row => row is { Rule: RouteRule.Authenticated, Methods: "GET" }))
        {
            foreach (string query in (string[])["", $"?namespace={Other}"])
            {
                using HttpResponseMessage answer = await client.GetAsync(route.Path + query);
                Assert.DoesNotContain("far-", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            }
        }
    }

    /// <summary>Null if the route cannot name this kind.</summary>
    private string? Question(Route route, RouteSubject one) => route.Path switch
    {
        "/hive/v1/undo" => $"{route.Path}?revision={_revision}&path={CollectionOf(one)}/{one.Name}",
        "/hive/v1/why" => $"{route.Path}?namespace={one.Namespace}&resource={one.Resource}&name={one.Name}",
        "/hive/v1/why/connection" => one.Resource == "pods" ? $"{route.Path}?from={one.Namespace}/{one.Name}&to={Home}/web" : null,
        "/why/*/*" => one.Resource == "pods" ? $"/why/{one.Namespace}/{one.Name}" : null,
        _ => throw new InvalidOperationException($"Add here how {route.Path} names its object."),
    };

    private static string CollectionOf(RouteSubject one) =>
        one.Namespace.Length > 0 ? $"/api/v1/namespaces/{one.Namespace}/{one.Resource}" : $"/api/v1/{one.Resource}";

    private static async Task<HttpStatusCode> StatusAsync(HttpClient client, string path, string method = "GET")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using HttpResponseMessage answer = await client.SendAsync(request);
        return answer.StatusCode;
    }
}
