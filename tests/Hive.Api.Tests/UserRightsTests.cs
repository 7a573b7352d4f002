using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Xunit;
using static Hive.Api.Tests.Hosting.Grants;

namespace Hive.Api.Tests;

/// <summary>Decisions about users and tokens, as kube-apiserver 1.33 makes them.</summary>
public sealed class UserRightsTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Group = "rbac.authorization.k8s.io", Label = """{"metadata":{"labels":{"a":"b"}}}""";
    private const string Who = "POST /apis/authentication.k8s.io/v1/selfsubjectreviews", Space = "/api/v1/namespaces/default";
    private readonly string _name = UniqueName.Next("u");

    [Theory]
    [InlineData("GET /api/v1/namespaces/default", 200)]
    [InlineData("GET /api/v1/namespaces/default/status", 200)]
    [InlineData("GET /api/v1/namespaces/kube-system", 403)]
    [InlineData("GET /api/v1/namespaces", 403)]
    [InlineData("GET /api/v1/namespaces/default/nodes/n1/proxy/pods", 404)]
    [InlineData("GET /history/api/v1/namespaces/default/nodes/n1", 404)]
    public async Task Role_applies_to_its_namespace_itself_and_to_nothing_else_of_the_cluster(string request, int code)
    {
        await api.PostAsync("/api/v1/nodes", $$$"""{"metadata":{"name":"{{{_name}}}"}}""");
        HttpClient owner = await api.GrantAsync(_name, "default", Rule("*", "*", "*"));

        await owner.AskAsync(request.Replace("n1", _name, StringComparison.Ordinal), code);
    }

    [Theory]
    [InlineData(Label, 403)]
    [InlineData("""{"metadata":{"finalizers":["example.com/hold"]}}""", 200)]
    [InlineData("{}", 200)]
    public async Task Role_or_binding_with_rights_that_the_writer_lacks_can_change_only_for_garbage_collection(string patch, int code)
    {
        await api.GrantAsync(_name + "-big", "", Rule("get", "", "secrets"));
        HttpClient writer = await api.GrantAsync(_name, "", Rule("patch", Group, "clusterroles clusterrolebindings"));

        await writer.AskAsync($"PATCH {Rbac}/clusterroles/{_name}-big", code, patch);
        await writer.AskAsync($"PATCH {Rbac}/clusterrolebindings/{_name}-big", code, patch);
    }

    [Theory]
    [InlineData("patch", 403)]
    [InlineData("patch escalate", 200)]
    public async Task Aggregation_rule_is_changed_or_removed_only_with_escalate(string verbs, int code)
    {
        await api.PostAsync(Rbac + "/clusterroles",
            $$$"""{"metadata":{"name":"{{{_name}}}-sum"},"aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"x":"y"}}]}}""");
        HttpClient writer = await api.GrantAsync(_name, "", Rule(verbs, Group, "clusterroles"));

        await writer.AskAsync($"PATCH {Rbac}/clusterroles/{_name}-sum", code,
            """{"aggregationRule":{"clusterRoleSelectors":[{"matchLabels":{"x":"z"}}]}}""");
        await writer.AskAsync($"PATCH {Rbac}/clusterroles/{_name}-sum", code, """{"aggregationRule":null}""");
    }

    [Fact]
    public async Task Escalate_for_one_name_does_not_apply_to_a_post()
    {
        HttpClient writer = await api.GrantAsync(_name, "default", Rule("create", Group, "roles"), Rule("escalate", Group, "roles", "new"));

        await writer.AskAsync($"POST {Rbac}/namespaces/default/roles", 403,
            $$"""{"metadata":{"name":"new"},"rules":[{{Rule("get", "", "secrets")}}]}""");
    }

    [Theory]
    [InlineData("namespaces/default/localsubjectaccessreviews", """{"user":"x","resourceAttributes":{"namespace":"default"}}""", 201)]
    [InlineData("namespaces/default/localsubjectaccessreviews", """{"user":"x","resourceAttributes":{"namespace":"other"}}""", 422)]
    [InlineData("namespaces/default/localsubjectaccessreviews", """{"user":"x","resourceAttributes":{"resource":"nodes"}}""", 422)]
    [InlineData("namespaces/default/localsubjectaccessreviews", """{"user":"x","nonResourceAttributes":{"path":"/a"}}""", 422)]
    [InlineData("subjectaccessreviews", """{"resourceAttributes":{"resource":"pods"}}""", 422)]
    [InlineData("selfsubjectrulesreviews", "{}", 400)]
    public async Task Review_is_checked(string path, string spec, int code) =>
        await api.Admin.AskAsync($"POST /apis/authorization.k8s.io/v1/{path}", code, $$"""{"spec":{{spec}}}""");

    [Theory]
    [InlineData("0123456789abcdef", "system:bootstrappers:a", 201)]
    [InlineData("0123456789abcdef", "system:masters", 401)]
    [InlineData("0123456789abcdef", "system:bootstrappers:a,hive:queens", 401)]
    [InlineData("0123456789abcdef", "system:bootstrappers:a,", 401)]
    [InlineData("0123456789ABCDEF", "", 401)]
    [InlineData("short", "", 401)]
    public async Task Join_token_needs_its_form_and_groups_of_bootstrappers(string secret, string groups, int code) =>
        await api.Client(token: await api.JoinTokenAsync(_name, groups, secret)).AskAsync(Who, code, "{}");

    [Fact]
    public async Task Join_token_ends_when_its_deletion_begins()
    {
        HttpClient holder = api.Client(token: await api.JoinTokenAsync(_name));
        string secret = $"/api/v1/namespaces/kube-system/secrets/bootstrap-token-{_name}";
        await api.PatchAsync(secret, """{"metadata":{"finalizers":["example.com/hold"]}}""");

        await api.DeleteAsync(secret);

        await holder.AskAsync(Who, 401, "{}");
    }

    [Fact]
    public async Task Token_that_is_bound_to_a_node_ends_with_it()
    {
        JsonNode node = await api.PostAsync("/api/v1/nodes", $$$"""{"metadata":{"name":"{{{_name}}}"}}""");
        HttpClient holder =
            api.Client(token: await TokenAsync($$$"""{"boundObjectRef":{"apiVersion":"v1","kind":"Node","name":"{{{_name}}}"}}"""));
        JsonNode extra = (await holder.AskAsync(Who, 201, "{}"))["status"]!["userInfo"]!["extra"]!;

        await api.DeleteAsync("/api/v1/nodes/" + _name);

        Assert.Equal((string?)node["metadata"]!["uid"], (string?)extra["authentication.kubernetes.io/node-uid"]![0]);
        await holder.AskAsync(Who, 401, "{}");
    }

    [Fact]
    public async Task Token_review_names_only_the_audiences_that_the_token_has()
    {
        string token = await TokenAsync("""{"audiences":["a","b"]}""");

        JsonNode review = await api.PostAsync("/apis/authentication.k8s.io/v1/tokenreviews",
            $$$"""{"spec":{"token":"{{{token}}}","audiences":["b","c"]}}""");

        Assert.Equal("""["b"]""", review["status"]!["audiences"]!.ToJsonString());
    }

    [Fact]
    public async Task Roles_decide_about_tasks_of_callers_with_credentials()
    {
        await api.Client(api.Authority.Issue("nobody")).AskAsync("POST /submit_task", 403, "{}");
        await api.Client(token: await api.JoinTokenAsync(_name)).AskAsync("POST /submit_task", 403, "{}");

        HttpClient allowed = await api.GrantAsync(_name, "", """{"verbs":["post"],"nonResourceURLs":["/submit_t**"]}""");

        await allowed.AskAsync("POST /submit_task", 400, "{}");
        await api.Client().AskAsync("POST /submit_task", 400, "{}");
    }

    [Fact]
    public async Task Default_roles_and_bindings_of_kube_system_are_stored()
    {
        api.Queen.AcceptsStartupWrites = true;
        await using WatchReader bindings = await WatchReader.OpenAsync(api.Admin, Rbac + "/namespaces/kube-system/rolebindings?watch=1");
        for (int count = 0; count < 3; count++)
        {
            string role = (string)(await bindings.NextAsync())!["object"]!["roleRef"]!["name"]!;
            await api.GetAsync($"{Rbac}/namespaces/kube-system/roles/{role}");
        }

        await api.Client(api.Authority.Issue("system:kube-scheduler"))
            .AskAsync("GET /apis/coordination.k8s.io/v1/namespaces/kube-system/leases", 200);
    }

    [Fact]
    public void Default_roles_have_the_rights_of_the_served_version()
    {
        static string[] Named(string role, string group) => [.. DefaultRoles.Roles.Single(one => one.Name == role).Rules
            .Where(rule => rule.ApiGroups.Contains(group)).SelectMany(rule => rule.Resources)];

        Assert.Equal(["resourceclaims", "resourceclaimtemplates"], Named("system:aggregate-to-edit", "resource.k8s.io"));
        Assert.Equal(["nodes/metrics"], Named("system:monitoring", ""));
    }

    private async Task<string> TokenAsync(string spec)
    {
        await api.PostAsync(Space + "/serviceaccounts", $$$"""{"metadata":{"name":"{{{_name}}}"}}""");
        return $"{(await api.PostAsync($"{Space}/serviceaccounts/{_name}/token", $$"""{"spec":{{spec}}}"""))["status"]!["token"]}";
    }
}
