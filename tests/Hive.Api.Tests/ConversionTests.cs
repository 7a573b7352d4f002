using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>
/// A custom resource with a conversion webhook. In v1 an address is one string (<c>host:port</c>),
/// in v2 it has two fields. Objects are stored in v1 unless a test changes this.
/// </summary>
public sealed class ConversionTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
    private readonly string _group = UniqueName.Next("g") + ".example.com";
    private readonly WebhookServer _server = new(api.Authority);

    private string Definition => $"{Definitions}/links.{_group}";

    public async Task InitializeAsync()
    {
        await _server.StartAsync();
        _server.On("/convert", Convert);
        await DefineAsync();
    }

    public async Task DisposeAsync()
    {
        await api.DeleteAsync("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations");
        await api.DeleteAsync("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations");
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task Each_version_shows_an_object_in_its_own_fields()
    {
        JsonNode made = await CreateAsync("a", 80);
        Assert.Equal(("a.org", 80), ((string?)made["spec"]!["host"], (int)made["spec"]!["port"]!));
        Assert.Equal("a.org:80", (string?)(await api.GetAsync(Links("v1") + "/a"))["spec"]!["address"]);
        Assert.Equal(80, (int)(await api.GetAsync(Links("v2") + "/a"))["spec"]!["port"]!);
        Assert.Contains("\"address\":\"a.org:80\"", Stored("a"), StringComparison.Ordinal);
        Assert.Equal($"{_group}/v2", (string?)(await api.GetAsync(Links("v2")))["items"]![0]!["apiVersion"]);
    }

    [Fact]
    public async Task Question_and_answer_have_the_form_that_webhooks_of_Kubernetes_know()
    {
        await CreateAsync("a", 80);
        JsonNode review = _server.Asked("/convert")[0];
        Assert.Equal(("apiextensions.k8s.io/v1", "ConversionReview", $"{_group}/v1"),
            ((string?)review["apiVersion"], (string?)review["kind"], (string?)review["request"]!["desiredAPIVersion"]));
        JsonNode asked = Assert.Single(review["request"]!["objects"]!.AsArray())!;
        Assert.Equal(($"{_group}/v2", "Link", "a"),
            ((string?)asked["apiVersion"], (string?)asked["kind"], (string?)asked["metadata"]!["name"]));
    }

    [Fact]
    public async Task List_is_converted_in_one_question_and_unchanged_objects_are_not_asked_for_again()
    {
        for (int i = 0; i < 5; i++) await api.PostAsync(Links("v1"),
            $$$"""{"metadata":{"name":"l{{{i}}}"},"spec":{"address":"a.org:{{{i}}}"}}""");
        Assert.Empty(_server.Asked("/convert"));
        JsonNode list = await api.GetAsync(Links("v2"));
        Assert.Equal([0, 1, 2, 3, 4], list["items"]!.AsArray().Select(item => (int)item!["spec"]!["port"]!));
        await api.GetAsync(Links("v2"));
        await api.GetAsync(Links("v2") + "/l3");
        Assert.Single(_server.Asked("/convert"));
    }

    [Fact]
    public async Task List_after_a_change_does_not_take_the_answer_that_an_earlier_list_waits_for()
    {
        for (int i = 0; i < 2; i++) await api.PostAsync(Links("v1"),
            $$$"""{"metadata":{"name":"l{{{i}}}"},"spec":{"address":"a.org:{{{i}}}"}}""");
        using var asked = new SemaphoreSlim(0);
        using var open = new ManualResetEventSlim();
        _server.On("/convert", review =>
        {
            asked.Release();
            Assert.True(open.Wait(Poll.Limit));
            return Convert(review);
        });
        Task<JsonNode> earlier = api.GetAsync(Links("v2"));
        Assert.True(await asked.WaitAsync(Poll.Limit));
        await api.PatchAsync(Links("v1") + "/l1", """{"spec":{"address":"a.org:9"}}""");
        Task<JsonNode> later = api.GetAsync(Links("v2"));
        bool askedAgain = await asked.WaitAsync(Poll.Limit);
        open.Set();
        Assert.Equal([0, 1], (await earlier)["items"]!.AsArray().Select(item => (int)item!["spec"]!["port"]!));
        Assert.Equal([0, 9], (await later)["items"]!.AsArray().Select(item => (int)item!["spec"]!["port"]!));
        Assert.True(askedAgain);
    }

    /// <summary>A client of the etcd API can write it.</summary>
    [Fact]
    public async Task Object_whose_version_is_no_valid_text_does_not_affect_others()
    {
        await api.PostAsync(Links("v1"), """{"metadata":{"name":"a"},"spec":{"address":"a.org:1"}}""");
        await api.Queen.ProposeAsync(new MutateCommand(new PutOperation(
            Encoding.UTF8.GetBytes($"/registry/{_group}/links/default/odd"), Encoding.UTF8.GetBytes("""{"apiVersion":"\ud800"}"""))),
            CancellationToken.None);
        JsonNode list = await api.GetAsync(Links("v1"));
        Assert.Equal(["a", "odd"], list["items"]!.AsArray().Select(item => (string)item!["metadata"]!["name"]!));
    }

    [Fact]
    public async Task Watch_shows_changes_in_the_version_that_it_names()
    {
        await api.PostAsync(Links("v1"), """{"metadata":{"name":"a"},"spec":{"address":"a.org:1"}}""");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, Links("v2") + "?watch=true");
        Assert.Equal(("ADDED", 1), Seen((await watch.NextAsync())!));
        await api.PatchAsync(Links("v1") + "/a", """{"spec":{"address":"a.org:2"}}""");
        Assert.Equal(("MODIFIED", 2), Seen((await watch.NextAsync())!));
        await api.DeleteAsync(Links("v1") + "/a");
        Assert.Equal(("DELETED", 2), Seen((await watch.NextAsync())!));

        static (string?, int) Seen(JsonNode change) => ((string?)change["type"], (int)change["object"]!["spec"]!["port"]!);
    }

    [Fact]
    public async Task Patch_status_scale_and_apply_work_in_the_version_that_is_not_stored()
    {
        await CreateAsync("a", 80);
        string one = Links("v2") + "/a";
        JsonNode patched = await api.PatchAsync(one, """{"spec":{"port":81}}""");
        Assert.Equal(("a.org", 81, 2), ((string?)patched["spec"]!["host"], (int)patched["spec"]!["port"]!,
            (int)patched["metadata"]!["generation"]!));
        Assert.Equal("a.org:81", (string?)(await api.GetAsync(Links("v1") + "/a"))["spec"]!["address"]);
        JsonNode scaled = await api.PatchAsync(one + "/scale", """{"spec":{"replicas":82}}""");
        Assert.Equal(82, (int)scaled["spec"]!["replicas"]!);
        await api.PatchAsync(one + "?fieldManager=me&force=true",
            $$$"""{"apiVersion":"{{{_group}}}/v2","kind":"Link","spec":{"port":83}}""", "application/apply-patch+yaml");
        Assert.Equal("a.org:83", (string?)(await api.GetAsync(Links("v1") + "/a"))["spec"]!["address"]);
    }

    [Fact]
    public async Task Apply_conflicts_with_an_owner_who_set_the_field_in_another_version()
    {
        await ApplyAsync("v1", "alice", "{\"address\":\"a.org:1\"}", HttpStatusCode.Created);
        JsonNode refused = await ApplyAsync("v2", "bob", "{\"port\":2}", HttpStatusCode.Conflict);
        Assert.Equal("Apply failed with 1 conflict: conflict with \"alice\": .spec.address", (string?)refused["message"]);
        JsonNode same = await ApplyAsync("v2", "bob", "{\"port\":1}", HttpStatusCode.OK);
        Assert.Equal(["bob", "alice"], OwnersOf(same));
        JsonNode forced = await ApplyAsync("v2", "bob", "{\"port\":2}", HttpStatusCode.OK, "&force=true");
        Assert.Equal(["bob"], OwnersOf(forced));
    }

    [Fact]
    public async Task Update_takes_a_field_from_the_owner_who_set_it_in_another_version()
    {
        await ApplyAsync("v1", "alice", "{\"address\":\"a.org:1\"}", HttpStatusCode.Created);
        JsonNode labelled = await api.PatchAsync(Links("v2") + "/a?fieldManager=bob", """{"metadata":{"labels":{"l":"1"}}}""");
        Assert.Equal(["alice", "bob"], OwnersOf(labelled));
        JsonNode changed = await api.PatchAsync(Links("v2") + "/a?fieldManager=bob", """{"spec":{"port":2}}""");
        Assert.Equal(["bob"], OwnersOf(changed));
    }

    private Task<JsonNode> ApplyAsync(string version, string manager, string spec, HttpStatusCode expected, string more = "") => api.PatchAsync(
        $"{Links(version)}/a?fieldManager={manager}{more}",
        $$$"""{"apiVersion":"{{{_group}}}/{{{version}}}","kind":"Link","spec":{{{spec}}}}""", "application/apply-patch+yaml", expected);

    private static IEnumerable<string?> OwnersOf(JsonNode item) => item["metadata"]!["managedFields"]!.AsArray()
        .Select(entry => (string?)entry!["manager"]);

    [Fact]
    public async Task Write_without_a_change_migrates_an_object_to_a_new_storage_version()
    {
        await api.PostAsync(Links("v1"), """{"metadata":{"name":"a"},"spec":{"address":"a.org:1"}}""");
        await DefineAsync(storage: "v2");
        Assert.Contains("\"address\"", Stored("a"), StringComparison.Ordinal);
        JsonNode shown = await api.GetAsync(Links("v1") + "/a");
        JsonNode written = await api.PutAsync(Links("v1") + "/a", shown.ToJsonString());
        Assert.NotEqual((string?)shown["metadata"]!["resourceVersion"], (string?)written["metadata"]!["resourceVersion"]);
        Assert.Contains("\"port\":1", Stored("a"), StringComparison.Ordinal);
        JsonNode again = await api.PutAsync(Links("v1") + "/a", written.ToJsonString());
        Assert.Equal((string?)written["metadata"]!["resourceVersion"], (string?)again["metadata"]!["resourceVersion"]);
    }

    [Fact]
    public async Task Stored_version_stays_usable_while_the_webhook_is_away()
    {
        await api.PostAsync(Links("v1"), """{"metadata":{"name":"a","finalizers":["example.com/gone"]},"spec":{"address":"a.org:1"}}""");
        await api.PatchAsync(Links("v2") + "/a?fieldManager=bob", """{"metadata":{"labels":{"l":"1"}}}""");
        await DefineAsync(path: "/absent");
        JsonNode refused = await api.GetAsync(Links("v2") + "/a", HttpStatusCode.InternalServerError);
        Assert.Equal(
            $"conversion webhook for {_group}/v1, Kind=Link failed: Post \"https://127.0.0.1:{_server.Port}/absent?timeout=30s\": the server answered 404", (string?)refused["message"]);
        await api.GetAsync(Links("v2"), HttpStatusCode.InternalServerError);
        JsonNode changed = await api.PatchAsync(Links("v1") + "/a?fieldManager=carol", """{"spec":{"address":"a.org:2"}}""");
        Assert.Contains("bob", OwnersOf(changed));
        // Whether an apply conflicts with bob is not known, unless it is forced.
        await ApplyAsync("v1", "dave", "{\"address\":\"a.org:2\"}", HttpStatusCode.InternalServerError);
        await ApplyAsync("v1", "dave", "{\"address\":\"a.org:3\"}", HttpStatusCode.OK, "&force=true");
        await api.DeleteAsync(Links("v1") + "/a");
        await api.PatchAsync(Links("v1") + "/a", """{"metadata":{"finalizers":null}}""");
        await api.GetAsync(Links("v1") + "/a", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Watch_ends_with_the_error_of_the_webhook()
    {
        await DefineAsync(path: "/absent");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, Links("v2") + "?watch=true");
        await api.PostAsync(Links("v1"), """{"metadata":{"name":"a"},"spec":{"address":"a.org:1"}}""");
        JsonNode change = (await watch.NextAsync())!;
        Assert.Equal(("ERROR", 500), ((string?)change["type"], (int)change["object"]!["code"]!));
    }

    [Fact]
    public async Task Answer_that_renames_an_object_or_gives_too_few_is_refused()
    {
        await api.PostAsync(Links("v1"), """{"metadata":{"name":"a"},"spec":{"address":"a.org:1"}}""");
        _server.On("/convert", review =>
        {
            JsonObject answer = Convert(review);
            answer["response"]!["convertedObjects"]![0]!["metadata"]!["name"] = "b";
            return answer;
        });
        JsonNode refused = await api.GetAsync(Links("v2") + "/a", HttpStatusCode.InternalServerError);
        Assert.Equal(
            $"conversion webhook for {_group}/v1, Kind=Link returned invalid converted object at index 0: must have the same name: a != b",
            (string?)refused["message"]);
        _server.On("/convert", review => Answer(review, []));
        refused = await api.GetAsync(Links("v2") + "/a", HttpStatusCode.InternalServerError);
        Assert.Equal($"conversion webhook for {_group}/v1, Kind=Link returned 0 objects, expected 1", (string?)refused["message"]);
        _server.On("/convert", review => Answer(review, [], "Failure", "no such port"));
        refused = await api.GetAsync(Links("v2") + "/a", HttpStatusCode.InternalServerError);
        Assert.Equal($"conversion webhook for {_group}/v1, Kind=Link failed: no such port", (string?)refused["message"]);
    }

    [Fact]
    public async Task Admission_webhook_for_one_version_sees_and_changes_writes_through_the_other()
    {
        _server.OnAdmission("/admit", _ => WebhookServer.Patch("""[{"op":"replace","path":"/spec/address","value":"changed.org:7"}]"""));
        string rules = $$$"""[{"operations":["*"],"apiGroups":["{{{_group}}}"],"apiVersions":["v1"],"resources":["links"]}]""";
        await api.PostAsync("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", $$$"""
            {"metadata":{"name":"{{{_group}}}"},"webhooks":[{"name":"hook.example.com","clientConfig":{"url":"https://127.0.0.1:{{{_server.Port}}}/admit","caBundle":"{{{_server.CaBundle}}}"},
             "rules":{{{rules}}},"sideEffects":"None","admissionReviewVersions":["v1"]}]}
            """);
        JsonNode made = await CreateAsync("a", 80);
        Assert.Equal(("changed.org", 7), ((string?)made["spec"]!["host"], (int)made["spec"]!["port"]!));
        JsonNode asked = _server.Asked("/admit")[0]["request"]!;
        Assert.Equal(("a.org:80", "v1", "v2"), ((string?)asked["object"]!["spec"]!["address"], (string?)asked["kind"]!["version"],
            (string?)asked["requestKind"]!["version"]));
    }

    [Fact]
    public async Task Scale_is_not_shown_to_an_admission_webhook_for_a_version_without_it()
    {
        await CreateAsync("a", 80);
        JsonNode definition = await api.GetAsync(Definition);
        Assert.True(definition["spec"]!["versions"]![0]!["subresources"]!.AsObject().Remove("scale"));
        await api.PutAsync(Definition, definition.ToJsonString());
        _server.OnAdmission("/admit", _ => WebhookServer.Patch("[]"));
        string rules = $$$"""[{"operations":["*"],"apiGroups":["{{{_group}}}"],"apiVersions":["v1"],"resources":["links/*"]}]""";
        await api.PostAsync("/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", $$$"""
            {"metadata":{"name":"{{{_group}}}"},"webhooks":[{"name":"hook.example.com","clientConfig":{"url":"https://127.0.0.1:{{{_server.Port}}}/admit","caBundle":"{{{_server.CaBundle}}}"},
             "rules":{{{rules}}},"sideEffects":"None","admissionReviewVersions":["v1"]}]}
            """);
        JsonNode scaled = await api.PatchAsync(Links("v2") + "/a/scale", """{"spec":{"replicas":82}}""");
        Assert.Equal(82, (int)scaled["spec"]!["replicas"]!);
        Assert.Empty(_server.Asked("/admit"));
    }

    [Fact]
    public async Task Definition_with_a_webhook_needs_one_address_and_a_known_review()
    {
        async Task RefusedAsync(string conversion, string expected)
        {
            JsonNode refused = await api.PatchAsync(Definition, $$$"""{"spec":{"conversion":{{{conversion}}}}}""",
                expected: HttpStatusCode.UnprocessableEntity);
            Assert.Contains(expected, (string?)refused["message"], StringComparison.Ordinal);
        }

        await RefusedAsync("""{"strategy":"Webhook","webhook":null}""",
            "spec.conversion.webhook.clientConfig: Required value: required when strategy is set to Webhook");
        await RefusedAsync("""{"webhook":{"clientConfig":{"url":null}}}""", "exactly one of url or service is required");
        await RefusedAsync("""{"webhook":{"clientConfig":{"url":"http://a.org"}}}""", "'https' is the only allowed URL scheme");
        await RefusedAsync("""{"webhook":{"conversionReviewVersions":["v9"]}}""", "must include at least one of v1, v1beta1");
        await RefusedAsync("""{"strategy":"None"}""", "should not be set when strategy is not set to Webhook");
    }

    [Fact]
    public async Task Version_in_which_objects_are_stored_cannot_be_taken_out_of_the_definition()
    {
        JsonNode now = await api.GetAsync(Definition);
        var versions = (JsonArray)now["spec"]!["versions"]!;
        versions.RemoveAt(0);
        versions[0]!["storage"] = true;
        JsonNode refused = await api.PutAsync(Definition, now.ToJsonString(), HttpStatusCode.UnprocessableEntity);
        Assert.Contains("status.storedVersions[0]: Invalid value: \"v1\": must appear in spec.versions", (string?)refused["message"],
            StringComparison.Ordinal);
    }

    private string Links(string version) => $"/apis/{_group}/{version}/namespaces/default/links";

    private Task<JsonNode> CreateAsync(string name, int port) =>
        api.PostAsync(Links("v2"), $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"host":"{{{name}}}.org","port":{{{port}}}}}""");

    private string Stored(string name) => Encoding.UTF8.GetString(api.Queen.Store.Snapshot()
        .Get(Encoding.UTF8.GetBytes($"/registry/{_group}/links/default/{name}"))!.Value.Span);

    private static JsonObject Convert(JsonNode review)
    {
        string version = (string)review["request"]!["desiredAPIVersion"]!;
        return Answer(review, [.. review["request"]!["objects"]!.AsArray().Select(item =>
        {
            JsonNode converted = item!.DeepClone();
            JsonNode spec = converted["spec"]!;
            if (version.EndsWith("/v1", StringComparison.Ordinal))
            {
                converted["spec"] = new JsonObject { ["address"] = $"{(string?)spec["host"]}:{(int)spec["port"]!}" };
            }
            else
            {
                converted["spec"] = new JsonObject
                {
                    ["host"] = ((string)spec["address"]!).Split(':')[0],
                    ["port"] = int.Parse(((string)spec["address"]!).Split(':')[1], CultureInfo.InvariantCulture),
                };
            }
            converted["apiVersion"] = version;
            return converted;
        })]);
    }

    private static JsonObject Answer(JsonNode review, JsonArray converted, string status = "Success", string message = "") => new()
    {
        ["apiVersion"] = "apiextensions.k8s.io/v1",
        ["kind"] = "ConversionReview",
        ["response"] = new JsonObject
        {
            ["uid"] = (string?)review["request"]!["uid"],
            ["convertedObjects"] = converted,
            ["result"] = new JsonObject { ["status"] = status, ["message"] = message },
        },
    };

    /// <summary>Defines the resource, or changes its storage version and the path of its webhook.</summary>
    private async Task DefineAsync(string storage = "v1", string path = "/convert")
    {
        string Version(string name, string fields, string replicas) => $$$$"""
            {"name":"{{{{name}}}}","served":true,"storage":{{{{(name == storage ? "true" : "false")}}}},"subresources":{"status":{},"scale":{"specReplicasPath":"{{{{replicas}}}}","statusReplicasPath":".status.replicas"}},
             "schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":{"type":"object","properties":{{{{fields}}}} },"status":{"type":"object","properties":{"replicas":{"type":"integer"} } } } } } }
            """;
        const string Names = """{"plural":"links","singular":"link","kind":"Link","listKind":"LinkList"}""";
        string versions =
            $"{Version("v1", """{"address":{"type":"string"}}""", ".spec.replicas")},{Version("v2", """{"host":{"type":"string"},"port":{"type":"integer"}}""", ".spec.port")}";
        string spec = $$$$"""
            {"group":"{{{{_group}}}}","scope":"Namespaced","names":{{{{Names}}}},"versions":[{{{{versions}}}}],"conversion":{"strategy":"Webhook","webhook":{"conversionReviewVersions":["v1"],
             "clientConfig":{"url":"https://127.0.0.1:{{{{_server.Port}}}}{{{{path}}}}","caBundle":"{{{{_server.CaBundle}}}}"} } } }
            """;
        using HttpResponseMessage known = await api.Admin.GetAsync(new Uri(Definition, UriKind.Relative));
        if (known.StatusCode == HttpStatusCode.OK)
        {
            await api.PatchAsync(Definition, $$$"""{"spec":{{{spec}}} }""");
            return;
        }
        await api.PostAsync(Definitions, $$$"""{"metadata":{"name":"links.{{{_group}}}"},"spec":{{{spec}}} }""");
        await api.PatchAsync($"{Definition}/status",
            $$$"""{"status":{"acceptedNames":{{{Names}}},"storedVersions":["v1"],"conditions":[{"type":"Established","status":"True"}]}}""");
    }
}
