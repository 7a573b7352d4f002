using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

public sealed class WatchTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private async Task<string> SpaceAsync(string name)
    {
        await api.PostAsync("/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""");
        return $"/api/v1/namespaces/{name}/configmaps";
    }

    private static string Describe(JsonNode? node) =>
        $"{(string)node!["type"]!} {(string?)node["object"]!["metadata"]!["name"]} {(string?)node["object"]!["metadata"]!["resourceVersion"]}";

    [Fact]
    public async Task Watch_sends_its_headers_before_the_first_event()
    {
        string path = await SpaceAsync("quiet");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, path + "?watch=true");
        // The first event is caused only after the headers have arrived.
        await api.PostAsync(path, """{"metadata":{"name":"first"}}""");
        Assert.StartsWith("ADDED first ", Describe(await watch.NextAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Watch_sends_every_change_after_the_list_once_and_in_order()
    {
        string path = await SpaceAsync("order");
        await api.PostAsync(path, """{"metadata":{"name":"before"}}""");
        string version = (string)(await api.GetAsync(path))["metadata"]!["resourceVersion"]!;
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, $"{path}?watch=true&resourceVersion={version}");
        JsonNode made = await api.PostAsync(path, """{"metadata":{"name":"a"}}""");
        JsonNode changed = await api.PutAsync(path + "/a", """{"metadata":{"name":"a"},"data":{"x":"1"}}""");
        await api.DeleteAsync(path + "/a");
        Assert.Equal($"ADDED a {(string?)made["metadata"]!["resourceVersion"]}", Describe(await watch.NextAsync()));
        Assert.Equal($"MODIFIED a {(string?)changed["metadata"]!["resourceVersion"]}", Describe(await watch.NextAsync()));
        JsonNode? gone = await watch.NextAsync();
        Assert.Equal("DELETED", (string?)gone!["type"]);
        Assert.Equal("1", (string?)gone["object"]!["data"]!["x"]);
        Assert.True(long.Parse((string)gone["object"]!["metadata"]!["resourceVersion"]!) > long.Parse(
            (string)changed["metadata"]!["resourceVersion"]!));
    }

    [Theory]
    [InlineData("cut", "/api/v1/namespaces/cut/pods?fieldSelector=spec.nodeName=cut")]
    [InlineData("indexed", "/api/v1/pods?fieldSelector=spec.nodeName=indexed")]
    public async Task Watch_that_broke_within_a_revision_gets_the_rest_of_it(string space, string pods)
    {
        await SpaceAsync(space);
        Operation Put(string name, string node) =>
            new PutOperation(Encoding.UTF8.GetBytes($"/registry/pods/{space}/{name}"), Encoding.UTF8.GetBytes(
            $$$"""{"apiVersion":"v1","kind":"Pod","metadata":{"name":"{{{name}}}","namespace":"{{{space}}}"},"spec":{"nodeName":"{{{node}}}"}}"""));
        await api.Queen.ProposeAsync(
            new MutateCommand(new TxnOperation([], [Put("a", "other"), Put("b", space), Put("c", space), Put("d", space)], [])), default);
        Revision shared = api.Queen.Store.Revision;
        await api.Queen.ProposeAsync(new MutateCommand(Put("e", space)), default);

        // The client has seen b, and continues from its resourceVersion.
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, $"{pods}&watch=true&resourceVersion={shared}");

        Assert.Equal($"ADDED c {shared}", Describe(await watch.NextAsync()));
        Assert.Equal($"ADDED d {shared}", Describe(await watch.NextAsync()));
        Assert.StartsWith("ADDED e ", Describe(await watch.NextAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Objects_that_start_or_stop_matching_a_selector_are_added_or_deleted_events()
    {
        string path = await SpaceAsync("view");
        string version = (string)(await api.GetAsync(path))["metadata"]!["resourceVersion"]!;
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin,
            $"{path}?watch=true&labelSelector=see%3Dme&resourceVersion={version}");
        await api.PostAsync(path, """{"metadata":{"name":"a"}}""");
        await api.PutAsync(path + "/a", """{"metadata":{"name":"a","labels":{"see":"me"}}}""");
        await api.PutAsync(path + "/a", """{"metadata":{"name":"a","labels":{"see":"me"}},"data":{"x":"1"}}""");
        JsonNode hidden = await api.PutAsync(path + "/a", """{"metadata":{"name":"a"},"data":{"x":"2"}}""");
        await api.DeleteAsync(path + "/a");
        Assert.Equal("ADDED", (string?)(await watch.NextAsync())!["type"]);
        Assert.Equal("MODIFIED", (string?)(await watch.NextAsync())!["type"]);
        JsonNode? gone = await watch.NextAsync();
        Assert.Equal("DELETED", (string?)gone!["type"]);
        Assert.Equal("1", (string?)gone["object"]!["data"]!["x"]);
        Assert.Equal((string?)hidden["metadata"]!["resourceVersion"], (string?)gone["object"]!["metadata"]!["resourceVersion"]);
    }

    [Fact]
    public async Task Watch_with_an_end_sends_one_bookmark_before_it()
    {
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin,
            "/api/v1/namespaces/default/configmaps?watch=true&allowWatchBookmarks=true&timeoutSeconds=3&labelSelector=no%3Dsuch");
        var types = new List<string?>();
        while (await watch.NextAsync() is { } change) types.Add((string?)change["type"]);
        Assert.Equal(["BOOKMARK"], types);
    }

    [Fact]
    public async Task Initial_events_end_with_an_annotated_bookmark()
    {
        string path = await SpaceAsync("initial");
        await api.PostAsync(path, """{"metadata":{"name":"a"}}""");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin,
            path + "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true");
        Assert.Equal("ADDED", (string?)(await watch.NextAsync())!["type"]);
        JsonNode? end = await watch.NextAsync();
        Assert.Equal("BOOKMARK", (string?)end!["type"]);
        Assert.Equal("true", (string?)end["object"]!["metadata"]!["annotations"]!["k8s.io/initial-events-end"]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("&resourceVersion=0")]
    public async Task Watch_without_initial_events_sends_only_changes(string start)
    {
        string path = await SpaceAsync("changes" + start.Length);
        await api.PostAsync(path, """{"metadata":{"name":"old"}}""");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin,
            $"{path}?watch=true&sendInitialEvents=false&resourceVersionMatch=NotOlderThan{start}");
        await api.PostAsync(path, """{"metadata":{"name":"new"}}""");
        Assert.Equal("new", (string?)(await watch.NextAsync())!["object"]!["metadata"]!["name"]);
    }

    [Fact]
    public async Task Watch_ends_at_its_timeout_without_an_error()
    {
        string path = await SpaceAsync("timed");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, path + "?watch=true&timeoutSeconds=1");
        Assert.Null(await watch.NextAsync());
    }

    [Fact]
    public async Task Watch_from_a_compacted_version_sends_an_error_event()
    {
        string path = await SpaceAsync("old");
        await api.PostAsync(path, """{"metadata":{"name":"a"}}""");
        await api.Queen.ProposeAsync(new CompactCommand(api.Queen.Store.Revision), CancellationToken.None);
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, path + "?watch=true&resourceVersion=1");
        JsonNode? error = await watch.NextAsync();
        Assert.Equal("ERROR", (string?)error!["type"]);
        Assert.Equal(410, (int)error["object"]!["code"]!);
        Assert.Null(await watch.NextAsync());
    }

    [Fact]
    public async Task Watch_as_a_table_sends_the_columns_once()
    {
        string path = await SpaceAsync("tables");
        await api.PostAsync(path, """{"metadata":{"name":"a"}}""");
        await api.PostAsync(path, """{"metadata":{"name":"b"}}""");
        await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, path + "?watch=true",
            "application/json;as=Table;v=v1;g=meta.k8s.io,application/json");
        JsonNode? first = await watch.NextAsync(), second = await watch.NextAsync();
        Assert.Equal("Name", (string?)first!["object"]!["columnDefinitions"]![0]!["name"]);
        Assert.Null(second!["object"]!["columnDefinitions"]);
        Assert.Equal("b", (string?)second["object"]!["rows"]![0]!["cells"]![0]);
    }
}
