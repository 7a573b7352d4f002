using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Writers that do not touch the same object get no conflict, also under a quota and for Services.</summary>
public sealed class ParallelWriteTests : IAsyncLifetime
{
    private const string Space = "/api/v1/namespaces/default";
    private const int Writers = 48;

    // With so few attempts, writers that race instead of taking turns fail.
    private readonly ApiFixture _api = new() { Limits = new ApiLimits { AllocationRetries = 3, WriteTurn = TimeSpan.FromSeconds(30) } };

    public async Task InitializeAsync()
    {
        await _api.InitializeAsync();
        _api.Queen.Latency = TimeSpan.FromMilliseconds(3);
    }

    public Task DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData(10_000, Writers)]
    [InlineData(20, 20)]
    public async Task Writers_under_a_quota_get_all_of_it_and_no_conflict(int quota, int created)
    {
        await _api.PostAsync(Space + "/resourcequotas", $$$"""{"metadata":{"name":"q"},"spec":{"hard":{"configmaps":"{{{quota}}}"}} }""");

        HttpStatusCode[] codes = await CreateAsync("configmaps", "");

        Assert.Equal((created, Writers - created),
            (codes.Count(code => code == HttpStatusCode.Created), codes.Count(code => code == HttpStatusCode.Forbidden)));
    }

    [Fact]
    public async Task Services_get_different_addresses_and_ports_and_no_conflict()
    {
        HttpStatusCode[] codes = await CreateAsync("services", ""","spec":{"type":"NodePort","ports":[{"port":80}]}""");

        Assert.All(codes, code => Assert.Equal(HttpStatusCode.Created, code));
        JsonArray made = (await _api.GetAsync(Space + "/services"))["items"]!.AsArray();
        Assert.Equal(Writers, made.DistinctBy(service => (string?)service!["spec"]!["clusterIP"]).Count());
        Assert.Equal(Writers, made.DistinctBy(service => (int?)service!["spec"]!["ports"]![0]!["nodePort"]).Count());
    }

    [Fact]
    public async Task Change_to_ClusterIP_with_a_resource_version_outlasts_a_write_of_another_Service()
    {
        JsonNode service = await _api.PostAsync(Space + "/services",
            """{"metadata":{"name":"s"},"spec":{"type":"ExternalName","externalName":"example.com"}}""");
        service["spec"] = JsonNode.Parse("""{"type":"ClusterIP","ports":[{"port":80}]}""");
        _api.Queen.Overtaking = () => _api.PostAsync(Space + "/services",
            """{"metadata":{"name":"other"},"spec":{"type":"ExternalName","externalName":"example.com"}}""");

        JsonNode changed = await _api.PutAsync(Space + "/services/s", service.ToJsonString());

        Assert.StartsWith("10.43.", (string?)changed["spec"]!["clusterIP"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Change_with_a_resource_version_fails_after_a_write_of_the_same_Service()
    {
        JsonNode service = await _api.PostAsync(Space + "/services",
            """{"metadata":{"name":"s"},"spec":{"type":"ExternalName","externalName":"example.com"}}""");
        service["spec"] = JsonNode.Parse("""{"type":"ClusterIP","ports":[{"port":80}]}""");
        _api.Queen.Overtaking = () => _api.PatchAsync(Space + "/services/s", """{"metadata":{"labels":{"a":"b"}}}""");

        await _api.PutAsync(Space + "/services/s", service.ToJsonString(), HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task Updates_do_not_disturb_a_creation_under_a_quota_that_only_counts()
    {
        await _api.PostAsync(Space + "/resourcequotas", """{"metadata":{"name":"q"},"spec":{"hard":{"configmaps":"9"}}}""");
        await _api.PostAsync(Space + "/configmaps", """{"metadata":{"name":"busy"}}""");
        byte[] key = "/registry/configmaps/default/busy"u8.ToArray();
        async Task UpdateAsync()
        {
            await _api.Queen.ProposeAsync(new MutateCommand(new PutOperation(key, _api.Queen.Store.Snapshot().Get(key)!.Value)), default);
            _api.Queen.Overtaking = UpdateAsync;
        }
        _api.Queen.Overtaking = UpdateAsync;

        await _api.PostAsync(Space + "/configmaps", """{"metadata":{"name":"new"}}""");
    }

    private Task<HttpStatusCode[]> CreateAsync(string resource, string rest) => Task.WhenAll(Enumerable.Range(0, Writers).Select(async n =>
    {
        using var body = new StringContent($$"""{"metadata":{"name":"n{{n}}"}{{rest}} }""", Encoding.UTF8, "application/json");
        return (await _api.Admin.PostAsync($"{Space}/{resource}", body)).StatusCode;
    }));
}
