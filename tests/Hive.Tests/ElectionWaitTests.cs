using System.Text.Json.Nodes;
using Hive.Commands.Health;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Tests;

public sealed class ElectionWaitTests
{
    private const string Well = "leader,follower,follower", Electing = "no leader,no leader,follower";

    [Theory]
    [InlineData(Well, Electing, 1)]
    [InlineData("no leader,not answering,not answering", Well, 1)]
    [InlineData(Electing, Well, 2)]
    [InlineData("no leader,no leader,not answering", Well, 2)]
    [InlineData(Electing, Electing, 5)]
    public async Task Queens_are_asked_again_only_for_the_length_of_an_election(string first, string later, int questions)
    {
        var clock = new FakeTimeProvider();
        int asked = 0;
        Task<JsonArray> AskAsync()
        {
            clock.Advance(ElectionWait.Longest / 4);
            return Task.FromResult(Queens(++asked == 1 ? first : later));
        }

        JsonArray queens = await ElectionWait.AskAsync(AskAsync, clock, CancellationToken.None).WaitAsync(Poll.Limit);

        Assert.Equal(questions, asked);
        Assert.Equal(Queens(questions == 1 ? first : later).ToJsonString(), queens.ToJsonString());
    }

    private static JsonArray Queens(string states) => new([.. states.Split(',').Select(state => new JsonObject { ["state"] = state })]);
}
