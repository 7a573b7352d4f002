using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>The requests of <c>kubectl patch --subresource resize</c>.</summary>
public sealed class PodResizeTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Pods = "/api/v1/namespaces/default/pods", Merge = "application/strategic-merge-patch+json";

    [Fact]
    public async Task Only_the_resources_of_containers_change()
    {
        await CreateAsync("grows");

        JsonNode grown = await api.PatchAsync($"{Pods}/grows/resize",
            """{"metadata":{"labels":{"a":"b"}},"spec":{"priority":5,"containers":[{"name":"c","image":"other","resources":{"requests":{"cpu":"200m"},"limits":{"memory":"80Mi"}}}]}}""", Merge);

        JsonNode container = grown["spec"]!["containers"]![0]!;
        Assert.Equal(("200m", "80Mi", "x"), ((string?)container["resources"]!["requests"]!["cpu"],
            (string?)container["resources"]!["limits"]!["memory"], (string?)container["image"]));
        Assert.Null(grown["metadata"]!["labels"]);
        Assert.Equal(2, (int?)grown["metadata"]!["generation"]);
    }

    [Fact]
    public async Task Memory_limit_can_be_lowered()
    {
        await CreateAsync("shrinks");

        JsonNode shrunk = await api.PatchAsync($"{Pods}/shrinks/resize",
            """{"spec":{"containers":[{"name":"c","resources":{"limits":{"memory":"40Mi"}}}]}}""", Merge);

        Assert.Equal("40Mi", (string?)shrunk["spec"]!["containers"]![0]!["resources"]!["limits"]!["memory"]);
    }

    [Theory]
    [InlineData("""{"name":"c","resources":{"requests":{"cpu":null}}}""", "resource requests cannot be removed")]
    [InlineData("""{"name":"c","resources":{"limits":{"ephemeral-storage":"1Gi"}}}""", "only cpu and memory resources are mutable")]
    [InlineData("""{"name":"c","resources":{"limits":{"cpu":"100m"},"requests":{"memory":"64Mi"}}}""",
        "Pod QOS Class may not change as a result of resizing")]
    [InlineData("""{"name":"typo","image":"x"}""", "pod updates may not add or remove containers")]
    public async Task Change_that_no_running_container_can_follow_is_refused(string container, string reason)
    {
        string name = UniqueName.Next("keeps-");
        await CreateAsync(name);

        JsonNode refused = await api.PatchAsync($"{Pods}/{name}/resize", $$$"""{"spec":{"containers":[{{{container}}}]}}""", Merge,
            HttpStatusCode.UnprocessableEntity);

        Assert.Contains(reason, (string?)refused["message"], StringComparison.Ordinal);
    }

    private Task CreateAsync(string name) => api.PostAsync(Pods, """
        {"metadata":{"name":"NAME"},"spec":{"containers":[{"name":"c","image":"x","resources":{"requests":{"cpu":"100m","memory":"32Mi"},"limits":{"memory":"64Mi"}}}]}}
        """.Replace("NAME", name, StringComparison.Ordinal));
}
