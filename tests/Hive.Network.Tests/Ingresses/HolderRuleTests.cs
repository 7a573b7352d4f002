using Hive.Network.Ingresses;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

public sealed class HolderRuleTests
{
    /// <summary>In the rounds, <c>a</c> is an answer of another machine. In the result, <c>H</c> holds the address.</summary>
    [Theory]
    [InlineData(0, true, "a-", "HH")]
    [InlineData(0, false, "-a-", "H.H")]
    [InlineData(1, true, "--a----a", ".....HH.")]
    [InlineData(2, false, "------", "....HH")]
    [InlineData(-1, false, "------", "......")]
    public void Listed_nodes_step_in_by_their_place_and_yield_to_an_answer(int place, bool hasSession, string rounds, string held)
    {
        var rule = new HolderRule();
        Assert.Equal(held, string.Concat(rounds.Select(round => rule.After(place, hasSession, round == '-') ? 'H' : '.')));
    }
}
