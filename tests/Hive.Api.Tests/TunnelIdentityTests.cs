using System.Net;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Xunit;

namespace Hive.Api.Tests;

public sealed class TunnelIdentityTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private static readonly string Key = Convert.ToBase64String([1, .. new byte[31]]);

    [Fact]
    public async Task Drone_publishes_only_its_own_key_and_the_queen_adds_its_address()
    {
        using HttpClient first = await RegisterAsync("first"), second = await RegisterAsync("second");

        await PublishAsync(first, "first", Key, "127.0.0.1");
        Assert.Equal($"{Key} 51872 127.0.0.1 direct {await AgeAsync("first")}", await AnnotationAsync("first"));
        await PublishAsync(first, "first", Key, "192.168.1.2");
        Assert.Equal($"{Key} 51872 127.0.0.1 nat {await AgeAsync("first")}", await AnnotationAsync("first"));

        await PublishAsync(second, "second", Key, "127.0.0.1", HttpStatusCode.Conflict);
        await PublishAsync(second, "second", "no key", "127.0.0.1", HttpStatusCode.BadRequest);
        await PublishAsync(second, "first", "", "127.0.0.1", HttpStatusCode.Forbidden);
        Assert.Null(await AnnotationAsync("second"));

        await PublishAsync(first, "first", "", "127.0.0.1");
        Assert.Null(await AnnotationAsync("first"));
    }

    [Fact]
    public async Task Queen_records_the_release_and_the_addresses_and_takes_no_further_words()
    {
        const string Tunnel = "/hive/v1/drones/third/tunnel";
        string key = Convert.ToBase64String([3, .. new byte[31]]);
        string Body(string release) => $$"""{"key":"{{key}}","port":1,"addresses":[],"release":"{{release}}"}""";
        using HttpClient drone = await RegisterAsync("third");
        await ApiFixture.SendAsync(drone, HttpMethod.Patch, "/api/v1/nodes/third/status",
            """{"status":{"addresses":[{"type":"InternalIP","address":"fd17::3"}]}}""", HttpStatusCode.OK, "application/merge-patch+json");

        await ApiFixture.SendAsync(drone, HttpMethod.Post, Tunnel, Body("v1+hive2"), HttpStatusCode.OK);
        await ApiFixture.SendAsync(drone, HttpMethod.Post, Tunnel, Body("v1 holds=fd17::4"), HttpStatusCode.BadRequest);

        Assert.Equal($"{key} 1 127.0.0.1 nat release=v1+hive2 holds=fd17::3 {await AgeAsync("third")}", await AnnotationAsync("third"));
    }

    [Theory]
    [InlineData("a", "", TunnelIdentity.Annotation)]
    [InlineData("b", "/status", TunnelIdentity.Annotation)]
    [InlineData("c", "", TunnelIdentity.EndpointAnnotation)]
    public async Task Drone_cannot_write_the_annotations_itself(string node, string subresource, string annotation)
    {
        using HttpClient drone = await RegisterAsync(node);

        await ApiFixture.SendAsync(drone, HttpMethod.Patch, $"/api/v1/nodes/{node}{subresource}",
            $$$"""{"metadata":{"annotations":{"{{{annotation}}}":"x"} }}""", HttpStatusCode.Forbidden, "application/merge-patch+json");
    }

    private static async Task PublishAsync(
        HttpClient drone, string node, string key, string address, HttpStatusCode expected = HttpStatusCode.OK) =>
        await ApiFixture.SendAsync(drone, HttpMethod.Post, $"/hive/v1/drones/{node}/tunnel",
            $$"""{"key":"{{key}}","port":51872,"addresses":["{{address}}"]}""", expected);

    private async Task<string> AgeAsync(string node)
    {
        var created = (DateTimeOffset)(await api.GetAsync($"/api/v1/nodes/{node}"))["metadata"]!["creationTimestamp"]!;
        return $"created={created.ToUnixTimeSeconds()}";
    }

    private async Task<string?> AnnotationAsync(string node) =>
        (string?)(await api.GetAsync($"/api/v1/nodes/{node}"))["metadata"]!["annotations"]?[TunnelIdentity.Annotation];

    private async Task<HttpClient> RegisterAsync(string node)
    {
        await api.PostAsync("/api/v1/nodes", $$$"""{"metadata":{"name":"{{{node}}}"}}""");
        return api.Client(api.Authority.Issue($"system:node:{node}", "system:nodes"));
    }
}
