using Hive.Commands.Health;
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
        var clock = new QuestionClock();
        Task<QueenRow[]> AskAsync() => Task.FromResult(Queens(++clock.Questions == 1 ? first : later));

        QueenRow[] queens = await ElectionWait.AskAsync(AskAsync, clock, CancellationToken.None).WaitAsync(Poll.Limit);

        Assert.Equal(questions, clock.Questions);
        Assert.Equal(questions == 1 ? first : later, string.Join(',', queens.Select(queen => queen.State)));
    }

    private static QueenRow[] Queens(string states) => [.. states.Split(',').Select(state => new QueenRow("", state, []))];

    /// <summary>Each question takes a quarter of the longest wait.</summary>
    private sealed class QuestionClock : TimeProvider
    {
        public int Questions { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Questions * ElectionWait.Longest.Ticks / 4;
    }
}
