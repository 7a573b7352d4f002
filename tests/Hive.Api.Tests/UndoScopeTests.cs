using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>The route for undos reads only the object for which it has checked the right.</summary>
public sealed class UndoScopeTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Relabel = """{"metadata":{"labels":{"changed":"yes"}}}""";

    [Theory]
    [InlineData("/api/v1", "nodes")]
    [InlineData(Grants.Rbac, "clusterroles")]
    public async Task Role_in_a_namespace_reads_no_object_of_the_whole_cluster(string root, string resource)
    {
        HttpClient tenant = await api.GrantAsync(resource, "default", Grants.Rule("*", "*", "*"));
        JsonNode made = await api.PostAsync($"{root}/{resource}", """{"metadata":{"name":"outside"}}""");
        await api.PatchAsync($"{root}/{resource}/outside", Relabel);
        string undo = $"GET /hive/v1/undo?revision={made["metadata"]!["resourceVersion"]}&path={root}";

        await tenant.AskAsync($"{undo}/namespaces/default/{resource}/outside", 404);
        await tenant.AskAsync($"{undo}/{resource}/outside", 403);
        Assert.NotNull((await api.Admin.AskAsync($"{undo}/{resource}/outside", 200))["request"]);
    }

    [Fact]
    public async Task Role_in_a_namespace_reads_that_namespace()
    {
        HttpClient tenant = await api.GrantAsync("tenant", "default", Grants.Rule("get", "", "namespaces"));
        long revision = api.Queen.Store.Revision.Value;
        await api.PatchAsync("/api/v1/namespaces/default", Relabel);

        Assert.NotNull((await tenant.AskAsync($"GET /hive/v1/undo?revision={revision}&path=/api/v1/namespaces/default", 200))["request"]);
    }
}
