using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Branches;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>What past states, branches and plans may cost.</summary>
public sealed class BranchLimitTests : IAsyncLifetime
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";

    private readonly EndlessPlan _plan = new();
    private ApiFixture _api = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task The_past_is_read_without_a_copy_and_pushes_no_branch_out()
    {
        await StartAsync(new ApiLimits { Branches = 1, BranchBytes = 100_000, BranchInUse = TimeSpan.Zero });
        string idle = await BranchAsync();
        string first = await MakeAsync("a", 200_000), second = await MakeAsync("b", 1);
        await _api.PatchAsync(Maps + "/a", """{"data":{"k":"new"}}""");
        await _api.DeleteAsync(Maps + "/b");
        string branch = await BranchAsync();
        await _api.GetAsync(idle + Maps, HttpStatusCode.NotFound);

        await ApiFixture.SendAsync(_api.Client(), HttpMethod.Get, $"/history/{first}/version");
        Assert.Equal(200_000, ((string)(await _api.GetAsync($"/history/{first}{Maps}/a"))["data"]!["k"]!).Length);
        await _api.GetAsync($"/history/{first}{Maps}/b", HttpStatusCode.NotFound);
        JsonNode page = await _api.GetAsync($"/history/{second}{Maps}?limit=1");
        Assert.Equal(second, (string?)page["metadata"]!["resourceVersion"]);
        page = await _api.GetAsync($"/history/{second}{Maps}?limit=1&continue={page["metadata"]!["continue"]}");
        Assert.Equal("b", (string?)Assert.Single(page["items"]!.AsArray())!["metadata"]!["name"]);
        await _api.GetAsync(branch + Maps);
    }

    [Fact]
    public async Task Watch_of_the_past_shows_nothing_later_and_ends()
    {
        await StartAsync(new ApiLimits { PastWatch = TimeSpan.FromSeconds(2) });
        string first = await MakeAsync("a", 1), second = await MakeAsync("b", 1);
        await MakeAsync("c", 1);
        Assert.Equal(["a", "b"], await WatchAsync(""));
        Assert.Equal(["b"], await WatchAsync(first));

        async Task<IEnumerable<string?>> WatchAsync(string from) =>
            (await _api.Admin.GetStringAsync($"/history/{second}{Maps}?watch=true&resourceVersion={from}"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => (string?)JsonNode.Parse(line)!["object"]!["metadata"]!["name"]);
    }

    [Fact]
    public async Task Branch_in_use_is_not_pushed_out()
    {
        await StartAsync(new ApiLimits { Branches = 1, BranchInUse = TimeSpan.FromHours(1) });
        string branch = await BranchAsync();
        await _api.PostAsync("/branches", "", HttpStatusCode.InsufficientStorage);
        await _api.GetAsync(branch + Maps);
    }

    [Fact]
    public async Task Writers_have_a_few_branches_of_their_own_and_cannot_keep_an_administrator_out()
    {
        await StartAsync(new ApiLimits { Branches = 3, BranchesOfGuest = 2, BranchInUse = TimeSpan.FromHours(1) });
        await _api.PostAsync("/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings",
            """{"metadata":{"name":"t"},"roleRef":{"kind":"ClusterRole","name":"edit"},"subjects":[{"kind":"Group","name":"team"}]}""");
        HttpClient one = _api.Client(_api.Authority.Issue("one", "team")), two = _api.Client(_api.Authority.Issue("two", "team"));
        static Task<JsonNode> MakeAs(HttpClient user, HttpStatusCode expected = HttpStatusCode.Created) =>
            ApiFixture.SendAsync(user, HttpMethod.Post, "/branches", "", expected);

        string first = (string)(await MakeAs(one))["path"]!;
        await MakeAs(one);
        await MakeAs(one, HttpStatusCode.InsufficientStorage);
        await MakeAs(two);

        await ApiFixture.SendAsync(two, HttpMethod.Post, first, "", HttpStatusCode.NotFound);
        await ApiFixture.SendAsync(two, HttpMethod.Delete, first, null, HttpStatusCode.NotFound);
        await MakeAs(two, HttpStatusCode.InsufficientStorage);
        await BranchAsync();
    }

    [Fact]
    public async Task Branches_together_stay_within_the_quota()
    {
        await StartAsync(new ApiLimits { BranchInUse = TimeSpan.FromHours(1) });
        _api.Queen.Space = new StoreSpace(0, 0, Quota: 1_000_000);
        // It needs about 400,000 bytes with its decoded form.
        await MakeAsync("a", 130_000);
        string first = await BranchAsync(), second = await BranchAsync();
        await _api.PostAsync("/branches", "", HttpStatusCode.InsufficientStorage);
        await MakeAsync("b", 130_000, first);
        await _api.PostAsync(first + Maps, """{"metadata":{"name":"c"}}""", HttpStatusCode.InsufficientStorage);
        await _api.DeleteAsync(second);
        await MakeAsync("c", 1, first);
    }

    [Theory]
    [InlineData(0, int.MaxValue, 0, "it took more than 0 s")]
    [InlineData(3600, 50, 0, "it made more than 50 objects")]
    [InlineData(3600, int.MaxValue, 100_000, "it used all the memory that this queen has for plans")]
    public async Task Plan_stops_at_its_budget(int seconds, int objects, long quota, string why)
    {
        await StartAsync(new ApiLimits { PlanTimeout = TimeSpan.FromSeconds(seconds), PlanObjects = objects });
        _api.Queen.Space = new StoreSpace(0, 0, quota);
        Assert.Equal(why, (string?)(await _api.PostAsync(await BranchAsync(), "", HttpStatusCode.OK))["stopped"]);
    }

    [Fact]
    public async Task Plan_keeps_its_branch_and_ends_with_its_request()
    {
        await StartAsync(new ApiLimits { Branches = 1, BranchInUse = TimeSpan.Zero, PlanTimeout = TimeSpan.FromHours(1) });
        using var leaving = new CancellationTokenSource();
        Task<HttpResponseMessage> request = _api.Admin.PostAsync(await BranchAsync(), null, leaving.Token);
        await _plan.Began.Task.WaitAsync(Poll.Limit);
        await _api.PostAsync("/branches", "", HttpStatusCode.InsufficientStorage);
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
        await _plan.Ended.Task.WaitAsync(Poll.Limit);
    }

    private Task StartAsync(ApiLimits limits) => (_api = new ApiFixture { Rehearsals = _plan, Limits = limits }).InitializeAsync();

    private async Task<string> BranchAsync() => (string)(await _api.PostAsync("/branches", ""))["path"]!;

    private async Task<string> MakeAsync(string name, int bytes, string below = "")
    {
        string map = $$$"""{"metadata":{"name":"{{{name}}}"},"data":{"k":"{{{new string('x', bytes)}}}"}}""";
        return (string)(await _api.PostAsync(below + Maps, map))["metadata"]!["resourceVersion"]!;
    }

    /// <summary>Makes an object each millisecond, until it is stopped.</summary>
    private sealed class EndlessPlan : IRehearsals
    {
        public TaskCompletionSource Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public byte[] Run(PlanRun run)
        {
            Began.SetResult();
            try
            {
                string? why;
                for (int made = 0; (why = run.LimitReached()) is null; made++)
                {
                    byte[] key = Encoding.UTF8.GetBytes($"/registry/made/{made}");
                    run.Changed.Apply(new MutateCommand(new PutOperation(key, "{}"u8.ToArray())));
                    Thread.Sleep(1);
                }
                return Encoding.UTF8.GetBytes(new JsonObject { ["stopped"] = why }.ToJsonString());
            }
            finally
            {
                Ended.SetResult();
            }
        }

        public byte[]? Explain(StoreSnapshot now, string space, string pod, CancellationToken cancellation) => null;
    }
}
