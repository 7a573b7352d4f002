using Hive.Network.Routes;
using Xunit;

namespace Hive.Network.Tests;

public sealed class PathChoiceTests
{
    /// <param name="rounds">One letter for each round of probes: the path works (w), only the tunnel works (t), or nothing (-).</param>
    [Theory]
    [InlineData("w-w-w-w", false, false, false)]
    [InlineData("--", true, false, false)]
    [InlineData("------", true, false, true)]
    [InlineData("------w", true, false, false)]
    // A network that comes back between the two probes of one round.
    [InlineData("---tw", true, false, false)]
    [InlineData("--tt", true, true, false)]
    [InlineData("--tt-----", true, true, false)]
    [InlineData("------tt", true, true, false)]
    [InlineData("--ttw-----w", true, true, false)]
    [InlineData("--ttw------", true, false, true)]
    public void Tunnel_is_used_only_after_it_worked_twice_while_the_plain_route_failed(string rounds, bool tries, bool uses, bool isBroken)
    {
        PathChoice choice = rounds.Aggregate(new PathChoice(), (before, round) => before.After(round == 'w', round == 't'));

        Assert.Equal((tries, uses, isBroken), (choice.TriesTunnel, choice.UsesTunnel, choice.IsBroken));
    }
}
