using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>
/// Custom resources through the API. The controller that accepts names does not run here, so the
/// tests set the status themselves.
/// </summary>
public sealed class CustomResourceTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    [Fact]
    public async Task Defined_resource_is_served_with_defaults_and_without_unknown_fields()
    {
        await DefineAsync("one.example.com");
        JsonNode made = await api.PostAsync(Widgets("one"),
            """{"apiVersion":"one.example.com/v1","kind":"Widget","metadata":{"name":"w"},"spec":{"size":3,"extra":{"a":1}},"status":{"ready":1}}""");
        Assert.Equal(3, (int)made["spec"]!["size"]!);
        Assert.Equal("blue", (string?)made["spec"]!["color"]);
        Assert.Null(made["spec"]!["extra"]);
        Assert.Null(made["status"]);
        Assert.Equal(1, (int)made["metadata"]!["generation"]!);
        JsonNode list = await api.GetAsync(Widgets("one"));
        Assert.Equal("WidgetList", (string?)list["kind"]);
        Assert.Equal("Widget", (string?)list["items"]![0]!["kind"]);
        Assert.NotNull(api.Queen.Store.Snapshot().Get("/registry/one.example.com/widgets/default/w"u8.ToArray()));
    }

    [Fact]
    public async Task Values_that_violate_the_schema_are_rejected_with_their_fields()
    {
        await DefineAsync("two.example.com");
        JsonNode refused = await api.PostAsync(Widgets("two"), """{"metadata":{"name":"w"},"spec":{"size":11,"color":"grey"}}""",
            HttpStatusCode.UnprocessableEntity);
        Assert.Contains("spec.size in body should be less than or equal to 10", (string?)refused["message"], StringComparison.Ordinal);
        Assert.Contains("supported values: \"blue\", \"red\"", (string?)refused["message"], StringComparison.Ordinal);
        refused = await api.PostAsync(Widgets("two"), """{"metadata":{"name":"w"},"spec":{"size":"big"}}""",
            HttpStatusCode.UnprocessableEntity);
        Assert.Contains("spec.size in body must be of type integer: \"string\"", (string?)refused["message"], StringComparison.Ordinal);
        refused = await api.PostAsync(Widgets("two") + "?fieldValidation=Strict",
            """{"metadata":{"name":"w"},"spec":{"size":1,"odd":1}}""", HttpStatusCode.BadRequest);
        Assert.Contains("unknown field \"spec.odd\"", (string?)refused["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_scale_patches_and_apply_work_as_for_built_in_kinds()
    {
        await DefineAsync("three.example.com");
        string one = Widgets("three") + "/w";
        await api.PatchAsync(one + "?fieldManager=me",
            """{"apiVersion":"three.example.com/v1","kind":"Widget","metadata":{"name":"w"},"spec":{"size":2}}""",
            "application/apply-patch+yaml", HttpStatusCode.Created);
        JsonNode conflict = await api.PatchAsync(one + "?fieldManager=other",
            """{"apiVersion":"three.example.com/v1","kind":"Widget","spec":{"size":4}}""", "application/apply-patch+yaml",
            HttpStatusCode.Conflict);
        Assert.Contains(".spec.size", (string?)conflict["message"], StringComparison.Ordinal);
        JsonNode patched = await api.PatchAsync(one, """{"spec":{"color":"red"},"status":{"ready":9}}""");
        Assert.Equal((2, 2), ((int)patched["metadata"]!["generation"]!, (int)patched["spec"]!["size"]!));
        Assert.Null(patched["status"]);
        JsonNode status = await api.PatchAsync(one + "/status", """{"spec":{"color":"blue"},"status":{"ready":1}}""");
        Assert.Equal(("red", 1, 2), ((string?)status["spec"]!["color"], (int)status["status"]!["ready"]!,
            (int)status["metadata"]!["generation"]!));
        JsonNode scale = await api.PatchAsync(one + "/scale", """{"spec":{"replicas":7}}""");
        Assert.Equal((7, 1), ((int)scale["spec"]!["replicas"]!, (int)scale["status"]!["replicas"]!));
        Assert.Equal(7, (int)(await api.GetAsync(one))["spec"]!["size"]!);
        await api.PatchAsync(one, """{"spec":{"color":"red"}}""", "application/strategic-merge-patch+json",
            HttpStatusCode.UnsupportedMediaType);
    }

    [Fact]
    public async Task Tables_discovery_and_schema_show_the_resource()
    {
        await DefineAsync("four.example.com");
        await api.PostAsync(Widgets("four"), """{"metadata":{"name":"w"},"spec":{"size":5}}""");
        JsonNode table = await api.GetAsync(Widgets("four"), accept: "application/json;as=Table;v=v1;g=meta.k8s.io");
        Assert.Equal(["Name", "Size"], table["columnDefinitions"]!.AsArray().Select(column => (string?)column!["name"]));
        Assert.Equal("""["w",5]""", table["rows"]![0]!["cells"]!.ToJsonString());
        JsonNode resources = await api.GetAsync("/apis/four.example.com/v1");
        Assert.Equal(["widgets", "widgets/scale", "widgets/status"], resources["resources"]!.AsArray()
            .Select(resource => (string?)resource!["name"]));
        Assert.Equal("wd", (string?)resources["resources"]![0]!["shortNames"]![0]);
        JsonNode schema = (await api.GetAsync("/openapi/v3/apis/four.example.com/v1"))["components"]!["schemas"]![
            "com.example.four.v1.Widget"]!;
        Assert.Equal("How large it is.", (string?)schema["properties"]!["spec"]!["properties"]!["size"]!["description"]);
        Assert.NotNull(schema["properties"]!["metadata"]);
        Assert.NotNull((await api.GetAsync("/openapi/v2"))["definitions"]!["com.example.four.v1.Widget"]);
    }

    [Fact]
    public async Task Schema_lists_no_strategic_merge_patch_for_custom_resources()
    {
        await DefineAsync("seven.example.com");
        JsonNode paths = (await api.GetAsync("/openapi/v3/apis/seven.example.com/v1"))["paths"]!;
        JsonNode patch = paths["/apis/seven.example.com/v1/namespaces/{namespace}/widgets/{name}"]!["patch"]!["requestBody"]!["content"]!;
        Assert.Equal(["application/apply-patch+yaml", "application/json-patch+json", "application/merge-patch+json"], patch.AsObject()
            .Select(type => type.Key).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Each_version_shows_the_same_objects_and_an_absent_resource_is_not_found()
    {
        await DefineAsync("five.example.com");
        await api.PostAsync(Widgets("five"), """{"metadata":{"name":"w"},"spec":{"size":5}}""");
        JsonNode older = await api.GetAsync(Widgets("five").Replace("/v1/", "/v1beta1/", StringComparison.Ordinal) + "/w");
        Assert.Equal(("five.example.com/v1beta1", 5), ((string?)older["apiVersion"], (int)older["spec"]!["size"]!));
        await api.GetAsync("/apis/nowhere.example.com/v1/widgets", HttpStatusCode.NotFound);
    }

    private static string Widgets(string group) => $"/apis/{group}.example.com/v1/namespaces/default/widgets";

    [Fact]
    public async Task Metrics_of_a_deleted_definition_end()
    {
        async Task UseAsync(string group)
        {
            await DefineAsync(group);
            await api.GetAsync($"/apis/{group}/v1/widgets");
            await Poll.UntilAsync(async () => (await api.Admin.GetStringAsync("/metrics")).Contains(group), $"metrics of {group}");
        }
        await UseAsync("stays.metrics.test");
        await UseAsync("goes.metrics.test");

        await RemoveDefinitionAsync("goes.metrics.test");

        string metrics = await api.Admin.GetStringAsync("/metrics");
        Assert.Equal((true, false), (metrics.Contains("stays.metrics.test"), metrics.Contains("goes.metrics.test")));
    }

    [Fact]
    public async Task Watch_ends_after_its_last_events_when_the_definition_is_deleted()
    {
        const string Widgets = "/apis/deleted.watch.test/v1/namespaces/default/widgets";
        await DefineAsync("deleted.watch.test");
        await api.PostAsync(Widgets, """{"apiVersion":"deleted.watch.test/v1","kind":"Widget","metadata":{"name":"a"}}""");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, Widgets + "?watch=true");
        Assert.Equal("ADDED", $"{(await watch.NextAsync())!["type"]}");

        await RemoveDefinitionAsync("deleted.watch.test", () => api.DeleteAsync(Widgets + "/a"));

        Assert.Equal("DELETED", $"{(await watch.NextAsync())!["type"]}");
        Assert.Null(await watch.NextAsync());
    }

    [Fact]
    public async Task Watch_ends_when_the_schema_changes_and_not_for_a_label()
    {
        const string Widgets = "/apis/changed.watch.test/v1/namespaces/default/widgets";
        const string Definition = Definitions + "/widgets.changed.watch.test";
        await DefineAsync("changed.watch.test");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, Widgets + "?watch=true");
        await api.PatchAsync(Definition, """{"metadata":{"labels":{"a":"b"}}}""");
        await api.PostAsync(Widgets, """{"apiVersion":"changed.watch.test/v1","kind":"Widget","metadata":{"name":"a"}}""");
        Assert.Equal("ADDED", $"{(await watch.NextAsync())!["type"]}");

        JsonNode versions = (await api.GetAsync(Definition))["spec"]!["versions"]!;
        versions[1]!["schema"]!["openAPIV3Schema"]!["properties"]!["added"] = JsonNode.Parse("""{"type":"string"}""");
        await api.PatchAsync(Definition, $$"""{"spec":{"versions":{{versions.ToJsonString()}} } }""");
        await api.PatchAsync(Widgets + "/a", """{"added":"new"}""");

        Assert.Null(await watch.NextAsync());
    }

    /// <summary>No controller runs here to remove the finalizer.</summary>
    private async Task RemoveDefinitionAsync(string group, Func<Task>? removeObjects = null)
    {
        await api.DeleteAsync($"{Definitions}/widgets.{group}");
        await api.PatchAsync($"{Definitions}/widgets.{group}/status", """{"status":{"storedVersions":["v1","v1beta1"]}}""");
        await (removeObjects?.Invoke() ?? Task.CompletedTask);
        await api.PatchAsync($"{Definitions}/widgets.{group}", """{"metadata":{"finalizers":null}}""");
    }

    private async Task DefineAsync(string group)
    {
        const string Schema = """
            {"type":"object","properties":{
              "spec":{"type":"object","required":["size"],"properties":{"size":{"type":"integer","maximum":10,"description":"How large it is."},"color":{"type":"string","default":"blue","enum":["blue","red"]}}},
              "status":{"type":"object","properties":{"ready":{"type":"integer"}}}}}
            """;
        string Version(string name, bool storage) => $$$"""
            {"name":"{{{name}}}","served":true,"storage":{{{(storage ? "true" : "false")}}},"schema":{"openAPIV3Schema":{{{Schema}}}},
             "subresources":{"status":{},"scale":{"specReplicasPath":".spec.size","statusReplicasPath":".status.ready"}},"additionalPrinterColumns":[{"name":"Size","type":"integer","jsonPath":".spec.size"}]}
            """;
        const string Names = """{"plural":"widgets","singular":"widget","kind":"Widget","listKind":"WidgetList","shortNames":["wd"]}""";
        string name = "widgets." + group;
        await api.PostAsync(Definitions,
            $$$"""{"metadata":{"name":"{{{name}}}"},"spec":{"group":"{{{group}}}","scope":"Namespaced","names":{{{Names}}},"versions":[{{{Version("v1beta1", false)}}},{{{Version("v1", true)}}}]}}""");
        await api.PatchAsync($"{Definitions}/{name}/status",
            $$$"""{"status":{"acceptedNames":{{{Names}}},"storedVersions":["v1"],"conditions":[{"type":"Established","status":"True"}]}}""");
    }
}
