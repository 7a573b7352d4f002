using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>What still works when the store has used its quota and its reserve, and what warns before.</summary>
public sealed class FullStoreTests : IAsyncLifetime
{
    private const string Maps = "/api/v1/namespaces/default/configmaps", Deployments = "/apis/apps/v1/namespaces/default/deployments";
    private const string Template = """
        "template":{"metadata":{"labels":{"a":"b"}},"spec":{"restartPolicy":"POLICY","containers":[{"name":"c","image":"i"}]}}
        """;

    private static readonly StoreSpace Exhausted = new(Used: 80 << 20, History: 0, Quota: 64 << 20);

    private readonly ApiFixture _api = new() { Limits = new ApiLimits { BodiesBytes = 300_000 } };

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Creation_is_refused_with_the_figures_and_advice()
    {
        _api.Queen.Space = Exhausted;
        JsonNode refused = await _api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.InsufficientStorage);
        Assert.Equal("database space exceeded: the store uses 80 of 64 MiB; delete objects or keys, or give the queens more memory",
            (string?)refused["message"]);
    }

    [Fact]
    public async Task Object_with_finalizers_can_be_deleted()
    {
        await _api.PostAsync(Maps, """{"metadata":{"name":"m","finalizers":["a.io/one","a.io/two"]}}""");
        _api.Queen.Space = Exhausted;
        await _api.DeleteAsync(Maps + "/m");
        await _api.PatchAsync(Maps + "/m", """{"data":{"more":"1"}}""", expected: HttpStatusCode.InsufficientStorage);
        await _api.PatchAsync(Maps + "/m", """{"metadata":{"finalizers":["a.io/two"]}}""");
        await _api.PatchAsync(Maps + "/m", """{"metadata":{"finalizers":null}}""");
        await _api.GetAsync(Maps + "/m", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Workload_can_be_scaled_down_but_not_up_and_not_together_with_much_new_content()
    {
        await _api.PostAsync(Deployments, Workload("""{"replicas":5,"selector":{"matchLabels":{"a":"b"}},TEMPLATE}""", "Always"));
        _api.Queen.Space = Exhausted;
        await _api.PatchAsync(Deployments + "/w/scale", """{"spec":{"replicas":4}}""");
        await _api.PatchAsync(Deployments + "/w", """{"spec":{"replicas":3}}""");
        await _api.PatchAsync(Deployments + "/w/scale", """{"spec":{"replicas":9}}""", expected: HttpStatusCode.InsufficientStorage);
        await _api.PatchAsync(Deployments + "/w",
            $$$"""{"metadata":{"annotations":{"a":"{{{new string('x', 9000)}}}"}},"spec":{"replicas":2}}""",
            expected: HttpStatusCode.InsufficientStorage);
    }

    [Fact]
    public async Task Node_reports_its_conditions_but_cannot_grow_without_bound()
    {
        const string Status = "/api/v1/nodes/n/status";
        static string Pressure(int bytes) =>
            $$$"""{"status":{"conditions":[{"type":"DiskPressure","status":"True","message":"{{{new string('x', bytes)}}}"}]}}""";
        await _api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"n"}}""");
        _api.Queen.Space = Exhausted;
        for (int bytes = 0; bytes <= 63_000; bytes += 3000) await _api.PatchAsync(Status, Pressure(bytes));
        await _api.PatchAsync(Status, Pressure(66_000), expected: HttpStatusCode.InsufficientStorage);
    }

    [Fact]
    public async Task Write_whose_answer_was_lost_is_not_reported_as_refused()
    {
        _api.Queen.LoseAnswers = 1;
        _api.Queen.Store.Changed += _ => _api.Queen.Space = Exhausted;
        await _api.PostAsync(Maps, """{"metadata":{"name":"m"}}""", HttpStatusCode.GatewayTimeout);
        await _api.GetAsync(Maps + "/m");
    }

    [Fact]
    public async Task Large_bodies_in_progress_are_bounded_and_small_ones_go_on()
    {
        string data = $$""" "data":{"k":"{{new string('x', 200_000)}}"} """;
        _api.Queen.Overtaking = async () =>
        {
            await _api.PostAsync(Maps, $$"""{"metadata":{"name":"b"},{{data}}}""", HttpStatusCode.TooManyRequests);
            await _api.PostAsync(Maps, """{"metadata":{"name":"small"}}""");
        };
        await _api.PostAsync(Maps, $$"""{"metadata":{"name":"a"},{{data}}}""");
        await _api.GetAsync(Maps + "/small");
        await _api.PostAsync(Maps, $$"""{"metadata":{"name":"b"},{{data}}}""");
    }

    [Theory]
    [InlineData("/apis/apps/v1", "deployments", "Always", """{"replicas":COUNT,"selector":{"matchLabels":{"a":"b"}},TEMPLATE}""")]
    [InlineData("/apis/apps/v1", "replicasets", "Always", """{"replicas":COUNT,"selector":{"matchLabels":{"a":"b"}},TEMPLATE}""")]
    [InlineData("/apis/apps/v1", "statefulsets", "Always", """{"replicas":COUNT,"selector":{"matchLabels":{"a":"b"}},TEMPLATE}""")]
    [InlineData("/api/v1", "replicationcontrollers", "Always", """{"replicas":COUNT,TEMPLATE}""")]
    [InlineData("/apis/batch/v1", "jobs", "Never", """{"parallelism":COUNT,TEMPLATE}""")]
    [InlineData("/apis/batch/v1", "cronjobs", "Never", """{"schedule":"@daily","jobTemplate":{"spec":{"parallelism":COUNT,TEMPLATE}}}""")]
    [InlineData("/apis/autoscaling/v2", "horizontalpodautoscalers", "",
        """{"minReplicas":COUNT,"maxReplicas":COUNT,"scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"w"}}""")]
    public async Task More_pods_than_the_nodes_hold_get_a_warning(string group, string resource, string policy, string spec)
    {
        await _api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"n"},"status":{"allocatable":{"pods":"2000"}}}""");
        Assert.Empty(await WarningsAsync("2000"));
        Assert.Contains("1,000,000 pods are requested, but all nodes together hold 2,000", Assert.Single(await WarningsAsync("1000000")),
            StringComparison.Ordinal);

        async Task<string[]> WarningsAsync(string count)
        {
            using var body = new StringContent(
                Workload(spec.Replace("COUNT", count, StringComparison.Ordinal), policy), Encoding.UTF8, "application/json");
            using HttpResponseMessage answer = await _api.Admin.PostAsync($"{group}/namespaces/default/{resource}?dryRun=All", body);
            Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
            return [.. answer.Headers.Warning.Select(warning => warning.Text)];
        }
    }

    private static string Workload(string spec, string policy) =>
        $$"""{"metadata":{"name":"w"},"spec":{{spec}}}""".Replace("TEMPLATE", Template, StringComparison.Ordinal)
            .Replace("POLICY", policy, StringComparison.Ordinal);
}
