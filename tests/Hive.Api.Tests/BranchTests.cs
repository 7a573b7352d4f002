using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Admission;
using Hive.Api.Branches;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Branches and past states of the cluster below /history and /branches.</summary>
public sealed class BranchTests : IAsyncLifetime
{
    private readonly ApiFixture _api = new() { Rehearsals = new NoControlPlane() };

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    private async Task<string> MakeAsync(string name) =>
        (string)(await _api.PostAsync("/api/v1/namespaces/default/configmaps", $$$"""{"metadata":{"name":"{{{name}}}"}}"""))[
            "metadata"]!["resourceVersion"]!;

    [Fact]
    public async Task Past_state_can_be_read_by_any_client_but_not_changed()
    {
        var revision = await MakeAsync("gone");
        await _api.DeleteAsync("/api/v1/namespaces/default/configmaps/gone");
        var then = await _api.GetAsync($"/history/{revision}/api/v1/namespaces/default/configmaps/gone");
        Assert.Equal(revision, (string?)then["metadata"]!["resourceVersion"]);
        await _api.GetAsync("/api/v1/namespaces/default/configmaps/gone", HttpStatusCode.NotFound);
        var refused = await _api.DeleteAsync($"/history/{revision}/api/v1/namespaces/default/configmaps/gone",
            expected: HttpStatusCode.MethodNotAllowed);
        Assert.StartsWith("the past cannot be changed", (string?)refused["message"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("configmaps", """{"metadata":{"name":"unrelated"}}""", HttpStatusCode.OK)]
    [InlineData("configmaps", """{"metadata":{"name":"second"}}""", HttpStatusCode.Conflict)]
    [InlineData("services", """{"metadata":{"name":"rival"},"spec":{"clusterIP":"10.43.9.9","ports":[{"port":1}]}}""",
        HttpStatusCode.Conflict)]
    public async Task Transaction_is_committed_unless_something_that_it_relies_on_has_changed(string plural, string meanwhile,
        HttpStatusCode code)
    {
        const string Space = "/api/v1/namespaces/default";
        await MakeAsync("old");
        string branch = $"{(await _api.PostAsync("/branches?transaction=true", ""))["path"]}";
        await _api.PostAsync($"{branch}{Space}/configmaps", """{"metadata":{"name":"first"}}""");
        await _api.PatchAsync($"{branch}{Space}/configmaps/first", """{"data":{"a":"b"}}""");
        await _api.PostAsync($"{branch}{Space}/configmaps", """{"metadata":{"name":"second"}}""");
        await _api.DeleteAsync($"{branch}{Space}/configmaps/old");
        await _api.PostAsync($"{branch}{Space}/services",
            """{"metadata":{"name":"own"},"spec":{"clusterIP":"10.43.9.9","ports":[{"port":1}]}}""");
        await _api.PostAsync($"{Space}/{plural}", meanwhile);

        await _api.PostAsync(branch, "", HttpStatusCode.BadRequest);
        await _api.PostAsync(branch + "?commit=true", "", code);

        bool isCommitted = code == HttpStatusCode.OK;
        await _api.GetAsync($"{Space}/configmaps/old", isCommitted ? HttpStatusCode.NotFound : HttpStatusCode.OK);
        var first = await _api.GetAsync($"{Space}/configmaps/first", isCommitted ? HttpStatusCode.OK : HttpStatusCode.NotFound);
        Assert.Equal(isCommitted ? "b" : null, (string?)first["data"]?["a"]);
    }

    [Theory]
    [InlineData("yesterday", HttpStatusCode.BadRequest, "is not a point in time")]
    [InlineData("30d", HttpStatusCode.Gone, "the cluster's history begins at revision")]
    [InlineData("31d", HttpStatusCode.Gone, "the cluster is not older than that, so name a later time")]
    [InlineData("9999999999d", HttpStatusCode.Gone, "the cluster's history begins at revision")]
    [InlineData("\u0663d", HttpStatusCode.BadRequest, "is not a point in time")]
    [InlineData("999999", HttpStatusCode.GatewayTimeout, "Too large resource version")]
    public async Task Unknown_time_is_rejected_with_the_range_that_is_available(string when, HttpStatusCode code, string message)
    {
        var refused = await _api.GetAsync($"/history/{when}/api/v1/pods", code);
        Assert.Contains(message, (string?)refused["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writes_to_a_branch_change_nothing_outside_and_are_deleted_with_it()
    {
        await MakeAsync("kept");
        var path = (string)(await _api.PostAsync("/branches", ""))["path"]!;
        await _api.DeleteAsync($"{path}/api/v1/namespaces/default/configmaps/kept");
        await _api.PostAsync($"{path}/api/v1/namespaces/default/configmaps", """{"metadata":{"name":"new"}}""");
        await _api.GetAsync($"{path}/api/v1/namespaces/default/configmaps/kept", HttpStatusCode.NotFound);
        await _api.GetAsync("/api/v1/namespaces/default/configmaps/kept");
        await _api.GetAsync("/api/v1/namespaces/default/configmaps/new", HttpStatusCode.NotFound);
        await _api.DeleteAsync(path);
        await _api.GetAsync($"{path}/api/v1/pods", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Current_permissions_apply_to_reads_of_the_past()
    {
        HttpClient drone = _api.Client(_api.Authority.Issue("system:node:n1", "system:nodes"));
        var revision = await MakeAsync("secret");
        await ApiFixture.SendAsync(drone, HttpMethod.Get, $"/history/{revision}/api/v1/namespaces/default/configmaps/secret", null,
            HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(drone, HttpMethod.Get, "/history/api/v1/namespaces/default/configmaps/secret", null,
            HttpStatusCode.Forbidden);
        await ApiFixture.SendAsync(drone, HttpMethod.Post, "/branches", "", HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Connections_to_pods_are_rejected_in_a_branch()
    {
        var refused = await _api.GetAsync($"/history/{await MakeAsync("any")}/api/v1/namespaces/default/pods/p/log",
            HttpStatusCode.BadRequest);
        Assert.Contains("no containers run", (string?)refused["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Every_kept_version_of_an_object_is_listed_after_its_deletion()
    {
        var revision = await MakeAsync("gone");
        await _api.DeleteAsync("/api/v1/namespaces/default/configmaps/gone");
        var versions = (await _api.GetAsync("/history/api/v1/namespaces/default/configmaps/gone"))["versions"]!.AsArray();
        Assert.Equal([true, false], versions.Select(version => (bool)version!["deleted"]!));
        Assert.Equal(revision, $"{versions[1]!["revision"]}");
        await _api.GetAsync("/history/api/v1/namespaces/default/configmaps", HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Versions_name_the_client_that_made_them_and_hive_for_those_of_controllers()
    {
        const string Place = "/api/v1/namespaces/default/configmaps";
        await _api.PostAsync(Place + "?fieldManager=alice", """{"metadata":{"name":"authors"},"data":{"a":"1"}}""");
        await _api.PatchAsync(Place + "/authors?fieldManager=bob", """{"data":{"b":"1"}}""");
        // Controllers write into the store, and own no fields.
        var key = Encoding.UTF8.GetBytes("/registry/configmaps/default/authors");
        var stored = Encoding.UTF8.GetString(_api.Queen.Store.Snapshot().Get(key)!.Value.Span);
        await _api.Queen.ProposeAsync(new MutateCommand(
            new PutOperation(key, Encoding.UTF8.GetBytes(stored.Replace("\"b\":\"1\"", "\"b\":\"2\"", StringComparison.Ordinal)),
                LeaseId.None)), default);
        var versions = (await _api.GetAsync("/history" + Place + "/authors"))["versions"]!.AsArray();
        Assert.Equal(["hive", "bob", "alice"], versions.Select(version => (string?)version!["manager"]));
    }

    [Fact]
    public async Task Version_that_only_takes_fields_away_is_not_shown_as_made_by_their_owner()
    {
        const string Place = "/api/v1/namespaces/default/configmaps";
        await _api.PostAsync(Place + "?fieldManager=alice", """{"metadata":{"name":"taken"},"data":{"a":"1","b":"1","c":"1"}}""");
        await _api.PatchAsync(Place + "/taken?fieldManager=bob", """{"metadata":{"labels":{"l":"1"}}}""");
        await _api.PatchAsync(Place + "/taken?fieldManager=carol", """{"data":{"a":"2"}}""");
        await _api.PatchAsync(Place + "/taken?fieldManager=dave", """{"data":{"b":null}}""");
        await _api.PatchAsync(Place + "/taken?fieldManager=dave", """{"metadata":{"labels":null}}""");
        var versions = (await _api.GetAsync("/history" + Place + "/taken"))["versions"]!.AsArray();
        Assert.Equal(["unknown", "unknown", "carol", "bob", "alice"], versions.Select(version => (string?)version!["manager"]));
    }

    [Fact]
    public async Task Webhooks_get_the_writes_of_a_branch_and_of_its_plan_as_dry_runs()
    {
        await using var webhook = new WebhookServer(_api.Authority);
        await webhook.StartAsync();
        webhook.OnAdmission("/a", request => new JsonObject { ["allowed"] = (string?)request["kind"]!["kind"] != "Pod" });
        await _api.PostAsync("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", $$"""
            {"metadata":{"name":"w"},"webhooks":[{"name":"w.example.com","sideEffects":"NoneOnDryRun","admissionReviewVersions":["v1"],
            "clientConfig":{"url":"https://127.0.0.1:{{webhook.Port}}/a","caBundle":"{{webhook.CaBundle}}"},
            "rules":[{"operations":["*"],"apiGroups":[""],"apiVersions":["v1"],"resources":["pods","serviceaccounts"]}]}]}
            """);
        string branch = (string)(await _api.PostAsync("/branches", ""))["path"]!;

        await _api.PostAsync(branch + "/api/v1/namespaces/default/serviceaccounts", """{"metadata":{"name":"a"}}""");
        JsonNode token = await _api.PostAsync(branch + "/api/v1/namespaces/default/serviceaccounts/a/token", "{}");
        JsonNode plan = await _api.PostAsync(branch, "", HttpStatusCode.OK);

        Assert.Equal([true, true], webhook.Asked("/a").Select(asked => (bool)asked["request"]!["dryRun"]!));
        Assert.Contains("denied the request", (string?)plan["refused"], StringComparison.Ordinal);
        Assert.Equal("", $"{token["status"]!["token"]}");
    }

    /// <summary>These tests do not need the controllers in a branch. A plan only asks about one pod.</summary>
    private sealed class NoControlPlane : IRehearsals
    {
        public byte[] Run(PlanRun run)
        {
            var pod = new Pod
            {
                Metadata = new ObjectMeta { Name = "p", Namespace = "default", Uid = "u" },
                Spec = new PodSpec { Containers = [new Container { Name = "c", Image = "i" }] },
            };
            var write = new ControllerWrite(null, pod, ControllerWriter.Shared);
            return Encoding.UTF8.GetBytes(new JsonObject { ["refused"] = run.Review([write]).Refusals[0]?.Message }.ToJsonString());
        }

        public byte[]? Explain(StoreSnapshot now, string space, string pod, CancellationToken cancellation) => null;
    }
}
