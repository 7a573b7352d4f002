using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>An update of a pod may leave out the fields that admission has added at its creation.</summary>
public sealed class PodUpdateDefaultsTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Pods = "/api/v1/namespaces/default/pods", Own = """[{"key":"gpu","operator":"Exists"}]""";

    [Fact]
    public async Task Pod_with_tolerations_can_be_applied_twice()
    {
        Task<JsonNode> ApplyAsync(HttpStatusCode expected) => ApiFixture.SendAsync(api.Admin, HttpMethod.Patch,
            Pods + "/applied?fieldManager=test", Manifest("applied"), expected, "application/apply-patch+yaml");
        JsonNode made = await ApplyAsync(HttpStatusCode.Created);

        Assert.Equal(SpecOf(made), SpecOf(await ApplyAsync(HttpStatusCode.OK)));
    }

    [Fact]
    public async Task Pod_can_be_replaced_by_its_manifest()
    {
        JsonNode made = await api.PostAsync(Pods, Manifest("replaced"));

        Assert.Equal(SpecOf(made), SpecOf(await api.PutAsync(Pods + "/replaced", Manifest("replaced"))));
    }

    [Fact]
    public async Task Patch_of_the_tolerations_keeps_the_time_that_was_set_at_the_creation()
    {
        await SetEvictAfterAsync("40s");
        await api.PostAsync(Pods, Manifest("patched"));
        await SetEvictAfterAsync("5m");

        JsonNode patched = await api.PatchAsync(Pods + "/patched", $$$"""{"spec":{"tolerations":{{{Own}}}}}""");

        Assert.Equal([null, 40, 40], patched["spec"]!["tolerations"]!.AsArray().Select(one => (int?)one!["tolerationSeconds"]));
    }

    private static string SpecOf(JsonNode pod) => pod["spec"]!.ToJsonString();

    private static string Manifest(string name) => $$$"""
        {"apiVersion":"v1","kind":"Pod","metadata":{"name":"{{{name}}}"},"spec":{"serviceAccountName":"default",
         "automountServiceAccountToken":false,"tolerations":{{{Own}}},"containers":[{"name":"c","image":"x"}]}}
        """;

    private async Task SetEvictAfterAsync(string value)
    {
        var put = new PutOperation(StoredSettings.Key, ClusterSettings.Defaults.With(SettingTable.EvictAfter, value).ToJson());
        await api.Queen.ProposeAsync(new MutateCommand(put), default);
    }
}
