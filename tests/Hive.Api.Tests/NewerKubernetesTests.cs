using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>What Kubernetes 1.35 and 1.36 turn on in the API server.</summary>
public sealed class NewerKubernetesTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Space = "/api/v1/namespaces/default", Policies = "/apis/admissionregistration.k8s.io/v1";
    private const string Containers = """ "containers":[{"name":"c","image":"i"}] """;
    private const string Zone = "topology.kubernetes.io/zone";
    private const string Append = "Object{data: {'a': object.?data.a.orValue('') + 'x'}}";

    private readonly string _name = UniqueName.Next("n");

    [Fact]
    public Task Mutating_policies_give_the_answers_of_kubernetes() => new MutationCases(api.Admin, "v1").CheckAsync();

    [Fact]
    public async Task Mutating_policy_changes_updates_and_lets_deletions_pass()
    {
        await MutateMapsAsync(Append);
        await api.PostAsync($"{Space}/configmaps", $$"""{"metadata":{"name":"{{_name}}"} }""");

        JsonNode patched = await api.PatchAsync($"{Space}/configmaps/{_name}", """{"data":{"b":"1"}}""");

        Assert.Equal("xx", (string?)patched["data"]!["a"]);
        await api.DeleteAsync($"{Space}/configmaps/{_name}");
    }

    [Theory]
    [InlineData("true", null)]
    [InlineData("authorizer.requestResource.check('create').allowed()", "x")]
    public async Task Review_of_a_planned_object_runs_only_policies_that_the_plan_could_not_run(string condition, string? added)
    {
        await MutateMapsAsync($"{condition} ? {Append} : Object{{}}");
        var map = new ConfigMap { Metadata = new() { Name = _name, Namespace = "default", Uid = "u" } };

        var (objects, refusals) = await api.ReviewAsync((null, map));

        Assert.Null(refusals[0]);
        Assert.Equal(added, ((ConfigMap)objects[0]).Data.Get("a"));
    }

    [Fact]
    public async Task Mutation_that_multiplies_a_value_is_refused()
    {
        string doubled = "[1]" + string.Concat(Enumerable.Repeat(".map(a, dyn([a, a]))", 40));
        await MutateMapsAsync($"Object{{data: {doubled}}}");

        JsonNode refused = await api.PostAsync($"{Space}/configmaps", $$"""{"metadata":{"name":"{{_name}}"} }""", HttpStatusCode.Forbidden);

        Assert.EndsWith("the result is too large", (string?)refused["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Binding_gives_a_pod_the_zone_of_its_node_and_ends_its_nomination()
    {
        const string Nominated = """{"status":{"nominatedNodeName":"other"}}""";
        string path = $"{Space}/pods/{_name}";
        await api.PostAsync("/api/v1/nodes", $$"""{"metadata":{"name":"{{_name}}","labels":{"{{Zone}}":"a"} } }""");
        await api.PostAsync($"{Space}/pods", Named($"{{{Containers}}}"));
        Assert.Empty(await WarningOfPatchAsync(api.Admin, $"{path}/status", Nominated));

        await api.PostAsync($"{path}/binding", $$"""{"target":{"name":"{{_name}}"} }""");

        JsonNode pod = await api.GetAsync(path);
        Assert.Equal(("a", null), ((string?)pod["metadata"]!["labels"]![Zone], (string?)pod["status"]!["nominatedNodeName"]));
        Assert.Contains("1.36 refuses", await WarningOfPatchAsync(api.Admin, $"{path}/status", Nominated), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Resize_that_adds_resources_of_the_pod_gets_a_warning()
    {
        await api.PostAsync($"{Space}/pods", Named($"{{{Containers}}}"));

        string warning =
            await WarningOfPatchAsync(api.Admin, $"{Space}/pods/{_name}/resize", """{"spec":{"resources":{"limits":{"cpu":"1"}}}}""");

        Assert.Contains("spec.resources: dropped", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Allocation_without_the_right_to_bind_gets_a_warning()
    {
        const string Claims = "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims";
        const string Allocated = """{"status":{"allocation":{}}}""";
        await api.PostAsync(Claims, Named("{}"));
        HttpClient user =
            await UserAsync("""{"apiGroups":["resource.k8s.io"],"resources":["resourceclaims/status"],"verbs":["patch"]}""");
        string path = $"{Claims}/{_name}/status?dryRun=All";

        Assert.Contains("resourceclaims/binding", await WarningOfPatchAsync(user, path, Allocated), StringComparison.Ordinal);
        Assert.Empty(await WarningOfPatchAsync(api.Admin, path, Allocated));
    }

    [Theory]
    [InlineData("restricted", "v1.36", false, "Default", HttpStatusCode.Created)]
    [InlineData("restricted", "v1.36", true, "Default", HttpStatusCode.Forbidden)]
    [InlineData("restricted", "v1.34", false, "Default", HttpStatusCode.Forbidden)]
    [InlineData("restricted", "v1.36", false, "Unmasked", HttpStatusCode.Forbidden)]
    [InlineData("baseline", "v1.36", false, "Unmasked", HttpStatusCode.Created)]
    public async Task Pod_security_allows_root_in_a_user_namespace(
        string level, string version, bool hostUsers, string proc, HttpStatusCode expected)
    {
        await api.PostAsync("/api/v1/namespaces", $$"""
            {"metadata":{"name":"{{_name}}",
             "labels":{"pod-security.kubernetes.io/enforce":"{{level}}","pod-security.kubernetes.io/enforce-version":"{{version}}"} } }
            """);

        await api.PostAsync($"/api/v1/namespaces/{_name}/pods", Named($$"""
            {"hostUsers":{{(hostUsers ? "true" : "false")}},"containers":[{"name":"c","image":"i","securityContext":{"runAsUser":0,
             "procMount":"{{proc}}","allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},
             "seccompProfile":{"type":"RuntimeDefault"} } }]}
            """), expected);
    }

    [Theory]
    [InlineData("""{"active":0,"conditions":[{"type":"Suspended","status":"True"}]}""", HttpStatusCode.OK)]
    [InlineData("""{"active":1,"conditions":[{"type":"Suspended","status":"True"}]}""", HttpStatusCode.UnprocessableEntity)]
    [InlineData("""{"active":0}""", HttpStatusCode.UnprocessableEntity)]
    public async Task Job_that_has_run_can_be_resized_and_moved_once_it_is_suspended(string status, HttpStatusCode expected)
    {
        const string Jobs = "/apis/batch/v1/namespaces/default/jobs";
        await api.PostAsync(Jobs, Named($$"""{"suspend":true,"template":{"spec":{"restartPolicy":"Never",{{Containers}} } } }"""));
        await api.PatchAsync($"{Jobs}/{_name}/status", """{"status":{"startTime":"2026-01-01T00:00:00Z"}}""");
        await api.PatchAsync($"{Jobs}/{_name}/status", $$"""{"status":{{status}} }""");

        await api.PatchAsync($"{Jobs}/{_name}", """
            {"spec":{"template":{"spec":{"nodeSelector":{"a":"b"},
             "containers":[{"name":"c","image":"i","resources":{"limits":{"cpu":"1"}}}]}}}}
            """, expected: expected);
    }

    [Theory]
    [InlineData("user-info", "users", "bob", null, true)]
    [InlineData("user-info", "users", "bob", "dev", false)]
    [InlineData("user-info", "*", "bob", "dev", true)]
    [InlineData("user-info", "*", "bob", "system:masters", false)]
    [InlineData("user-info", "*", "bob", Caller.Queens, false)]
    [InlineData("user-info", "*", "system:serviceaccount:default:a", null, false)]
    [InlineData("user-info", "*", "system:node:a", "system:nodes", false)]
    [InlineData("serviceaccount", "serviceaccounts", "system:serviceaccount:default:a", null, true)]
    [InlineData("serviceaccount", "*", "system:serviceaccount:default:a", "dev", false)]
    [InlineData("arbitrary-node", "nodes", "system:node:a", null, true)]
    [InlineData("associated-node", "nodes", "system:node:a", null, false)]
    public async Task Constrained_impersonation_allows_only_its_identities_and_actions(
        string mode, string resource, string name, string? group, bool isAllowed)
    {
        HttpClient user = await UserAsync($$"""
            {"apiGroups":["authentication.k8s.io"],"resources":["{{resource}}"],"verbs":["impersonate:{{mode}}"]},
            {"apiGroups":["authentication.k8s.io"],"resources":["selfsubjectreviews"],"verbs":["impersonate-on:{{mode}}:create"]}
            """);
        user.DefaultRequestHeaders.Add("Impersonate-User", name);
        if (group is not null) user.DefaultRequestHeaders.Add("Impersonate-Group", group);

        JsonNode answer = await ApiFixture.SendAsync(user, HttpMethod.Post, "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}",
            isAllowed ? HttpStatusCode.Created : HttpStatusCode.Forbidden);

        if (isAllowed) Assert.Equal(name, (string?)answer["status"]!["userInfo"]!["username"]);
        // Each user may read these without impersonation.
        await ApiFixture.SendAsync(user, HttpMethod.Get, "/api", null, HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(user, HttpMethod.Get, "/hive/v1/verdict", null, HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Page_of_a_component_names_the_command_to_use()
    {
        JsonNode refused = await api.GetAsync("/statusz", HttpStatusCode.NotFound);

        Assert.Contains("hive status", (string?)refused["message"], StringComparison.Ordinal);
    }

    private string Named(string spec) => $$"""{"metadata":{"name":"{{_name}}"},"spec":{{spec}} }""";

    private async Task MutateMapsAsync(string expression)
    {
        await api.PostAsync($"{Policies}/mutatingadmissionpolicies", Named($$"""
            {"reinvocationPolicy":"Never",
             "mutations":[{"patchType":"ApplyConfiguration","applyConfiguration":{"expression":"{{expression}}"} }],
             "matchConstraints":{"resourceRules":[
              {"operations":["*"],"apiGroups":[""],"apiVersions":["v1"],"resources":["configmaps"],"resourceNames":["{{_name}}"]}]} }
            """));
        await api.PostAsync($"{Policies}/mutatingadmissionpolicybindings", Named($$"""{"policyName":"{{_name}}"}"""));
    }

    private async Task<HttpClient> UserAsync(string rules)
    {
        const string Rbac = "/apis/rbac.authorization.k8s.io/v1";
        await api.PostAsync($"{Rbac}/clusterroles", $$"""{"metadata":{"name":"{{_name}}"},"rules":[{{rules}}]}""");
        await api.PostAsync($"{Rbac}/clusterrolebindings", $$"""
            {"metadata":{"name":"{{_name}}"},"roleRef":{"kind":"ClusterRole","name":"{{_name}}"},
             "subjects":[{"kind":"User","name":"{{_name}}"}]}
            """);
        return api.Client(api.Authority.Issue(_name, "users"));
    }

    private static async Task<string> WarningOfPatchAsync(HttpClient client, string path, string patch)
    {
        using var body = new StringContent(patch, Encoding.UTF8, "application/merge-patch+json");
        using HttpResponseMessage answer = await client.PatchAsync(path, body);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return string.Concat(answer.Headers.Warning.Select(warning => warning.Text));
    }
}
