using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Objects;
using Hive.Store;
using Xunit;
using static Hive.Api.Tests.Hosting.Grants;

namespace Hive.Api.Tests;

/// <summary>What the writer of one namespace can take from the others.</summary>
public sealed class TenantTests : IAsyncLifetime
{
    private const string Shop = "/api/v1/namespaces/shop", Home = "/api/v1/namespaces/default";
    private const int MostValues = 1000;

    private readonly GatedRehearsals _plans = new();
    private readonly ApiFixture _api;
    private HttpClient _editor = null!;

    public TenantTests() => _api = new ApiFixture
    {
        Rehearsals = _plans,
        Limits = new() { WriteTimeout = Poll.Limit, PlanTimeout = 2 * Poll.Limit, BodyValues = MostValues, WorkBytes = 1 << 20 },
    };

    public async Task InitializeAsync()
    {
        await _api.InitializeAsync();
        await _api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"shop"}}""");
        _editor = await _api.GrantAsync("editor", "default", Rule("*", "*", "*"));
    }

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Branch_shows_nothing_of_a_former_namespace()
    {
        await _api.PostAsync($"{Shop}/secrets", """{"metadata":{"name":"old"}}""");
        string older = await BranchAsync(_editor);
        await _api.Queen.ProposeAsync(new MutateCommand(new DeleteOperation("/registry/namespaces/shop"u8.ToArray())), default);
        await _api.PostAsync("/api/v1/namespaces", """{"metadata":{"name":"shop"}}""");
        await _api.GrantAsync("editor", "shop", Rule("*", "*", "*"));
        string newer = await BranchAsync(_editor);

        await _editor.AskAsync($"GET {older}{Shop}/secrets/old", 410);
        await _editor.AskAsync($"PATCH {older}{Shop}/secrets/old", 410, "{}");
        Assert.Empty((await _editor.AskAsync($"POST {older}?run", 200))["pods"]!.AsArray());
        await _editor.AskAsync($"GET {older}{Home}/secrets", 200);
        await _api.GetAsync($"{older}{Shop}/secrets/old");
        Assert.Single((await _editor.AskAsync($"POST {newer}?run", 200))["pods"]!.AsArray());
    }

    [Fact]
    public async Task Administrator_by_role_plans_beside_a_user_whose_plan_ends_with_its_client()
    {
        const string Paths = """{"verbs":["*"],"nonResourceURLs":["*"]}""";
        HttpClient user = await _api.GrantAsync("planner", "", Paths), chief = await _api.GrantAsync("it", "", Paths, Rule("*", "*", "*"));
        using var leaving = new CancellationTokenSource();
        Task endless = user.PostAsync($"{await BranchAsync(user)}?run&lose=n", null, leaving.Token);
        await Poll.UntilAsync(() => _plans.Running == 1, "the user's plan");

        await chief.AskAsync($"POST {await BranchAsync(chief)}?run", 200);

        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => endless);
        await _editor.AskAsync($"POST {await BranchAsync(_editor)}?run", 200);
    }

    [Fact]
    public async Task Service_accounts_of_a_namespace_share_their_branches()
    {
        foreach ((string name, int code) in new[] { ("a", 201), ("b", 201), ("c", 507) })
        {
            HttpClient account = await _api.GrantAsync($"system:serviceaccount:shop:{name}", "shop", Rule("*", "*", "*"));
            await account.AskAsync("POST /branches", code);
        }
    }

    [Fact]
    public async Task Body_with_too_many_values_is_refused_in_each_format()
    {
        var pod = new Pod
        {
            ApiVersion = "v1",
            Kind = "Pod",
            Metadata = new() { Name = "p" },
            Spec = new() { Containers = [new() { Name = "c", Image = "i", Args = [.. Enumerable.Repeat("a", MostValues)] }] },
        };
        byte[] json = HiveJson.Write(pod);

        Assert.Equal(413, await CreateAsync(_editor, json, "application/json"));
        Assert.Equal(413, await CreateAsync(_editor, HiveProtobuf.Write(pod), "application/vnd.kubernetes.protobuf"));
        Assert.Equal(400, await CreateAsync(_editor, [.. "---\n"u8, .. json], "application/yaml"));
        Assert.Equal(201, await CreateAsync(_api.Admin, json, "application/json"));

        static async Task<int> CreateAsync(HttpClient client, byte[] body, string type)
        {
            using var content = new ByteArrayContent(body) { Headers = { ContentType = new(type) } };
            using HttpResponseMessage answer = await client.PostAsync($"{Home}/pods", content);
            return (int)answer.StatusCode;
        }
    }

    [Fact]
    public async Task Patches_do_not_build_an_object_with_too_many_values()
    {
        static string Keys(string prefix) =>
            $"{{\"data\":{{{string.Join(',', Enumerable.Range(0, 900).Select(key => $"\"{prefix}{key}\":\"\""))}}}}}";
        await _editor.AskAsync($"POST {Home}/configmaps", 201, """{"metadata":{"name":"m"}}""");

        await _editor.AskAsync($"PATCH {Home}/configmaps/m", 200, Keys("a"));
        await _editor.AskAsync($"PATCH {Home}/configmaps/m", 413, Keys("b"));
        await ApiFixture.SendAsync(_editor, HttpMethod.Patch, $"{Home}/configmaps/m", """[{"op":"copy","from":"/data","path":"/x"}]""",
            HttpStatusCode.UnprocessableEntity, "application/json-patch+json");
    }

    [Fact]
    public async Task Last_room_of_the_store_is_kept_for_small_namespaces()
    {
        static string Map(int bytes) => $$$"""{"metadata":{"generateName":"m"},"data":{"k":"{{{new string('x', bytes)}}}"}}""";
        HttpClient neighbour = await _api.GrantAsync("neighbour", "shop", Rule("*", "*", "*"));
        JsonNode large = await _editor.AskAsync($"POST {Home}/configmaps", 201, Map(500_000));
        _api.Queen.Space = new StoreSpace(Used: 7 << 20, History: 0, Quota: 8 << 20);

        await _editor.AskAsync($"POST {Home}/configmaps", 507, Map(1));
        await neighbour.AskAsync($"POST {Shop}/configmaps", 201, Map(1));
        await _api.PostAsync($"{Home}/configmaps", Map(1));
        await _editor.AskAsync($"PATCH {Home}/configmaps/{large["metadata"]!["name"]}", 200, """{"data":null}""");
        await _editor.AskAsync($"POST {Home}/configmaps", 201, Map(1));
    }

    [Theory]
    [InlineData(89, 200)]
    [InlineData(91, 507)]
    public async Task Small_growth_of_a_large_namespace_ends_at_90_percent_of_the_store(int percent, int code)
    {
        await _editor.AskAsync(
            $"POST {Home}/configmaps", 201, $$$"""{"metadata":{"name":"m"},"data":{"k":"{{{new string('x', 500_000)}}}"}}""");
        _api.Queen.Space = new StoreSpace(Used: percent * 80_000, History: 0, Quota: 8_000_000);

        await _editor.AskAsync($"PATCH {Home}/configmaps/m", code, """{"data":{"more":"x"}}""");

        Assert.Contains("The largest namespace is default", $"{await _api.GetAsync("/hive/v1/why")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task New_backup_hook_in_the_template_of_a_suspended_job_needs_the_right_to_exec()
    {
        const string Jobs = "/apis/batch/v1/namespaces/default/jobs";
        const string Hook = """{"spec":{"template":{"metadata":{"annotations":{"hive.io/before-backup":"id"}}}}}""";
        HttpClient queue = await _api.GrantAsync("queue", "default", Rule("patch", "batch", "jobs"));
        await _api.PostAsync(Jobs, """
            {"metadata":{"name":"j"},
             "spec":{"suspend":true,"template":{"spec":{"restartPolicy":"Never","containers":[{"name":"c","image":"i"}]}}}}
            """);

        await queue.AskAsync($"PATCH {Jobs}/j", 403, Hook);
        await _editor.AskAsync($"PATCH {Jobs}/j", 200, Hook);
    }

    [Fact]
    public async Task Heavy_write_that_waits_for_a_webhook_holds_up_none_of_its_calls()
    {
        HttpClient other = await _api.GrantAsync("other", "shop", Rule("*", "*", "*"));
        string large = $$$"""{"metadata":{"name":"m"},"data":{"k":"{{{new string('x', 200_000)}}}"}}""";
        await _api.PostAsync($"{Home}/configmaps", large);
        using var mayAnswer = new ManualResetEventSlim();
        await using var hook = new WebhookServer(_api.Authority);
        await hook.StartAsync();
        hook.OnAdmission("/a", _ => new() { ["allowed"] = !mayAnswer.Wait(Poll.Limit) });
        await _api.PostAsync("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", $$"""
            {"metadata":{"name":"h"},"webhooks":[{"name":"h.shop.test","sideEffects":"None","admissionReviewVersions":["v1"],
             "clientConfig":{"url":"https://127.0.0.1:{{hook.Port}}/a","caBundle":"{{hook.CaBundle}}"},
             "failurePolicy":"Ignore","timeoutSeconds":30,
             "rules":[{"operations":["UPDATE"],"apiGroups":[""],"apiVersions":["v1"],"resources":["configmaps"]}]}]}
            """);
        Task denied = _editor.AskAsync($"PATCH {Home}/configmaps/m", 400, """{"data":{"a":"b"}}""");
        await Poll.UntilAsync(() => hook.Asked("/a").Length > 0, "the webhook is asked");

        await _editor.AskAsync($"GET {Home}/configmaps/m", 200);
        await other.AskAsync($"POST {Shop}/configmaps", 201, large);

        mayAnswer.Set();
        await denied;
    }

    private static async Task<string> BranchAsync(HttpClient client) => $"{(await client.AskAsync("POST /branches", 201))["path"]}";
}
