using Hive.Network.Ingresses;
using Hive.Network.Segment;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

/// <summary>
/// In the rounds, <c>a</c> is an answer of another node and <c>s</c> one of a stranger. In the result, <c>H</c> holds the
/// address, and <c>q</c> holds it without announcing it.
/// </summary>
public sealed class HolderRuleTests
{
    [Theory]
    [InlineData(0, true, "a-", "HH")]
    [InlineData(0, false, "-a-", "H.H")]
    [InlineData(1, true, "--a----a", ".....HH.")]
    [InlineData(2, false, "------", "....HH")]
    [InlineData(-1, false, "------", "......")]
    public void Listed_nodes_step_in_by_their_place_and_yield_to_an_answer(int place, bool hasSession, string rounds, string held) =>
        Assert.Equal(held, Run(new HolderRule("self", holds: false), place, hasSession, rounds));

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void No_node_takes_the_address_of_a_stranger_whose_answers_get_lost(int place) =>
        Assert.Equal("............", Run(new HolderRule("self", holds: false), place, hasSession: true, "s-----s-----"));

    [Fact]
    public void Address_is_taken_after_the_stranger_has_gone()
    {
        string held = Run(new HolderRule("self", holds: false), place: 0, hasSession: true, "s" + new string('-', 20));
        Assert.Equal(new string('.', 20) + "H", held);
    }

    [Fact]
    public void Former_holder_keeps_the_address_until_the_next_one_answers() =>
        Assert.Equal("qq..", Run(new HolderRule("self", holds: true), place: 1, hasSession: true, "--aa"));

    [Fact]
    public void Node_that_took_the_address_while_it_was_cut_off_returns_it_to_a_stranger() =>
        Assert.Equal("HHH..", Run(new HolderRule("self", holds: false), place: 0, hasSession: true, "---s-"));

    [Fact]
    public void Settled_holder_defends_the_address_against_a_stranger()
    {
        string held = Run(new HolderRule("self", holds: true), place: 0, hasSession: true, new string('-', 21) + "ss");
        Assert.Equal(new string('H', 23), held);
    }

    [Fact]
    public void Restarted_drone_returns_the_address_of_its_last_process_to_a_stranger() =>
        Assert.Equal("H.", Run(new HolderRule("self", holds: true), place: 0, hasSession: true, "-s"));

    [Fact]
    public void Lost_answers_do_not_prolong_the_wait_for_a_rival() =>
        Assert.Equal("HqHqH.", Run(new HolderRule("first", holds: false), place: 0, hasSession: false, "-a-a-a"));

    [Theory]
    [InlineData("first", "..Hqq.")]
    [InlineData("second", "..H...")]
    public void Of_two_nodes_that_step_in_together_the_first_by_name_waits_for_the_other(string self, string held) =>
        Assert.Equal(held, Run(new HolderRule(self, holds: false), place: 1, hasSession: false, "---aaa"));

    private static string Run(HolderRule rule, int place, bool hasSession, string rounds) => string.Concat(rounds.Select(round =>
    {
        ArpAnswers answers = new(round == 'a' ? ["other"] : [], round == 's' ? ["02:00:00:00:00:09"] : []);
        rule.Step(place, hasSession, answers);
        return rule.Holds ? (rule.Announces ? 'H' : 'q') : '.';
    }));
}
