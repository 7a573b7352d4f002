using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Auditing;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Tests.Hosting;
using Hive.Platform;
using Xunit;

namespace Hive.Api.Tests;

public sealed class AuditTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-audit-").FullName;
    private readonly AuditFile _file;
    private readonly ApiFixture _api;

    public AuditTests()
    {
        _file = new AuditFile(_folder);
        _api = new ApiFixture { Audit = _file };
    }

    public Task InitializeAsync() => _api.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _api.DisposeAsync();
        _file.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>
    /// The audit record for a path. It is written after the response, so it may come slightly
    /// later.
    /// </summary>
    private async Task<JsonNode?> RecordAsync(string path, bool expected = true)
    {
        JsonNode? found = null;
        await Poll.UntilAsync(async () =>
        {
            using var reader = new StreamReader(new FileStream(Path.Combine(_folder, "audit.log"), FileMode.Open,
                FileAccess.Read, FileShare.ReadWrite));
            // The last part is empty, or a line that is still being written.
            found = (await reader.ReadToEndAsync()).Split('\n').SkipLast(1)
                .Select(line => JsonNode.Parse(line)).FirstOrDefault(record => (string?)record!["requestURI"] == path);
            return found is not null || !expected;
        }, $"the record of {path}");
        return found;
    }

    [Theory]
    [InlineData("GET", "/hive/v1/keys")]
    [InlineData("POST", "/hive/v1/drones/pi/remove")]
    public async Task Look_at_the_keys_and_removal_of_a_node_are_recorded(string method, string path)
    {
        await _api.Admin.AskAsync($"{method} {path}", 200);

        Assert.Equal("admin", (string?)(await RecordAsync(path))!["user"]!["username"]);
    }

    [Fact]
    public async Task Routes_that_return_secrets_are_recorded()
    {
        const string Secrets = "/api/v1/namespaces/default/secrets", Records = "/hive/v1/timeline/records?after=1&last=2";
        await _api.PostAsync(Secrets, """{"metadata":{"name":"s"}}""");
        string undo = $"/hive/v1/undo?path={Secrets}/s&revision={_api.Queen.Store.Revision}";

        await _api.GetAsync(undo);
        await _api.GetAsync(Records, HttpStatusCode.NoContent);

        JsonNode read = (await RecordAsync(undo))!["objectRef"]!;
        Assert.Equal("""{"resource":"secrets","namespace":"default","name":"s"}""", read.ToJsonString());
        Assert.NotNull(await RecordAsync(Records));
    }

    [Theory]
    [InlineData("/hive/v1/undo", "secrets", AuditLevel.Metadata)]
    [InlineData("/hive/v1/undo", "configmaps", AuditLevel.None)]
    [InlineData("/hive/v1/timeline/records", "", AuditLevel.Metadata)]
    [InlineData("/hive/v1/keys", "", AuditLevel.Metadata)]
    public void Rule_for_secrets_covers_the_routes_that_return_them(string path, string resource, AuditLevel expected)
    {
        var policy = new AuditPolicy { Rules = [new() { Level = AuditLevel.Metadata, Resources = [new("", ["secrets"])] }] };

        AuditDecision decision =
            policy.Decide(new("alice", []), AccessRequest.ForPath("get", path), Routes.Find(path)!.Audit, new("", resource, "a", "s"));

        Assert.Equal(expected, decision.Level);
    }

    [Fact]
    public async Task Change_is_recorded_with_its_author_object_result_and_revision()
    {
        const string maps = "/api/v1/namespaces/default/configmaps";
        _api.Admin.DefaultRequestHeaders.Add("Impersonate-User", "bob");
        _api.Admin.DefaultRequestHeaders.Add("Impersonate-Group", "system:masters");
        JsonNode made = await _api.PostAsync(maps, """{"metadata":{"name":"settings"},"data":{"word":"hidden"}}""");
        JsonNode record = (await RecordAsync(maps))!;
        Assert.Equal("admin", (string?)record["user"]!["username"]);
        Assert.Equal("bob", (string?)record["impersonatedUser"]!["username"]);
        Assert.Equal("create", (string?)record["verb"]);
        Assert.Equal("settings", (string?)record["objectRef"]!["name"]);
        Assert.Equal((string?)made["metadata"]!["resourceVersion"], (string?)record["objectRef"]!["resourceVersion"]);
        Assert.Equal(201, (int)record["responseStatus"]!["code"]!);
        Assert.DoesNotContain("hidden", record.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejected_requests_and_reads_of_secrets_are_recorded_and_other_reads_are_not()
    {
        await _api.GetAsync("/api/v1/namespaces/default/pods");
        await _api.GetAsync("/api/v1/namespaces/default/secrets");
        await ApiFixture.SendAsync(_api.Client(_api.Authority.Issue("eve", "staff")), HttpMethod.Get,
            "/api/v1/namespaces/default/services", null, HttpStatusCode.Forbidden);
        Assert.Equal("admin", (string?)(await RecordAsync("/api/v1/namespaces/default/secrets"))!["user"]!["username"]);
        JsonNode refused = (await RecordAsync("/api/v1/namespaces/default/services"))!;
        Assert.Equal("eve", (string?)refused["user"]!["username"]);
        Assert.Equal(403, (int)refused["responseStatus"]!["code"]!);
        Assert.Null(await RecordAsync("/api/v1/namespaces/default/pods", expected: false));
    }

    private async Task<List<JsonNode>> RecordsUnderAsync(string policy, Func<ApiFixture, Task> act, int expected)
    {
        string folder = Path.Combine(_folder, "policy");
        using var file = new AuditFile(folder);
        var api = new ApiFixture
        {
            Audit = file,
            AuditPolicy = AuditPolicy.Parse("apiVersion: audit.k8s.io/v1\nkind: Policy\n" + policy, out string problem)
                ?? throw new InvalidOperationException(problem),
        };
        await api.InitializeAsync();
        await act(api);
        // Disposing ends the requests in progress, and writes their records.
        await api.DisposeAsync();
        using var reader = new StreamReader(new FileStream(Path.Combine(folder, "audit.log"), FileMode.Open,
            FileAccess.Read, FileShare.ReadWrite));
        List<JsonNode> records = [.. (await reader.ReadToEndAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!)];
        Assert.Equal(expected, records.Count);
        return records;
    }

    [Fact]
    public async Task First_rule_that_matches_decides_how_much_is_recorded()
    {
        const string policy = """
            omitStages: [RequestReceived]
            rules:
            - level: None
              users: [admin]
              resources: [{group: "", resources: [namespaces]}]
            - level: Request
              resources: [{group: "", resources: [configmaps], resourceNames: [settings]}]
            - level: RequestResponse
              verbs: [patch]
            """;
        List<JsonNode> records = await RecordsUnderAsync(policy, async api =>
        {
            await api.PutAsync("/api/v1/namespaces/default/configmaps/other", """{"metadata":{"name":"other"}}""", HttpStatusCode.NotFound);
            await api.PostAsync("/api/v1/namespaces/default/configmaps", """{"metadata":{"name":"settings"},"data":{"word":"one"}}""");
            await api.PutAsync("/api/v1/namespaces/default/configmaps/settings",
                """{"metadata":{"name":"settings"},"data":{"word":"two"}}""");
            await api.PatchAsync("/api/v1/namespaces/default/serviceaccounts/none", """{"metadata":{"labels":{"a":"b"}}}""",
                expected: HttpStatusCode.NotFound);
        }, expected: 2);
        Assert.Equal("Request", (string?)records[0]["level"]);
        Assert.Equal("two", (string?)records[0]["requestObject"]!["data"]!["word"]);
        Assert.Null(records[0]["responseObject"]);
        Assert.Equal("b", (string?)records[1]["requestObject"]!["metadata"]!["labels"]!["a"]);
        Assert.Equal("NotFound", (string?)records[1]["responseStatus"]!["reason"]);
    }

    [Fact]
    public async Task Refused_request_with_a_body_that_is_no_valid_text_is_recorded_without_it()
    {
        List<JsonNode> records = await RecordsUnderAsync(
            "omitStages: [RequestReceived]\nrules:\n- level: Request\n  resources: [{group: \"\", resources: [configmaps]}]",
            api => api.PostAsync("/api/v1/namespaces/default/configmaps", """{"metadata":{"name":"\ud800"}}""", HttpStatusCode.BadRequest),
            expected: 1);
        Assert.Equal(400, (int)records[0]["responseStatus"]!["code"]!);
        Assert.Null(records[0]["requestObject"]);
    }

    [Theory]
    [InlineData("- level: RequestResponse\n  verbs: [create]\n  namespaces: [default]", "Metadata")]
    [InlineData("- level: RequestResponse\n  verbs: [create]\n  resources: [{group: \"\", resources: [\"*\"]}]\n  namespaces: [default]",
        "Metadata")]
    [InlineData("- level: RequestResponse\n  verbs: [create]\n  resources: [{group: \"\", resources: [secrets]}]", "RequestResponse")]
    public async Task Body_of_a_secret_is_recorded_only_by_a_rule_that_names_secrets(string rule, string level)
    {
        List<JsonNode> records = await RecordsUnderAsync(
            "omitStages: [RequestReceived]\nrules:\n" + rule,
            api => api.PostAsync("/api/v1/namespaces/default/secrets",
                """{"metadata":{"name":"db"},"stringData":{"password":"hunter2"}}"""), expected: 1);
        Assert.Equal(level, (string?)records[0]["level"]);
        Assert.Equal(level == "RequestResponse", records[0].ToJsonString().Contains("hunter2", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Watch_is_recorded_at_request_start_and_end()
    {
        List<JsonNode> records = await RecordsUnderAsync("rules:\n- level: Metadata\n  verbs: [watch]", async api =>
        {
            await using WatchReader watch = await WatchReader.OpenAsync(api.Admin, "/api/v1/namespaces/default/pods?watch=1");
        }, expected: 3);
        Assert.Equal(["RequestReceived", "ResponseStarted", "ResponseComplete"], records.Select(record => (string?)record["stage"]));
        Assert.Single(records.Select(record => (string?)record["auditID"]).Distinct());
    }

    [Theory]
    [InlineData("rules: [{level: All}]", "rules[0].level must be None, Metadata, Request or RequestResponse")]
    [InlineData("rules: [{level: None, user: [a]}]", "rules[0] has no field \"user\"")]
    [InlineData("rules: [{level: None}]\nomitStages: [Later]", "there is no stage \"Later\"")]
    [InlineData("rules: []", "rules is empty")]
    public void Invalid_policy_is_rejected_with_the_position_of_the_error(string rest, string expected)
    {
        Assert.Null(AuditPolicy.Parse("apiVersion: audit.k8s.io/v1\nkind: Policy\n" + rest, out string problem));
        Assert.Contains(expected, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Full_file_is_rotated_and_the_oldest_files_are_deleted()
    {
        string folder = Path.Combine(_folder, "small");
        using (var small = new AuditFile(folder, fileBytes: 10, filesKept: 2))
        {
            for (int i = 0; i < 5; i++) small.Append([.. "12345678"u8, (byte)('0' + i), (byte)'\n']);
        }
        Assert.Equal(["audit-00000003.log", "audit-00000004.log", "audit.log"], Directory.EnumerateFiles(folder).Select(Path.GetFileName)
            .Order(StringComparer.Ordinal));
        Assert.Equal("123456784\n", File.ReadAllText(Path.Combine(folder, "audit.log")));
    }
}
