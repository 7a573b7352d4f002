using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>A small input never expands into a large list of changes.</summary>
public sealed class ComparisonBudgetTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Route = "POST /hive/v1/difference", Shelves = "/apis/shop.test/v1/namespaces/default/shelves";
    private const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

    private const string Established = """
        {"status":{"acceptedNames":{"plural":"shelves","kind":"Shelf"},"storedVersions":["v1"],
         "conditions":[{"type":"Established","status":"True"}]}}
        """;

    private const string Definition = """
        {"metadata":{"name":"shelves.shop.test"},"spec":{"group":"shop.test","scope":"Namespaced",
         "names":{"plural":"shelves","kind":"Shelf"},"versions":[{"name":"v1","served":true,"storage":true,
         "schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}
        """;

    [Theory]
    [InlineData(1, 1000, 1000)]
    [InlineData(1, 1500, 1000)]
    [InlineData(30_000, 600, 9)]
    public async Task Changes_beyond_the_budget_are_only_counted(int keyLength, int fields, int listed)
    {
        JsonArray changes = await CompareAsync(Shelf(keyLength, fields, "a"), Shelf(keyLength, fields, "b"));

        Assert.Equal(listed, changes.Count(change => change!["omitted"] is null));
        Assert.Equal(fields - listed, (int?)changes[^1]!["omitted"] ?? 0);
    }

    [Fact]
    public async Task Long_texts_beyond_the_budget_are_not_compared_line_by_line()
    {
        static string Text(string line) => string.Concat(Enumerable.Repeat("x\n", 1998)) + line + "\n";

        JsonArray changes = await CompareAsync(Shelf(1, 20, Text("a")), Shelf(1, 20, Text("b")));

        Assert.Equal("""["- a","+ b"]""", changes[0]!["lines"]!.ToJsonString().Replace("\\u002B", "+", StringComparison.Ordinal));
        Assert.Equal("and 11 more", (string?)changes[^1]!["path"]);
    }

    [Fact]
    public async Task Carriage_returns_count_as_line_ends()
    {
        static string Text(string line) => string.Concat(Enumerable.Repeat(line + "\r", 3000)) + "\n";

        JsonArray changes = await CompareAsync(Shelf(1, 1, Text("a")), Shelf(1, 1, Text("b")));

        Assert.Equal("- (3000 lines)", (string?)changes[0]!["lines"]![0]);
    }

    [Fact]
    public async Task Page_of_the_timeline_ends_when_its_texts_have_used_up_the_budget()
    {
        static string Texts(int version) => new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = "texts" },
            ["data"] = new JsonObject(Enumerable.Range(0, 9).Select(
                at => KeyValuePair.Create($"t{at}", (JsonNode?)$"{new string('\n', 1998)}{version}\n"))),
        }.ToJsonString();
        await using TimelineFixture queen = await TimelineFixture.StartAsync();
        await queen.Api.PostAsync("/api/v1/namespaces/default/configmaps", Texts(0));
        for (int version = 1; version <= 3; version++)
        {
            await queen.Api.PatchAsync("/api/v1/namespaces/default/configmaps/texts", Texts(version));
        }
        await queen.SettleAsync();

        JsonNode page = await queen.Api.GetAsync("/hive/v1/timeline?resource=configmaps");

        Assert.Single(page["entries"]!.AsArray());
        Assert.NotNull(page["next"]);
    }

    [Fact]
    public async Task Body_with_a_million_values_is_refused()
    {
        string side = $$"""{"spec":[{{string.Join(',', Enumerable.Repeat('0', 500_000))}}]}""";

        JsonNode refusal = await api.Admin.AskAsync(Route, 413, $$"""{"before":{{side}},"after":{{side}}}""");

        Assert.Contains("too many values", (string?)refusal["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stored_changes_are_cut_and_count_towards_the_size_of_a_page()
    {
        const int Versions = 25;
        await using TimelineFixture queen = await TimelineFixture.StartAsync();
        await queen.Api.PostAsync(Definitions, Definition);
        await queen.Api.PatchAsync(Definitions + "/shelves.shop.test/status", Established);
        await queen.Api.PostAsync(Shelves, Shelf(5000, 100, "0").ToJsonString());
        for (int version = 1; version <= Versions; version++)
        {
            await queen.Api.PatchAsync(Shelves + "/top", Shelf(5000, 100, $"{version}").ToJsonString());
        }
        await queen.SettleAsync();

        JsonNode page = await queen.Api.GetAsync("/hive/v1/timeline?resource=shelves");

        Assert.Equal("and 47 more", (string?)page["entries"]![0]!["changes"]!.AsArray()[^1]!["path"]);
        Assert.InRange(page.ToJsonString().Length, 1, 5 << 20);
        JsonNode[] older = await queen.EntriesAsync($"resource=shelves&before={page["next"]}");
        Assert.Equal(Versions + 1, page["entries"]!.AsArray().Count + older.Length);
    }

    /// <summary>An object with one key that holds many fields of the same value.</summary>
    private static JsonObject Shelf(int keyLength, int fields, string value) => new()
    {
        ["apiVersion"] = "shop.test/v1",
        ["kind"] = "Shelf",
        ["metadata"] = new JsonObject { ["name"] = "top" },
        [new string('k', keyLength)] =
            new JsonObject(Enumerable.Range(0, fields).Select(at => KeyValuePair.Create($"f{at}", (JsonNode?)value))),
    };

    private async Task<JsonArray> CompareAsync(JsonObject before, JsonObject after)
    {
        var both = new JsonObject { ["before"] = before, ["after"] = after };
        return (await api.Admin.AskAsync(Route, 200, both.ToJsonString()))["changes"]!.AsArray();
    }
}
