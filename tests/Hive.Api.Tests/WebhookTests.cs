using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Admission webhooks, called over HTTPS. Each test uses its own namespace and path.</summary>
public sealed class WebhookTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private const string Configurations = "/apis/admissionregistration.k8s.io/v1/";
    private readonly string _name = UniqueName.Next("w");
    private readonly WebhookServer _server = new(api.Authority);

    private string Maps => $"/api/v1/namespaces/{_name}/configmaps";

    public async Task InitializeAsync()
    {
        await _server.StartAsync();
        await api.PostAsync("/api/v1/namespaces", $$"""{"metadata":{"name":"{{_name}}","labels":{"own":"{{_name}}"} } }""");
    }

    public async Task DisposeAsync()
    {
        foreach (string kind in (string[])["mutatingwebhookconfigurations", "validatingwebhookconfigurations"])
        {
            await api.DeleteAsync(Configurations + kind);
        }
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Webhook_changes_an_object_before_it_is_validated_and_stored()
    {
        _server.OnAdmission("/a", _ => WebhookServer.Patch("""[{"op":"add","path":"/data","value":{"added":"yes"}}]"""));
        await MutateAsync(Hook("/a"));
        JsonNode made = await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
        Assert.Equal("yes", (string?)made["data"]!["added"]);
        JsonNode asked = Assert.Single(_server.Asked("/a"))["request"]!;
        Assert.Equal(("CREATE", "m", _name, "admin", false),
            ((string?)asked["operation"], (string?)asked["name"], (string?)asked["namespace"], (string?)asked["userInfo"]!["username"],
                (bool?)asked["dryRun"]));
        Assert.Equal(("ConfigMap", "configmaps", "m"),
            ((string?)asked["kind"]!["kind"], (string?)asked["resource"]!["resource"], (string?)asked["object"]!["metadata"]!["name"]));
    }

    [Fact]
    public async Task User_gets_the_message_of_the_webhook_that_rejected_the_object()
    {
        _server.OnAdmission("/a", _ => new JsonObject
        {
            ["allowed"] = false,
            ["status"] = new JsonObject { ["message"] = "no maps here", ["code"] = 403 },
            ["warnings"] = new JsonArray("think twice"),
        });
        await ValidateAsync(Hook("/a"));
        JsonNode refused = await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.Forbidden);
        Assert.Equal("admission webhook \"hook.example.com\" denied the request: no maps here", (string?)refused["message"]);
        Assert.Single(_server.Asked("/a"));
        await api.GetAsync(Maps + "/m", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task User_gets_the_warnings_of_a_webhook()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = true, ["warnings"] = new JsonArray("think twice") });
        await ValidateAsync(Hook("/a"));
        using HttpResponseMessage made = await api.Admin.PostAsync(new Uri(Maps, UriKind.Relative),
            new StringContent("""{"metadata":{"name":"m"}}""", null, "application/json"));
        Assert.Equal("299 - \"think twice\"", Assert.Single(made.Headers.GetValues("Warning")));
        using HttpResponseMessage refused = await api.Admin.PostAsync(new Uri(Maps, UriKind.Relative),
            new StringContent("""{"metadata":{"name":"m"}}""", null, "application/json"));
        Assert.Equal(HttpStatusCode.Conflict, refused.StatusCode);
        Assert.Equal("299 - \"think twice\"", Assert.Single(refused.Headers.GetValues("Warning")));
        using HttpResponseMessage unchanged = await api.Admin.PatchAsync(new Uri(Maps + "/m", UriKind.Relative),
            new StringContent("{}", null, "application/merge-patch+json"));
        Assert.Equal("299 - \"think twice\"", Assert.Single(unchanged.Headers.GetValues("Warning")));
    }

    [Fact]
    public async Task Webhook_can_reject_a_deletion()
    {
        _server.OnAdmission("/a", request => new JsonObject { ["allowed"] = (string?)request["operation"] != "DELETE" });
        await ValidateAsync(Hook("/a"));
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
        JsonNode refused = await api.DeleteAsync(Maps + "/m", expected: HttpStatusCode.BadRequest);
        Assert.Equal("admission webhook \"hook.example.com\" denied the request without explanation", (string?)refused["message"]);
        JsonNode asked = _server.Asked("/a")[^1]["request"]!;
        Assert.Null(asked["object"]);
        Assert.Equal("m", (string?)asked["oldObject"]!["metadata"]!["name"]);
    }

    [Fact]
    public async Task Failed_webhook_stops_the_write_unless_its_failures_are_ignored()
    {
        await ValidateAsync(Hook("/absent"));
        JsonNode refused = await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.InternalServerError);
        Assert.Equal(
            $"Internal error occurred: failed calling webhook \"hook.example.com\": failed to call webhook: Post \"https://127.0.0.1:{_server.Port}/absent?timeout=10s\": the server answered 404", (string?)refused["message"]);
        await api.DeleteAsync(Configurations + "validatingwebhookconfigurations");
        await ValidateAsync(Hook("/absent", "\"failurePolicy\":\"Ignore\""));
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
    }

    [Fact]
    public async Task Server_with_a_certificate_of_another_authority_is_rejected()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = true });
        string other = Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(new TestAuthority().AuthorityPem));
        await ValidateAsync(Hook("/a").Replace(_server.CaBundle, other, StringComparison.Ordinal));
        JsonNode refused = await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.InternalServerError);
        Assert.Contains("tls: failed to verify certificate", (string?)refused["message"], StringComparison.Ordinal);
        Assert.Empty(_server.Asked("/a"));
    }

    [Fact]
    public async Task Webhook_behind_a_Service_is_reached_at_its_endpoints()
    {
        _server.OnAdmission("/a", _ => WebhookServer.Patch("""[{"op":"add","path":"/data","value":{"by":"service"}}]"""));
        await api.PostAsync("/api/v1/namespaces/default/services",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"spec":{"ports":[{"port":443,"targetPort":{{{_server.Port}}}}]}}""");
        await api.PostAsControllerAsync("/api/v1/namespaces/default/endpoints",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"subsets":[{"addresses":[{"ip":"127.0.0.1"}],"ports":[{"port":{{{_server.Port}}}}]}]}""");
        await MutateAsync(Hook("/a").Replace($"\"url\":\"https://127.0.0.1:{_server.Port}/a\"",
            $$$"""{"service":{"namespace":"default","name":"{{{_name}}}","path":"/a"}}"""[1..^1], StringComparison.Ordinal));
        Assert.Equal("service", (string?)(await api.PostAsync(Maps, """{"metadata":{"name":"m"}}"""))["data"]!["by"]);
    }

    [Fact]
    public async Task Conditions_and_selectors_decide_whether_a_webhook_is_called()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = false });
        await ValidateAsync(
            Hook("/a", "\"matchConditions\":[{\"name\":\"marked\",\"expression\":\"has(object.data) && 'mark' in object.data\"}],\"objectSelector\":{\"matchLabels\":{\"l\":\"1\"}}"));
        await api.PostAsync(Maps, """{"metadata":{"name":"unlabelled"},"data":{"mark":"1"}}""");
        await api.PostAsync(Maps, """{"metadata":{"name":"unmarked","labels":{"l":"1"}}}""");
        Assert.Empty(_server.Asked("/a"));
        await api.PostAsync(Maps, """{"metadata":{"name":"both","labels":{"l":"1"}},"data":{"mark":"1"}}""", HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Webhook_is_called_again_if_a_later_one_changed_the_object()
    {
        _server.OnAdmission("/first", _ => new JsonObject { ["allowed"] = true });
        _server.OnAdmission("/second", _ => WebhookServer.Patch("""[{"op":"add","path":"/data","value":{"a":"1"}}]"""));
        await MutateAsync(Hook("/first", "\"reinvocationPolicy\":\"IfNeeded\"", "first"), Hook("/second", name: "second"));
        await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
        Assert.Equal([null, "1"], _server.Asked("/first").Select(asked => (string?)asked["request"]!["object"]!["data"]?["a"]));
        Assert.Single(_server.Asked("/second"));
    }

    [Fact]
    public async Task Webhooks_are_told_about_a_dry_run()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = true });
        await ValidateAsync(Hook("/a"));
        await api.PostAsync(Maps + "?dryRun=All", """{"metadata":{"name":"m"}}""");
        Assert.True((bool?)Assert.Single(_server.Asked("/a"))["request"]!["dryRun"]);
    }

    [Fact]
    public async Task Webhooks_are_not_called_for_webhook_configurations()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = false });
        await ValidateAsync(Hook("/a").Replace("\"apiGroups\":[\"\"],\"apiVersions\":[\"v1\"],\"resources\":[\"configmaps\"]",
            "\"apiGroups\":[\"*\"],\"apiVersions\":[\"*\"],\"resources\":[\"*/*\"]", StringComparison.Ordinal)
            .Replace("\"namespaceSelector\"", "\"unused\"", StringComparison.Ordinal));
        await api.DeleteAsync(Configurations + "validatingwebhookconfigurations/" + _name);
        Assert.Empty(_server.Asked("/a"));
    }

    [Fact]
    public async Task Connection_into_a_pod_is_shown_with_its_options_and_can_be_refused()
    {
        _server.OnAdmission("/a", _ => new JsonObject
        {
            ["allowed"] = false,
            ["status"] = new JsonObject { ["message"] = "no shells here", ["code"] = 403 },
        });
        await ValidateAsync(Hook("/a").Replace("configmaps", "pods/exec", StringComparison.Ordinal));
        JsonNode refused = await api.PostAsync(
            $"/api/v1/namespaces/{_name}/pods/p/exec?command=sh&command=-i&stdin=true&tty=true&container=c", "", HttpStatusCode.Forbidden);
        Assert.Equal("admission webhook \"hook.example.com\" denied the request: no shells here", (string?)refused["message"]);
        JsonNode asked = Assert.Single(_server.Asked("/a"))["request"]!;
        Assert.Equal(("CONNECT", "PodExecOptions", "pods", "exec", "p"),
            ((string?)asked["operation"], (string?)asked["kind"]!["kind"], (string?)asked["resource"]!["resource"],
                (string?)asked["subResource"], (string?)asked["name"]));
        Assert.Equal("""{"kind":"PodExecOptions","apiVersion":"v1","stdin":true,"tty":true,"container":"c","command":["sh","-i"]}""",
            asked["object"]!.ToJsonString());
    }

    [Fact]
    public async Task Binding_and_eviction_are_shown_as_what_they_carry_and_not_as_changes_of_the_pod()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = true });
        await api.PostAsync($"/api/v1/namespaces/{_name}/serviceaccounts", """{"metadata":{"name":"default"}}""");
        await api.PostAsync($"/api/v1/namespaces/{_name}/pods",
            """{"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}}""");
        await ValidateAsync(Hook("/a").Replace("[\"configmaps\"]", "[\"pods\",\"pods/*\"]", StringComparison.Ordinal));
        await api.PostAsync($"/api/v1/namespaces/{_name}/pods/p/binding", """{"target":{"kind":"Node","name":"n"}}""");
        await api.PostAsync($"/api/v1/namespaces/{_name}/pods/p/eviction", """{"metadata":{"name":"p"}}""");
        JsonNode[] asked = [.. _server.Asked("/a").Select(question => question["request"]!)];
        Assert.Equal([("CREATE", "Binding", "binding"), ("CREATE", "Eviction", "eviction")],
            asked.Select(request => ((string?)request["operation"], (string?)request["kind"]!["kind"], (string?)request["subResource"])));
        Assert.Equal("n", (string?)asked[0]["object"]!["target"]!["name"]);
    }

    [Fact]
    public async Task Scaling_is_shown_as_a_Scale_which_a_webhook_can_change()
    {
        _server.OnAdmission("/a", _ => WebhookServer.Patch("""[{"op":"replace","path":"/spec/replicas","value":3}]"""));
        string deployment = $"/apis/apps/v1/namespaces/{_name}/deployments";
        await api.PostAsync(deployment,
            """{"metadata":{"name":"d"},"spec":{"replicas":1,"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}}}""");
        await MutateAsync(Hook("/a").Replace("\"apiGroups\":[\"\"]", "\"apiGroups\":[\"apps\"]", StringComparison.Ordinal)
            .Replace("configmaps", "deployments/scale", StringComparison.Ordinal));
        JsonNode scaled = await api.PatchAsync(deployment + "/d/scale", """{"spec":{"replicas":7}}""");
        Assert.Equal(3, (int)scaled["spec"]!["replicas"]!);
        JsonNode asked = Assert.Single(_server.Asked("/a"))["request"]!;
        Assert.Equal(("""{"group":"autoscaling","version":"v1","kind":"Scale"}""", "deployments", "scale"),
            (asked["kind"]!.ToJsonString(), (string?)asked["resource"]!["resource"], (string?)asked["subResource"]));
        Assert.Equal(("Scale", 7, 1), ((string?)asked["object"]!["kind"], (int)asked["object"]!["spec"]!["replicas"]!,
            (int)asked["oldObject"]!["spec"]!["replicas"]!));
    }

    [Fact]
    public async Task Request_for_a_token_is_shown_and_can_be_refused()
    {
        _server.OnAdmission("/a", _ => new JsonObject
        {
            ["allowed"] = false,
            ["status"] = new JsonObject { ["message"] = "no tokens here", ["code"] = 403 },
        });
        await api.PostAsync($"/api/v1/namespaces/{_name}/serviceaccounts", """{"metadata":{"name":"robot"}}""");
        await ValidateAsync(Hook("/a").Replace("configmaps", "serviceaccounts/token", StringComparison.Ordinal));
        JsonNode refused = await api.PostAsync($"/api/v1/namespaces/{_name}/serviceaccounts/robot/token",
            """{"spec":{"expirationSeconds":700}}""", HttpStatusCode.Forbidden);
        Assert.Equal("admission webhook \"hook.example.com\" denied the request: no tokens here", (string?)refused["message"]);
        JsonNode asked = Assert.Single(_server.Asked("/a"))["request"]!;
        Assert.Equal(("CREATE", "TokenRequest", "serviceaccounts", "token", "robot", 700),
            ((string?)asked["operation"], (string?)asked["kind"]!["kind"],
                (string?)asked["resource"]!["resource"], (string?)asked["subResource"], (string?)asked["name"],
                (int)asked["object"]!["spec"]!["expirationSeconds"]!));
    }

    [Fact]
    public async Task Status_that_a_controller_writes_stays_when_a_webhook_changes_the_object()
    {
        _server.OnAdmission("/a", _ => WebhookServer.Patch("""[{"op":"add","path":"/metadata/labels","value":{"seen":"yes"}}]"""));
        await MutateAsync(Hook("/a").Replace("\"apiGroups\":[\"\"]", "\"apiGroups\":[\"apps\"]", StringComparison.Ordinal)
            .Replace("configmaps", "replicasets", StringComparison.Ordinal));
        var old = new ReplicaSet
        {
            Metadata = new ObjectMeta { Name = "r", Namespace = _name, Uid = "u", Generation = 1 },
            Spec = new ReplicaSetSpec { Replicas = 1 },
        };
        ReplicaSet changed = old with
        {
            Spec = new ReplicaSetSpec { Replicas = 2 },
            Status = new ReplicaSetStatus { Replicas = 1, ObservedGeneration = 1 },
        };
        (IReadOnlyList<HiveObject> objects, IReadOnlyList<Status?> refusals) = await api.ReviewAsync((old, changed));
        Assert.Null(Assert.Single(refusals));
        var stored = (ReplicaSet)Assert.Single(objects);
        Assert.Equal(("yes", 2, 1, 1L), (stored.Metadata.Labels.Get("seen"), stored.Spec.Replicas, stored.Status.Replicas,
            stored.Status.ObservedGeneration));
    }

    [Fact]
    public async Task Mutating_webhook_sees_a_new_object_without_identity_and_a_validating_one_with_it()
    {
        _server.OnAdmission("/a", _ => WebhookServer.Patch("""[{"op":"replace","path":"/metadata/generateName","value":"other-"}]"""));
        _server.OnAdmission("/b", _ => new JsonObject { ["allowed"] = true });
        await MutateAsync(Hook("/a"));
        await ValidateAsync(Hook("/b"));

        JsonNode made = (await api.PostAsync(Maps, """{"metadata":{"generateName":"g-"}}"""))["metadata"]!;

        (JsonNode first, JsonNode last) = (Assert.Single(_server.Asked("/a"))["request"]!, Assert.Single(_server.Asked("/b"))["request"]!);
        Assert.Matches("^other-.{5}$", (string?)made["name"]);
        Assert.Null(first["name"]);
        foreach (string field in (string[])["name", "uid", "creationTimestamp"])
        {
            Assert.Null(first["object"]!["metadata"]![field]);
            Assert.Equal($"{made[field]}", (string?)last["object"]!["metadata"]![field]);
        }
        Assert.NotEqual((string?)first["uid"], (string?)last["uid"]);
    }

    [Fact]
    public async Task Webhook_gets_the_options_the_version_and_the_extra_of_the_user()
    {
        _server.OnAdmission("/a", _ => new JsonObject { ["allowed"] = true });
        JsonNode made = await api.PostAsync(Maps, """{"metadata":{"name":"m"}}""");
        await ValidateAsync(Hook("/a"));

        await api.PatchAsync(Maps + "/m?fieldManager=me", """{"data":{"a":"b"}}""");
        await api.DeleteAsync(Maps + "/m", """{"propagationPolicy":"Background"}""");

        (JsonNode update, JsonNode delete) = (_server.Asked("/a")[0]["request"]!, _server.Asked("/a")[1]["request"]!);
        Assert.Equal("UpdateOptions me", $"{update["options"]!["kind"]} {update["options"]!["fieldManager"]}");
        Assert.Equal("DeleteOptions Background", $"{delete["options"]!["kind"]} {delete["options"]!["propagationPolicy"]}");
        Assert.Equal((string?)made["metadata"]!["resourceVersion"], (string?)update["object"]!["metadata"]!["resourceVersion"]);
        Assert.Matches("^X509SHA256=[0-9a-f]{64}$",
            (string?)update["userInfo"]!["extra"]!["authentication.kubernetes.io/credential-id"]![0]);
    }

    [Fact]
    public async Task Addresses_and_quota_are_handed_out_after_the_mutating_webhooks()
    {
        _server.OnAdmission("/s", _ => WebhookServer.Patch("""[{"op":"add","path":"/spec/clusterIP","value":"None"}]"""));
        _server.OnAdmission("/p",
            _ => WebhookServer.Patch("""[{"op":"add","path":"/spec/containers/0/resources","value":{"requests":{"cpu":"1"}}}]"""));
        await MutateAsync(Hook("/s", name: "s").Replace("configmaps", "services"), Hook("/p", name: "p").Replace("configmaps", "pods"));
        string space = $"/api/v1/namespaces/{_name}";
        await api.PostAsync(space + "/resourcequotas", """{"metadata":{"name":"q"},"spec":{"hard":{"requests.cpu":"1"}}}""");

        JsonNode service = await api.PostAsync(space + "/services", """{"metadata":{"name":"s"},"spec":{"ports":[{"port":80}]}}""");
        await api.PostAsync(space + "/pods", """{"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}}""");

        Assert.Equal("""["None"]""", service["spec"]!["clusterIPs"]!.ToJsonString());
    }

    private string Hook(string path, string more = "\"timeoutSeconds\":10", string name = "hook") => $$$"""
        {"name":"{{{name}}}.example.com","clientConfig":{"url":"https://127.0.0.1:{{{_server.Port}}}{{{path}}}","caBundle":"{{{_server.CaBundle}}}"},"sideEffects":"None","admissionReviewVersions":["v1"],
         "rules":[{"operations":["*"],"apiGroups":[""],"apiVersions":["v1"],"resources":["configmaps"]}],"namespaceSelector":{"matchLabels":{"own":"{{{_name}}}"}},{{{more}}}}
        """;

    private Task MutateAsync(params string[] hooks) =>
        api.PostAsync(Configurations + "mutatingwebhookconfigurations",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"webhooks":[{{{string.Join(',', hooks)}}}]}""");

    private Task ValidateAsync(string hook) =>
        api.PostAsync(Configurations + "validatingwebhookconfigurations",
            $$$"""{"metadata":{"name":"{{{_name}}}"},"webhooks":[{{{hook}}}]}""");
}
