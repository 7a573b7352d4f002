using System.Net;
using System.Net.Http.Json;
using Hive.Drone.Tests.Support;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Drone.Tests.Serving;

/// <summary>From which caller a drone takes the addresses of new queens. The drone has seen revision 50 of branch 7.</summary>
public sealed class SuccessorTests : IAsyncLifetime
{
    private static readonly Uri Successor = new("https://127.0.0.1:2");

    private DroneUnderTest _drone = null!;

    public async Task InitializeAsync()
    {
        _drone = await DroneUnderTest.StartAsync();
        _drone.History.Hear(shown: default, told: new HistoryMark(default, Branch: 7, Revision: 50), isFork: false);
    }

    public async Task DisposeAsync() => await _drone.DisposeAsync();

    [Theory]
    [InlineData(7, 50, true)]
    [InlineData(7, 49, false)]
    [InlineData(8, 50, false)]
    public async Task Drone_without_a_session_takes_only_the_successors_of_its_last_leader(ulong branch, long lastRevision, bool isTaken)
    {
        await RestartWithoutQueensAsync();

        HttpStatusCode answer = await TellAsync(NewsOf(branch, lastRevision));

        Assert.Equal(isTaken ? HttpStatusCode.OK : HttpStatusCode.Conflict, answer);
        Assert.Equal(isTaken ? [Successor] : [], _drone.LearnedQueens);
    }

    [Fact]
    public async Task Drone_with_a_session_takes_no_successors()
    {
        await _drone.UntilAsync("ready", () => _drone.Daemon.IsReady);

        Assert.Equal(HttpStatusCode.Conflict, await TellAsync(NewsOf(branch: 7, lastRevision: 50)));
        Assert.Empty(_drone.LearnedQueens);
    }

    [Theory]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"queens":[],"branches":[{"id":7,"lastRevision":50}]}""")]
    [InlineData("""{"queens":[null],"branches":[{"id":7,"lastRevision":50}]}""")]
    [InlineData("""{"queens":["queen"],"branches":[{"id":7,"lastRevision":50}]}""")]
    [InlineData("""{"queens":["https://127.0.0.1:2"],"branches":[null]}""")]
    public async Task Malformed_news_is_refused(string body) =>
        Assert.Equal(HttpStatusCode.BadRequest, await TellAsync(new StringContent(body)));

    private static JsonContent NewsOf(ulong branch, long lastRevision) =>
        JsonContent.Create(new SuccessorNews([Successor], [new(branch, lastRevision)]), SuccessorJson.Default.SuccessorNews);

    private async Task RestartWithoutQueensAsync()
    {
        await _drone.StopAsync();
        _drone.Queens.Unreachable = true;
        await _drone.StartAgainAsync();
    }

    private async Task<HttpStatusCode> TellAsync(HttpContent body)
    {
        using HttpClient queen = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("queen-2", "hive:queens"));
        using HttpResponseMessage answer = await queen.PostAsync($"https://127.0.0.1:{_drone.Daemon.Port}{SuccessorNews.Path}", body);
        return answer.StatusCode;
    }
}
