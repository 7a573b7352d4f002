using Xunit;

namespace Hive.Network.Tests;

public sealed class SilentNodesTests
{
    private static readonly HashSet<string> Both = ["worked", "never"], Worked = ["worked"], None = [];
    private readonly SilentNodes _nodes = new();

    [Fact]
    public void Only_a_node_that_has_answered_before_becomes_silent()
    {
        _nodes.After(Both, Worked, []);
        for (int round = 1; round < SilentNodes.Rounds; round++) Assert.Empty(_nodes.After(Both, None, []));

        Assert.Equal(["worked"], _nodes.After(Both, None, []));
        Assert.Empty(_nodes.After(Both, Worked, ["worked"]));
    }

    [Fact]
    public void Rounds_in_which_no_node_answered_do_not_count_once_one_does()
    {
        _nodes.After(Both, Both, []);
        for (int round = 0; round < SilentNodes.Rounds; round++) _nodes.After(Both, None, []);

        for (int round = 1; round < SilentNodes.Rounds; round++) Assert.Empty(_nodes.After(Both, Worked, []));

        Assert.Single(_nodes.After(Both, Worked, []));
    }

    [Fact]
    public void Restarted_drone_confirms_an_isolated_node_at_once() => Assert.Equal(["never"], _nodes.After(Both, None, ["never"]));
}
