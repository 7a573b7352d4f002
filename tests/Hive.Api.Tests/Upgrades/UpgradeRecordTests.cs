using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Features.Upgrades;
using Hive.Store;
using Hive.Upgrades;
using Xunit;

namespace Hive.Api.Tests.Upgrades;

/// <summary>Who can order an upgrade.</summary>
public sealed class UpgradeRecordTests : IAsyncLifetime
{
    private const string Route = "/hive/v1/upgrade";
    private static readonly byte[] Key = Encoding.UTF8.GetBytes(UpgradeSeal.Key);

    private readonly ApiFixture _api = new();

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Record_that_is_written_back_counts_as_none(bool hasSameVersion)
    {
        await PlanAsync();
        Assert.NotNull((await _api.GetAsync(Route))["record"]);
        var copy = new PutOperation(Key, _api.Queen.Store.Snapshot().Get(Key)?.Value.ToArray());

        await WriteAsync(hasSameVersion ? [new DeleteOperation(Key), copy, copy] : [copy]);

        Assert.Null((await _api.GetAsync(Route))["record"]);
        Assert.False((bool)(await _api.Drone("a").AskAsync("GET /hive/v1/drones/a/upgrade", 200))["wanted"]!);
    }

    [Fact]
    public async Task Seal_holds_neither_in_a_restored_cluster_nor_with_another_key()
    {
        using ECDsa key = ECDsa.Create(), other = ECDsa.Create();
        var seal = new UpgradeSeal(key, new ClusterId(1));
        await WriteAsync([new PutOperation(Key, Key)]);
        Revision created = _api.Queen.Store.Snapshot().Get(Key)?.CreateRevision ?? default;
        await WriteAsync([new PutOperation(Key, seal.Write(UpgradePlanner.Plan(null, UpgradeModel.Wish, "a", 4)!, created, 2))]);
        StoreSnapshot state = _api.Queen.Store.Snapshot();

        Assert.NotNull(seal.Read(state));
        Assert.Null(new UpgradeSeal(key, new ClusterId(2)).Read(state));
        Assert.Null(new UpgradeSeal(other, new ClusterId(1)).Read(state));
    }

    [Fact]
    public async Task No_role_lets_a_user_upgrade()
    {
        HttpClient user = await _api.GrantAsync("ann", "", Grants.Rule("*", "*", "*"), """{"verbs":["*"],"nonResourceURLs":["*"]}""");
        await user.AskAsync($"PUT {Route}", 403, TextOf(UpgradeModel.Wish));

        user.DefaultRequestHeaders.Add("Impersonate-User", "admin");
        user.DefaultRequestHeaders.Add("Impersonate-Group", "system:masters");
        await user.AskAsync($"PUT {Route}", 403, TextOf(UpgradeModel.Wish));
    }

    [Theory]
    [InlineData("a", "a", false, 200)]
    [InlineData("a", "a", true, 403)]
    [InlineData("a", "b", false, 403)]
    [InlineData("b", "b", false, 403)]
    public async Task Drone_reports_only_for_itself(string path, string member, bool isQueen, int code)
    {
        var report = new MachineReport(await PlanAsync(), "t", [new(member, isQueen)], Executable.Amd64, "", "", SwitchStage.Idle);

        await _api.Drone("a").AskAsync($"POST /hive/v1/drones/{path}/upgrade/report", code, TextOf(report));

        Assert.Equal(code == 200 ? 1 : 0, (await _api.GetAsync(Route))["record"]!["machines"]!.AsArray().Count);
    }

    [Fact]
    public async Task Replaced_plan_cannot_be_started()
    {
        string first = await PlanAsync();
        await PlanAsync();
        await _api.Admin.AskAsync($"POST {Route}?attempt={first}&step=start", 409);
    }

    [Theory]
    [InlineData("start", "upgrade-unfinished")]
    [InlineData("start stop", "upgrade-stopped")]
    public async Task Upgrade_is_a_trouble_until_it_ends(string steps, string rule)
    {
        string attempt = await PlanAsync();
        foreach (string step in steps.Split(' ')) await _api.Admin.AskAsync($"POST {Route}?attempt={attempt}&step={step}&note=x", 200);
        Assert.Contains(rule, $"{await _api.GetAsync("/hive/v1/why")}", StringComparison.Ordinal);

        await _api.Admin.AskAsync($"POST {Route}?attempt={attempt}&step=abandon", 200);
        Assert.DoesNotContain(rule, $"{await _api.GetAsync("/hive/v1/why")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Program_with_another_digest_is_refused()
    {
        string path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        using var content = new MemoryStream([1]);
        await Assert.ThrowsAsync<IOException>(() => ProgramCopy.WriteAsync(content, UpgradeModel.Wish.Programs[0], path, default));
        File.Delete(path);
    }

    private static string TextOf<T>(T value) => Encoding.UTF8.GetString(UpgradeJson.Write(value));

    private async Task<string> PlanAsync()
    {
        JsonNode view = await _api.PutAsync(Route, TextOf(UpgradeModel.Wish));
        return $"{view["record"]!["attempt"]}";
    }

    private async Task WriteAsync(Operation[] writes)
    {
        foreach (Operation write in writes) await _api.Queen.ProposeAsync(new MutateCommand(write), CancellationToken.None);
    }
}
