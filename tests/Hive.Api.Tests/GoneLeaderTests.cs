using Hive.Api.Documents;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Which branches a leader names to the drones that may have lost their queens.</summary>
public sealed class GoneLeaderTests
{
    private static readonly StoreHistory History = new(
    [
        new StoreBranchEntry(Id: 10, Base: 0, BaseTicks: 0, Term: 1),
        new StoreBranchEntry(Id: 11, Base: 20, BaseTicks: 0, Term: 2, Leader: 1),
        new StoreBranchEntry(Id: 12, Base: 50, BaseTicks: 0, Term: 3, Leader: 2),
    ]);

    [Fact]
    public void Branch_of_a_gone_leader_ends_where_the_next_one_begins() =>
        Assert.Equal([new GoneLeaderBranch(Id: 11, LastRevision: 50)], History.FindBranchesOfGoneLeaders([new MemberId(2)]));

    [Fact]
    public void Cluster_whose_former_leaders_all_run_names_no_branch() =>
        Assert.Empty(History.FindBranchesOfGoneLeaders([new MemberId(1), new MemberId(2)]));

    [Theory]
    [InlineData("1/peer=a 2/peer=b", 1)]
    [InlineData("2/peer=b 3/peer=c", 1)]
    [InlineData("1/peer=x 2/peer=b", 0)]
    [InlineData("2/peer=y", 0)]
    [InlineData("1/peer=a 2/peer=b 2/api=y", 0)]
    public void Branches_are_named_only_if_no_queen_has_moved(string present, int named)
    {
        StoreHistory history = History.SeenFrom(PlacesOf("1/peer=a 2/peer=b 2/api=b")).SeenFrom(PlacesOf(present));

        Assert.Equal(named, history.FindBranchesOfGoneLeaders([new MemberId(2)]).Length);
    }

    [Fact]
    public void Copy_names_no_branch_of_the_original_after_it_has_replaced_the_moved_queen()
    {
        StoreHistory copy = History.SeenFrom(PlacesOf("1/peer=a")).SeenFrom(PlacesOf("1/peer=x"));

        Assert.Empty(copy.SeenFrom(PlacesOf("2/peer=y")).FindBranchesOfGoneLeaders([new MemberId(2)]));
    }

    [Fact]
    public void Stored_history_keeps_the_places()
    {
        byte[] stored = EndpointJson.Write(History.SeenFrom(PlacesOf("1/peer=a")));

        Assert.True(EndpointJson.Read<StoreHistory>(stored).TryGet(out StoreHistory? read, out _));
        Assert.True(PlacesOf("1/peer=x").HasMovedSince(read.Places));
    }

    private static QueenPlaces PlacesOf(string text) =>
        new(text.Split(' ').Select(entry => entry.Split('=')).ToDictionary(parts => parts[0], parts => parts[1]));
}
