using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>The requests that the dashboard's undo buttons send.</summary>
public sealed class UndoEndpointTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Secrets = "/api/v1/namespaces/default/secrets", Claims = "/api/v1/namespaces/default/persistentvolumeclaims";

    [Fact]
    public async Task The_request_restores_a_changed_and_a_deleted_object_and_the_changes_hide_secret_values()
    {
        string undo = await MakeAsync(Secrets, """{"metadata":{"name":"one"},"data":{"k":"b2xk"}}""");
        Assert.Null((await api.GetAsync(undo))["request"]);
        await api.PatchAsync(Secrets + "/one", """{"data":{"k":"bmV3"}}""");

        JsonNode answer = await api.GetAsync(undo);

        Assert.Equal(".data.k", (string?)Assert.Single(answer["changes"]!.AsArray())!["path"]);
        Assert.DoesNotMatch("b2xk|bmV3", answer["changes"]!.ToJsonString());
        Assert.Equal("b2xk", (string?)(await SendAsync(answer, HttpStatusCode.OK))["data"]!["k"]);
        await api.DeleteAsync(Secrets + "/one");
        Assert.Equal("b2xk", (string?)(await SendAsync(await api.GetAsync(undo), HttpStatusCode.Created))["data"]!["k"]);
    }

    [Fact]
    public async Task The_request_fails_if_the_object_changes_after_it_was_shown()
    {
        string undo = await MakeAsync(Secrets, """{"metadata":{"name":"raced"}}""");
        await api.PatchAsync(Secrets + "/raced", """{"data":{"k":"bmV3"}}""");
        JsonNode answer = await api.GetAsync(undo);
        await api.PatchAsync(Secrets + "/raced", """{"data":{"other":"bmV3"}}""");
        await SendAsync(answer, HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task A_deleted_claim_is_left_to_the_command_that_brings_its_volume_back()
    {
        string undo = await MakeAsync(Claims,
            """{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Mi"}}}}""");
        await api.DeleteAsync(Claims + "/data");
        await api.PatchAsync(Claims + "/data", """{"metadata":{"finalizers":null}}""");
        Assert.Contains("hive undelete -n default persistentvolumeclaim/data",
            (string?)(await api.GetAsync(undo, HttpStatusCode.Conflict))["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_caller_who_may_read_the_object_gets_its_request()
    {
        string undo = await MakeAsync(Secrets, """{"metadata":{"name":"private"}}""");
        HttpClient guest = api.Client(api.Authority.Issue("guest", "guests"));
        await ApiFixture.SendAsync(guest, HttpMethod.Get, undo, null, HttpStatusCode.Forbidden);
        await api.GetAsync($"/hive/v1/undo?path={Secrets}&revision=1", HttpStatusCode.BadRequest);
    }

    /// <summary>Returns the path that asks for the undo of all later changes.</summary>
    private async Task<string> MakeAsync(string collection, string json)
    {
        JsonNode made = (await api.PostAsync(collection, json))["metadata"]!;
        return $"/hive/v1/undo?path={collection}/{made["name"]}&revision={made["resourceVersion"]}";
    }

    private Task<JsonNode> SendAsync(JsonNode answer, HttpStatusCode expected) => ApiFixture.SendAsync(api.Admin,
        new HttpMethod($"{answer["request"]!["method"]}"), $"{answer["request"]!["path"]}", $"{answer["request"]!["body"]}", expected);
}
