using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Roles and bindings through the API: what they allow and what they do not.</summary>
public sealed class RbacTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Rbac = "/apis/rbac.authorization.k8s.io/v1";
    private const string Reviews = "/apis/authorization.k8s.io/v1";

    private HttpClient User(string name, params string[] groups) => api.Client(api.Authority.Issue(name, groups));

    private async Task BindAsync(string space, string name, string role, string user, string kind = "ClusterRole") => await api.PostAsync($"{Rbac}/namespaces/{space}/rolebindings", $$$"""
        {"metadata":{"name":"{{{name}}}"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"{{{kind}}}","name":"{{{role}}}"},"subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"{{{user}}}"}]}
        """);

    private static async Task<bool> MayAsync(HttpClient user, string verb, string resource, string space)
    {
        string body =
            $$$$"""{"spec":{"resourceAttributes":{"verb":"{{{{verb}}}}","resource":"{{{{resource}}}}","namespace":"{{{{space}}}}"}}}""";
        return (bool)(await ApiFixture.SendAsync(user, HttpMethod.Post, Reviews + "/selfsubjectaccessreviews", body,
            HttpStatusCode.Created))["status"]!["allowed"]!;
    }

    [Fact]
    public async Task Binding_and_its_deletion_take_effect_at_once()
    {
        HttpClient vera = User("vera");
        await ApiFixture.SendAsync(vera, HttpMethod.Get, "/api/v1/namespaces/default/pods", null, HttpStatusCode.Forbidden);
        await BindAsync("default", "vera-views", "view", "vera");
        await ApiFixture.SendAsync(vera, HttpMethod.Get, "/api/v1/namespaces/default/pods");
        await ApiFixture.SendAsync(vera, HttpMethod.Get, "/api/v1/namespaces/default/secrets", null, HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(vera, HttpMethod.Get, "/api/v1/namespaces/kube-system/pods", null, HttpStatusCode.Forbidden);
        Assert.True(await MayAsync(vera, "list", "pods", "default"));
        Assert.False(await MayAsync(vera, "create", "pods", "default"));
        await api.DeleteAsync($"{Rbac}/namespaces/default/rolebindings/vera-views");
        await ApiFixture.SendAsync(vera, HttpMethod.Get, "/api/v1/namespaces/default/pods", null, HttpStatusCode.Forbidden);
    }

    private async Task<HttpClient> UserWithRuleAsync(string name, string rule)
    {
        await api.PostAsync($"{Rbac}/namespaces/default/roles", $$"""{"metadata":{"name":"{{name}}"},"rules":[{{rule}}]}""");
        await BindAsync("default", name, name, name, "Role");
        return User(name);
    }

    [Theory]
    [InlineData("hook-setter", "log", "", "after-backup", "id", HttpStatusCode.Forbidden)]
    [InlineData("hook-changer", "log", "", "before-backup", "id", HttpStatusCode.Forbidden)]
    [InlineData("hook-reporter", "status", "/status", "before-backup", "id", HttpStatusCode.Forbidden)]
    [InlineData("hook-mover", "log", "", "backup-container", "other", HttpStatusCode.Forbidden)]
    [InlineData("velero-first", "log", "", "pre.hook.backup.velero.io/command", "id", HttpStatusCode.Forbidden)]
    [InlineData("velero-plain", "log", "", "hook.backup.velero.io/command", "id", HttpStatusCode.Forbidden)]
    [InlineData("velero-second", "log", "", "post.hook.backup.velero.io/command", "id", HttpStatusCode.Forbidden)]
    [InlineData("hook-remover", "log", "", "before-backup", null, HttpStatusCode.OK)]
    [InlineData("hook-timer", "log", "", "backup-timeout", "1m", HttpStatusCode.OK)]
    [InlineData("hook-runner", "exec", "", "before-backup", "id", HttpStatusCode.OK)]
    public async Task New_backup_hook_of_an_existing_pod_needs_the_right_to_exec(
        string name, string right, string path, string annotation, string? value, HttpStatusCode expected)
    {
        const string Pods = "/api/v1/namespaces/default/pods";
        HttpClient user = await UserWithRuleAsync(name,
            $$"""{"verbs":["create","update"],"apiGroups":[""],"resources":["pods","pods/{{right}}"]}""");
        JsonNode pod = await ApiFixture.SendAsync(user, HttpMethod.Post, Pods, $$$"""
            {"metadata":{"name":"{{{name}}}","annotations":{"hive.io/before-backup":"sync"}},
             "spec":{"containers":[{"name":"db","image":"db"}]}}
            """, HttpStatusCode.Created);
        JsonObject notes = pod["metadata"]!["annotations"]!.AsObject();
        string key = annotation.Contains('/') ? annotation : $"hive.io/{annotation}";
        if (value is null) notes.Remove(key);
        else notes[key] = value;

        JsonNode answer = await ApiFixture.SendAsync(user, HttpMethod.Put, $"{Pods}/{name}{path}", pod.ToJsonString(), expected);

        Assert.Equal(expected == HttpStatusCode.Forbidden, $"{answer["message"]}".Contains("backup hook", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("poster", "POST", "metadata.name=mine", HttpStatusCode.Forbidden)]
    [InlineData("deleter", "DELETE", "metadata.name=mine", HttpStatusCode.Forbidden)]
    [InlineData("lister", "GET", "metadata.name=mine", HttpStatusCode.OK)]
    [InlineData("doubler", "GET", "metadata.name==mine", HttpStatusCode.OK)]
    [InlineData("narrower", "GET", "metadata.namespace=default,metadata.name=mine", HttpStatusCode.OK)]
    [InlineData("negater", "GET", "metadata.name!=mine", HttpStatusCode.Forbidden)]
    [InlineData("escaper", "GET", "metadata.name!=x\\,metadata.name=mine", HttpStatusCode.Forbidden)]
    [InlineData("stranger", "GET", "metadata.name=other", HttpStatusCode.Forbidden)]
    public async Task Field_selector_stands_for_a_name_only_in_reads(string name, string method, string selector, HttpStatusCode expected)
    {
        HttpClient user = await UserWithRuleAsync(name,
            """{"verbs":["*"],"apiGroups":[""],"resources":["configmaps"],"resourceNames":["mine"]}""");

        await ApiFixture.SendAsync(user, new HttpMethod(method),
            $"/api/v1/namespaces/default/configmaps?fieldSelector={Uri.EscapeDataString(selector)}",
            method == "POST" ? """{"metadata":{"name":"other"}}""" : null, expected);

        await api.GetAsync("/api/v1/namespaces/default/configmaps/other", HttpStatusCode.NotFound);
    }

    [Theory]
    [InlineData("applier", "PATCH", "patch", "application/apply-patch+yaml")]
    [InlineData("putter", "PUT", "update", "application/json")]
    public async Task Write_that_creates_needs_the_verb_create(string name, string method, string verb, string type)
    {
        string Rule(string verbs) =>
            $$"""{"verbs":[{{verbs}}],"apiGroups":["coordination.k8s.io"],"resources":["leases"],"resourceNames":["{{name}}"]}""";
        HttpClient changer = await UserWithRuleAsync(name, Rule($"\"{verb}\""));
        HttpClient creator = await UserWithRuleAsync(name + "-creator", Rule($"\"{verb}\",\"create\""));
        string path = $"/apis/coordination.k8s.io/v1/namespaces/default/leases/{name}";
        Task<JsonNode> WriteAsync(HttpClient user, string query, HttpStatusCode expected, string? version = "") =>
            ApiFixture.SendAsync(user, new HttpMethod(method), $"{path}?fieldManager=test{query}",
                $$$"""
                {"apiVersion":"coordination.k8s.io/v1","kind":"Lease","metadata":{"name":"{{{name}}}","resourceVersion":"{{{version}}}"}}
                """, expected, type);

        JsonNode refused = await WriteAsync(changer, "", HttpStatusCode.Forbidden);
        await WriteAsync(changer, "&dryRun=All", HttpStatusCode.Forbidden);
        await api.GetAsync(path, HttpStatusCode.NotFound);
        JsonNode made = await WriteAsync(creator, "", HttpStatusCode.Created);
        await WriteAsync(changer, "", HttpStatusCode.OK, (string?)made["metadata"]!["resourceVersion"]);

        Assert.Contains("cannot create resource \"leases\"", (string)refused["message"]!, StringComparison.Ordinal);
    }

    [Fact]
    public async Task User_cannot_grant_permissions_they_do_not_have()
    {
        await BindAsync("default", "amy-admin", "admin", "amy");
        HttpClient amy = User("amy");
        string Role(string name, string resource) =>
            $$$"""{"metadata":{"name":"{{{name}}}"},"rules":[{"verbs":["get"],"apiGroups":[""],"resources":["{{{resource}}}"]}]}""";
        await ApiFixture.SendAsync(amy, HttpMethod.Post, $"{Rbac}/namespaces/default/roles", Role("pods", "pods"), HttpStatusCode.Created);
        JsonNode refused = await ApiFixture.SendAsync(amy, HttpMethod.Post, $"{Rbac}/namespaces/default/roles", Role("nodes", "nodes"),
            HttpStatusCode.Forbidden);
        Assert.Equal(
            "roles.rbac.authorization.k8s.io \"nodes\" is forbidden: user \"amy\" (groups=[\"system:authenticated\"]) is attempting to grant RBAC permissions not currently held:\n"
            + "{APIGroups:[\"\"], Resources:[\"nodes\"], Verbs:[\"get\"]}",
            (string?)refused["message"]);
        string Binding(string name, string role) =>
            $$$"""{"metadata":{"name":"{{{name}}}"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"{{{role}}}"},"subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"friend"}]}""";
        await ApiFixture.SendAsync(amy, HttpMethod.Post, $"{Rbac}/namespaces/default/rolebindings", Binding("friend-edits", "edit"),
            HttpStatusCode.Created);
        await ApiFixture.SendAsync(amy, HttpMethod.Post, $"{Rbac}/namespaces/default/rolebindings",
            Binding("friend-rules", "cluster-admin"), HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(amy, HttpMethod.Post, $"{Rbac}/clusterrolebindings", Binding("friend-rules", "edit"),
            HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task User_with_the_verbs_escalate_and_bind_can_grant_more_than_they_have()
    {
        await api.PostAsync($"{Rbac}/clusterroles", """
            {"metadata":{"name":"grants"},"rules":[
              {"verbs":["create","escalate"],"apiGroups":["rbac.authorization.k8s.io"],"resources":["clusterroles"]},
              {"verbs":["create"],"apiGroups":["rbac.authorization.k8s.io"],"resources":["clusterrolebindings"]},
              {"verbs":["bind"],"apiGroups":["rbac.authorization.k8s.io"],"resources":["clusterroles"],"resourceNames":["view"]}]}
            """);
        await api.PostAsync($"{Rbac}/clusterrolebindings",
            """{"metadata":{"name":"gil-grants"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"grants"},"subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"gil"}]}""");
        HttpClient gil = User("gil");
        string Binding(string role) =>
            $$$"""{"metadata":{"name":"friend-{{{role}}}"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"{{{role}}}"},"subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"friend"}]}""";
        await ApiFixture.SendAsync(gil, HttpMethod.Post, $"{Rbac}/clusterroles",
            """{"metadata":{"name":"nodes"},"rules":[{"verbs":["get"],"apiGroups":[""],"resources":["nodes"]}]}""", HttpStatusCode.Created);
        await ApiFixture.SendAsync(gil, HttpMethod.Post, $"{Rbac}/clusterrolebindings", Binding("view"), HttpStatusCode.Created);
        await ApiFixture.SendAsync(gil, HttpMethod.Post, $"{Rbac}/clusterrolebindings", Binding("edit"), HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Rules_review_lists_the_permissions_of_a_user_in_a_namespace()
    {
        await BindAsync("default", "ron-views", "view", "ron");
        JsonNode review = await ApiFixture.SendAsync(User("ron"), HttpMethod.Post, Reviews + "/selfsubjectrulesreviews",
            """{"spec":{"namespace":"default"}}""", HttpStatusCode.Created);
        Assert.Contains(review["status"]!["resourceRules"]!.AsArray(),
            rule => rule!["resources"]!.AsArray().Any(resource => (string?)resource == "pods"));
        Assert.Contains(review["status"]!["nonResourceRules"]!.AsArray(),
            rule => rule!["nonResourceURLs"]!.AsArray().Any(url => (string?)url == "/apis/*"));
        Assert.False((bool?)review["status"]!["incomplete"] ?? false);
    }

    [Fact]
    public async Task Access_review_checks_only_the_groups_in_the_request()
    {
        string Ask(string groups) =>
            $$$$"""{"spec":{"user":"zoe","groups":[{{{{groups}}}}],"nonResourceAttributes":{"path":"/apis","verb":"get"}}}""";
        JsonNode bare = await api.PostAsync(Reviews + "/subjectaccessreviews", Ask(""));
        Assert.False((bool)bare["status"]!["allowed"]!);
        JsonNode known = await api.PostAsync(Reviews + "/subjectaccessreviews", Ask("\"system:authenticated\""));
        Assert.True((bool)known["status"]!["allowed"]!);
        Assert.Equal(
            "RBAC: allowed by ClusterRoleBinding \"system:discovery\" of ClusterRole \"system:discovery\" to Group \"system:authenticated\"", (string?)known["status"]!["reason"]);
    }

    [Fact]
    public async Task User_can_impersonate_only_users_that_a_role_names()
    {
        await api.PostAsync($"{Rbac}/clusterroles",
            """{"metadata":{"name":"as-bob"},"rules":[{"verbs":["impersonate"],"apiGroups":[""],"resources":["users"],"resourceNames":["bob"]}]}""");
        await api.PostAsync($"{Rbac}/clusterrolebindings",
            """{"metadata":{"name":"sue-as-bob"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"as-bob"},"subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"sue"}]}""");
        HttpClient bob = User("sue"), carol = User("sue");
        bob.DefaultRequestHeaders.Add("Impersonate-User", "bob");
        carol.DefaultRequestHeaders.Add("Impersonate-User", "carol");
        JsonNode who = await ApiFixture.SendAsync(bob, HttpMethod.Post, "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}",
            HttpStatusCode.Created);
        Assert.Equal("bob", (string?)who["status"]!["userInfo"]!["username"]);
        await ApiFixture.SendAsync(carol, HttpMethod.Get, "/apis", null, HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Removed_node_is_rejected_until_it_joins_again()
    {
        HttpClient drone = api.Client(api.Authority.Issue("system:node:leaves", "system:nodes"));
        await ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/nodes");
        await ApiFixture.SendAsync(User("mallory"), HttpMethod.Post, "/hive/v1/drones/leaves/remove", null, HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(api.Admin, HttpMethod.Post, "/hive/v1/drones/leaves/remove");
        JsonNode refused = await ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/nodes", null, HttpStatusCode.Unauthorized);
        Assert.Contains("node leaves was removed from the cluster", (string?)refused["message"], StringComparison.Ordinal);
    }
}
