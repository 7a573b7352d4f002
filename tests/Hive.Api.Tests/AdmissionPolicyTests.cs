using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>ValidatingAdmissionPolicies through the API. Each test uses its own namespace.</summary>
public sealed class AdmissionPolicyTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private const string Group = "/apis/admissionregistration.k8s.io/v1/";
    private const string Rules =
        """ "matchConstraints":{"resourceRules":[{"operations":["*"],"apiGroups":[""],"apiVersions":["v1"],"resources":["configmaps"]}]} """;
    private readonly string _name = UniqueName.Next("p");

    private string Maps => $"/api/v1/namespaces/{_name}/configmaps";

    public Task InitializeAsync() => api.PostAsync("/api/v1/namespaces",
        $$"""{"metadata":{"name":"{{_name}}","labels":{"own":"{{_name}}"} } }""");

    public Task DisposeAsync() => api.DeleteAsync(Group + "validatingadmissionpolicybindings");

    [Fact]
    public async Task Object_that_violates_a_policy_is_rejected_with_the_message_of_the_policy()
    {
        await EnforceAsync("""{"expression":"has(object.data) && size(object.data) < 2","message":"too much data"}""");
        JsonNode refused = await api.PostAsync(Maps, """{"metadata":{"name":"m"},"data":{"a":"1","b":"2"}}""",
            HttpStatusCode.UnprocessableEntity);
        Assert.Equal(
            $"configmaps \"m\" is forbidden: ValidatingAdmissionPolicy '{_name}' with binding '{_name}' denied request: too much data",
            (string?)refused["message"]);
        Assert.Equal("Invalid", (string?)refused["reason"]);
        await api.PostAsync(Maps, """{"metadata":{"name":"m"},"data":{"a":"1"}}""");
    }

    [Fact]
    public async Task Failed_evaluation_rejects_the_object_unless_failures_are_ignored()
    {
        await EnforceAsync("""{"expression":"object.data.a == '1'"}""");
        JsonNode refused = await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.UnprocessableEntity);
        Assert.EndsWith("denied request: expression 'object.data.a == '1'' resulted in error: no such key: data",
            (string?)refused["message"], StringComparison.Ordinal);
        await api.PatchAsync($"{Group}validatingadmissionpolicies/{_name}", """{"spec":{"failurePolicy":"Ignore"}}""");
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
    }

    [Fact]
    public async Task Rules_can_use_the_request_the_old_object_the_namespace_and_variables()
    {
        await EnforceAsync("""
            {"expression":"request.operation == 'DELETE' ? oldObject.metadata.name != 'kept' : variables.owner == namespaceObject.metadata.name","messageExpression":"request.userInfo.username + ' may not'"}
            """, """ "variables":[{"name":"owner","expression":"object.metadata.labels['own']"}],"matchConditions":[{"name":"not-free","expression":"request.name != 'free'"}] """);
        await api.PostAsync(Maps, """{"metadata":{"name":"free"}}""");
        await api.PostAsync(Maps, $$"""{"metadata":{"name":"kept","labels":{"own":"{{_name}}"} } }""");
        JsonNode refused = await api.DeleteAsync(Maps + "/kept", expected: HttpStatusCode.UnprocessableEntity);
        Assert.EndsWith("denied request: admin may not", (string?)refused["message"], StringComparison.Ordinal);
        await api.PostAsync(Maps, """{"metadata":{"name":"m","labels":{"own":"other"}}}""", HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task Binding_chooses_the_parameters_of_a_policy()
    {
        await api.PostAsync("/api/v1/namespaces/default/configmaps", $$$"""{"metadata":{"name":"{{{_name}}}"},"data":{"most":"1"}}""");
        await EnforceAsync("""{"expression":"size(object.data) <= int(params.data.most)"}""",
            """ "paramKind":{"apiVersion":"v1","kind":"ConfigMap"} """,
            $$$"""{"paramRef":{"namespace":"default","name":"{{{_name}}}","parameterNotFoundAction":"Deny"}}"""[1..^1]);
        await api.PostAsync(Maps, """{"metadata":{"name":"one"},"data":{"a":"1"}}""");
        await api.PostAsync(Maps, """{"metadata":{"name":"two"},"data":{"a":"1","b":"2"}}""", HttpStatusCode.UnprocessableEntity);
        await api.DeleteAsync($"/api/v1/namespaces/default/configmaps/{_name}");
        JsonNode refused = await api.PostAsync(Maps, """{"metadata":{"name":"three"},"data":{"a":"1"}}""",
            HttpStatusCode.UnprocessableEntity);
        Assert.Contains("no params found for policy binding with `Deny` parameterNotFoundAction", (string?)refused["message"],
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Binding_that_only_warns_admits_the_object()
    {
        await EnforceAsync("""{"expression":"false","message":"old style"}""", actions: "Warn");
        using HttpResponseMessage made = await api.Admin.PostAsync(new Uri(Maps, UriKind.Relative),
            new StringContent("""{"metadata":{"name":"m"}}""", null, "application/json"));
        Assert.Equal(HttpStatusCode.Created, made.StatusCode);
        Assert.Equal($"299 - \"Validation failed for ValidatingAdmissionPolicy '{_name}' with binding '{_name}': old style\"",
            Assert.Single(made.Headers.GetValues("Warning")));
    }

    [Fact]
    public async Task Policy_with_an_invalid_expression_is_rejected()
    {
        JsonNode refused = await api.PostAsync(Group + "validatingadmissionpolicies",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"spec":{ {{{Rules}}},"validations":[{"expression":"object.x >"}]}}""",
            HttpStatusCode.UnprocessableEntity);
        Assert.Contains(
            "spec.validations[0].expression: Invalid value: \"object.x >\": compilation failed: ERROR: <input>:1:11: Syntax error",
            (string?)refused["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Authorizer_answers_for_the_writer_and_for_service_accounts()
    {
        await EnforceAsync($$"""
            {"expression":"authorizer.requestResource.check('delete').allowed() &&\n{{Asks("serviceAccount(request.namespace, 'a')")}}"}
            """);
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.UnprocessableEntity);
        await GrantAsync($"system:serviceaccount:{_name}:a");
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
    }

    [Fact]
    public async Task Controller_may_make_its_write_and_needs_a_role_for_other_rights()
    {
        await EnforceAsync($$"""{"expression":"authorizer.requestResource.check('create').allowed() && {{Asks()}}"}""");
        var map = new ConfigMap { Metadata = new ObjectMeta { Name = "m", Namespace = _name } };
        Assert.Equal(422, Assert.Single((await api.ReviewAsync((null, map))).Refusals)?.Code);
        await GrantAsync("system:kube-controller-manager");
        Assert.Null(Assert.Single((await api.ReviewAsync((null, map))).Refusals));
    }

    [Fact]
    public async Task Match_condition_of_a_webhook_can_ask_the_authorizer()
    {
        // The webhook's Service does not exist, so a write fails if the webhook is called.
        await api.PostAsync(Group + "validatingwebhookconfigurations", $$"""
            {"metadata":{"name":"{{_name}}"},"webhooks":[{"name":"hook.example.com","sideEffects":"None","admissionReviewVersions":["v1"],
             "clientConfig":{"service":{"namespace":"{{_name}}","name":"none"} },"namespaceSelector":{"matchLabels":{"own":"{{_name}}"} },
             "rules":[{"operations":["CREATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["configmaps"]}],
             "matchConditions":[{"name":"others","expression":"!{{Asks("serviceAccount(request.namespace, 'a')")}}"}]}]}
            """);
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.InternalServerError);
        await GrantAsync($"system:serviceaccount:{_name}:a");
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
    }

    [Theory]
    [InlineData("""{"expression":"object.data.enabled"}""", "must evaluate to bool but got dyn")]
    [InlineData("""{"expression":"cel.bind(a, true, a)"}""", "undeclared reference to 'cel'")]
    [InlineData("""{"expression":"true","messageExpression":"authorizer.path('/').check('get').reason()"}""", "'authorizer'")]
    public async Task Expression_that_Kubernetes_refuses_is_refused_in_a_new_policy(string validation, string error)
    {
        JsonNode refused = await api.PostAsync(Group + "validatingadmissionpolicies",
            $$"""{"metadata":{"name":"{{_name}}"},"spec":{ {{Rules}},"validations":[{{validation}}]} }""",
            HttpStatusCode.UnprocessableEntity);
        Assert.Contains(error, (string?)refused["message"], StringComparison.Ordinal);
    }

    private static string Asks(string account = "") =>
        $"authorizer.{account}{(account.Length > 0 ? "." : "")}group('example.com').resource('gates').namespace(request.namespace)"
        + ".check('open').allowed()";

    private async Task GrantAsync(string user)
    {
        string roles = $"/apis/rbac.authorization.k8s.io/v1/namespaces/{_name}/";
        await api.PostAsync(roles + "roles",
            """{"metadata":{"name":"r"},"rules":[{"apiGroups":["example.com"],"resources":["gates"],"verbs":["open"]}]}""");
        await api.PostAsync(roles + "rolebindings", $$"""
            {"metadata":{"name":"r"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"r"},
             "subjects":[{"kind":"User","name":"{{user}}"}]}
            """);
        // The server compiles roles in the background.
        string review = $$"""
            {"spec":{"user":"{{user}}",
             "resourceAttributes":{"namespace":"{{_name}}","group":"example.com","resource":"gates","verb":"open"} } }
            """;
        for (int attempt = 0; attempt < 5000; attempt++)
        {
            JsonNode answer = await api.PostAsync("/apis/authorization.k8s.io/v1/subjectaccessreviews", review);
            if ((bool?)answer["status"]!["allowed"] == true) return;
        }
        Assert.Fail("the role has no effect");
    }

    private async Task EnforceAsync(
        string validation, string more = "\"failurePolicy\":\"Fail\"", string binding = "\"paramRef\":null", string actions = "Deny")
    {
        await api.PostAsync(Group + "validatingadmissionpolicies",
            $$"""{"metadata":{"name":"{{_name}}"},"spec":{ {{Rules}},"validations":[{{validation}}],{{more}} } }""");
        await api.PostAsync(Group + "validatingadmissionpolicybindings", $$"""
            {"metadata":{"name":"{{_name}}"},"spec":{"policyName":"{{_name}}","validationActions":["{{actions}}"],"matchResources":{"namespaceSelector":{"matchLabels":{"own":"{{_name}}"} } },{{binding}} } }
            """);
    }
}
