using Hive.Drone.Fence;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class HangRuleTests
{
    private readonly HangRule _rule = new();

    [Theory]
    [InlineData(false, 4)]
    [InlineData(true, 15)]
    public void Turn_may_take_longer_if_the_queen_is_slow_too(bool isQueenSlow, int seconds)
    {
        _rule.BeginTurn(At(0));

        Assert.False(_rule.Hangs(At(seconds), isQueenSlow));
        Assert.True(_rule.Hangs(At(seconds + 1), isQueenSlow));
    }

    [Theory]
    [InlineData(30, false)]
    [InlineData(90, true)]
    public void Completed_slow_turn_excuses_long_turns_for_a_minute(int begin, bool hangs)
    {
        _rule.BeginTurn(At(0));
        _rule.EndTurn(At(2));
        _rule.BeginTurn(At(begin));

        Assert.Equal(hangs, _rule.Hangs(At(begin + 8), isQueenSlow: false));
    }

    [Fact]
    public void Idle_loop_does_not_hang()
    {
        _rule.BeginTurn(At(0));
        _rule.EndTurn(At(0));

        Assert.False(_rule.Hangs(At(100), isQueenSlow: false));
    }

    private static HostTime At(int seconds) => default(HostTime) + TimeSpan.FromSeconds(seconds);
}
