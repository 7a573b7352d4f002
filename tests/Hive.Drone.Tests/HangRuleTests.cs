using Hive.Drone.Contracts;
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
    [InlineData(30, 8, false)]
    [InlineData(30, 9, true)]
    [InlineData(90, 8, true)]
    public void Completed_slow_turn_excuses_twice_its_length_for_a_minute(int begin, int seconds, bool hangs)
    {
        _rule.BeginTurn(At(0));
        _rule.EndTurn(At(4));
        _rule.BeginTurn(At(begin));

        Assert.Equal(hangs, _rule.Hangs(At(begin + seconds), isQueenSlow: false));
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
