using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Hive.Api.Limits;
using Hive.Api.Rollbacks;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Histories;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Queen;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>What a queen does with a drone that has seen more than the cluster has. Each test has its own server.</summary>
public sealed class RollbackTests : IAsyncLifetime
{
    private const string Pods = "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1", Maps = "/api/v1/namespaces/default/configmaps";
    private const string SystemMaps = "/api/v1/namespaces/kube-system/configmaps", Note = $"{SystemMaps}/cluster-went-back";

    private readonly ApiFixture _api = new();
    private HttpClient _drone = null!;
    private HistoryMark _present;

    private long Revision => _api.Queen.Store.Revision.Value;

    public async Task InitializeAsync()
    {
        _api.Queen.AcceptsStartupWrites = true;
        _api.Queen.Epoch = new ClusterEpoch(10);
        await _api.InitializeAsync();
        _drone = _api.Client(_api.Authority.Issue("system:node:n1", "system:nodes"));
        await Poll.UntilAsync(async () => (_present = (await ListAsync(default)).Mark).HasPosition, "the leader has its branch");
    }

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task Drone_that_is_behind_gets_the_present_mark_and_causes_no_trouble()
    {
        await _api.PostAsync(Maps, """{"metadata":{"name":"later"}}""");

        (HttpStatusCode code, HistoryMark mark, bool isFork) = await ListAsync(_present);

        Assert.Equal((HttpStatusCode.OK, false, _present.Branch), (code, isFork, mark.Branch));
        Assert.True(mark.Revision > _present.Revision);
        await ReportAsync(_present);
        await _api.GetAsync(Note, HttpStatusCode.NotFound);
    }

    [Theory]
    [InlineData(1000, 0, 0)]
    [InlineData(0, 2, 0)]
    [InlineData(0, 0, -1)]
    public async Task Lost_revision_branch_or_stamp_is_refused_until_it_is_reported(long revisions, ulong branch, long ticks)
    {
        var written = new WallTime(_present.WrittenAt.Ticks + ticks);
        var seen = new HistoryMark(_present.Epoch, _present.Branch ^ branch, _present.Revision + revisions, written);
        Assert.Equal((HttpStatusCode.ServiceUnavailable, new HistoryMark(_present.Epoch), true), await ListAsync(seen));

        HistoryMark next = await ReportAsync(seen, """{"namespace":"shop","name":"db","uid":"u"}""");

        Assert.InRange(next.Revision - seen.Revision, RevisionAdvance.AtLeast, RevisionAdvance.AtLeast + 100);
        Assert.Equal(HttpStatusCode.OK, (await ListAsync(next)).Code);
        Assert.Matches("cluster-went-back.*shop/db|shop/db.*cluster-went-back", await WhyAsync());
    }

    [Fact]
    public async Task Drone_moves_the_revision_by_a_bounded_step_and_once_in_a_term()
    {
        await ReportAsync(_present with { Revision = long.MaxValue });
        await ReportAsync(_present with { Revision = long.MaxValue });

        Assert.InRange(Revision - ForkReports.LargestLead, RevisionAdvance.AtLeast, RevisionAdvance.AtLeast + 1000);
    }

    [Fact]
    public async Task Ended_trouble_returns_only_for_a_late_drone_that_stops_a_pod()
    {
        HistoryMark seen = _present with { Revision = _present.Revision + 1000 };
        await ReportAsync(seen);
        await _api.DeleteAsync(Note);

        await ReportAsync(seen);
        Assert.DoesNotContain("cluster-went-back", await WhyAsync(), StringComparison.Ordinal);

        await ReportAsync(seen, """{"namespace":"shop","name":"db","uid":"u"}""");
        Assert.Contains("shop/db", await WhyAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_of_an_old_branch_that_is_later_than_the_jump_is_a_new_trouble()
    {
        HistoryMark seen = _present with { Revision = _present.Revision + 1000 };
        await ReportAsync(seen);
        await _api.DeleteAsync(Note);

        await ReportAsync(seen with { WrittenAt = new WallTime(DateTime.UtcNow.AddDays(1).Ticks) });

        Assert.Contains("cluster-went-back", await WhyAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Recovery_ends_the_trouble_and_its_drones_are_no_witnesses()
    {
        HistoryMark seen = _present with { Revision = _present.Revision + 1000 };
        await ReportAsync(seen);

        _api.Queen.Epoch = new ClusterEpoch(11);

        Assert.Equal(HttpStatusCode.OK, (await ListAsync(seen)).Code);
        Assert.DoesNotContain("cluster-went-back", await WhyAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Deleted_volume_no_longer_expires_after_a_rollback(bool hasEarlierNote)
    {
        HistoryMark present = hasEarlierNote ? await ReportAsync(_present with { Revision = _present.Revision + 1000 }) : _present;
        await AddDeletedVolumeAsync();

        await ReportAsync(present with { Revision = present.Revision + 1000, WrittenAt = new WallTime(DateTime.UtcNow.AddDays(1).Ticks) });

        await _api.GetAsync($"{SystemMaps}/deleted-volume-1", HttpStatusCode.NotFound);
    }

    [Theory]
    [InlineData(10, HttpStatusCode.OK)]
    [InlineData(11, HttpStatusCode.NotFound)]
    public async Task Deleted_volume_stops_expiring_in_a_new_epoch_but_not_in_a_new_term(long epoch, HttpStatusCode record)
    {
        LocalQueen queen = _api.Queen;
        queen.Epoch = new ClusterEpoch(epoch);
        queen.KnownTerm = queen.TermOfLog = LocalQueen.Term.Next;
        await AddDeletedVolumeAsync();
        var limits = new ApiLimits();
        var keeper = new BranchKeeper(queen, new ObjectStorage(queen, limits), new StoreClient(queen, limits, TimeProvider.System));

        await Poll.UntilAsync(() => keeper.TryBeginAsync(queen.TermOfLog, queen.Store.Revision, CancellationToken.None), "the branch");

        await _api.GetAsync($"{SystemMaps}/deleted-volume-1", record);
    }

    [Fact]
    public async Task Drone_of_a_later_epoch_is_refused_and_named_with_the_remedy()
    {
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await ListAsync(new HistoryMark(new ClusterEpoch(11)))).Code);

        Assert.Matches("n1.*hive recover", await WhyAsync());

        _api.Queen.Epoch = new ClusterEpoch(11);
        Assert.DoesNotContain("nodes-follow-recovery", await WhyAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Open_watch_expires_when_the_revision_jumps()
    {
        await using WatchReader watch = await WatchAsync(Revision);

        await ReportAsync(_present with { Revision = _present.Revision + 1000 });

        Assert.Equal(410, (int)(await watch.NextAsync())!["object"]!["code"]!);
    }

    [Fact]
    public async Task Watch_from_a_future_revision_expires_and_causes_no_trouble()
    {
        await using WatchReader watch = await WatchAsync(Revision + 1000);

        Assert.Equal(410, (int)(await watch.NextAsync())!["object"]!["code"]!);
        await _api.GetAsync(Note, HttpStatusCode.NotFound);
    }

    [Theory]
    [InlineData("""{"seen":"10 1"}""")]
    [InlineData("""{"seen":"10 1 5 9223372036854775807"}""")]
    [InlineData("""{"seen":"10 1 5 0","pods":[null]}""")]
    [InlineData("""{"seen":"10 1 5 0","pods":[{"namespace":"a","name":"b\nc","uid":"u"}]}""")]
    public Task Malformed_report_is_refused(string body) =>
        ApiFixture.SendAsync(_drone, HttpMethod.Post, "/hive/v1/drones/n1/fork", body, HttpStatusCode.BadRequest);

    private async Task AddDeletedVolumeAsync() => await _api.PostAsync(SystemMaps, $$$"""
        {"metadata":{"name":"deleted-volume-1","labels":{"{{{DeletedVolume.Label}}}":"true"}},"data":{"node":"n1","folder":"pvc-1"}}
        """);

    private Task<WatchReader> WatchAsync(long from) =>
        WatchReader.OpenAsync(_api.Admin, string.Create(CultureInfo.InvariantCulture, $"{Maps}?watch=true&resourceVersion={from}"));

    private async Task<string> WhyAsync() => (await _api.GetAsync("/hive/v1/why")).ToJsonString();

    private async Task<(HttpStatusCode Code, HistoryMark Mark, bool IsFork)> ListAsync(HistoryMark seen)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Pods);
        request.Headers.Add(HistoryMark.Header, seen.ToString());
        using HttpResponseMessage answer = await _drone.SendAsync(request);
        HistoryMark? mark = HistoryMark.Parse(answer.Headers.GetValues(HistoryMark.Header).Single());
        return (answer.StatusCode, mark!.Value, answer.Headers.Contains(HistoryMark.ForkHeader));
    }

    private async Task<HistoryMark> ReportAsync(HistoryMark seen, string pods = "")
    {
        string body = $$"""{"seen":"{{seen}}","pods":[{{pods}}]}""";
        JsonNode answer = await ApiFixture.SendAsync(_drone, HttpMethod.Post, "/hive/v1/drones/n1/fork", body);
        return HistoryMark.Parse((string?)answer["mark"])!.Value;
    }
}
